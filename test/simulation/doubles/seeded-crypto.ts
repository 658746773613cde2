import type { Prng } from '../../../src/simulation/doubles/prng.js'

/**
 * Makes `crypto.getRandomValues` draw from `prng`, until the result is called. Guests and their members take keys and
 * ids from there and not from their platform, so that no option can weaken those. One run at a time may use this.
 */
export function seedCrypto(prng: Prng): () => void {
  const value = (array: ArrayBufferView): ArrayBufferView => {
    const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength)
    bytes.set(bytes.map(() => prng.uint32()))
    return array
  }
  Object.defineProperty(crypto, 'getRandomValues', { value, configurable: true })
  return () => Reflect.deleteProperty(crypto, 'getRandomValues')
}

/** Secrets and nonces, and the keys of bookings. */
export function seedRandomness(prng: Prng): () => void {
  const restore = seedCrypto(prng)
  Object.defineProperty(crypto, 'randomUUID', { value: () => prng.text(36), configurable: true })
  return () => {
    restore()
    Reflect.deleteProperty(crypto, 'randomUUID')
  }
}
