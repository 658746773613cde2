import type { Leftover } from '../client/variables/leftovers.js'
import type { VariablesPort } from '../client/variables/page-variables.js'
import { copyOf } from '../simulation/doubles/copy.js'
import type { Thread } from '../simulation/doubles/thread.js'

/** Stands for the `localStorage` in which a closing page leaves the variables that its worker has not saved. */
export class MemoryLeftovers {
  readonly #stored = new Map<string, Leftover>()
  readonly #watchers = new Set<(leftover: Leftover) => void>()

  /** The leftovers as the page on this thread has them. */
  of(thread: Thread): NonNullable<VariablesPort['leftovers']> {
    return {
      leave: (key, batches) => {
        if (thread.isDead) return true
        const leftover = copyOf({ key, batches })
        this.#stored.set(key, leftover)
        for (const tell of this.#watchers) tell(leftover)
        return true
      },
      watch: (found) => {
        const tell = (leftover: Leftover) =>
          thread.post(0, 'leftover', () => this.#watchers.has(tell) && found(leftover))
        this.#watchers.add(tell)
        for (const leftover of this.#stored.values()) found(leftover)
        return () => this.#watchers.delete(tell)
      },
      forget: (keys) => {
        for (const key of keys) this.#stored.delete(key)
      },
    }
  }

  clear(): void {
    this.#stored.clear()
  }
}
