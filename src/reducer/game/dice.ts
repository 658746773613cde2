/** The numbers of `random()`: from a quick hash, or from SHA-256 in a game with a secret seed (U12). */

import { mixText, randomOf } from './hash.js'
import { bytesToHex, sha256, utf8ToBytes } from './sha256.js'

/** True for the seed of a game of format 3, and for the dice of its actions. Those of format 1 have a slash. */
export function isSecret(seed: number | string): boolean {
  return typeof seed === 'string' && /^[0-9a-f]{32}$/.test(seed)
}

/** 128 bits of the hash of the text, as hex digits. */
export function secretOf(text: string): string {
  return bytesToHex(sha256(utf8ToBytes(text)).subarray(0, 16))
}

/** The seed of `random()` for the action of a user that has drawn in so many actions before. */
export function diceFrom(seed: string, user: string, draws: number): number | string {
  const text = `${seed}/${user}/${draws}`
  return isSecret(seed) ? secretOf(text) : mixText(1, text) * 2 ** 20 + (mixText(2, text) >>> 12)
}

/** Numbers from 0 up to 1. With secret dice each has 52 bits, and tells nothing of the others. */
export function numbersOf(dice: number | string): () => number {
  if (!isSecret(dice)) return randomOf(String(dice))
  let drawn = 0
  return () => Number.parseInt(secretOf(`${dice}/${drawn++}`).slice(0, 13), 16) / 2 ** 52
}
