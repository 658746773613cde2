/** The record in a whole form: in a page that was loaded, or in the one that she has open. */
import { plain } from '../forms/dom.js'
import type { Control } from '../records/form/page.js'
import { entriesOf, type Naming } from '../records/form/plain-entries.js'
import { isPicked, offOf, valueIn } from '../records/form/plain-field.js'
import { isIndex, isListKey, isRows, place } from '../records/paths.js'
import { idOf } from '../records/rows.js'
import { isYes } from '../records/spelling.js'
import { isGroup, mapFields, type Values, without } from '../records/values.js'
import { blankNumber, shapeOf } from './names.js'

export interface Reading {
  readonly form: HTMLFormElement
  readonly values: Values
  /** The number in the names of each row of `values`. */
  readonly numbers: WeakMap<Values, string>
}

export const controlsOf = (form: HTMLFormElement): Control[] =>
  ([...plain(form).elements] as Control[]).filter(({ name }) => name)

/** True for a file that she has chosen, and a password that she has typed. */
export const isUnstorable = ({ type, value }: Control): boolean => /^(file|password)$/.test(type) && value !== ''

/** A blank row is no row of the record. With `countsFiles`, a row that has only a file or a password is one. */
export function readForm(form: HTMLFormElement, naming: Naming, countsFiles = false): Reading {
  const controls = controlsOf(form)
  const names = controls.map(({ name }) => name)
  const patterns = controls.filter(({ name }) => name.includes(blankNumber))
  const [tree, filled] = [{}, new Set<string>()]
  const fill = ({ name }: Control): void => {
    const path = naming.pathOf(name, names)
    for (const at of path.keys()) filled.add(`${path.slice(0, at + 1)}`)
  }

  for (const { name } of patterns) place(tree, naming.pathOf(name.replace(blankNumber, '0'), names).slice(0, 1), {})
  for (const { controls: own, path } of entriesOf(controls, {}, new Set(), naming)) {
    const value = textIn(own)
    place(tree, path, value)
    const pattern = patterns.filter(({ name }) => shapeOf(name) === shapeOf(own[0]?.name ?? ''))
    const isBlank = pattern.length > 0 ? `${textIn(pattern)}` === `${value}` : own.every(isEmpty)
    if (path.length > 1 && (path.at(-1) === 'id' ? value : !isBlank)) fill(own[0] as Control)
  }
  if (countsFiles) for (const control of controls.filter(isUnstorable)) fill(control)

  const numbers = new WeakMap<Values, string>()
  function withLists(group: Values, path: readonly string[]): Values {
    return mapFields(group, (value, key) => {
      if (!isGroup(value)) return value
      if (!isListKey(key) && Object.keys(value).every(isIndex)) return Object.values(value)
      return Object.entries(value).flatMap(([number, members]) => {
        if (!filled.has(`${[...path, key, number]}`)) return []
        const row = withLists(without(members as Values, idOf(members) ? [] : ['id']), [...path, key, number])
        numbers.set(row, number)
        return [row]
      })
    })
  }
  return { form, values: withLists(tree, []), numbers }
}

/** Django's and Rails' members by which a form deletes a saved row. */
export const deletionIn = (row: Values): string | undefined => ['DELETE', '_destroy'].find((key) => key in row)

/** Such a row is removed, so a merge asks if a colleague has changed it. */
export function withoutTicked(values: Values): Values {
  const stays = (row: Values): boolean => !idOf(row) || !isYes(row[deletionIn(row) ?? ''])
  return mapFields(values, (value, key) =>
    isListKey(key) && isRows(value) ? value.filter(stays).map(withoutTicked) : value,
  )
}

/** A value is the text that the form posts. A whole number is a number, since a merge knows counts by that. */
function textIn(controls: readonly Control[]): unknown {
  const first = controls[0] as Control
  const isCount = first.type === 'number' && /^(0|-?[1-9]\d{0,14})$/.test(first.value)
  return valueIn(controls, first, isCount ? 1 : (offOf(controls) ?? ''))
}

function isEmpty(control: Control): boolean {
  if (control.type === 'hidden') return true
  if (control.type === 'select-one') return (control as Element as HTMLSelectElement).selectedIndex <= 0
  return isPicked(control) && control.localName === 'input' ? !control.checked : !control.value
}
