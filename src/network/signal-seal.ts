/**
 * Seals the signals of a private room (K6). A sealed description has the fingerprint that DTLS
 * checks, so this also authenticates the data channels (K7). Synchronous, so that signals keep
 * their order. A page loads this file only with a secret.
 */
import { xchacha20poly1305 } from '@noble/ciphers/chacha.js'
import { base64Of, bytesOfBase64 } from '../shared/base64.js'
import { signalTextMax } from './limits.js'

/** Bytes of XChaCha20's nonce: enough to draw it at random for the whole life of a room. */
const nonceBytes = 24

export class SignalSeal {
  readonly #key: Uint8Array

  constructor(signalKey: Uint8Array) {
    this.#key = signalKey
  }

  /** Base64 of a random nonce and the encrypted text. */
  close(from: string, to: string, text: string): string {
    const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes))
    const sealed = this.#cipher(nonce, from, to).encrypt(new TextEncoder().encode(text))
    return base64Of(Uint8Array.from([...nonce, ...sealed]))
  }

  /** Accepts any text. Null unless a holder of the key has sealed it for this sender and receiver. */
  open(from: string, to: string, text: string): string | null {
    if (text.length > signalTextMax) return null
    try {
      const bytes = bytesOfBase64(text)
      const cipher = this.#cipher(bytes.subarray(0, nonceBytes), from, to)
      return new TextDecoder().decode(cipher.decrypt(bytes.subarray(nonceBytes)))
    } catch {
      return null
    }
  }

  #cipher(nonce: Uint8Array, from: string, to: string): ReturnType<typeof xchacha20poly1305> {
    return xchacha20poly1305(this.#key, nonce, new TextEncoder().encode(JSON.stringify(['signal', from, to])))
  }
}
