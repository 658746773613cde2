import { major, scratch, simple, tagRawString, utf8Encoder } from './cbor.js'

/** Size of the buffer that is kept between encodings, bytes. The largest value fits in. */
const spareBytes = 65 * 1024

/** Longest ASCII text that a loop writes, bytes. Calling the platform pays only for longer ones. */
const shortTextMax = 64

/** Null while it is in use: a getter inside a value may start a second encoding. */
let spare: Uint8Array | null = null

/** Returns what `fill` writes, in a buffer of its own. */
export function writeCbor(fill: (writer: CborWriter) => void): Uint8Array {
  const buffer = spare ?? new Uint8Array(spareBytes)
  spare = null
  const writer = new CborWriter(buffer)
  fill(writer)
  spare = buffer
  return writer.copy()
}

/**
 * UTF-8 has no lone surrogates, and a text decoder drops a byte order mark at the beginning. Names
 * of locks and keys may contain both, as the test suite of Web Locks does.
 */
export function isOddString(text: string): boolean {
  return text.charCodeAt(0) === 0xfeff || /\p{Surrogate}/u.test(text)
}

export function isAscii(text: string): boolean {
  for (let i = 0; i < text.length; i++) if (text.charCodeAt(i) > 0x7f) return false
  return true
}

/** Writes CBOR items one after another. */
export class CborWriter {
  #buffer: Uint8Array
  #length = 0

  constructor(buffer: Uint8Array) {
    this.#buffer = buffer
  }

  copy(): Uint8Array {
    return this.#buffer.slice(0, this.#length)
  }

  /** Starts an item of a kind in `major`. `count`: its length, tag or value, up to 2^53 - 1. */
  head(kind: number, count: number): void {
    if (count < 24) this.#put(kind | count, 0)
    else if (count < 2 ** 32) {
      scratch.setUint32(4, count)
      if (count < 2 ** 8) this.#put(kind | 24, 1)
      else if (count < 2 ** 16) this.#put(kind | 25, 2)
      else this.#put(kind | 26, 4)
    } else this.#longHead(kind, BigInt(count))
  }

  /** Writes an integer from -2^64 to 2^64 - 1. Throws a RangeError for any other. */
  bigint(value: bigint): void {
    if (Number.isSafeInteger(Number(value))) this.number(Number(value))
    else if (value < 0n) this.#longHead(major.negative, -1n - value)
    else this.#longHead(major.unsigned, value)
  }

  constant(value: boolean | null | undefined): void {
    this.#put(simple[`${value}`], 0)
  }

  /** Writes a safe integer as an integer, and every other number, -0 too, as a float. */
  number(value: number): void {
    if (!Number.isSafeInteger(value) || Object.is(value, -0)) this.#float(value)
    else if (value < 0) this.head(major.negative, -1 - value)
    else this.head(major.unsigned, value)
  }

  bytes(value: Uint8Array): void {
    this.head(major.bytes, value.length)
    this.#reserve(value.length)
    this.#buffer.set(value, this.#length)
    this.#length += value.length
  }

  /** Writes a string so that exactly this string is read, even if UTF-8 cannot represent it. */
  string(text: string): void {
    if (text.length <= shortTextMax && isAscii(text)) {
      this.head(major.text, text.length)
      this.#reserve(text.length)
      for (let i = 0; i < text.length; i++) this.#buffer[this.#length++] = text.charCodeAt(i)
    } else if (isOddString(text)) {
      const units = new DataView(new ArrayBuffer(text.length * 2))
      for (let i = 0; i < text.length; i++) units.setUint16(2 * i, text.charCodeAt(i))
      this.head(major.tag, tagRawString)
      this.bytes(new Uint8Array(units.buffer))
    } else this.#utf8(text)
  }

  /** The head needs the length. So the text is written behind the longest head, and moved back. */
  #utf8(text: string): void {
    const start = this.#length + 9
    this.#reserve(9 + 3 * text.length)
    const { written } = utf8Encoder().encodeInto(text, this.#buffer.subarray(start))
    this.head(major.text, written)
    this.#buffer.copyWithin(this.#length, start, start + written)
    this.#length += written
  }

  #longHead(kind: number, count: bigint): void {
    if (count >> 64n !== 0n) throw new RangeError('an integer has more than 64 bits')
    scratch.setBigUint64(0, count)
    this.#put(kind | 27, 8)
  }

  #float(value: number): void {
    const half = float16Of(value)
    if (half !== null) {
      scratch.setUint16(6, half)
      this.#put(simple.float16, 2)
    } else if (Math.fround(value) === value) {
      scratch.setFloat32(4, value)
      this.#put(simple.float32, 4)
    } else {
      scratch.setFloat64(0, value)
      this.#put(simple.float64, 8)
    }
  }

  /** Writes the byte `first`, and the last `count` bytes of `scratch`. */
  #put(first: number, count: number): void {
    this.#reserve(1 + count)
    this.#buffer[this.#length++] = first
    for (let i = 8 - count; i < 8; i++) this.#buffer[this.#length++] = scratch.getUint8(i)
  }

  #reserve(count: number): void {
    if (this.#length + count <= this.#buffer.length) return
    const larger = new Uint8Array(2 * this.#buffer.length + count)
    larger.set(this.#buffer)
    this.#buffer = larger
  }
}

/** The bits of the 16-bit float that equals `value`, or null if it is written with more bits. */
function float16Of(value: number): number | null {
  if (Number.isNaN(value)) return 0x7e00
  if (Math.fround(value) !== value) return null
  scratch.setFloat32(0, value)
  const bits = scratch.getUint32(0)
  const sign = (bits >>> 16) & 0x8000
  const exponent = ((bits >>> 23) & 0xff) - 127
  const fraction = bits & 0x7f_ffff
  if (value === 0) return sign
  if (!Number.isFinite(value)) return sign | 0x7c00
  if (exponent < -24 || exponent > 15) return null
  // Of the subnormal numbers, released peers write only the powers of two with 16 bits.
  if (exponent < -14) return fraction === 0 ? sign | (1 << (exponent + 24)) : null
  return (fraction & 0x1fff) === 0 ? sign | ((exponent + 15) << 10) | (fraction >> 13) : null
}
