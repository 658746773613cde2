/** The games, providers and shares of a room share one `statuschange` listener, since Node warns of more than ten. */
import { report } from './observable.js'

interface StatusSource {
  addEventListener(type: 'statuschange', listener: () => void): void
}

const statusListeners = new WeakMap<StatusSource, Set<() => void>>()

/** The functions that are called when the room's status changes. A caller adds its own, and deletes it at its end. */
export function statusListenersOf(room: StatusSource): Set<() => void> {
  const known = statusListeners.get(room)
  if (known) return known
  const listeners = new Set<() => void>()
  statusListeners.set(room, listeners)
  room.addEventListener('statuschange', () => {
    for (const listener of [...listeners]) {
      try {
        if (listeners.has(listener)) listener()
      } catch (error) {
        report(error)
      }
    }
  })
  return listeners
}
