/**
 * Variables that a page had set and its worker had not saved when the page ended. They are written
 * to `localStorage`, which finishes before the call returns. IndexedDB would drop a write that
 * still waits when the page is gone. Other open pages of the browser hear of them at once, and
 * later ones find them when they open. If `localStorage` is full, they go to `spare-storage.ts`,
 * and to open pages by a broadcast.
 */
import type { Batch } from '../../replica/batch.js'
import { base64Of, bytesOfBase64 } from '../../shared/base64.js'
import { decodeValue, encodeValue } from '../../shared/value.js'
import { readSpare, withSpare } from './spare-storage.js'

/** The unsaved updates of one page. */
export interface Leftover {
  readonly key: string
  readonly batches: readonly Batch[]
}

export class Leftovers {
  readonly #prefix: string
  /** Resolves when the spare storage is open and read, or cannot be. */
  readonly opened: Promise<void>
  /** By key, the leftovers that are in the spare storage. */
  readonly #spare = new Map<string, Leftover>()
  #found: ((leftover: Leftover) => void) | undefined

  constructor(room: string) {
    // The length of the name keeps the prefix of one room from being the beginning of another's.
    this.#prefix = `comity:left:${room.length}:${room}:`
    this.opened = this.#readSpare()
  }

  /**
   * Stores the unsaved updates of a page that ends. `id` must never be used twice. Without batches,
   * it only makes other pages read the disk again, since the worker may have saved updates that it
   * could not send any more. Returns whether they are stored, or a promise of that.
   */
  leave(id: string, batches: readonly Batch[]): boolean | Promise<boolean> {
    const key = this.#prefix + id
    try {
      localStorage.setItem(key, base64Of(encodeValue(batches)))
      // Open pages still get the event, and later ones read the disk anyway.
      if (batches.length === 0) localStorage.removeItem(key)
      return true
    } catch {
      const stored = batches.length === 0 || withSpare('readwrite', (store) => store.put({ key, batches }, key))
      const channel = new BroadcastChannel(this.#prefix)
      channel.postMessage({ key, batches })
      channel.close()
      void Promise.resolve(stored).then((isStored) => {
        if (!isStored) console.warn('comity: neither localStorage nor IndexedDB took the last variables of this page')
      })
      return stored
    }
  }

  /**
   * Calls `found` for each leftover that exists, and then for each new one. Returns a function that
   * ends this.
   */
  watch(found: (leftover: Leftover) => void): () => void {
    const look = (key: string, text: string | null) => {
      if (text === null || !key.startsWith(this.#prefix)) return
      try {
        found({ key, batches: decodeValue(bytesOfBase64(text)) as unknown as Batch[] })
      } catch {
        // Another program wrote this entry, or the page ended in the middle of writing.
        this.forget([key])
      }
    }
    const onStorage = ({ key, newValue }: StorageEvent) => {
      // Apps dispatch a plain `Event` of this type, which has no key.
      if (key) look(key, newValue)
    }
    addEventListener('storage', onStorage)
    try {
      // An author's updates in their order: the keys end in its number.
      const keys = Object.keys(localStorage).sort((a, b) => a.length - b.length || (a < b ? -1 : 1))
      for (const key of keys) look(key, localStorage.getItem(key))
    } catch {
      // The browser does not allow storage for this page.
    }
    for (const leftover of this.#spare.values()) found(leftover)
    this.#found = found
    const channel = new BroadcastChannel(this.#prefix)
    channel.onmessage = ({ data }) => this.#addSpare(data)
    // Another tab may have closed since the first reading.
    void this.#readSpare()
    return () => {
      removeEventListener('storage', onStorage)
      channel.close()
      this.#found = undefined
    }
  }

  /** Deletes leftovers that are saved on the disk now. */
  forget(keys: readonly string[]): void {
    for (const key of keys) if (this.#spare.delete(key)) void withSpare('readwrite', (store) => store.delete(key))
    try {
      for (const key of keys) localStorage.removeItem(key)
    } catch {
      // A leftover that stays is found again, and is then applied only once.
    }
  }

  #readSpare(): Promise<void> {
    return readSpare<Leftover>(this.#prefix, (leftover) => this.#addSpare(leftover))
  }

  #addSpare(leftover: Leftover): void {
    if (!Array.isArray(leftover?.batches) || this.#spare.has(leftover.key)) return
    this.#spare.set(leftover.key, leftover)
    this.#found?.(leftover)
  }
}
