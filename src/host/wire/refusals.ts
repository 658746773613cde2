/**
 * Counts refused peers and frames by reason, and decides what the page hears of them. A refused
 * peer tries again and again, and the page gets an error only now and then. Joining fails if this
 * host meets a member that it cannot speak with, and no other one.
 */
import type { DropReason, RefusalReason } from '../../contract/messages.js'
import type { PeerId } from '../../raft/entry.js'
import type { Failure } from '../../shared/failure.js'
import { elapsedAtLeast, type Instant } from '../../shared/instant.js'

export interface Refusal {
  readonly peerId: PeerId
  readonly reason: RefusalReason
  /** What this host expected, and what it got. */
  readonly message: string
  /** The refused peer seems to be in a room that has a leader. */
  readonly joined: boolean
}

/** A peer that is refused again within this time causes no second error, ms. */
const repeatErrorAfter = 60_000
const errorsKeptMax = 64
/**
 * Joining fails this long after a member was refused, ms. Members that this host can speak with may
 * take as long to connect.
 */
const joinFailsAfter = 5_000

export class Refusals {
  readonly #counts: Record<DropReason, number> = {
    version: 0,
    incarnation: 0,
    malformed: 0,
    misaddressed: 0,
    stale: 0,
    instruction: 0,
    departure: 0,
  }
  readonly #reportedAt = new Map<string, Instant>()
  #incompatible: { readonly failure: Failure; readonly since: Instant } | null = null

  get counts(): Readonly<Record<DropReason, number>> {
    return { ...this.#counts }
  }

  count(reason: DropReason): void {
    this.#counts[reason] += 1
  }

  /** Records a refusal. Returns the error for the page, or null if the page has had it lately. */
  report(refusal: Refusal, now: Instant): Failure | null {
    const failure = failureOf(refusal)
    if (refusal.reason === 'version' && refusal.joined) this.#incompatible ??= { failure, since: now }
    const key = `${refusal.reason} ${refusal.peerId}`
    const before = this.#reportedAt.get(key)
    if (before && elapsedAtLeast(before, now) < repeatErrorAfter) return null
    this.#reportedAt.delete(key)
    this.#reportedAt.set(key, now)
    const [oldest] = this.#reportedAt.keys()
    if (this.#reportedAt.size > errorsKeptMax && oldest !== undefined) this.#reportedAt.delete(oldest)
    return failure
  }

  /**
   * Why this host cannot join, or null. Only for a host that is still joining and has not met a
   * member that it can speak with.
   */
  joinFailure(now: Instant): Failure | null {
    const known = this.#incompatible
    return known && elapsedAtLeast(known.since, now) >= joinFailsAfter ? known.failure : null
  }
}

function failureOf({ peerId, reason, message }: Refusal): Failure {
  const code = reason === 'version' ? 'incompatible-peer' : 'room-auth'
  return { code, message: `this peer and ${peerId} cannot share the room: ${message}`, details: { peerId, reason } }
}
