import { hkdf as nobleHkdf } from '@noble/hashes/hkdf.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { expect, it, vi } from 'vitest'
import { hkdf } from './hkdf.js'

// In Node, lib0 would take the hash from `node:crypto`. This is the one that the worker has.
vi.mock('lib0/hash/sha256', () => import('../../node_modules/lib0/hash/sha256.js' as string))

const bytes = (length: number, seed: number): Uint8Array => Uint8Array.from({ length }, (_, i) => seed + 37 * i)

it('derives the keys of release 0.15.0, which uses @noble/hashes, from inputs of each length', () => {
  for (let length = 0; length < 400; length++) {
    const [secret, info] = [bytes(length, 1), bytes(399 - length, 2)]
    for (const salt of [null, bytes(length, 3)])
      expect(hkdf(secret, salt, info, length + 1)).toEqual(
        nobleHkdf(sha256, secret, salt ?? undefined, info, length + 1),
      )
  }
})
