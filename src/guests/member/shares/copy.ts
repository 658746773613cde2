/** A member's own copy of a view. A copy never changes, so the copies of many guests share their equal parts (U7). */
import { mix, mixText } from '../../../reducer/game/hash.js'
import { decodeValue, encodeValue, type Value } from '../../../shared/value.js'

export type Copy = undefined | null | boolean | number | string | bigint | Node

/** The keys of a plain object. Objects that list the same keys in the same order mostly share one layout. */
export interface Layout {
  /** In the order of the app's object. */
  readonly names: readonly string[]
  /** In the order of the guest's object, by which a patch counts. */
  readonly keys: readonly string[]
  /** For each of `names`, its place in `keys`. */
  readonly places: readonly number[]
}

/** The copy of an object. */
export interface Node {
  readonly kind: 'Array' | 'Object' | 'Map' | 'Set' | 'Date' | 'Binary'
  /** That of the app's object. */
  readonly prototype: unknown
  /** One for each part of an object or a Map. Empty for the other kinds. */
  readonly keys: readonly Copy[]
  /** The items or values of a collection, the time of a date, or the length of binary data in bytes. */
  readonly parts: readonly Copy[]
  readonly layout: Layout | null
  /** The encoding of a date or of binary data. It ends with the content. */
  readonly encoded: Uint8Array | null
  /** The encoded size of all keys and parts, bytes. */
  readonly contentBytes: number
  /** 0 until a search needs it. */
  hash: number
}

/** How many searches scan a list before it gets an index. Most changes need fewer, and an index costs as much. */
const scansMax = 16
/** The most parts of a collection that a comparison reads twice: the fields of a usual object. */
const fieldsMax = 16

export function isNode(copy: Copy): copy is Node {
  return typeof copy === 'object' && copy !== null
}

/** A new value with the content of the copy. */
export function restored(copy: Copy): Value {
  if (!isNode(copy)) return copy
  if (copy.encoded) return decodeValue(copy.encoded)
  const parts = copy.parts.map(restored)
  if (copy.kind === 'Array') return parts
  if (copy.kind === 'Set') return new Set(parts)
  const entries = copy.keys.map((key, i) => [restored(key), parts[i]] as const)
  return copy.kind === 'Map' ? new Map(entries) : Object.fromEntries(entries)
}

/** The size of the copy's value when it is encoded, bytes. */
export function bytesOf(copy: Copy): number {
  if (isNode(copy)) {
    const { kind, encoded, parts, contentBytes } = copy
    const tagBytes = kind === 'Map' || kind === 'Set' ? 3 : 0
    return encoded?.length ?? tagBytes + headBytes(parts.length * (kind === 'Map' ? 2 : 1)) + contentBytes
  }
  if (typeof copy === 'string' && /^[ -~]*$/.test(copy)) return headBytes(copy.length) + copy.length
  if (typeof copy === 'number' && Object.is(copy, copy >>> 0)) return headBytes(copy)
  return typeof copy === 'boolean' || copy == null ? 1 : encodeValue(copy).length
}

/** True if both values have the same encoding. */
export function isSame(a: Copy, b: Copy): boolean {
  if (a === b && a !== 0) return true
  if (!isNode(a) || !isNode(b)) return Object.is(a, b)
  if (a.kind !== b.kind || a.contentBytes !== b.contentBytes) return false
  return a.encoded && b.encoded
    ? areSameBytes(a.encoded, b.encoded)
    : areSame(a.parts, b.parts) && areSame(a.keys, b.keys)
}

export function areSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false
  return true
}

/** Returns a search for the place of an equal copy. It gives -1 if there is none, or if an earlier one has its hash. */
export function finderIn(copies: readonly Copy[]): (copy: Copy) => number {
  let index: Map<Copy, number> | undefined
  let scans = 0
  return (copy) => {
    const tag = tagOf(copy)
    if (++scans > scansMax) index ??= new Map(copies.map((one, place) => [tagOf(one), place] as const).reverse())
    const place = index ? (index.get(tag) ?? -1) : copies.findIndex((one) => tagOf(one) === tag)
    return place >= 0 && isSame(copies[place], copy) ? place : -1
  }
}

function areSame(a: readonly Copy[], b: readonly Copy[]): boolean {
  if (a === b) return true
  if (a.length !== b.length) return false
  // Views often differ only in a name beside a long list, so the plain values come first.
  if (a.length <= fieldsMax && a.some((copy, i) => !isNode(copy) && !Object.is(copy, b[i]))) return false
  for (let i = 0; i < a.length; i++) if (!isSame(a[i], b[i])) return false
  return true
}

function tagOf(copy: Copy): Copy {
  if (!isNode(copy)) return copy
  // 30 bits are a small integer in each engine.
  copy.hash ||= (copy.encoded?.reduce(mix, 0) ?? copy.parts.reduce(mixCopy, copy.keys.reduce(mixCopy, 0))) >>> 2
  return copy.hash
}

function mixCopy(hash: number, copy: Copy): number {
  return isNode(copy) ? mix(hash, tagOf(copy) as number) : mixText(hash, String(copy))
}

/** The bytes in which CBOR writes a count below 2 ** 32. */
function headBytes(count: number): number {
  return count < 24 ? 1 : count < 2 ** 8 ? 2 : count < 2 ** 16 ? 3 : 5
}
