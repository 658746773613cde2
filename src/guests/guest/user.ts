/** The secret from which members derive a guest's `user` (U4). A browser has one for each room. */
import { bytesToHex, hexToBytes } from '@noble/hashes/utils.js'
import type { GuestPlatform } from '../platform.js'
import { newSecret } from '../ticket.js'

/** The secrets of a page without storage, which last until it reloads. */
const unsaved = new Map<string, Uint8Array>()

const secretForm = /^[0-9a-f]{32}$/
/** A tab shows a new secret to the others for this long, ms. Their copies of `localStorage` have it well before. */
const showFor = 10_000
/** The longest wait for another tab that is making the secret, ms. That tab may be frozen. */
const turnWithin = 2_000

const keyOf = (address: string): string => `comity-guest/${address}`

/**
 * Stores one secret for all tabs that make their first visit at once. Never rejects.
 *
 * Each process of a browser has a copy of `localStorage` that lags, also under a lock. The list of held locks does not
 * lag, so the first tab shows its secret in the name of a lock.
 */
export async function agreeOnSecret(platform: GuestPlatform, address: string): Promise<void> {
  const { locks } = platform
  const key = keyOf(address)
  const late = new AbortController()
  const stopTimer = platform.setTimer(() => late.abort(), turnWithin)
  try {
    const storage = platform.storage()
    if (!locks || !storage || secretForm.test(storage.getItem(key) ?? '')) return
    await locks.request(key, { signal: late.signal }, async () => {
      const { held = [] } = await locks.query()
      const shown = held.find(({ name }) => name?.startsWith(`${key}/`))?.name
      if (shown) storage.setItem(key, shown.slice(key.length + 1))
      else await show(platform, locks, `${key}/${bytesToHex(browserSecretOf(platform, address))}`)
    })
  } catch {
    // The page has no storage, no locks or no turn. `browserSecretOf` then decides alone.
  } finally {
    stopTimer()
  }
}

/** Resolves once the lock is held. A held lock would keep the page out of the back/forward cache, so `hide` ends it. */
function show(platform: GuestPlatform, locks: LockManager, name: string): Promise<void> {
  return new Promise((held, failed) => {
    const hold = (release: (value?: undefined) => void): void => {
      const end = (): void => {
        for (const stop of stops) stop()
        release()
      }
      const stops = [platform.setTimer(end, showFor), platform.listen({ hide: end, wake: () => {} })]
      held()
    }
    locks.request(name, () => new Promise(hold)).catch(failed)
  })
}

export function browserSecretOf(platform: GuestPlatform, address: string): Uint8Array {
  const key = keyOf(address)
  const secret = newSecret()
  try {
    const storage = platform.storage()
    const stored = storage?.getItem(key) ?? ''
    if (secretForm.test(stored)) return hexToBytes(stored)
    storage?.setItem(key, bytesToHex(secret))
    if (storage) return secret
  } catch {
    // The browser allows this page no storage, or that is full.
  }
  if (!unsaved.has(key)) unsaved.set(key, secret)
  return unsaved.get(key) ?? secret
}
