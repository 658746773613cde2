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

export class LoneLease {
  readonly #parts: MailboxParts
  /** No other browser can have gone on without this page before then. */
  #answeredAt: Instant
  /** Signaling's next answer is later than this. */
  #askedAt: Instant | undefined
  #isSure = true

  constructor(parts: MailboxParts) {
    this.#parts = parts
    this.#answeredAt = parts.peer.connection.clock.now()
  }

  /** Called before each ping, which would hide the answer to the last one. */
  pings(): void {
    this.#hearPong()
    this.#askedAt ??= this.#parts.peer.connection.clock.now()
  }

  /** Takes the facts of each look of the witness. `isWaking`: the page has stood still, so its list of members is old. */
  look(facts: WitnessFacts, gate: Pick<DraftGate, 'isClosed' | 'isLifted'>, isWaking: boolean): void {
    const { clock, leaseClock } = this.#parts.peer.connection
    const now = clock.now()
    this.#isSure = facts.state === 'sure'
    if (facts.isAnswered) this.#hearPong()
    else this.#askedAt = now
    if (facts.knowsKeeper || gate.isLifted) this.#answered(now)
    else if (facts.needsOthers && facts.state !== 'cut-off') this.#answered(leaseClock.heardAt)
    // A member counts as connected for so long after it has fallen silent.
    else if (facts.hasCompany && this.#isSure && facts.isReady && !isWaking)
      this.#answered({ monotonic: now.monotonic - answerWithin, wall: now.wall - answerWithin })
    const isInDoubt = gate.isClosed || elapsedAtMost(this.#answeredAt, now) > trustedFor
    leaseClock.witnessedAt = isInDoubt && !facts.needsOthers ? this.#answeredAt : null
  }

  #hearPong(): void {
    if (!this.#askedAt) return
    const { shown, others, hasPong } = this.#parts.surroundings()
    if (!hasPong) return
    // A peer that has come in a gap may count this page's leases in a fork, which the visit has yet to find.
    const hasStranger = shown.some((id) => !others.some(({ peerId, connected }) => peerId === id && connected))
    if (this.#isSure || !hasStranger) this.#answered(this.#askedAt)
    this.#askedAt = undefined
  }

  #answered(at: Instant | null | undefined): void {
    if (at && at.monotonic > this.#answeredAt.monotonic) this.#answeredAt = at
  }
}
