/** The locks under which a page's app may still be working. Each fences the key of its name (T3). */
import type { FenceCheck } from '../../machine/store/command.js'
import type { Lock } from './lock.js'

export class KeyFences {
  /** By name, each lock with whether a callback of `request` has it. */
  readonly #locks = new Map<string, Map<Lock, boolean>>()

  add(lock: Lock, hasCallback: boolean): void {
    const locks = this.#locks.get(lock.name) ?? new Map<Lock, boolean>()
    // An app that asks again has heard of the loss. A callback runs on without it.
    for (const [earlier, isRunning] of locks) if (!isRunning && earlier.signal.aborted) locks.delete(earlier)
    this.#locks.set(lock.name, locks.set(lock, hasCallback))
  }

  /** The app has released the lock, or its callback has settled. */
  delete(lock: Lock): void {
    const locks = this.#locks.get(lock.name)
    if (locks?.delete(lock) && locks.size === 0) this.#locks.delete(lock.name)
  }

  /** The fence for a write of that key that names none. A shared lock has one only once it is lost, since an upgrade changes its token. */
  of(key: string): FenceCheck | null {
    const locks = [...(this.#locks.get(key)?.keys() ?? [])]
    const held = locks.find(({ state }) => state === 'held' || state === 'unsure')
    const lock = held ?? locks.find(({ state }) => state === 'lost')
    return lock && held?.mode !== 'shared' ? { name: key, token: lock.token } : null
  }
}
