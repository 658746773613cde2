/**
 * Counts refused peers and frames by reason, and decides what the page hears of them. A refused
 * peer tries again and again, and the page gets an error only now and then. Joining fails if this
 * host meets a member that it cannot speak with, and reaches no leader.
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
/** The same if other members are linked, or if the refused one has no leader either, ms. Several elections fit in. */
const leaderlessFailsAfter = 20_000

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
  /** The members that were refused for their version, and since when. */
  readonly #members = new Map<PeerId, { readonly failure: Failure; readonly since: Instant }>()

  get counts(): Readonly<Record<DropReason, number>> {
    return { ...this.#counts }
  }

  count(reason: DropReason): void {
    this.#counts[reason] += 1
  }

  /**
   * Records a refusal. Returns the error for the page, or null if the page has had it lately.
   * `isVoter`: that peer votes in this host's configuration.
   */
  report(refusal: Refusal, now: Instant, isVoter = false): Failure | null {
    const failure = failureOf(refusal)
    if (refusal.reason === 'version' && refusal.joined) this.#incompatible ??= { failure, since: now }
    const isMember = refusal.reason === 'version' && (refusal.joined || isVoter)
    if (isMember && !this.#members.has(refusal.peerId) && this.#members.size < errorsKeptMax)
      this.#members.set(refusal.peerId, { failure, since: now })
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

  /**
   * The same for a host that has met other members too, and still has no leader: a refused member leads, or its vote
   * is needed. `isRefused`: whether that peer is still linked with the same code.
   */
  leaderlessFailure(now: Instant, isRefused: (peerId: PeerId) => boolean): Failure | null {
    for (const [peerId, { failure, since }] of this.#members) {
      if (!isRefused(peerId)) this.#members.delete(peerId)
      else if (elapsedAtLeast(since, now) >= leaderlessFailsAfter) return failure
    }
    return null
  }
}

function failureOf({ peerId, reason, message }: Refusal): Failure {
  const code = reason === 'version' ? 'incompatible-peer' : 'room-auth'
  return { code, message: `this peer and ${peerId} cannot share the room: ${message}`, details: { peerId, reason } }
}
