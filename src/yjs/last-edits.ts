/**
 * A page's own updates that no database or member has yet. They go to `localStorage`, which finishes before the call
 * returns. A browser may drop a transaction of IndexedDB that still waits for another one when its page has gone.
 */
import type { TextStorage } from '../client/page/platform.js'
import { base64Of, bytesOfBase64 } from '../shared/base64.js'

export interface LastEditsPlace {
  /** May throw. */
  storage(): TextStorage | null
  /** What the keys of one document begin with. */
  readonly prefix: string
  /** Ends this page's key. */
  readonly id: string | number
}

export class LastEdits {
  readonly #place: LastEditsPlace
  readonly #key: string
  readonly #merge: (updates: Uint8Array[]) => Uint8Array
  /** Each with the number of its last edit, in their order. */
  #updates: { readonly update: Uint8Array; readonly number: number }[] = []
  #isLeft = false

  /** `merge` is `mergeUpdates` of Yjs. */
  constructor(place: LastEditsPlace, merge: (updates: Uint8Array[]) => Uint8Array) {
    this.#place = place
    this.#key = place.prefix + place.id
    this.#merge = merge
  }

  add(update: Uint8Array, number: number): void {
    this.#updates.push({ update, number })
  }

  /** The edits up to this number are safe. The stored text goes with the last of them. */
  drop(upTo: number): void {
    const kept = this.#updates.findIndex(({ number }) => number > upTo)
    if (kept !== 0) this.#updates = kept < 0 ? [] : this.#updates.slice(kept)
    if (kept < 0) this.withdraw()
  }

  /** Stores the updates for a later page. Returns false if the browser refuses. */
  leave(): boolean {
    const last = this.#updates.at(-1)
    if (!last) return true
    const update = this.#merge(this.#updates.map(({ update }) => update))
    this.#updates = [{ update, number: last.number }]
    this.#isLeft = true
    return this.#use((storage) => storage.setItem(this.#key, base64Of(update)))
  }

  /** Removes what `leave` has stored. */
  withdraw(): void {
    if (this.#isLeft) this.#use((storage) => storage.removeItem(this.#key))
    this.#isLeft = false
  }

  /** Calls `apply` with what each other page has left. Call the result when that is safe. */
  take(apply: (update: Uint8Array) => void): () => void {
    const texts = new Map<string, string>()
    this.#use((storage) => {
      for (const key of Array.from({ length: storage.length }, (_, i) => storage.key(i)))
        if (key?.startsWith(this.#place.prefix) && !(this.#isLeft && key === this.#key))
          texts.set(key, storage.getItem(key) ?? '')
    })
    // Another program may have written a text.
    for (const text of texts.values()) this.#use(() => apply(bytesOfBase64(text)))
    return () => {
      // A page that still runs may have added to its text.
      for (const [key, text] of texts) this.#use((storage) => storage.getItem(key) === text && storage.removeItem(key))
    }
  }

  #use(use: (storage: TextStorage) => unknown): boolean {
    try {
      const storage = this.#place.storage()
      if (storage) use(storage)
      return true
    } catch {
      return false
    }
  }
}
