/** Says why a visit cannot reach its box or its room, as long as no request has failed (X8). */
import { ComityError } from '../client/errors.js'
import type { MailboxParts } from '../client/page/mailbox.js'
import { MailboxError } from './error.js'

/** Signaling gets this long after the worker's start to answer, ms: as long as a visit waits for it. */
const answerWithin = 3_000

export class Outage {
  readonly #parts: MailboxParts
  /** When this visit's worker was first seen to run, ms of monotonic time. */
  #since: number | null = null
  #hasAnswered = false

  constructor(parts: MailboxParts) {
    this.#parts = parts
  }

  /** A visit begins. */
  begin(): void {
    this.#since = null
    this.#hasAnswered = false
  }

  /** Set if signaling has ceased to answer, or has had its time. */
  get offline(): ComityError | undefined {
    const { answer } = this.#parts.surroundings()
    const isLate = this.#isLate
    this.#hasAnswered ||= Boolean(answer)
    if (answer || !this.#parts.peer.hasSignaling || !(this.#hasAnswered || isLate)) return undefined
    return new MailboxError('unreachable', 'this page is offline, or no signaling server answers')
  }

  /** For a page that has read the box: set if its room waits for other members. */
  get unready(): ComityError | undefined {
    const { reason } = this.#parts.peer.waiting.why
    if (reason === 'loading' || !this.#isLate || this.#parts.peer.connection.status?.phase === 'ready') return undefined
    return new ComityError('no-quorum', `the room is not ready (${reason})`)
  }

  get #isLate(): boolean {
    const now = this.#parts.peer.connection.clock.now().monotonic
    if (this.#parts.surroundings().hasIdentity) this.#since ??= now
    return now >= (this.#since ?? now) + answerWithin
  }
}
