/** Makes random ids and hashes. Runs in workers and in Node. */
import { base64UrlOf } from '../shared/base64.js'
import { randomText } from '../shared/random-text.js'

export { randomText }

/** The length of a hash, bytes: as unlikely to collide as a UUID. */
const hashBytes = 16

/** 128 bits of the SHA-256 of the bytes, as base64 for URLs. */
export async function hashOf(bytes: Parameters<typeof crypto.subtle.digest>[1]): Promise<string> {
  return base64UrlOf(new Uint8Array(await crypto.subtle.digest('SHA-256', bytes), 0, hashBytes))
}
