/** The id of a record, and the key of its draft. */
import { typeOf } from '../client/arguments.js'
import type { RecordId } from './types.js'

/** The longest id, code units. With the longest kind it fits into a channel's name. */
const idMax = 200

/** The id of a record that the backend has not made yet. */
export const newId = 'new'

/** Each new record has a key of its own, since several can wait. Release 0.17.0 has stored one under the bare id. */
export function isNewKey(key: string): boolean {
  return /^new(#\w{16})?$/.test(key)
}

export function newKey(): string {
  return `${newId}#${crypto.getRandomValues(new BigUint64Array(1))[0]?.toString(16).padStart(16, '0')}`
}

export function isId(id: unknown): id is RecordId {
  return typeof id === 'string' ? id.length > 0 && id.length <= idMax : Number.isSafeInteger(id)
}

export function checkId(id: unknown): RecordId {
  if (isId(id)) return id
  if (typeof id !== 'string' && typeof id !== 'number')
    throw new TypeError(`id: expected a string or a number, got ${typeOf(id)}`)
  throw new RangeError(`id: expected a whole number or 1 to ${idMax} code units`)
}
