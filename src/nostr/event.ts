/** Signed ephemeral events of NIP-01. Received ones need no check, since the room's seal covers their content. */
import { schnorr } from '@noble/curves/secp256k1.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js'

/** Relays pass on the kinds from 20,000 to 29,999, and do not store them. The number within that range is arbitrary. */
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

/** Returns a function that signs with one new key. */
export function createSigner(): (topic: string, content: string) => NostrEvent {
  const { secretKey, publicKey } = schnorr.keygen()
  const pubkey = bytesToHex(publicKey)
  return (topic, content) => {
    const [seconds, tags] = [Math.floor(Date.now() / 1_000), [['t', topic]]]
    const hash = sha256(utf8ToBytes(JSON.stringify([0, pubkey, seconds, eventKind, tags, content])))
    const sig = bytesToHex(schnorr.sign(hash, secretKey))
    return { id: bytesToHex(hash), pubkey, created_at: seconds, kind: eventKind, tags, content, sig }
  }
}
