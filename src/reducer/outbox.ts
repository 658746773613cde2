/**
 * The actions of this page that the room has not confirmed, and their writes. Each write has all
 * actions that no write has delivered yet. So a lost write neither loses an action nor lets a later
 * one overtake it, and no action waits for the answer to an earlier one.
 */
import { OutcomeUnknownError } from '../client/errors.js'
import type { Authors } from './authors.js'
import { ActionRefusedError } from './errors.js'
import type { Applied } from './history.js'
import type { Point } from './rules.js'

/** Largest batch, bytes of its actions: a value of the store has at most 64 KiB. */
export const batchBytesMax = 60 * 1024
/** Most bytes that a write repeats of those in flight. Larger actions wait for their answer, to spare the line. */
const repeatedMax = 4 * 1024
/** Most writes in flight: enough for 60 actions a second at a round trip of 250 ms. */
const writesMax = 16

export interface Pending<S, A> {
  readonly action: A
  readonly count: number
  readonly bytes: number
  /** Null until the reducer has loaded. */
  time: number | null
  /** The predicted state after this action. */
  after: Point<S> | null
  /** The position of the history at its first write, or null before that. */
  sentAt: number | null
  /** True if a write of it may have been applied. */
  isInDoubt: boolean
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

export interface OutboxPort<S, A> {
  readonly author: string
  /** The position of the history, or null while no batch may be written. */
  position(): number | null
  write(actions: readonly Pending<S, A>[]): Promise<unknown>
  /** The authors of the room's latest checkpoint. */
  readAuthors(): Promise<Authors>
  /** Some actions were given up. */
  dropped(): void
}

export class Outbox<S, A> {
  pending: Pending<S, A>[] = []
  readonly #port: OutboxPort<S, A>
  /** The store has the actions below this count. */
  #written = 0
  /** A write has been started for the actions below this count. */
  #sent = 0
  #writes = 0
  /** Counts the calls of `repeat`. A write from before the last one proves nothing. */
  #round = 0
  /** The error of a write. No further write starts until all others have ended. */
  #failure: { readonly error: unknown } | null = null

  constructor(port: OutboxPort<S, A>) {
    this.#port = port
  }

  get hasUnsent(): boolean {
    return (this.pending.at(-1)?.count ?? -1) >= this.#sent
  }

  send(): void {
    if (!this.hasUnsent || this.#failure || this.#writes >= writesMax) return
    const position = this.#port.position()
    if (position === null) return
    const batch: Pending<S, A>[] = []
    let bytes = 0
    for (const one of this.pending) {
      if (one.count < this.#written) continue
      bytes += one.bytes
      if (one.count < this.#sent && bytes > repeatedMax) return
      if (bytes > batchBytesMax) break
      batch.push(one)
    }
    const end = (batch.at(-1)?.count ?? -1) + 1
    if (end <= this.#sent) return
    for (const one of batch) one.sentAt ??= position
    this.#sent = end
    void this.#write(batch, end)
  }

  /** The store may have lost writes, as in a merge. All pending actions are written again. */
  repeat(): void {
    for (const one of this.pending) one.isInDoubt ||= one.sentAt !== null
    this.#round += 1
    this.#written = 0
    this.#sent = 0
  }

  /** Ends the dispatches whose actions the history has. Returns the last of them. */
  settle(applied: readonly Applied<S, A>[], authors: Authors): Pending<S, A> | undefined {
    const { author } = this.#port
    const seen = new Map(applied.filter((one) => one.author === author).map((one) => [one.count, one.refusal]))
    const settled = this.#take(({ count, sentAt }) => sentAt !== null && authors.has(author, count))
    for (const { count, resolve, reject } of settled) {
      const refusal = seen.has(count) ? seen.get(count) : refusalOf(authors.wasRefused(author, count))
      if (refusal) reject(refusal)
      else resolve()
    }
    return this.#giveUpForgotten(authors).at(-1) ?? settled.at(-1)
  }

  /** Rejects the dispatches of the actions that no write has. */
  rejectUnsent(error: unknown): void {
    this.#reject(({ count }) => count >= this.#sent, error)
    this.#port.dropped()
  }

  /** Rejects all dispatches. */
  end(error: unknown): void {
    this.repeat()
    this.#reject(() => true, error)
  }

  async #write(batch: readonly Pending<S, A>[], end: number): Promise<void> {
    const round = this.#round
    this.#writes += 1
    try {
      await this.#port.write(batch)
      if (round === this.#round) this.#written = Math.max(this.#written, end)
    } catch (error) {
      this.#failure = { error }
      if (error instanceof OutcomeUnknownError) for (const one of batch) one.isInDoubt = true
    }
    this.#writes -= 1
    if (this.#failure && this.#writes === 0) await this.#recover(this.#failure.error)
    this.send()
  }

  /** After an unknown outcome the actions are written again. After a refusal of the store they are given up. */
  async #recover(error: unknown): Promise<void> {
    if (error instanceof OutcomeUnknownError) {
      // If the read fails, the room has ended, and the next write says so.
      const authors = await this.#port.readAuthors().catch(() => null)
      if (authors) this.#giveUpForgotten(authors)
    } else this.#reject(({ count }) => count >= this.#written && count < this.#sent, error)
    this.#sent = this.#written
    this.#failure = null
    this.#port.dropped()
  }

  /** A second write would apply such an action twice. */
  #giveUpForgotten(authors: Authors): Pending<S, A>[] {
    const lost = this.#take(({ sentAt }) => sentAt !== null && authors.mayHaveDropped(this.#port.author, sentAt))
    for (const { reject } of lost) reject(unknown('hundreds of other pages have acted since it was sent'))
    return lost
  }

  #reject(isChosen: (one: Pending<S, A>) => boolean, error: unknown): void {
    const why = error instanceof Error ? error.message : String(error)
    for (const { isInDoubt, reject } of this.#take(isChosen)) reject(isInDoubt ? unknown(why) : error)
  }

  #take(isChosen: (one: Pending<S, A>) => boolean): Pending<S, A>[] {
    const chosen = this.pending.filter(isChosen)
    if (chosen.length > 0) this.pending = this.pending.filter((one) => !isChosen(one))
    return chosen
  }
}

/** For an action that this page has seen only as part of a checkpoint. */
function refusalOf(wasRefused: boolean | null): Error | null {
  if (wasRefused === null) return unknown('the room has judged it while this page was away')
  return wasRefused ? new ActionRefusedError('reduce has refused the action while this page was away') : null
}

function unknown(why: string): OutcomeUnknownError {
  return new OutcomeUnknownError(`the action may or may not have changed the state: ${why}`)
}
