/**
 * Candidates that came too late for the handshake of a link without a relay, as those of a far TURN server do. Such a
 * link has no path yet, so they travel as a signal `more`, sealed with the link's keys.
 */
import { concatBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import { candidateMax } from './messages.js'
import { type LinkKeys, seal, unseal } from './noise.js'

/** The number under which the first signal is sealed. A frame's number has four bytes, so no number is used twice. */
const firstNumber = 2 ** 40

export class LateCandidates {
  /** The candidates for the next signal. A data channel finds at most 24, so one byte counts the signals. */
  readonly found: string[] = []
  readonly #keys: LinkKeys
  readonly #read = new Set<number>()
  #written = 0

  constructor(keys: LinkKeys) {
    this.#keys = keys
  }

  /** Empties `found` into the bytes of a signal: its count, then the sealed lines. */
  write(): Uint8Array {
    const count = this.#written++
    const lines = utf8ToBytes(this.found.splice(0).join('\n'))
    return concatBytes(Uint8Array.of(count), seal(this.#keys.sending, firstNumber + count, lines))
  }

  /** The candidates of a signal. Empty for a repeated one, and for bytes that the other end has not sealed. */
  read(bytes: Uint8Array): string[] {
    const [count = 0] = bytes
    const plain = !this.#read.has(count) && unseal(this.#keys.receiving, firstNumber + count, bytes.subarray(1))
    if (!plain) return []
    this.#read.add(count)
    const lines = new TextDecoder().decode(plain).split(/[\r\n]/)
    return lines.filter((line) => line !== '' && line.length <= candidateMax)
  }
}
