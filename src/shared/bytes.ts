/**
 * Writes and reads numbers, texts and bytes one after another, without names, for data whose order
 * both ends know. Uses the encoding of lib0: seven bits of a number in each byte, texts as UTF-8.
 * Readers check every length and every range, and throw a `RangeError` instead of reading on.
 */
import { createDecoder, type Decoder, hasContent, readFloat64, readVarString } from 'lib0/decoding'
import {
  createEncoder,
  type Encoder,
  verifyLen,
  write,
  writeFloat64,
  writeVarString,
  writeVarUint,
} from 'lib0/encoding'

export type ByteWriter = Encoder
export type ByteReader = Decoder

/**
 * Size of a buffer that many frames share, bytes. A part that is kept keeps the whole buffer in
 * memory, so it is small.
 */
const slabBytes = 8_192

/**
 * The only writer, since nothing is awaited while bytes are written. Results stay in the buffer,
 * and the next one is written behind them.
 */
const shared: ByteWriter = createEncoder()
startSlab()

function startSlab(): void {
  shared.bufs = []
  shared.cbuf = new Uint8Array(slabBytes)
  shared.cpos = 0
}

/**
 * Returns what `fill` writes. The result is usually a view of a shared buffer, since a new buffer
 * for each frame would cost more than the frame. Copy it before you transfer or clone it. Do not
 * call this inside `fill`.
 */
export function written(fill: (writer: ByteWriter) => void): Uint8Array {
  const begin = shared.cpos
  try {
    fill(shared)
    if (shared.bufs.length === 0) return new Uint8Array(shared.cbuf.buffer, begin, shared.cpos - begin)
    const [first, ...rest] = [...shared.bufs, shared.cbuf.subarray(0, shared.cpos)]
    return joined([first?.subarray(begin) ?? new Uint8Array(), ...rest])
  } finally {
    if (shared.bufs.length > 0 || shared.cpos > slabBytes - slabBytes / 8) startSlab()
  }
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { byteLength }) => sum + byteLength, 0))
  let at = 0
  for (const part of parts) {
    bytes.set(part, at)
    at += part.byteLength
  }
  return bytes
}

export function readerOf(bytes: Uint8Array): ByteReader {
  return createDecoder(bytes)
}

export function refuse(what: string): never {
  throw new RangeError(what)
}

/** Throws if any bytes are left. */
export function assertEnd(reader: ByteReader): void {
  if (hasContent(reader)) refuse('more bytes than expected')
}

export { hasContent }

export function writeByte(writer: ByteWriter, value: number): void {
  write(writer, value)
}

export function readByte(reader: ByteReader): number {
  return reader.arr[reader.pos++] ?? refuse('the bytes end too early')
}

export function writeFlag(writer: ByteWriter, value: boolean): void {
  write(writer, value ? 1 : 0)
}

export function readFlag(reader: ByteReader): boolean {
  const value = readByte(reader)
  return value > 1 ? refuse('a flag that is neither 0 nor 1') : value === 1
}

/** Writes a whole number from 0 to 2^53 - 1. */
export function writeCount(writer: ByteWriter, value: number): void {
  if (!Number.isSafeInteger(value) || value < 0)
    throw new RangeError(`${value} is not a whole number from 0 to 2^53 - 1`)
  if (value < 128) write(writer, value)
  else writeVarUint(writer, value)
}

export function readCount(reader: ByteReader): number {
  const first = reader.arr[reader.pos]
  if (first !== undefined && first < 128) {
    reader.pos++
    return first
  }
  let value = 0
  for (let weight = 1; weight <= Number.MAX_SAFE_INTEGER; weight *= 128) {
    const byte = readByte(reader)
    value += (byte & 127) * weight
    if (value > Number.MAX_SAFE_INTEGER) break
    if (byte < 128) return value
  }
  return refuse('a number above 2^53 - 1')
}

/** Writes a time in ms of any clock, which is any finite number. */
export function writeTime(writer: ByteWriter, value: number): void {
  writeFloat64(writer, value)
}

export function readTime(reader: ByteReader): number {
  if (reader.arr.length - reader.pos < 8) refuse('the bytes end too early')
  const value = readFloat64(reader)
  return Number.isFinite(value) ? value : refuse('not a finite number')
}

export function writeText(writer: ByteWriter, value: string): void {
  writeVarString(writer, value)
}

/** `lengthMax`: in UTF-16 code units. */
export function readText(reader: ByteReader, lengthMax: number): string {
  const { pos } = reader
  // A code unit takes at most three bytes.
  if (readCount(reader) > 3 * lengthMax) refuse(`a text of more than ${lengthMax} code units`)
  reader.pos = pos
  const value = readUtf8(reader)
  return value.length <= lengthMax
    ? value
    : refuse(`a text of ${value.length} code units, at most ${lengthMax} are allowed`)
}

function readUtf8(reader: ByteReader): string {
  try {
    return readVarString(reader)
  } catch {
    return refuse('a text that is cut, or is not UTF-8')
  }
}

export function writeBytes(writer: ByteWriter, value: Uint8Array): void {
  const { byteLength } = value
  writeCount(writer, byteLength)
  verifyLen(writer, byteLength)
  writer.cbuf.set(value, writer.cpos)
  writer.cpos += byteLength
}

/**
 * Returns a copy. A view would keep the whole frame in memory, and IndexedDB would store the buffer
 * behind it.
 */
export function readBytes(reader: ByteReader): Uint8Array {
  const length = readCount(reader)
  const { arr, pos } = reader
  if (length > arr.length - pos) refuse('the bytes end too early')
  reader.pos = pos + length
  return arr.slice(pos, pos + length)
}

/**
 * Skips bytes that `writeBytes` wrote if they equal `expected`. Otherwise returns false and does
 * not move.
 */
export function skipBytes(reader: ByteReader, expected: Uint8Array): boolean {
  const { arr, pos } = reader
  const { byteLength } = expected
  if (byteLength === 0 || readCount(reader) !== byteLength || byteLength > arr.length - reader.pos) {
    reader.pos = pos
    return false
  }
  const begin = reader.pos
  for (let i = 0; i < byteLength; i++) {
    if (arr[begin + i] === expected[i]) continue
    reader.pos = pos
    return false
  }
  reader.pos = begin + byteLength
  return true
}
