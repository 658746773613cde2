import { major, scratch, simple, tagRawString, utf8Decoder } from './cbor.js'

/** Longest ASCII text that a loop reads, bytes. Calling the platform pays only for longer ones. */
const shortTextMax = 32

/**
 * Deepest nesting of arrays, objects and tags: twice that of the deepest value. Without a limit the
 * size of its stack would decide what a peer accepts.
 */
const depthMax = 1_024

/** Makes a value from the item that follows a tag. Throws if that item does not fit the tag. */
export type TagDecoder = (content: unknown) => unknown

export interface CborRules {
  /**
   * Refuses integers and lengths that have more bytes than they need, and integers that are not
   * safe. Otherwise an integer that is not safe is read as a bigint.
   */
  readonly strict: boolean
  /** The tags that are allowed beside `tagRawString`. */
  readonly tags: { readonly [tag: number]: TagDecoder }
  /**
   * Most items of all arrays and objects together, keys included. One byte can become an object of
   * a hundred, so the size of the input is a weak bound on memory. Default: no limit.
   */
  readonly itemsMax?: number
}

/**
 * Reads exactly one item, which shares no memory with `bytes`. Throws a `TypeError` on anything
 * else, on items of indefinite length, and on keys that are repeated or are not strings.
 */
export function readCbor(bytes: Uint8Array, rules: CborRules): unknown {
  if (!(bytes instanceof Uint8Array)) refuse('not bytes')
  return new CborReader(bytes, rules).whole()
}

class CborReader {
  readonly #bytes: Uint8Array
  readonly #rules: CborRules
  #at = 0
  #itemsLeft: number

  constructor(bytes: Uint8Array, rules: CborRules) {
    // The `slice` of Node's Buffer does not copy.
    this.#bytes = bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes)
    this.#rules = rules
    this.#itemsLeft = rules.itemsMax ?? Number.POSITIVE_INFINITY
  }

  whole(): unknown {
    const item = this.#item(0)
    return this.#at < this.#bytes.length ? refuse('more bytes than expected') : item
  }

  #item(depth: number): unknown {
    if (depth > depthMax) refuse(`more than ${depthMax} levels`)
    const first = this.#byte()
    const kind = first & 0xe0
    if (kind === major.simple) return this.#simple(first)
    const count = this.#count(first & 0x1f)
    switch (kind) {
      case major.unsigned:
        return Number.isSafeInteger(count) ? count : this.#largeCount()
      case major.negative:
        return Number.isSafeInteger(-1 - count) ? -1 - count : -1n - this.#largeCount()
      case major.bytes:
        return this.#bytes.slice(this.#skip(count), this.#at)
      case major.text:
        return this.#text(count)
      case major.array: {
        this.#reserve(count)
        const items: unknown[] = []
        while (items.length < count) items.push(this.#item(depth + 1))
        return items
      }
      case major.map:
        this.#reserve(2 * count)
        return this.#object(count, depth + 1)
      default: {
        const decode = count === tagRawString ? decodeRawString : this.#rules.tags[count]
        return decode ? decode(this.#item(depth + 1)) : refuse(`the unknown tag ${count}`)
      }
    }
  }

  #reserve(items: number): void {
    this.#itemsLeft -= items
    if (this.#itemsLeft < 0) refuse('too many items')
  }

  /** The length, tag or value of an item whose first byte ends in `minor`. Rounded above 2^53. */
  #count(minor: number): number {
    if (minor < 24) return minor
    if (minor > 27) refuse('an item without a length')
    const size = 1 << (minor - 24)
    let count = 0
    for (let i = 0; i < size; i++) count = count * 256 + this.#byte()
    if (this.#rules.strict && count < (size === 1 ? 24 : 2 ** (4 * size))) refuse('a number with needless bytes')
    return count
  }

  /** Reads the eight bytes of the last count again, without rounding. */
  #largeCount(): bigint {
    if (this.#rules.strict) refuse('an integer that is not safe')
    this.#at -= 8
    return this.#view(8).getBigUint64(0)
  }

  #simple(first: number): unknown {
    switch (first) {
      case simple.false:
        return false
      case simple.true:
        return true
      case simple.null:
        return null
      case simple.undefined:
        return undefined
      case simple.float16:
        return fromFloat16(this.#view(2).getUint16(0))
      case simple.float32:
        return this.#view(4).getFloat32(0)
      case simple.float64:
        return this.#view(8).getFloat64(0)
      default:
        return refuse(`the unknown item ${first}`)
    }
  }

  #text(length: number): string {
    const start = this.#skip(length)
    let ascii = ''
    for (let i = start; i < this.#at; i++) {
      const byte = this.#bytes[i] ?? 0
      if (byte > 0x7f || length > shortTextMax) return utf8Decoder().decode(this.#bytes.subarray(start, this.#at))
      ascii += String.fromCharCode(byte)
    }
    return ascii
  }

  #object(size: number, depth: number): object {
    const object: Record<string, unknown> = {}
    for (let i = 0; i < size; i++) {
      const key = this.#item(depth)
      if (typeof key !== 'string' || Object.hasOwn(object, key)) refuse('a key that is repeated or not a string')
      const value = this.#item(depth)
      if (key !== '__proto__') object[key] = value
      else Object.defineProperty(object, key, { value, configurable: true, enumerable: true, writable: true })
    }
    return object
  }

  #byte(): number {
    return this.#bytes[this.#at++] ?? refuse('the bytes end too early')
  }

  /** Reads up to eight bytes into `scratch`. */
  #view(count: number): DataView {
    for (let i = 0; i < count; i++) scratch.setUint8(i, this.#byte())
    return scratch
  }

  /** Moves past `count` bytes, and returns where they start. */
  #skip(count: number): number {
    const start = this.#at
    if (count > this.#bytes.length - start) refuse('the bytes end too early')
    this.#at += count
    return start
  }
}

function fromFloat16(bits: number): number {
  const sign = bits & 0x8000 ? -1 : 1
  const exponent = (bits >> 10) & 0x1f
  const fraction = bits & 0x3ff
  if (exponent === 31) return fraction === 0 ? sign * Number.POSITIVE_INFINITY : Number.NaN
  return (sign * (exponent === 0 ? fraction * 2 : (fraction + 1024) * (1 << exponent))) / (1 << 25)
}

function decodeRawString(units: unknown): string {
  if (!(units instanceof Uint8Array) || units.length % 2 !== 0) refuse('a raw string that is not UTF-16 units')
  let text = ''
  for (let i = 0; i < units.length; i += 2) text += String.fromCharCode(((units[i] ?? 0) << 8) | (units[i + 1] ?? 0))
  return text
}

function refuse(what: string): never {
  throw new TypeError(`malformed CBOR: ${what}`)
}
