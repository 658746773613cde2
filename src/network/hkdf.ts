/** HKDF (RFC 5869) with the SHA-256 of lib0. The same function of `@noble/hashes` would add 2 KB to the worker. */
import { digest } from 'lib0/hash/sha256'

const blockBytes = 64
const hashBytes = 32

/** `length` is at most 255 times 32 bytes. No salt is the same as an empty one. */
export function hkdf(secret: Uint8Array, salt: Uint8Array | null, info: Uint8Array, length: number): Uint8Array {
  const key = hmac(salt ?? new Uint8Array(), secret)
  const output: number[] = []
  for (let count = 1; output.length < length; count++)
    output.push(...hmac(key, [...output.slice(-hashBytes), ...info, count]))
  return Uint8Array.from(output.slice(0, length))
}

/** RFC 2104. */
function hmac(key: Uint8Array, message: Iterable<number>): Uint8Array {
  const block = new Uint8Array(blockBytes)
  block.set(key.length > blockBytes ? digest(key) : key)
  const hash = (pad: number, bytes: Iterable<number>): Uint8Array =>
    digest(Uint8Array.from([...block.map((byte) => byte ^ pad), ...bytes]))
  return hash(0x5c, hash(0x36, message))
}
