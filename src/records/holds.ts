/** Locks whose failure needs no answer. */
import type { AnyRoom } from '../app/any-room.js'
import type { Lock } from '../client/locks/lock.js'
import type { LockOptions } from '../client/locks/options.js'

/** A lock whose release the room does not hear of ends with its lease. */
export function letGo(lock: Lock | null | undefined): void {
  lock?.release().catch(() => {})
}

export function holdUntil(room: AnyRoom | undefined, name: string, signal: AbortSignal, options?: LockOptions): void {
  room?.locks.acquire(name, { ...options, signal }).then(
    (lock) => (signal.aborted ? letGo(lock) : signal.addEventListener('abort', () => letGo(lock))),
    () => {},
  )
}
