/** The copy of the option `initial`. An app that plays many games mostly gives each the same one, so they share it. */
import { decodeValue, encodeValue } from '../../shared/value.js'
import { pack, unpack } from './data.js'

export interface Initial<S> {
  readonly state: S
  /** For `readInitial`. They take a fraction of the memory of `state`. */
  readonly bytes: Uint8Array
}

const latest = new WeakMap<object, Initial<unknown>>()

/** Returns the room's previous copy if that is equal. Throws `TypeError` for a value that cannot be stored. */
export function copyInitial<S>(room: object, initial: S): Initial<S> {
  // Names a cycle before `pack` follows it.
  encodeValue(initial, 'options.initial')
  const packed = pack(initial, 'options.initial')
  const bytes = encodeValue(packed, 'options.initial')
  const last = latest.get(room)
  const isSame = last?.bytes.length === bytes.length && bytes.every((byte, i) => byte === last.bytes[i])
  const copy = isSame ? last : { state: unpack(packed), bytes }
  latest.set(room, copy)
  return copy as Initial<S>
}

export function readInitial<S>(bytes: Uint8Array): S {
  return unpack(decodeValue(bytes)) as S
}
