/** Makes identities and random ids. Runs in workers and in Node. */
import { base64Url, randomText } from '../shared/random-text.js'

export { randomText }

/** 128 bits of the key's hash: as unlikely to collide as a UUID, and short in messages. */
const peerIdBytes = 16

export async function newIdentity(): Promise<{ peerId: string; keys: CryptoKeyPair; lastUsed: number }> {
  const keys = await generateKeys()
  return { peerId: await peerIdOf(keys.publicKey), keys, lastUsed: Date.now() }
}

/** Ed25519, or ECDSA P-256 in a browser without it. */
async function generateKeys(): Promise<CryptoKeyPair> {
  try {
    return (await crypto.subtle.generateKey({ name: 'Ed25519' }, false, ['sign', 'verify'])) as CryptoKeyPair
  } catch {
    return crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, false, ['sign', 'verify'])
  }
}

/** The hash of the public key, as base64 for URLs. */
async function peerIdOf(publicKey: CryptoKey): Promise<string> {
  return hashOf(await crypto.subtle.exportKey('raw', publicKey))
}

/** 128 bits of the SHA-256 of the bytes, as base64 for URLs. */
export async function hashOf(bytes: Parameters<typeof crypto.subtle.digest>[1]): Promise<string> {
  return base64Url(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes), 0, peerIdBytes))
}
