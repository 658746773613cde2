/** Stands for the database with a browser's marks of unsent work, and for the locks and the channel beside it (X8). */
import { type Mark, type MarkStore, markPrefix, trackedKey } from '../../shared/unsent-marks.js'
import type { Thread } from './thread.js'

/** The time of a transaction, ms. A page that dies meanwhile has not stored its mark. It is ahead of a write's own. */
const transactionTakes = 0

export class SimMarks {
  readonly stored: Map<string, Mark | true> = new Map()
  /** By key, the thread of the page that holds its lock, and what that page calls at the loss. */
  readonly #living = new Map<string, { readonly thread: Thread; readonly onlost: () => void }>()
  /** The keys whose pages have not run since they were asked. */
  readonly #silent = new Set<string>()
  readonly #watchers = new Map<MarkStore, () => void>()
  #keys = 0

  /** The marks as the page on this thread has them. */
  of(thread: Thread): MarkStore {
    let key = ''
    const later = <T>(run: () => T): Promise<T> =>
      new Promise((resolve) => thread.post(transactionTakes, 'stored mark', () => resolve(run())))
    const tellOthers = (): void => {
      for (const [other, tell] of this.#watchers) if (other !== store) tell()
    }
    const store: MarkStore = {
      claim: (onlost) => {
        key = markPrefix + ++this.#keys
        this.#living.set(key, { thread, onlost })
        return key
      },
      release: () => void (this.#living.delete(key) && this.stored.has(key) && tellOthers()),
      ask: (asked) => {
        this.#silent.add(asked)
        this.#living.get(asked)?.thread.post(1, 'mark asked', () => void this.#silent.delete(asked))
      },
      takeIfSilent: (taken) => {
        const owner = this.#living.get(taken)
        if (!this.#silent.has(taken) || !this.#living.delete(taken)) return
        owner?.thread.post(1, 'mark lost', () => owner.onlost())
        for (const tell of this.#watchers.values()) tell()
      },
      read: () =>
        later(() => ({
          isTracked: this.stored.has(trackedKey),
          marks: [...this.stored].flatMap(([key, mark]) =>
            mark === true || !key.startsWith(markPrefix) ? [] : { key, mark, isOrphan: !this.#living.has(key) },
          ),
        })),
      readRecords: (prefix) => later(() => [...this.stored].filter(([key]) => key.startsWith(prefix))),
      write: (changes, isUrgent) => {
        const apply = (): void => {
          for (const [key, value] of changes) {
            if (value) this.stored.set(key, value as Mark | true)
            else this.stored.delete(key)
          }
        }
        if (isUrgent && !thread.isDead) apply()
        return later(() => {
          apply()
          tellOthers()
        })
      },
      watch: (listener) => void this.#watchers.set(store, () => thread.post(1, 'marks changed', listener)),
      close: () => {
        this.#watchers.delete(store)
        store.release()
      },
    }
    thread.onDeath(store.close)
    return store
  }
}
