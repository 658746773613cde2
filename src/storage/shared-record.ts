/** `SharedRecord` in a database that is open already, and in memory. */
import type { IDBPDatabase } from 'idb'
import { storageFaultOf } from '../shared/storage-fault.js'
import type { SharedRecord } from './storage.js'

export class IndexedDbRecord<T> implements SharedRecord<T> {
  onchange: (() => void) | null = null
  readonly #database: IDBPDatabase
  readonly #store: string
  readonly #key: string[]
  readonly #channel: BroadcastChannel

  /** Hears of changes until `signal` is aborted. */
  constructor(database: IDBPDatabase, store: string, key: string[], signal?: AbortSignal) {
    this.#database = database
    this.#store = store
    this.#key = key
    this.#channel = new BroadcastChannel(`comity:record:${JSON.stringify(key)}`)
    this.#channel.onmessage = () => this.onchange?.()
    if (signal?.aborted) this.#channel.close()
    else signal?.addEventListener('abort', () => this.#channel.close())
  }

  read(): Promise<T | undefined> {
    return this.#database.get(this.#store, this.#key)
  }

  async update(change: (value: T | undefined) => T): Promise<T> {
    try {
      const transaction = this.#database.transaction(this.#store, 'readwrite', { durability: 'strict' })
      // The end is awaited below. This avoids an unhandled rejection if the read fails first.
      transaction.done.catch(() => {})
      const value = change(await transaction.store.get(this.#key))
      await Promise.all([transaction.store.put(value, this.#key), transaction.done])
      this.#channel.postMessage(null)
      return value
    } catch (error) {
      throw storageFaultOf(error)
    }
  }
}

/** For a tab without a disk, which shares the record with no other tab. */
export class MemoryRecord<T> implements SharedRecord<T> {
  onchange: (() => void) | null = null
  #value: T | undefined

  async read(): Promise<T | undefined> {
    return this.#value
  }

  async update(change: (value: T | undefined) => T): Promise<T> {
    this.#value = change(this.#value)
    return this.#value
  }
}
