/** The life lock of this tab, and the identity that it keeps over a reload. */
import type { Claimed } from '../../../contract/protocol.js'
import { browserLocks } from '../../../shared/browser-locks.js'
import { lifeLockName } from '../../../shared/life.js'

/**
 * Takes the life lock (L1). Resolves with a function that releases it. Calls `onlost` if the
 * browser takes the lock away.
 */
export function beginLife(
  { peerId, incarnation }: Claimed,
  onlost: () => void,
  locks: LockManager = browserLocks,
): Promise<() => void> {
  return new Promise((resolve, reject) => {
    let isHeld = false
    const hold = () =>
      new Promise<void>((release) => {
        isHeld = true
        resolve(release)
      })
    locks.request(lifeLockName(peerId, incarnation), hold).catch((error: unknown) => {
      if (isHeld) onlost()
      else reject(error)
    })
  })
}

/** The identities of this page, by room. Safari loses `sessionStorage` with its database server. */
const remembered = new Map<string, string>()

function key(room: string): string {
  return `comity:identity:${room}`
}

export function recallIdentity(room: string): string | null {
  try {
    return remembered.get(room) ?? sessionStorage.getItem(key(room))
  } catch {
    return null
  }
}

export function rememberIdentity(room: string, peerId: string): void {
  remembered.set(room, peerId)
  try {
    sessionStorage.setItem(key(room), peerId)
  } catch {
    // Without it, a reload takes any free identity.
  }
}

export function forgetIdentity(room: string): void {
  remembered.delete(room)
  try {
    sessionStorage.removeItem(key(room))
  } catch {
    // The browser allows no storage, so nothing was stored.
  }
}
