/** Where a control's name leads in a record, and how flat names with row numbers become lists. */
import { isGroup, type Values } from './values.js'

export type Path = readonly string[]

/** A flat name of a row's member, such as `contact_set-0-phone` or `lines[0][price]`. */
const numbered = /^(.+?[-.[])(\d+)(\]?[-.[])([^\]]+)(\]?)$/
/** The key of the list that such names make: `contact_set-#-*`. */
const listKey = /^(.+?[-.[])#(\]?[-.[])\*(\]?)$/

export const isIndex = (key: string | undefined): boolean => /^\d+$/.test(key ?? '')

export const isListKey = (key: string | undefined): boolean => listKey.test(key ?? '')

/** The same for each row of a list, as `contacts.*.phone`. */
export const shapeOf = (path: Path): string => path.map((key) => (isIndex(key) ? '*' : key)).join('.')

/** True if `path` is `start`, or lies below it. */
export const startsWith = (path: Path, start: Path): boolean => start.every((key, at) => key === path[at])

export function valueAt(values: unknown, path: Path): unknown {
  return path.reduce((group, key) => (Object.hasOwn(Object(group), key) ? (group as Values)[key] : undefined), values)
}

/** Changes `values` in place, and makes the groups on the way. */
export function place(values: object, [key = '', ...rest]: Path, value: unknown): void {
  const group = valueAt(values, [key])
  const own = rest.length === 0 ? value : typeof group === 'object' && group ? group : {}
  // An assignment to `__proto__` would change the prototype.
  Object.defineProperty(values, key, { value: own, configurable: true, enumerable: true, writable: true })
  if (rest.length > 0) place(own as object, rest, value)
}

/**
 * `a.0.b`, `a[0][b]` and `a-0-b` are one path. A key of the record that is the whole name comes first. `isUsed` tells
 * whether the form has a name, since a record without rows does not show that numbered names are a list.
 */
export function pathIn(values: Values, name: string, isUsed?: (name: string) => boolean): Path {
  if (Object.hasOwn(values, name)) return [name]
  const row = rowOf(name)
  if (row && Object.hasOwn(values, row[0])) return row
  const split = (text: string): Path => text.split(/[.[\]]/).filter(Boolean)
  const dashed = split(name.replace(/-(\d+)-/g, '.$1.'))
  if (!row || !/-\d+-/.test(name)) return split(name)
  if (Array.isArray(valueAt(values, dashed.slice(0, dashed.findIndex(isIndex))))) return dashed
  return isUsed?.(nameOf(row[0], 0, row[2])) ? row : split(name)
}

/** Flat keys whose numbers count from 0 become one list, so that no change follows its number into another row. */
export function folded(values: Values): Values {
  const rows = Object.keys(values).flatMap((name) => {
    const row = rowOf(name)
    return row ? [{ name, row }] : []
  })
  const lists: Record<string, Values> = {}
  for (const { name, row } of rows) place(lists, row, values[name])
  const isList = ([, list]: [string, Values]): boolean => Object.keys(list).every((key, at) => key === `${at}`)
  const whole = new Map(Object.entries(lists).filter(isList))
  if (whole.size === 0) return values
  return Object.fromEntries([
    ...Object.entries(values).filter(([name]) => !whole.has(rowOf(name)?.[0] ?? '')),
    ...[...whole].map(([key, list]) => [key, Object.values(list)]),
  ])
}

/** The record with the flat keys that its backend uses. */
export function unfolded(values: Values): Values {
  const entries = Object.entries(values)
  const lists = entries.filter((entry): entry is [string, Values[]] => listKey.test(entry[0]) && isRows(entry[1]))
  return Object.fromEntries([
    ...entries.filter(([key]) => !listKey.test(key)),
    ...lists.flatMap(([key, rows]) => {
      const members = rows.flatMap((row, at) => Object.entries(row).map(([name, one]) => [nameOf(key, at, name), one]))
      // Django reads only so many rows.
      const total = key.replace('#-*', 'TOTAL_FORMS')
      const count = typeof values[total] === 'string' ? `${rows.length}` : rows.length
      return total !== key && total in values ? [...members, [total, count]] : members
    }),
  ])
}

export const isRows = (value: unknown): value is Values[] => Array.isArray(value) && value.every(isGroup)

function rowOf(name: string): readonly [list: string, number: string, member: string] | undefined {
  const [, before, number = '', between, member = '', after] = numbered.exec(name) ?? []
  return before ? [`${before}#${between}*${after}`, number, member] : undefined
}

function nameOf(list: string, number: number, member: string): string {
  return list.replace(listKey, (_, before, between, after) => `${before}${number}${between}${member}${after}`)
}
