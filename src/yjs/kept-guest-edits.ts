/** Keeps a guest's edits in its browser until a member has applied or refused them, and finds those of earlier pages (U8). */
import { applyUpdate, type Doc, mergeUpdates } from 'yjs'
import type { PartPort } from '../guests/guest/part.js'
import { LastEdits } from './last-edits.js'

/** An edit without a receipt is stored after this long, ms: within a second, and after most round trips. */
const storeAfter = 500

/** Tells apart the providers that follow each other on one document. */
let providers = 0

export class KeptGuestEdits {
  readonly #doc: Doc
  readonly #port: PartPort
  readonly #last: LastEdits
  readonly #refused: () => void
  /** What earlier pages have left, with the number of the edit as which this page sends it. */
  #taken: { readonly number: number; readonly forget: () => void } | undefined
  #cancel: (() => void) | undefined
  #isDue = false
  #hasFailed = false

  /** `refused` is called at the first failure of the storage after a success. */
  constructor(doc: Doc, port: PartPort, refused: () => void) {
    const { storage, prefix, ticketId } = port.shelf
    this.#doc = doc
    this.#port = port
    this.#refused = refused
    this.#last = new LastEdits({ storage, prefix, id: `${ticketId}/${doc.clientID}.${++providers}` }, mergeUpdates)
  }

  /** `isUrgent`: the page has no member or is hidden, so the edit is stored before the page's next task. */
  add(update: Uint8Array, number: number, isUrgent: boolean): void {
    this.#last.add(update, number)
    if (!isUrgent) this.#cancel ??= this.#port.setTimer(() => this.store(), storeAfter)
    else if (!this.#isDue) {
      this.#isDue = true
      queueMicrotask(() => this.#isDue && this.store())
    }
  }

  store(): void {
    const hasFailed = this.#hasFailed
    this.#cancel = void this.#cancel?.()
    this.#isDue = false
    this.#hasFailed = !this.#last.leave()
    if (this.#hasFailed && !hasFailed) this.#refused()
  }

  /** A member has applied or refused the edits up to this number. */
  settle(number: number): void {
    this.#last.drop(number)
    if (this.#taken && this.#taken.number <= number) this.#taken = void this.#taken.forget()
  }

  /** Adds the edits of earlier pages to the document, which has the member's content. `made` counts this page's edits. */
  take(made: () => number): void {
    const doc = this.#doc
    const forget = this.#last.take((update) => applyUpdate(doc, update, this))
    // They may build on content that only an absent member has.
    const isWhole = !doc.store.pendingStructs && !doc.store.pendingDs
    this.#taken = isWhole ? { number: made(), forget } : undefined
  }
}
