/** The fields and values of a server's form, as its page shows them. A form posts `3` where she reads "Berlin". */
import type { Control } from '../records/form/page.js'
import { isPicked } from '../records/form/plain-field.js'
import { inWords } from '../records/in-words.js'
import { isListKey } from '../records/paths.js'
import { isYes } from '../records/spelling.js'
import type { Values } from '../records/values.js'
import type { BannerWords } from '../records/words.js'
import { rowsOf } from './body.js'
import { isOfChooser, shapeOf, startOf } from './names.js'
import { controlsOf } from './read.js'

export function wordsOf(form: HTMLFormElement): Pick<BannerWords, 'field' | 'value'> {
  const controlsAt = (name: string): Control[] =>
    controlsOf(form).filter((one) => shapeOf(one.name) === shapeOf(name) && !isOfChooser(one))

  /** Undefined for a hidden field. `name` has `#` in place of each row's number. */
  function shown(value: unknown, name: string, isInRow: boolean): unknown {
    if (isListKey(name)) return rowsOf(value).map((row) => membersOf(row, name))
    const controls = controlsAt(name).filter(({ type }) => type !== 'hidden')
    const [first] = controls
    if (!first) return isInRow && controlsAt(name).length > 0 ? undefined : value
    if (first.type === 'checkbox' && !Array.isArray(value)) return isInRow ? isYes(value) && name : isYes(value)
    const labels = new Map(controls.flatMap(choicesOf))
    return Array.isArray(value) ? value.map((one) => labels.get(one) ?? one) : (labels.get(`${value}`) ?? value)
  }

  function membersOf(row: Values, list: string): unknown[] {
    return Object.entries(row).flatMap(([key, value]) => {
      const name = list.replace('*', () => key)
      const one = shown(value, name, true)
      return one === name ? [inName(key)] : one === undefined || one === false ? [] : [one]
    })
  }

  return {
    field(label, name) {
      const isIt = (one: Control): boolean => (isListKey(name) ? one.name.startsWith(startOf(name)) : one.name === name)
      const first = controlsOf(form).find((one) => one.type !== 'hidden' && isIt(one))
      if (!first || (!isListKey(name) && !isOfChooser(first))) return label
      const heading = first.closest('fieldset')?.querySelector('legend, h2')?.textContent
      return heading?.replace(/^\s+|[\s*:]+$/g, '') || label
    },
    value: (_, value, name) =>
      isListKey(name) && rowsOf(value).length === 0 ? '(deleted)' : inWords(shown(value, name, false)),
  }
}

const inName = (key: string): string => key.replace(/^_|\W/g, '').replaceAll('_', ' ').toLowerCase()

function choicesOf(control: Control): [value: string, label: string][] {
  const { options } = control as Element as HTMLSelectElement
  if (options) return [...options].flatMap(({ value, text }) => (value ? [[value, text]] : []))
  const label = isPicked(control) && control.labels?.[0]?.textContent?.trim()
  return label ? [[control.value, label]] : []
}
