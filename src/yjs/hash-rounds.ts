/**
 * Decides when a peer is sent the document's hash. A round ends 2 s after its first change. While the same authors go
 * on typing, a peer that has agreed with the last hash gets their updates directly, and needs no hash in each round.
 */
import type { Timer } from '../shared/instant.js'
import type { Context } from './context.js'

/** The length of a round, ms. A hash reads the whole document, so it is not made for each key. */
const hashAfter = 2_000
/** The most rounds in a row without a hash for all, so that a lost route is made up for within 10 s. */
const skippedMax = 4

export class HashRounds {
  /** The peers that have asked for edits in this round. They may have no stream to an author. */
  readonly askers: Set<string> = new Set()
  readonly #clock: Context['clock']
  readonly #send: (peerIds?: Iterable<string>) => void
  readonly #authors = new Set<string>()
  /** The sorted authors of the round before this one. */
  #lastAuthors = ''
  #endedAt = 0
  #skipped = 0
  #timer: Timer | null = null

  /** `send` sends the hash to those peers, or to all. */
  constructor(clock: Context['clock'], send: (peerIds?: Iterable<string>) => void) {
    this.#clock = clock
    this.#send = send
  }

  /** The document has changed by an update of this peer. Null adds no author to the round. */
  changed(author: string | null): void {
    if (author) this.#authors.add(author)
    if (this.#timer) return
    if (this.#clock.now().monotonic - this.#endedAt > hashAfter) this.#lastAuthors = ''
    this.#begin()
  }

  /** All peers get the next hash: a stream has begun or ended, or a change has not come directly from its author. */
  doubt(): void {
    this.#skipped = skippedMax
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #begin(): void {
    this.#timer = this.#clock.after(hashAfter, () => {
      const authors = [...this.#authors].sort().join()
      const skips = authors !== '' && authors === this.#lastAuthors && this.#skipped < skippedMax
      this.#timer = null
      this.#endedAt = this.#clock.now().monotonic
      this.#lastAuthors = authors
      this.#skipped = skips ? this.#skipped + 1 : 0
      this.#send(skips ? this.askers : undefined)
      this.#authors.clear()
      this.askers.clear()
      if (skips) this.#begin()
    })
  }
}
