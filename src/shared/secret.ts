/** The secret of a private room, and the names and keys that are derived from it (K1). Runs in pages and in Node. */
import { bytesOfHex, hexOf } from './hex.js'

/** What the holders of a secret share. */
export interface RoomKeys {
  /** The room's name at signaling servers: 32 hex digits (K5). */
  readonly address: string
  /** The room's name in a browser's databases, locks and channels (K5). */
  readonly localName: string
  /** Seals signals (K6). */
  readonly signalKey: Uint8Array
  /** Authenticates the links that a peer or a server carries (K8). */
  readonly linkKey: Uint8Array
}

/** The longest name of a room, in UTF-16 code units: room for a URL, and short enough for the names of databases. */
export const roomNameMax = 256
/** The random part of a secret, bytes: too much to guess. */
const seedBytes = 16
/** The output of HKDF, bytes: check 4, address 16, local name 16, and two keys of 32. */
const derivedBytes = 100

/**
 * A secret for the room of this name: a seed and its check, as 40 hex digits. The seed is random, or
 * follows from the keys of a `parent` room, of which it reveals nothing.
 */
export async function newSecret(name: string, parent: RoomKeys | null = null): Promise<string> {
  const seed = parent
    ? await hkdf(parent.linkKey, 'comity child secret 1', name, seedBytes)
    : crypto.getRandomValues(new Uint8Array(seedBytes))
  return hexOf(seed) + (await derive(name, seed)).check
}

/** The secret with these 16 bytes as its seed, and the address of its room. */
export async function secretOfSeed(name: string, seed: Uint8Array): Promise<{ secret: string; address: string }> {
  const { check, address } = await derive(name, Uint8Array.from(seed))
  return { secret: hexOf(seed) + check, address }
}

/**
 * Null if the text is no secret of this name. Case and outer white space do not count. Nor does what mail and chat
 * programs append to a link, such as `.` or `?utm_source=mail`: any text that begins with neither a letter nor a digit.
 */
export async function roomKeysOf(name: string, secret: string): Promise<RoomKeys | null> {
  const [, seedText, given] = /^([0-9a-f]{32})([0-9a-f]{8})(?![0-9a-z])/.exec(secret.trim().toLowerCase()) ?? []
  if (seedText === undefined) return null
  const seed = bytesOfHex(seedText)
  const { check, ...keys } = await derive(name, seed)
  return check === given ? keys : null
}

async function derive(name: string, seed: Uint8Array): Promise<RoomKeys & { check: string }> {
  const bytes = await hkdf(seed, 'comity secret 1', name, derivedBytes)
  return {
    check: hexOf(bytes.slice(0, 4)),
    address: hexOf(bytes.slice(4, 20)),
    // Longer than any open room's name, so that no release opens these data without the secret.
    localName: hexOf(bytes.slice(20, 36)).padEnd(roomNameMax + 1, '-'),
    signalKey: bytes.slice(36, 68),
    linkKey: bytes.slice(68),
  }
}

async function hkdf(key: Uint8Array, salt: string, info: string, bytes: number): Promise<Uint8Array> {
  const encoder = new TextEncoder()
  const imported = await crypto.subtle.importKey('raw', key.slice(), 'HKDF', false, ['deriveBits'])
  const algorithm = { name: 'HKDF', hash: 'SHA-256', salt: encoder.encode(salt), info: encoder.encode(info) }
  return new Uint8Array(await crypto.subtle.deriveBits(algorithm, imported, bytes * 8))
}
