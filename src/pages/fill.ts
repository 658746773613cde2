/** Corrects what her open form posts. A field that has its merged value stays as the browser has read it. */
import { isPrivate } from '../records/form/controls.js'
import { isListKey } from '../records/paths.js'
import { idOf, pairRows } from '../records/rows.js'
import { isAlike, type Values } from '../records/values.js'
import { bodyOf, rowsOf } from './body.js'
import { startOf } from './names.js'
import { controlsOf, type Reading, withoutTicked } from './read.js'

export interface Filling {
  /** Her open form, and the page that was loaded last. */
  readonly open: Reading
  readonly page: Reading
  readonly values: Values
  /** The hidden controls that get the loaded page's values. */
  readonly stamps: readonly string[]
  /** Those that keep the values of the open form. */
  readonly own: readonly string[]
  /** True if the form hides a row, whose number would be missing. */
  readonly hasGaps: boolean
}

export function fill(data: FormData, { open, page, values, stamps, own, hasGaps }: Filling): void {
  const body = bodyOf(page, values)
  const shown = withoutTicked(open.values)
  function replace(isMeant: (name: string) => boolean): void {
    for (const name of [...data.keys()].filter(isMeant)) data.delete(name)
    for (const [name, value] of body.data) if (isMeant(name)) data.append(name, value)
  }

  function replaceRows(key: string): void {
    const [start, drawn, rows] = [startOf(key), rowsOf(open.values[key]), rowsOf(values[key])]
    const places = pairRows(drawn, rows, 'new')
    const numbers = new Map(
      drawn.map((row, at) => [open.numbers.get(row), body.numbers.get(rows[places[at] ?? -1] ?? {})]),
    )
    // Files and passwords are no part of the record, and go with their row.
    const others = controlsOf(open.form).filter((one) => one.type === 'file' || isPrivate(one, new Set()))
    const moved = [...new Set(others.map(({ name }) => name))].flatMap((name) => {
      const [, old, rest] = (name.startsWith(start) && /^(\d+)(.*)/.exec(name.slice(start.length))) || []
      return old && numbers.get(old) ? [[start + numbers.get(old) + rest, data.getAll(name)] as const] : []
    })
    replace((name) => name.replace(/^initial-/, '').startsWith(start))
    for (const [name, entries] of moved) {
      data.delete(name)
      for (const entry of entries) data.append(name, entry)
    }
  }

  replace((name) => stamps.includes(name) && body.data.has(name))
  for (const [key, value] of Object.entries(values)) {
    const isShown = key in shown ? isAlike(shown[key], value) : !isListKey(key) && isAlike(page.values[key], value)
    if (!isListKey(key)) {
      if (!isShown && !own.includes(key)) replace((name) => name === key)
    } else if (!isShown || hasGaps || !hasNumbersOf(page, open, key)) replaceRows(key)
  }
}

/** True if the open form has the saved rows of that list, each under the number that it has in the loaded page. */
function hasNumbersOf(page: Reading, open: Reading, key: string): boolean {
  const savedIn = ({ values, numbers }: Reading): string[] =>
    rowsOf(values[key]).flatMap((row) => (idOf(row) ? `${numbers.get(row)} ${idOf(row)}` : []))
  return isAlike(savedIn(page), savedIn(open))
}
