/** Checks, compares and encodes the values of a record. */
import { typeOf } from '../client/arguments.js'
import { malformed } from './errors.js'

/** By field. No code changes such an object, and a form or a backend gets a copy. */
export type Values = Readonly<Record<string, unknown>>

/** Deeper than any form, and a cycle ends here. */
const depthMax = 32
const dateTag = 'comity:date'

interface Absence {
  readonly absent: null | undefined
}

/** True for a plain object, also of another window. */
export function isGroup(value: unknown): value is Values {
  return typeOf(value) === 'object' && !Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype)
}

/**
 * A deep copy. Throws `RecordError` for a value that a draft could not give back. With `isOfForm`, a widget's object
 * becomes what `JSON.stringify` would send. With `absent: undefined`, an undefined member stays undefined.
 */
export function copyOf(
  values: Values,
  source: string,
  isOfForm = false,
  { absent }: Absence = { absent: null },
): Values {
  function copy(value: unknown, path: readonly string[]): unknown {
    if (value === undefined || value === null) return value === null ? null : absent
    if (typeof value === 'string' || typeof value === 'boolean') return value
    if (typeof value === 'number') return Number.isFinite(value) ? value : null
    if (value instanceof Date) return Number.isNaN(+value) ? null : new Date(value)
    if (path.length > depthMax) throw malformed(source, path.slice(0, 2).join('.'), 'less deeply nested', 'a cycle')
    if (Array.isArray(value)) return Array.from(value, (one, at) => copy(one ?? null, [...path, `${at}`]))
    if (isGroup(value)) return mapFields(value, (one, name) => copy(one, [...path, name]))
    const { toJSON, length, constructor: kind } = Object(value)
    if (isOfForm && typeof toJSON === 'function') return copy(toJSON.call(value), path)
    // A file input without a file.
    if (isOfForm && typeof value === 'object' && length === 0) return null
    throw malformed(source, path.join('.'), 'JSON or a Date', `an instance of ${kind?.name}`)
  }
  return copy(values, ['values']) as Values
}

export function mapFields<T, R>(
  values: Readonly<Record<string, T>>,
  map: (value: T, field: string) => R,
): Record<string, R> {
  return Object.fromEntries(Object.entries(values).map(([field, value]) => [field, map(value, field)]))
}

export function pick(values: Values, fields: readonly string[]): Values {
  return Object.fromEntries(fields.map((field) => [field, values[field] ?? null]))
}

/** As `pick`, but an absent field stays absent. */
export function only(values: Values, fields: readonly string[]): Values {
  return Object.fromEntries(fields.flatMap((field) => (Object.hasOwn(values, field) ? [[field, values[field]]] : [])))
}

export function without<T>(values: Readonly<Record<string, T>>, fields: readonly string[]): Record<string, T> {
  return Object.fromEntries(Object.entries(values).filter(([field]) => !fields.includes(field)))
}

/** `values` with the members of `more` on top, at any depth. */
export function withMembers(values: Values, more: Values): Values {
  const deep = (one: unknown, name: string): unknown =>
    isGroup(one) && isGroup(values[name]) ? withMembers(values[name], one) : one
  return { ...values, ...mapFields(more, deep) }
}

/** Equal, apart from what a form does to an unchanged value: it shows null as '', and 7 as '7'. */
export function isAlike(one: unknown, other: unknown): boolean {
  if (one === other) return true
  if (one === undefined || other === undefined) return [null, '', false].includes((one ?? other ?? null) as never)
  if (one === null || other === null) return (one ?? other) === ''
  if (typeof one !== 'object' || typeof other !== 'object')
    return [typeof one, typeof other].sort().join() === 'number,string' && `${one}` === `${other}`
  if (one instanceof Date || other instanceof Date) return one.valueOf() === other.valueOf()
  if (Array.isArray(one) || Array.isArray(other))
    return (
      Array.isArray(one) &&
      Array.isArray(other) &&
      one.length === other.length &&
      one.every((row, at) => isAlike(row, other[at]))
    )
  // A letter compares each row several times, so this makes no object.
  for (const name in one) if (!isAlike((one as Values)[name], (other as Values)[name])) return false
  for (const name in other) if (!(name in one) && !isAlike(undefined, (other as Values)[name])) return false
  return true
}

/** The fields in which the two are not alike. */
export function differences(one: Values, other: Values): string[] {
  return Object.keys({ ...one, ...other }).filter((field) => !isAlike(one[field], other[field]))
}

export function encode(value: unknown): string {
  return JSON.stringify(value, function (this: Values, name, plain) {
    const own = this[name]
    return own instanceof Date ? { [dateTag]: +own } : plain
  })
}

/** Undefined for anything but the encoding of a plain object. */
export function decode(text: unknown): Values | undefined {
  try {
    const value = JSON.parse(text as string, (_, one) =>
      isGroup(one) && dateTag in one ? new Date(Number(one[dateTag])) : one,
    )
    return isGroup(value) ? value : undefined
  } catch {
    return undefined
  }
}
