/**
 * A page that votes alone lists its box before a decision, and after it has stood still (X10). Another page may have gone
 * on without it, and saved its work.
 */
import type { MailboxParts } from '../../client/page/mailbox.js'
import { answerWithin, failingFor } from '../../client/page/waiting/rules.js'
import type { Box } from '../copies/box.js'
import type { Reader } from '../reading/reader.js'

/** A list is fresh for this long, ms. Another page needs twice as long to go on without this one. */
const freshFor = 2_000
/** Time between two looks during a wait, ms. No event tells of a pong. */
const lookEvery = 50
/** A person hears why a decision waits after this long, ms: as long as the start of a visit is silent. */
export const tellAfter = 2_500

const message = 'this page reads its mailbox before a decision or after a pause, and the answer is late'

export interface CheckOwner {
  /** `isRunning` has changed, or the page may have stood still. */
  look(): void
  /** True while a call waits for the check. */
  isWaiting(): boolean
  /** The room may lack work that the box has. */
  found(): void
}

export class BoxCheck {
  isRunning = false
  readonly #parts: MailboxParts
  readonly #box: Box
  readonly #reader: Reader
  readonly #owner: CheckOwner
  /** When the last check or visit has ended, ms of monotonic time. */
  #checkedAt = Number.NEGATIVE_INFINITY
  /** The page has stood still since its last check, so the answer of any read may have waited for it. */
  #hasPaused = false
  /** The end of the last read when a check or a visit went on without the box. Null once a later read has succeeded. */
  #failedAt: number | null = null

  constructor(parts: MailboxParts, box: Box, reader: Reader, owner: CheckOwner) {
    this.#parts = parts
    this.#box = box
    this.#reader = reader
    this.#owner = owner
  }

  /** True from a pause until the next check or visit. */
  get hasPaused(): boolean {
    return this.#hasPaused
  }

  /** The page has stood still or has lacked its box, so its last list is not fresh. */
  paused(): void {
    this.#hasPaused = true
  }

  /** A visit is under way, which reads the box by its own rules. */
  visiting(): void {
    const { error, readAt } = this.#reader
    this.#checkedAt = this.#now
    this.#hasPaused = false
    this.#failedAt = error ? readAt : null
  }

  /** Begins a check, unless the last list is fresh, or the box has failed since the last check. */
  begin(): void {
    const { error, readAt, lacksLead, visit } = this.#reader
    if (!error && readAt !== this.#failedAt) this.#failedAt = null
    const listedAt = error || lacksLead ? this.#checkedAt : Math.max(this.#checkedAt, readAt)
    if (this.isRunning || this.#failedAt !== null || (!this.#hasPaused && this.#now < listedAt + freshFor)) return
    const { connection, waiting } = this.#parts.peer
    const tell = (): void => {
      if (this.#owner.isWaiting()) waiting.tell({ reason: 'loading', missing: [], message })
      // A check after a pause begins before any call.
      else timer = connection.clock.after(lookEvery, tell)
    }
    let timer = connection.clock.after(tellAfter, tell)
    const end = (isStale: unknown): void => {
      timer.cancel()
      this.isRunning = this.#hasPaused = false
      this.#checkedAt = this.#now
      if (isStale && visit === this.#reader.visit) this.#owner.found()
      this.#owner.look()
    }
    this.isRunning = true
    // The check fails only if the room has ended.
    this.#isStale().then(end, () => end(false))
    this.#owner.look()
  }

  /** Resolves with true if a visit has to begin. */
  async #isStale(): Promise<boolean> {
    const [reader, { peer, surroundings, links }] = [this.#reader, this.#parts]
    // A page that has run, and whose socket answers, has also answered the probes of a page that wanted to go on.
    const giveUpAt = this.#now + (this.#hasPaused ? failingFor : 0)
    for (let tries = 1; ; tries++) {
      const lateAt = this.#now + answerWithin
      let isDone = false
      const read = reader.read().then(() => {
        isDone = true
      })
      const hasList = (): boolean => isDone && !reader.error
      this.#hasPaused = false
      await this.#until(() => isDone || this.#now >= lateAt, read)
      if (!hasList()) links()?.kick()
      await this.#until(() => hasList() || !surroundings().answer || !surroundings().isAsking)
      // A long download is another page's copy, and a visit shows its progress.
      if (this.#box.isLoading && !hasList()) return true
      this.#owner.look()
      if (this.#hasPaused && tries === 1) continue
      if (hasList()) break
      if (!reader.error && surroundings().answer && this.#now < giveUpAt && !peer.connection.ended) continue
      this.#failedAt = reader.readAt
      return false
    }
    await reader.take()
    return !(await peer.connection.call({ type: 'mail.mark', consistency: 'local' }))
  }

  /** `event` ends a pause between two looks. */
  async #until(isOver: () => boolean, event = new Promise<void>(() => {})): Promise<void> {
    const { connection } = this.#parts.peer
    while (!isOver() && !connection.ended)
      await Promise.race([event, new Promise<void>((resolve) => connection.clock.after(lookEvery, resolve))])
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }
}
