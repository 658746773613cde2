/**
 * A page that votes alone confirms its own leases, also on a dead line, while a visitor goes on without it. So its
 * holds last for one lease from the last time that another computer has answered it (S20).
 */
import type { MailboxParts } from '../../client/page/mailbox.js'
import { answerWithin, type WitnessFacts } from '../../client/page/waiting/rules.js'
import { elapsedAtMost, type Instant } from '../../shared/instant.js'
import type { DraftGate } from './draft-gate.js'

/** Until signaling has been silent for this long, the page's own word counts, ms: the time between two pings, and a pong's. */
const trustedFor = 7_000
/** Holds end this much earlier than a restarted server lets another browser go on, ms: a hidden page's timers are late. */
const lookedWithin = 1_000

export class LoneLease {
  readonly #parts: MailboxParts
  /** No other browser can have gone on without this page before then. */
  #answeredAt: Instant
  /** Signaling's next answer is later than this. */
  #askedAt: Instant | undefined
  #isSure = true
  /** Another browser votes. Its fork counts this page's leases from their last contact, so no pong renews them (S14). */
  #needsOthers = false

  constructor(parts: MailboxParts) {
    this.#parts = parts
    this.#answeredAt = parts.peer.connection.clock.now()
  }

  /** When another computer has last answered this page. */
  get answeredAt(): Instant {
    return this.#answeredAt
  }

  /** Called before each ping, which would hide the answer to the last one. */
  pings(): void {
    this.#hearPong()
    this.#askedAt ??= this.#parts.peer.connection.clock.now()
  }

  /**
   * Takes the facts of each look of the witness. `isWaking`: the page has stood still, so its list of members is old.
   * `downFor`: if its company is only tabs, how long ago the server was found down, ms (X15).
   */
  look(facts: WitnessFacts, gate: Pick<DraftGate, 'isClosed' | 'isLifted'>, isWaking: boolean, downFor = 0): void {
    const { clock, leaseClock } = this.#parts.peer.connection
    const now = clock.now()
    const ago = Math.max(answerWithin, downFor + lookedWithin)
    this.#isSure = facts.state === 'sure'
    if (facts.isAnswered) this.#hearPong()
    else this.#askedAt = now
    this.#needsOthers = facts.needsOthers
    if (facts.knowsKeeper || gate.isLifted) this.#answered(now)
    else if (facts.needsOthers && facts.state !== 'cut-off') this.#answered(leaseClock.heardAt)
    // A member counts as connected for so long after it has fallen silent.
    else if (facts.hasCompany && this.#isSure && facts.isReady && !isWaking)
      this.#answered({ monotonic: now.monotonic - ago, wall: now.wall - ago })
    const isInDoubt = gate.isClosed || elapsedAtMost(this.#answeredAt, now) > trustedFor
    leaseClock.witnessedAt = isInDoubt && !facts.needsOthers ? this.#answeredAt : null
  }

  #hearPong(): void {
    if (!this.#askedAt) return
    const { shown, others, hasPong } = this.#parts.surroundings()
    if (!hasPong) return
    // A peer that has come in a gap may count this page's leases in a fork, which the visit has yet to find.
    const hasStranger = shown.some((id) => !others.some(({ peerId, connected }) => peerId === id && connected))
    if (!this.#needsOthers && (this.#isSure || !hasStranger)) this.#answered(this.#askedAt)
    this.#askedAt = undefined
  }

  #answered(at: Instant | null | undefined): void {
    if (at && at.monotonic > this.#answeredAt.monotonic) this.#answeredAt = at
  }
}
