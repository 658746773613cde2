/** Signed ephemeral events of NIP-01. Received ones need no check, since the room's seal covers their content. */
import { schnorr } from '@noble/curves/secp256k1.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'

/**
 * The kinds from 20,000 to 29,999 are ephemeral: a relay need not store them. Some do for a while, as strfry does for
 * 300 s, and replay them to a new subscription. The number within that range is arbitrary.
 */
export const eventKind = 26_648

export interface NostrEvent {
  readonly id: string
  readonly pubkey: string
  readonly created_at: number
  readonly kind: number
  readonly tags: readonly (readonly string[])[]
  readonly content: string
  readonly sig: string
}

export interface ReceivedEvent {
  readonly id: string
  readonly pubkey: unknown
  readonly created_at: unknown
  readonly content: string
  /** The same for all events of one message, whose times and ids may differ from relay to relay. */
  readonly key: string
}

export interface Signer {
  readonly pubkey: string
  /** Returns a function that makes the event of this message for a `created_at`, s since 1970. */
  prepare(topic: string, content: string): (seconds: number) => NostrEvent
}

const hashOf = (value: unknown): Uint8Array => sha256(utf8ToBytes(JSON.stringify(value)))

/** Signs with one new key. */
export function createSigner(): Signer {
  const { secretKey, publicKey } = schnorr.keygen()
  const pubkey = bytesToHex(publicKey)
  let count = 0
  const prepare: Signer['prepare'] = (topic, content) => {
    // The number tells a message that is published again from a copy that another relay delivers.
    const tags = [
      ['t', topic],
      ['number', String(++count)],
    ]
    let last: NostrEvent | undefined
    return (seconds) => {
      if (last?.created_at === seconds) return last
      const hash = hashOf([0, pubkey, seconds, eventKind, tags, content])
      const sig = bytesToHex(schnorr.sign(hash, secretKey))
      last = { id: bytesToHex(hash), pubkey, created_at: seconds, kind: eventKind, tags, content, sig }
      return last
    }
  }
  return { pubkey, prepare }
}

/** Null for anything without an id and a content. */
export function readEvent(given: unknown): ReceivedEvent | null {
  const { id, pubkey, created_at, tags, content } = (given ?? {}) as Record<string, unknown>
  if (typeof id !== 'string' || typeof content !== 'string') return null
  const texts = [pubkey, ...(Array.isArray(tags) ? tags.flat() : []), content].filter((one) => typeof one === 'string')
  return { id, pubkey, created_at, content, key: bytesToHex(hashOf(texts)) }
}
