/**
 * The handshake `Noise_NK_25519_ChaChaPoly_SHA256` of the Noise Protocol Framework, revision 34 (U3). The guest
 * knows the members' public key, and has no lasting key of its own.
 */
import { chacha20poly1305 } from '@noble/ciphers/chacha.js'
import { hkdf } from '@noble/hashes/hkdf.js'
import { sha256 } from '@noble/hashes/sha2.js'
import { concatBytes, utf8ToBytes } from '@noble/hashes/utils.js'
import { x25519 } from '../network/x25519.js'

/** The length of each key, bytes. */
export const keyBytes = 32

export interface KeyPair {
  readonly secretKey: Uint8Array
  readonly publicKey: Uint8Array
}

/** The keys of one link, as one of its ends uses them. */
export interface LinkKeys {
  readonly sending: Uint8Array
  readonly receiving: Uint8Array
}

/** Noise's symmetric state. It is never changed, so one first message can meet several answers. */
interface State {
  readonly hash: Uint8Array
  readonly chain: Uint8Array
}

export interface Begun {
  readonly message: Uint8Array
  /** Null unless the owner of the public key has answered this very message. */
  finish(answer: Uint8Array): { readonly payload: Uint8Array; readonly keys: LinkKeys } | null
}

export interface Heard {
  readonly payload: Uint8Array
  answer(payload: Uint8Array, ephemeral?: KeyPair): { readonly message: Uint8Array; readonly keys: LinkKeys }
}

export function keyPairOf(secretKey: Uint8Array = crypto.getRandomValues(new Uint8Array(keyBytes))): KeyPair {
  return { secretKey, publicKey: x25519.getPublicKey(secretKey) }
}

/** The initiator's side. Throws if `publicKey` is no valid key. */
export function beginHandshake(
  prologue: Uint8Array,
  publicKey: Uint8Array,
  payload: Uint8Array,
  ephemeral: KeyPair = keyPairOf(),
): Begun {
  const first = write(initial(prologue, publicKey), ephemeral, publicKey, payload)
  return {
    message: first.message,
    finish(answer) {
      const second = read(first.state, ephemeral, answer)
      if (!second) return null
      const [sending, receiving] = derive(second.state.chain, new Uint8Array())
      return { payload: second.payload, keys: { sending, receiving } }
    },
  }
}

/** The responder's side. Null unless the message was made for this key pair. It may be a replay. */
export function hearHandshake(prologue: Uint8Array, own: KeyPair, message: Uint8Array): Heard | null {
  const first = read(initial(prologue, own.publicKey), own, message)
  if (!first) return null
  return {
    payload: first.payload,
    answer(payload, ephemeral = keyPairOf()) {
      const second = write(first.state, ephemeral, message.subarray(0, keyBytes), payload)
      const [receiving, sending] = derive(second.state.chain, new Uint8Array())
      return { message: second.message, keys: { sending, receiving } }
    },
  }
}

/** Seals the message of a link that has this number. No number may be used twice with one key. */
export function seal(key: Uint8Array, number: number, plain: Uint8Array, hash?: Uint8Array): Uint8Array {
  return chacha20poly1305(key, nonceOf(number), hash).encrypt(plain)
}

/** Null if the bytes were not sealed with this key and number. */
export function unseal(key: Uint8Array, number: number, sealed: Uint8Array, hash?: Uint8Array): Uint8Array | null {
  try {
    return chacha20poly1305(key, nonceOf(number), hash).decrypt(sealed)
  } catch {
    return null
  }
}

function initial(prologue: Uint8Array, publicKey: Uint8Array): State {
  // The name has exactly the length of a hash, so it is neither hashed nor padded.
  const name = utf8ToBytes('Noise_NK_25519_ChaChaPoly_SHA256')
  return { hash: mixed(mixed(name, prologue), publicKey), chain: name }
}

/** Both messages of NK have one form: an ephemeral key, one key agreement, and a sealed payload. */
function write(
  state: State,
  ephemeral: KeyPair,
  theirs: Uint8Array,
  payload: Uint8Array,
): { state: State; message: Uint8Array } {
  const hash = mixed(state.hash, ephemeral.publicKey)
  const [chain, key] = derive(state.chain, x25519.getSharedSecret(ephemeral.secretKey, theirs))
  const sealed = seal(key, 0, payload, hash)
  return { state: { hash: mixed(hash, sealed), chain }, message: concatBytes(ephemeral.publicKey, sealed) }
}

function read(state: State, own: KeyPair, message: Uint8Array): { state: State; payload: Uint8Array } | null {
  const [theirs, sealed] = [message.subarray(0, keyBytes), message.subarray(keyBytes)]
  let shared: Uint8Array
  try {
    shared = x25519.getSharedSecret(own.secretKey, theirs)
  } catch {
    // The key is too short, or a point of low order.
    return null
  }
  const hash = mixed(state.hash, theirs)
  const [chain, key] = derive(state.chain, shared)
  const payload = unseal(key, 0, sealed, hash)
  return payload && { state: { hash: mixed(hash, sealed), chain }, payload }
}

function mixed(hash: Uint8Array, data: Uint8Array): Uint8Array {
  return sha256(concatBytes(hash, data))
}

function derive(chain: Uint8Array, input: Uint8Array): [Uint8Array, Uint8Array] {
  const both = hkdf(sha256, input, chain, undefined, 2 * keyBytes)
  return [both.slice(0, keyBytes), both.slice(keyBytes)]
}

function nonceOf(number: number): Uint8Array {
  const nonce = new Uint8Array(12)
  new DataView(nonce.buffer).setBigUint64(4, BigInt(number), true)
  return nonce
}
