/** The secret from which members derive a guest's `user` (U4). A browser has one for each room. */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import type { GuestPlatform } from '../platform.js'
import { newSecret } from '../ticket.js'

/** The secrets of a page without storage, which last until it reloads. */
const unsaved = new Map<string, Uint8Array>()

export function browserSecretOf(platform: GuestPlatform, address: string): Uint8Array {
  const key = `comity-guest/${address}`
  const secret = newSecret()
  try {
    const storage = platform.storage()
    const stored = storage?.getItem(key) ?? ''
    if (/^[0-9a-f]{32}$/.test(stored)) return hexToBytes(stored)
    storage?.setItem(key, bytesToHex(secret))
    if (storage) return secret
  } catch {
    // The browser allows this page no storage, or that is full.
  }
  if (!unsaved.has(key)) unsaved.set(key, secret)
  return unsaved.get(key) ?? secret
}
