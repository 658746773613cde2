/**
 * The frames of a socket that several rooms share. Each room has a stream, which carries what a
 * socket of its own would. Stream 0 has no prefix, so the first room can enter before the page knows
 * whether the server shares. Runs in pages and in Node.
 */
import * as s from '../shared/shape.js'
import { idLengthMax } from './protocol.js'

/** The highest number of a stream: nine digits, which also fit into four bytes. */
export const streamMax = 999_999_999
/** These two belong to the socket, not to stream 0. */
export const pingFrame = '{"type":"ping"}'
export const pongFrame = '{"type":"pong"}'

/** Begins a binary frame with a prefix. No packet begins with this byte. */
const binaryMark = 255
const binaryPrefixBytes = 5
/** A longer text is no control message, in characters: room for a reason that consists of escapes. */
const controlLengthMax = 1_024

const controlSchema = s.variant('type', {
  /** The server's first frame if it shares the socket. `rooms`: how many streams may be open at once. */
  shared: { rooms: s.number(1) },
  /** Ends a stream, with the code and the reason with which a socket would end. It is not answered. */
  close: {
    code: s.where<number>(Number.isInteger),
    reason: s.text(idLengthMax),
  },
})
export type StreamControl = s.Of<typeof controlSchema>

export type Frame = string | Uint8Array

/** A text gets the stream's number in digits, and bytes get the mark and the number in four bytes. */
export function writeStreamFrame<F extends Frame>(stream: number, body: F): F | string | Uint8Array<ArrayBuffer> {
  if (stream === 0) return body
  if (typeof body === 'string') return `${stream}${body}`
  const frame = new Uint8Array(binaryPrefixBytes + body.length)
  frame.set([binaryMark, stream >>> 24, stream >>> 16, stream >>> 8, stream])
  frame.set(body, binaryPrefixBytes)
  return frame
}

/** The stream of a frame, and where its body begins. A frame without a valid prefix belongs to stream 0. */
export function readStreamPrefix(frame: Frame): { readonly stream: number; readonly bodyAt: number } {
  if (typeof frame === 'string') {
    const digits = /^[1-9]\d{0,8}/.exec(frame)?.[0] ?? ''
    return { stream: Number(digits), bodyAt: digits.length }
  }
  const hasPrefix = frame[0] === binaryMark && frame.length >= binaryPrefixBytes
  const stream = hasPrefix ? new DataView(frame.buffer, frame.byteOffset).getUint32(1) : 0
  return stream > 0 && stream <= streamMax ? { stream, bodyAt: binaryPrefixBytes } : { stream: 0, bodyAt: 0 }
}

/** `type` comes first, so that a reader need not parse the frames of rooms. */
export function writeControl({ type, ...rest }: StreamControl): string {
  return JSON.stringify({ type, ...rest })
}

/** Null for any other body. The room's own parser then reads or refuses it. */
export function readControl(body: string): StreamControl | null {
  if (body.length > controlLengthMax || !/^\{"type":"(shared|close)"/.test(body)) return null
  try {
    return controlSchema(JSON.parse(body))
  } catch {
    return null
  }
}
