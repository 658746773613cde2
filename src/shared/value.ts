import { major } from './cbor.js'
import { readCbor, type TagDecoder } from './cbor-reader.js'
import { type CborWriter, writeCbor } from './cbor-writer.js'
import { compareStrings } from './codec.js'
import { bytesOfHex, hexOf } from './hex.js'
import type { DeclaredValue } from './register.js'

/** Largest encoded value, bytes. */
export const valueBytesMax = 64 * 1024

/**
 * What can be stored and sent: JSON and what structured clone adds to it, without cycles. Objects
 * are plain: only own enumerable string keys are kept, sorted, and an accessor becomes its value. A
 * Map or a Set keeps its order, which is part of its value. An object that occurs twice is decoded
 * as two objects. `DataView`, `SharedArrayBuffer`, errors, regular expressions, boxed primitives
 * and instances of classes are refused.
 */
export type Value =
  | undefined
  | null
  | boolean
  | number
  | string
  | bigint
  | Date
  | ArrayBuffer
  | TypedArray
  | readonly Value[]
  | { readonly [key: string]: Value }
  | ReadonlyMap<Value, Value>
  | ReadonlySet<Value>

/**
 * T, if all its members can be stored. An interface is not a `Value` by itself, because TypeScript
 * gives it no index signature. A member that cannot be stored becomes `never`, so that the compiler
 * names it. A type that `Register` declares is taken as it is.
 */
export type Storable<T> = T extends Value | DeclaredValue
  ? T
  : T extends (...parameters: never) => unknown
    ? never
    : T extends ReadonlyMap<infer K, infer V>
      ? ReadonlyMap<Storable<K>, Storable<V>>
      : T extends ReadonlySet<infer V>
        ? ReadonlySet<Storable<V>>
        : T extends object
          ? { [K in keyof T]: Storable<T[K]> }
          : never

export type TypedArray =
  | Int8Array
  | Uint8Array
  | Uint8ClampedArray
  | Int16Array
  | Uint16Array
  | Int32Array
  | Uint32Array
  | Float32Array
  | Float64Array
  | BigInt64Array
  | BigUint64Array

/** Deepest nesting of a value. Every peer's stack is large enough to decode it. */
export const valueDepthMax = 256

/**
 * Longest array. A sparse array can be long without taking any memory. Far more than fits into
 * `valueBytesMax`.
 */
const arrayLengthMax = 2 ** 22

/**
 * Tags of RFC 8949, RFC 8746 (little-endian, like every platform that we support) and the IANA
 * registry. The last two are our own.
 */
const tag = { bigint: 2, negativeBigint: 3, set: 258, map: 259, arrayBuffer: 41_001, date: 41_002 } as const

type Builder = (buffer: ArrayBuffer) => TypedArray
/** `Uint8Array` is missing, because it is CBOR's own byte string and needs no tag. */
const typedArrays: ReadonlyMap<string, { readonly tag: number; readonly build: Builder }> = new Map([
  ['Uint8ClampedArray', { tag: 68, build: (buffer): TypedArray => new Uint8ClampedArray(buffer) }],
  ['Uint16Array', { tag: 69, build: (buffer): TypedArray => new Uint16Array(buffer) }],
  ['Uint32Array', { tag: 70, build: (buffer): TypedArray => new Uint32Array(buffer) }],
  ['BigUint64Array', { tag: 71, build: (buffer): TypedArray => new BigUint64Array(buffer) }],
  ['Int8Array', { tag: 72, build: (buffer): TypedArray => new Int8Array(buffer) }],
  ['Int16Array', { tag: 77, build: (buffer): TypedArray => new Int16Array(buffer) }],
  ['Int32Array', { tag: 78, build: (buffer): TypedArray => new Int32Array(buffer) }],
  ['BigInt64Array', { tag: 79, build: (buffer): TypedArray => new BigInt64Array(buffer) }],
  ['Float32Array', { tag: 85, build: (buffer): TypedArray => new Float32Array(buffer) }],
  ['Float64Array', { tag: 86, build: (buffer): TypedArray => new Float64Array(buffer) }],
] satisfies [string, { tag: number; build: Builder }][])

/**
 * Encodes a value. Equal values give equal bytes on every peer. Throws a TypeError that names the
 * place of an unsupported part, and what it is. The caller checks the size of the result
 * (`valueBytesMax`).
 */
export function encodeValue(value: unknown, name = 'value'): Uint8Array {
  return writeCbor((writer) => write(writer, value, name, []))
}

/** Decodes a value. Throws a `TypeError` on bytes that are not the encoding of exactly one value. */
export function decodeValue(bytes: Uint8Array): Value {
  return readCbor(bytes, { strict: true, tags: tagDecoders }) as Value
}

function write(writer: CborWriter, value: unknown, path: string, parents: readonly object[]): void {
  if (typeof value === 'string') writer.string(value)
  else if (typeof value === 'number') writer.number(value)
  else if (typeof value === 'boolean' || value === null || value === undefined) writer.constant(value)
  else if (typeof value === 'bigint') writeBigint(writer, value)
  else if (typeof value === 'object') writeObject(writer, value, path, parents)
  else refuse(path, `a ${typeof value}`)
}

function writeObject(writer: CborWriter, value: object, path: string, parents: readonly object[]): void {
  if (parents.includes(value)) refuse(path, 'a cycle')
  if (parents.length >= valueDepthMax) refuse(path, `nested deeper than ${valueDepthMax}`)
  const inside = [...parents, value]
  // `instanceof` would fail for a value of another realm, such as a frame.
  const brand = Object.prototype.toString.call(value).slice(8, -1)
  if (Array.isArray(value)) writeArray(writer, value, path, inside)
  else if (ArrayBuffer.isView(value)) writeView(writer, value, path, brand)
  else if (brand === 'Object') writePlain(writer, value, path, inside)
  else if (brand === 'Map') writeMap(writer, value, path, inside)
  else if (brand === 'Set') writeSet(writer, value, path, inside)
  else if (brand === 'Date') {
    writer.head(major.tag, tag.date)
    writer.number(Date.prototype.getTime.call(value))
  } else if (brand === 'ArrayBuffer') {
    writer.head(major.tag, tag.arrayBuffer)
    // Throws a TypeError for an object that only pretends to be an ArrayBuffer.
    writer.bytes(new Uint8Array(ArrayBuffer.prototype.slice.call(value as ArrayBuffer, 0)))
  } else refuse(path, article(brand))
}

/** Reads by index: a hole becomes `undefined`, and other properties of the array are left out. */
function writeArray(writer: CborWriter, items: readonly unknown[], path: string, inside: readonly object[]): void {
  const { length } = items
  if (length > arrayLengthMax) refuse(path, `an array of ${length} items`)
  writer.head(major.array, length)
  for (let i = 0; i < length; i++) write(writer, items[i], `${path}[${i}]`, inside)
}

function writePlain(writer: CborWriter, value: object, path: string, inside: readonly object[]): void {
  const prototype: unknown = Object.getPrototypeOf(value)
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    refuse(path, `an instance of ${nameOfClass(prototype)}`)
  }
  const entries = Object.entries(value).sort(([a], [b]) => compareStrings(a, b))
  writer.head(major.map, entries.length)
  for (const [key, item] of entries) {
    writer.string(key)
    write(writer, item, pathOf(path, key), inside)
  }
}

function writeMap(writer: CborWriter, value: object, path: string, inside: readonly object[]): void {
  const entries = [...new Map(contentOf<[unknown, unknown]>(value, path))]
  writer.head(major.tag, tag.map)
  writer.head(major.array, entries.length * 2)
  for (const [i, [key, item]] of entries.entries()) {
    write(writer, key, `${path}[map key ${i}]`, inside)
    write(writer, item, `${path}[map value ${i}]`, inside)
  }
}

function writeSet(writer: CborWriter, value: object, path: string, inside: readonly object[]): void {
  const items = [...new Set(contentOf(value, path))]
  writer.head(major.tag, tag.set)
  writer.head(major.array, items.length)
  for (const [i, item] of items.entries()) write(writer, item, `${path}[set item ${i}]`, inside)
}

/**
 * A Map or a Set is read by its own iterator. The built-in methods find a draft of Immer empty, and
 * throw for a proxy of Vue.
 */
function contentOf<T>(value: object, path: string): Iterable<T> {
  return Symbol.iterator in value ? (value as Iterable<T>) : refuse(path, 'a collection without an iterator')
}

function writeView(writer: CborWriter, view: ArrayBufferView, path: string, brand: string): void {
  if (brand !== 'Uint8Array') writer.head(major.tag, typedArrays.get(brand)?.tag ?? refuse(path, article(brand)))
  writer.bytes(new Uint8Array(view.buffer, view.byteOffset, view.byteLength))
}

function writeBigint(writer: CborWriter, value: bigint): void {
  const digits = (value < 0n ? -1n - value : value).toString(16)
  const even = digits.length % 2 === 0 ? digits : `0${digits}`
  writer.head(major.tag, value < 0n ? tag.negativeBigint : tag.bigint)
  writer.bytes(bytesOfHex(even))
}

function refuse(path: string, what: string): never {
  throw new TypeError(`${path} is ${what}, which cannot be stored or sent`)
}

function article(noun: string): string {
  return `${/^[AEIOU]/.test(noun) ? 'an' : 'a'} ${noun}`
}

function nameOfClass(prototype: unknown): string {
  const made: unknown = (prototype as { constructor?: unknown }).constructor
  return typeof made === 'function' && made.name ? made.name : 'a class'
}

function pathOf(path: string, key: string): string {
  return /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u.test(key) ? `${path}.${key}` : `${path}[${JSON.stringify(key)}]`
}

const tagDecoders: { readonly [tag: number]: TagDecoder } = {
  [tag.bigint]: (content) => decodeBigint(bytesOf(content)),
  [tag.negativeBigint]: (content) => -1n - decodeBigint(bytesOf(content)),
  [tag.date]: (time) => {
    if (typeof time !== 'number') throw new TypeError('a date is not a number')
    return new Date(time)
  },
  [tag.arrayBuffer]: (content) => bufferOf(content),
  [tag.set]: (content) => {
    const items = itemsOf(content)
    const set = new Set(items)
    if (set.size !== items.length) throw new TypeError('a set contains an item twice')
    return set
  },
  [tag.map]: (content) => decodeMap(itemsOf(content)),
  ...Object.fromEntries(
    [...typedArrays.values()].map(({ tag, build }): [number, TagDecoder] => [
      tag,
      (content) => decodeTypedArray(bufferOf(content), build),
    ]),
  ),
}

function decodeTypedArray(buffer: ArrayBuffer, build: Builder): TypedArray {
  try {
    return build(buffer)
  } catch {
    throw new TypeError('a typed array ends inside an element')
  }
}

function decodeMap(items: readonly unknown[]): Map<unknown, unknown> {
  const map = new Map<unknown, unknown>()
  for (let i = 0; i < items.length; i += 2) map.set(items[i], items[i + 1])
  if (map.size * 2 !== items.length) throw new TypeError('a map contains a key twice or half an entry')
  return map
}

function decodeBigint(bytes: Uint8Array): bigint {
  const digits = hexOf(bytes)
  return BigInt(`0x${digits || '0'}`)
}

function itemsOf(content: unknown): readonly unknown[] {
  if (!Array.isArray(content)) throw new TypeError('a collection is not a list')
  return content
}

function bytesOf(content: unknown): Uint8Array {
  if (!(content instanceof Uint8Array)) throw new TypeError('a tagged item is not bytes')
  return content
}

/** Returns a new buffer with exactly these bytes. */
function bufferOf(content: unknown): ArrayBuffer {
  const copy = new Uint8Array(bytesOf(content))
  return copy.buffer
}
