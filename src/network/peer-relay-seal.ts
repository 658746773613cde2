/**
 * Frames that go through a third peer are sealed end to end (F4). The key agreement is X25519
 * between the keys of the two lives. HKDF-SHA256 covers both ids, incarnations, keys and nonces.
 * ChaCha20-Poly1305 uses the lane and the message's number as nonce. So a message that was sealed
 * for another life, link, lane or place in the order does not open.
 *
 * In a private room the room's link key is the salt of HKDF, so a relay that replaces the public
 * keys gets no key of the link (K8). In an open room such a relay can read and change everything;
 * there the seal protects against one that only reads, repeats, reorders or drops messages.
 *
 * All of it is synchronous and deterministic, which WebCrypto is not.
 */
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'
import { hkdf } from '@noble/hashes/hkdf.js'
import { sha256 } from '@noble/hashes/sha2.js'
import type { Incarnation } from '../raft/entry.js'
import { writeBytes, writeCount, writeText, written } from '../shared/bytes.js'
import type { SealedLane } from './link.js'
import { x25519 } from './x25519.js'

export const keyBytes = 32
export const nonceBytes = 16
export const tagBytes = 8

/** One end of a link. */
export interface Party {
  readonly peerId: string
  readonly incarnation: Incarnation
  readonly publicKey: Uint8Array
  /** Drawn for this one link. */
  readonly nonce: Uint8Array
}

/**
 * The key pair of one life. It is created when it is first needed, since most rooms never need it.
 */
export class RelayIdentity {
  readonly #secret: Uint8Array
  readonly #linkKey: Uint8Array | null
  #keys: { readonly secretKey: Uint8Array; readonly publicKey: Uint8Array } | null = null
  #nonces = 0

  /** `secret`: 32 random bytes that no other peer knows and no other life has. `linkKey`: null in an open room. */
  constructor(secret: Uint8Array, linkKey: Uint8Array | null) {
    this.#secret = secret
    this.#linkKey = linkKey
  }

  get publicKey(): Uint8Array {
    return this.#pair().publicKey
  }

  newNonce(): Uint8Array {
    this.#nonces += 1
    return this.#derive(`nonce ${this.#nonces}`).slice(0, nonceBytes)
  }

  /** Null if the other side's key is invalid. */
  seal(mine: Party, theirs: Party): Seal | null {
    try {
      return new Seal(x25519.getSharedSecret(this.#pair().secretKey, theirs.publicKey), this.#linkKey, mine, theirs)
    } catch {
      return null
    }
  }

  #pair(): { readonly secretKey: Uint8Array; readonly publicKey: Uint8Array } {
    if (!this.#keys) {
      const secretKey = this.#derive('key')
      this.#keys = { secretKey, publicKey: x25519.getPublicKey(secretKey) }
    }
    return this.#keys
  }

  #derive(purpose: string): Uint8Array {
    return hkdf(sha256, this.#secret, undefined, new TextEncoder().encode(`comity peer-relay ${purpose}`), keyBytes)
  }
}

/** The keys of one link, one for each direction. */
export class Seal {
  /** Identifies the link, so that each end knows which keys to use. */
  readonly tag: Uint8Array
  readonly #mine: Uint8Array
  readonly #theirs: Uint8Array

  constructor(shared: Uint8Array, linkKey: Uint8Array | null, mine: Party, theirs: Party) {
    const isFirst = mine.peerId < theirs.peerId
    const [first, second] = isFirst ? [mine, theirs] : [theirs, mine]
    const info = written((writer) => {
      writeText(writer, 'comity peer-relay 1')
      for (const { peerId, incarnation, publicKey, nonce } of [first, second]) {
        writeText(writer, peerId)
        writeCount(writer, incarnation.counter)
        writeText(writer, incarnation.nonce)
        writeBytes(writer, publicKey)
        writeBytes(writer, nonce)
      }
    })
    const bytes = hkdf(sha256, shared, linkKey ?? undefined, info, 2 * keyBytes + tagBytes)
    const ofFirst = bytes.slice(0, keyBytes)
    const ofSecond = bytes.slice(keyBytes, 2 * keyBytes)
    this.#mine = isFirst ? ofFirst : ofSecond
    this.#theirs = isFirst ? ofSecond : ofFirst
    this.tag = bytes.slice(2 * keyBytes)
  }

  /** `number` must not be used twice in one lane. */
  close(lane: SealedLane, number: number, plain: Uint8Array): Uint8Array {
    return chacha20poly1305(this.#mine, nonceOf(lane, number)).encrypt(plain)
  }

  /** Null if the other end has not sealed this as this number of this lane. */
  open(lane: SealedLane, number: number, sealed: Uint8Array): Uint8Array | null {
    try {
      return chacha20poly1305(this.#theirs, nonceOf(lane, number)).decrypt(sealed)
    } catch {
      return null
    }
  }
}

const laneNumbers: Readonly<Record<SealedLane, number>> = { control: 0, bulk: 1, goodbye: 2 }

function nonceOf(lane: SealedLane, number: number): Uint8Array {
  const nonce = new Uint8Array(12)
  nonce[0] = laneNumbers[lane]
  new DataView(nonce.buffer).setBigUint64(4, BigInt(number))
  return nonce
}
