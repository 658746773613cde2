/** Packs and unpacks in slices: by the browser, or by a library in Firefox before 113 and Safari before 16.4. */
import { concatBytes } from '@noble/hashes/utils.js'
import { chunk } from '../../bridge/chunk.js'
import { MailboxError } from '../error.js'
import type { Unzlib, Zlib } from './fflate.js'

/** The bytes that one task packs or unpacks. That takes a few ms, and unpacks to at most 64 MiB. */
const sliceBytes = 64 * 1024

const loadLibrary = /* @__PURE__ */ chunk('the script that unpacks copies', 'Unzlib', () => import('./fflate.js'))

/** Null if the result would have more than `most` bytes. */
type Packed = Promise<Uint8Array<ArrayBuffer> | null>

export interface Compression {
  pack(bytes: Uint8Array, most: number): Packed
  /** Rejects for bytes that are not in the format of zlib. */
  unpack(bytes: Uint8Array, most: number): Packed
}

/** Rejects with `MailboxError` if the library is needed, and cannot be loaded. */
export async function compression(): Promise<Compression> {
  if (typeof CompressionStream === 'function' && typeof DecompressionStream === 'function')
    return {
      pack: (bytes, most) => through(new CompressionStream('deflate'), bytes, most),
      unpack: (bytes, most) => through(new DecompressionStream('deflate'), bytes, most),
    }
  const library = await loadLibrary().catch((cause: Error) => {
    throw new MailboxError('unreachable', cause.message, { cause })
  })
  return {
    pack: (bytes, most) => push(new library.Zlib(), bytes, most),
    unpack: (bytes, most) => push(new library.Unzlib(), bytes, most),
  }
}

async function push(stream: Zlib | Unzlib, bytes: Uint8Array, most: number): Packed {
  const parts: Uint8Array[] = []
  let length = 0
  stream.ondata = (part) => {
    parts.push(part)
    length += part.length
  }
  for (let at = 0; at < bytes.length && length <= most; at += sliceBytes) {
    if (at > 0) await nextTask()
    stream.push(bytes.subarray(at, at + sliceBytes), at + sliceBytes >= bytes.length)
  }
  return length > most ? null : concatBytes(...parts)
}

async function through(stream: GenericTransformStream, bytes: Uint8Array, most: number): Packed {
  const reader = stream.readable.getReader()
  const parts: Uint8Array[] = []
  let length = 0
  // The reader gets the same error.
  feed(stream.writable.getWriter(), bytes).catch(() => {})
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    parts.push(next.value)
    length += next.value.length
    if (length > most) return reader.cancel().then(() => null)
  }
  return concatBytes(...parts)
}

async function feed(writer: WritableStreamDefaultWriter, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length; at += sliceBytes) {
    if (at > 0) await nextTask()
    await writer.write(bytes.subarray(at, at + sliceBytes))
  }
  await writer.close()
}

/** A hidden page's timers fire once a second, and its messages at once. */
export async function nextTask(): Promise<void> {
  // Jest's jsdom has no such channel.
  if (typeof MessageChannel !== 'function') return
  const { port1, port2 } = new MessageChannel()
  return new Promise((resolve) => {
    port1.onmessage = () => resolve(port1.close())
    port2.postMessage(null)
  })
}
