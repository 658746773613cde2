/** Decides whether a page is offline: for the start of a visit (X2), for its witness (X10), and for the person (X8). */
import { ComityError } from '../../client/errors.js'
import type { MailboxParts } from '../../client/page/mailbox.js'
import { answerWithin } from '../../client/page/waiting/rules.js'
import { MailboxError } from '../error.js'
import type { Reader } from '../reading/reader.js'

/** What a page knows of its line to signaling. */
export interface Line {
  /** The browser knows that it has no network. */
  readonly isOffline: boolean
  /** It has just said so. A socket and links can look open for seconds, and those that answer later are on this computer. */
  readonly isDoubtful: boolean
  readonly isAnswered: boolean
  /** Signaling does not answer, and has had its time. */
  readonly isSilent: boolean
  /** When `isAnswered` has last changed, ms of monotonic time. */
  readonly changedAt: number
}

export class Outage {
  readonly #parts: MailboxParts
  readonly #reader: Reader
  readonly #isOffline: () => boolean
  /** The times are ms of monotonic time. From this one on, signaling has had its time. Null until the visit's worker runs. */
  #lateAt: number | null = null
  #doubtsUntil = 0
  #changedAt = 0
  #wasOnline = false
  #wasAnswered = false

  /** `isOffline`: whether the browser knows that it has no network. */
  constructor(parts: MailboxParts, reader: Reader, isOffline: () => boolean) {
    this.#parts = parts
    this.#reader = reader
    this.#isOffline = isOffline
  }

  /** Signaling gets its time again. After a sleep the old socket looks open, and a new one has yet to be dialed. */
  begin(): void {
    this.#lateAt = null
  }

  /** Signaling has answered on a new connection. The loss of the last one may have fallen between two looks. */
  answered(): void {
    this.#changedAt = this.#now
  }

  look(): Line {
    const [{ answer, hasIdentity }, now, isOffline] = [this.#parts.surroundings(), this.#now, this.#isOffline()]
    const hasGone = isOffline && this.#wasOnline
    this.#wasOnline = !isOffline
    if (hasGone) this.#doubtsUntil = now + answerWithin
    const isDoubtful = isOffline && now < this.#doubtsUntil
    const isAnswered = Boolean(answer) && !isDoubtful
    if (isAnswered !== this.#wasAnswered) this.#changedAt = now
    this.#wasAnswered = isAnswered
    if (isAnswered && !this.#parts.peer.connection.keepsCalls) this.#lateAt = now
    else if (hasIdentity) this.#lateAt ??= now + answerWithin
    const isKnown = isDoubtful || (isOffline && Boolean(this.#reader.error))
    if (hasGone) this.#parts.links()?.kick(true)
    const isSilent = !isAnswered && (isKnown || this.#isLate)
    return { isOffline, isDoubtful, isAnswered, isSilent, changedAt: this.#changedAt }
  }

  /** Why the box cannot be reached, as long as no request has failed. */
  get offline(): ComityError | undefined {
    if (!this.look().isSilent || !this.#parts.peer.hasSignaling) return undefined
    return this.error
  }

  /** Says why signaling is silent. A box that has answered since then shows that the page is not offline. */
  get error(): MailboxError {
    const { error, readAt } = this.#reader
    const [isOffline, refusal] = [this.#isOffline(), this.#parts.surroundings().refusal]
    if (refusal && !isOffline) return new MailboxError('unreachable', refusal.message)
    const seen =
      isOffline || error || readAt <= this.#changedAt
        ? 'this page is offline, or no signaling server answers'
        : 'the mailbox answers, but signaling does not'
    return new MailboxError('unreachable', isOffline ? seen : `${seen}. A firewall or proxy may block WebSockets`)
  }

  /** For a page that has read the box: set if its room waits for other members. */
  get unready(): ComityError | undefined {
    const { reason } = this.#parts.peer.waiting.why
    if (reason === 'loading' || !this.#isLate || this.#parts.peer.connection.status?.phase === 'ready') return undefined
    return new ComityError('no-quorum', 'the room waits for other members')
  }

  get #isLate(): boolean {
    return this.#lateAt !== null && this.#now >= this.#lateAt
  }

  get #now(): number {
    return this.#parts.peer.connection.clock.now().monotonic
  }
}
