/** What the form of a loaded page would post if it had other values. */
import type { Control } from '../records/form/page.js'
import { isPicked, offOf } from '../records/form/plain-field.js'
import { isListKey, isRows } from '../records/paths.js'
import { idOf } from '../records/rows.js'
import { isYes } from '../records/spelling.js'
import { isAlike, type Values } from '../records/values.js'
import { isOfRails, shapeOf, startOf } from './names.js'
import { controlsOf, deletionIn, type Reading } from './read.js'

export interface Body {
  readonly data: FormData
  /** The number in the names of each row. */
  readonly numbers: WeakMap<Values, string>
}

/** Each saved row keeps the number that the server has just given it, and new rows follow. */
export function bodyOf(page: Reading, values: Values): Body {
  const [data, controls] = [new FormData(page.form), controlsOf(page.form)]
  const numbers = new WeakMap<Values, string>()

  function put(name: string, value: unknown): void {
    const model =
      controls.find((one) => one.name === name) ?? controls.find((one) => shapeOf(one.name) === shapeOf(name))
    const texts = textsOf(
      controls.filter((one) => one.name === model?.name),
      value,
      name,
    )
    data.delete(name)
    for (const text of texts) data.append(name, text)
  }

  /** `pattern` has a star in place of a member's name. */
  function putGroup(group: Values, old: Values | undefined, pattern: string): void {
    for (const [key, value] of Object.entries(group)) {
      const name = pattern.replace('*', () => key)
      if (old && isAlike(old[key], value)) continue
      if (isListKey(key)) putRows(rowsOf(value), rowsOf(old?.[key]), name)
      else put(name, value)
    }
  }

  function putRows(rows: readonly Values[], old: readonly Values[], pattern: string): void {
    const start = startOf(pattern)
    const saved = new Map(old.filter(idOf).map((row) => [idOf(row), row]))
    const deletionOf = (row: Values): string | undefined =>
      deletionIn(row) ?? (isOfRails(start) ? '_destroy' : undefined)
    const isRemoved = (row: Values): boolean => rows.every((other) => idOf(other) !== idOf(row))
    const posted = [...saved.values()].filter((row) => !isRemoved(row) || deletionOf(row))
    const used = posted.map((row) => `${page.numbers.get(row)}`)
    for (const name of [...data.keys()]) {
      const number = name.startsWith(start) && /^(\d+|__prefix__)/.exec(name.slice(start.length))?.[0]
      if (number && !used.includes(number)) data.delete(name)
    }
    const at = (number: unknown): string => pattern.replace('#', `${number}`)
    for (const row of posted.filter(isRemoved))
      putGroup({ [`${deletionOf(row)}`]: true }, {}, at(page.numbers.get(row)))

    let next = Math.max(-1, ...used.map(Number)) + 1
    for (const row of rows) {
      // A row that a colleague has deleted, and that she keeps, is a new one.
      const { id, ...members } = row
      const before = saved.get(idOf(row))
      const number = `${before ? page.numbers.get(before) : next++}`
      numbers.set(row, number)
      putGroup(members, before, at(number))
    }
    if (data.has(`${start}TOTAL_FORMS`)) data.set(`${start}TOTAL_FORMS`, `${next}`)
  }

  for (const [key, value] of Object.entries(values))
    for (const [at, row] of rowsOf(value).entries())
      numbers.set(row, `${page.numbers.get(rowsOf(page.values[key])[at] ?? {})}`)
  putGroup(values, page.values, '*')
  return { data, numbers }
}

export const rowsOf = (value: unknown): readonly Values[] => (isRows(value) ? value : [])

/** `controls` is empty for a field that only her page's scripts have drawn. */
function textsOf(controls: readonly Control[], value: unknown, name: string): string[] {
  const shown = controls.filter(({ type }) => type !== 'hidden')
  const [first, off] = [shown[0], offOf(controls)]
  const isBox = first
    ? first.type === 'checkbox' && shown.length === 1 && !Array.isArray(value)
    : typeof value === 'boolean'
  const twin = first && off !== undefined ? [off] : []
  if (isBox && isYes(value) && value !== off) return [...twin, first?.value ?? '1']
  // Rails leaves an attribute alone that it does not get.
  if (isBox) return !first && name.includes('_attributes][') ? ['0'] : twin
  return first && isPicked(first) ? [...twin, ...[value ?? []].flat().map(String)] : [value ?? ''].flat().map(String)
}
