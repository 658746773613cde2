import { major, utf8Encoder } from './cbor.js'
import { readCbor } from './cbor-reader.js'
import { type CborWriter, isAscii, isOddString, writeCbor } from './cbor-writer.js'

/**
 * Encodes plain data as CBOR: what JSON has, `undefined`, `Uint8Array` and bigints of 64 bits.
 * Throws for anything else. Equal data gives equal bytes on every peer, since the keys are sorted.
 */
export function encode(value: unknown): Uint8Array {
  return writeCbor((writer) => write(writer, value))
}

/**
 * Decodes plain data. Throws a `TypeError` on bytes that are not exactly one well-formed item, or
 * whose arrays and objects have more than `itemsMax` items. So catch this for bytes from outside.
 */
export function decode(bytes: Uint8Array, itemsMax: number = Number.POSITIVE_INFINITY): unknown {
  return readCbor(bytes, { strict: false, tags: {}, itemsMax })
}

/** The order of strings on every peer: by UTF-16 code units, and never by locale. */
export function compareStrings(a: string, b: string): number {
  if (a === b) return 0
  return a < b ? -1 : 1
}

function write(writer: CborWriter, value: unknown): void {
  if (typeof value === 'string') writer.string(value)
  // -0 equals 0, so it gets the same bytes.
  else if (typeof value === 'number') writer.number(value === 0 ? 0 : value)
  else if (typeof value === 'boolean' || value === null || value === undefined) writer.constant(value)
  else if (typeof value === 'bigint') writer.bigint(value)
  else if (value instanceof Uint8Array) writer.bytes(value)
  else if (Array.isArray(value)) {
    writer.head(major.array, value.length)
    for (const item of value) write(writer, item)
  } else writeObject(writer, value as Record<string, unknown>)
}

function writeObject(writer: CborWriter, object: Readonly<Record<string, unknown>>): void {
  const brand = Object.prototype.toString.call(object)
  if (brand !== '[object Object]') throw new TypeError(`${brand} is not plain data`)
  const keys = Object.keys(object)
  // Keys are sorted by their UTF-8, the shorter first, unless one of them has no UTF-8.
  if (keys.every(isAscii)) keys.sort(compareAscii)
  else keys.sort(keys.some(isOddString) ? compareStrings : compareUtf8)
  writer.head(major.map, keys.length)
  for (const key of keys) {
    writer.string(key)
    write(writer, object[key])
  }
}

function compareAscii(a: string, b: string): number {
  return a.length - b.length || compareStrings(a, b)
}

function compareUtf8(a: string, b: string): number {
  const first = utf8Encoder().encode(a)
  const second = utf8Encoder().encode(b)
  const at = first.findIndex((byte, i) => byte !== second[i])
  return first.length - second.length || (first[at] ?? 0) - (second[at] ?? 0)
}
