/**
 * The proof that a client has a private room's secret, which a server checks against the address alone (X5).
 *
 * The address is a part of the first HMAC of HKDF's expansion (K1). The proof is the input of that HMAC's last
 * compression: the state of SHA-256 after the outer key, and the inner hash. So it is a preimage of the address. The
 * room's keys come from later HMACs, which also need the state after the inner key, and no client sends that.
 */
import { bytesOfHex, hexOf } from './hex.js'

/** The bytes of a block of SHA-256. */
const blockBytes = 64

type Words = [number, number, number, number, number, number, number, number]

/** 128 hex digits. `secret` is one of that name. */
export async function proofOf(name: string, secret: string): Promise<string> {
  const { subtle } = crypto
  const encoder = new TextEncoder()
  const salt = await subtle.importKey(
    'raw',
    encoder.encode('comity secret 1'),
    { name: 'HMAC', hash: 'SHA-256' },
    false,
    ['sign'],
  )
  const key = new Uint8Array(blockBytes)
  key.set(new Uint8Array(await subtle.sign('HMAC', salt, bytesOfHex(secret.trim().slice(0, 32)))))
  const padded = (pad: number): Uint8Array => key.map((byte) => byte ^ pad)
  const inner = await subtle.digest('SHA-256', Uint8Array.of(...padded(0x36), ...encoder.encode(name), 1))
  return hexOf(compress(wordsOfRoots(Math.sqrt, 8), padded(0x5c))) + hexOf(new Uint8Array(inner))
}

/** The address of the room for which these 128 hex digits are the proof. */
export function addressProvedBy(proof: string): string {
  // SHA-256 pads a message of 768 bits so.
  const block = bytesOfHex(`${proof.slice(64)}80${'300'.padStart(62, '0')}`)
  return hexOf(compress(wordsOf(bytesOfHex(proof.slice(0, 64))), block).subarray(4, 20))
}

/** The state after one more block (FIPS 180-4, 6.2.2). WebCrypto, Node and the API of `@noble/hashes` hide that state. */
function compress(state: readonly number[], block: Uint8Array): Uint8Array {
  const schedule = wordsOf(block)
  const at = (index: number): number => schedule[index] as number
  let [a, b, c, d, e, f, g, h] = state as Words
  for (const [round, constant] of wordsOfRoots(Math.cbrt, 64).entries()) {
    if (round >= 16) {
      const [early, late] = [at(round - 15), at(round - 2)]
      const mixed = (rotated(early, 7, 18) ^ (early >>> 3)) + (rotated(late, 17, 19) ^ (late >>> 10))
      schedule.push((at(round - 16) + at(round - 7) + mixed) | 0)
    }
    const first = h + rotated(e, 6, 11, 25) + ((e & f) ^ (~e & g)) + constant + at(round)
    const second = rotated(a, 2, 13, 22) + ((a & b) ^ (a & c) ^ (b & c))
    ;[a, b, c, d, e, f, g, h] = [(first + second) | 0, a, b, c, (d + first) | 0, e, f, g]
  }
  const next = new DataView(new ArrayBuffer(32))
  for (const [index, word] of [a, b, c, d, e, f, g, h].entries())
    next.setInt32(4 * index, word + (state[index] as number))
  return new Uint8Array(next.buffer)
}

/** The XOR of the word's rotations to the right. */
function rotated(word: number, ...bits: readonly number[]): number {
  return bits.reduce((all, by) => all ^ (word >>> by) ^ (word << (32 - by)), 0)
}

/** The constants of SHA-256: 32 bits of the fraction of each of the first primes' roots. */
function wordsOfRoots(root: (prime: number) => number, count: number): number[] {
  const primes: number[] = []
  for (let next = 2; primes.length < count; next++) if (primes.every((prime) => next % prime)) primes.push(next)
  return primes.map((prime) => (root(prime) * 2 ** 32) | 0)
}

function wordsOf({ buffer, length }: Uint8Array): number[] {
  return Array.from({ length: length / 4 }, (_, index) => new DataView(buffer).getInt32(4 * index))
}
