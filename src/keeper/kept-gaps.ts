/**
 * The gaps of a keeper's documents in one room. A gap names edits that pages have and the keeper could not store. It is
 * on the disk, so that a reader after a restart still hears that the keeper's copy is not the whole document.
 */
import type { Clock, Timer } from '../shared/instant.js'
import type { DocumentGap, DocumentStorage } from '../storage/documents.js'

/** The pause before a gap is written again after a fault of the disk, ms. It is short, since a crash meanwhile loses the gap. */
const writeAgainAfter = 5_000

export class KeptGaps {
  readonly #storage: DocumentStorage
  readonly #clock: Clock
  /** By the document's name, what the disk does not have yet. Null stands for a gap that has ended. */
  readonly #unwritten = new Map<string, DocumentGap | null>()
  #timer: Timer | null = null
  #isClosed = false

  constructor(storage: DocumentStorage, clock: Clock) {
    this.#storage = storage
    this.#clock = clock
  }

  /** Null if the document has no gap, or the disk fails. Pages hear of such a disk when the document is read. */
  get(name: string): DocumentGap | null {
    const unwritten = this.#unwritten.get(name)
    try {
      return unwritten === undefined ? this.#storage.gapOf(name) : unwritten
    } catch {
      return null
    }
  }

  /** Adds these edits to the document's gap. Resolves after the first try to write it, and never rejects. */
  async widen(name: string, gap: DocumentGap): Promise<void> {
    const before = this.get(name)
    const clocks = new Map(before?.clocks)
    const further = [...gap.clocks].filter(([client, clock]) => clock > (clocks.get(client) ?? 0))
    if (further.length === 0 && !gap.deleted) return
    for (const [client, clock] of further) clocks.set(client, clock)
    await this.#write(name, { cause: gap.cause, clocks, deleted: gap.deleted ?? before?.deleted ?? null })
  }

  /** Ends the document's gap, if it has one. Never rejects. */
  async end(name: string): Promise<void> {
    if (this.get(name)) await this.#write(name, null)
  }

  /** Tries a last time to write what the disk has refused. Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#writeAgain()
  }

  async #write(name: string, gap: DocumentGap | null): Promise<void> {
    this.#unwritten.set(name, gap)
    try {
      await this.#storage.setGap(name, gap)
      if (this.#unwritten.get(name) === gap) this.#unwritten.delete(name)
    } catch {
      if (!this.#isClosed) this.#timer ??= this.#clock.after(writeAgainAfter, () => void this.#writeAgain())
    }
  }

  async #writeAgain(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = null
    await Promise.all([...this.#unwritten].map(([name, gap]) => this.#write(name, gap)))
  }
}

/** The error that a reader gets: the gap's cause, with a message that is also true after that cause has ended. */
export function noticeOf(name: string, { cause }: DocumentGap): DocumentGap['cause'] {
  const why = cause.code === 'storage' ? 'failed to store' : `refused at its limit ${cause.limit}=${cause.value}`
  const copy = `the keeper's copy of the Yjs document ${JSON.stringify(name)}`
  return { ...cause, message: `${copy} lacks edits that the keeper ${why}: open it in a page that has them` }
}
