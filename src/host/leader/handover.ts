/**
 * Which voter should lead, and when a handover is worth it. Leadership goes to a page that is
 * visible, and does not move back and forth. `betterLeader` is a pure function of what the leader
 * knows; `Handover` decides when to act on it.
 */
import type { PeerId } from '../../raft/entry.js'
import { elapsedAtLeast, type Instant } from '../../shared/instant.js'

export interface PossibleLeader {
  readonly peerId: PeerId
  readonly visible: boolean
  readonly phone: boolean
  readonly frozen: boolean
  /** Its page may stop at any moment without a word (M4). */
  readonly unfit: boolean
  /** How long its commits would wait for a quorum, ms; null when unknown. */
  readonly rtt: number | null
  readonly stayed: number
  /** It votes, is reachable, and its log has kept up, so a transfer takes one round trip. */
  readonly ready: boolean
  /** It was never unfit in this life, or has been fit again for long enough (M4). */
  readonly steady: boolean
  /** Known of the leader only: it says goodbye as soon as it has handed over (M8). */
  readonly leaving?: boolean
  /** It never goes home (M7). */
  readonly keeper?: boolean
}

/**
 * - `now`: this leader's page stops with this turn, or waits to leave.
 * - `soon`: this leader's page may stop at any moment, or a keeper can lead.
 * - `in time`: the other peer would be better, but the room works well meanwhile.
 */
export type Urgency = 'now' | 'soon' | 'in time'

export interface Move {
  readonly to: PeerId
  readonly urgency: Urgency
}

/**
 * A leader is clearly farther from the voters if its commits wait at least this many times as long
 * as those of the other peer would,
 */
const rttFactor = 2
/**
 * and at least this much longer, ms. Users do not notice less, and a single link varies by as much.
 */
const rttDifference = 50

/**
 * A peer must have been better for this long, ms, since windows are hidden and shown again within
 * seconds.
 */
const patience = 10_000
/**
 * A leader leads for at least this long before a mere improvement moves leadership, ms. It is
 * longer than a lease, so that each leader has time to confirm full leases.
 */
const restful = 60_000
/**
 * A failed transfer is tried again after this long, ms. No entries are proposed during a transfer.
 */
const retryAfter: Readonly<Record<Urgency, number>> = { now: 1_000, soon: 5_000, 'in time': restful }

/**
 * Returns null if no voter is clearly better than this leader. `behind`: voters that have not
 * acknowledged the whole log. A transfer waits for that, which a leader that freezes cannot.
 */
export function betterLeader(
  leader: PossibleLeader,
  voters: readonly PossibleLeader[],
  behind: ReadonlySet<PeerId> = new Set(),
): Move | null {
  const others = voters.filter(({ peerId, ready }) => ready && peerId !== leader.peerId).sort(byFitness)
  if (leader.frozen || leader.leaving) {
    const running = others.filter(({ frozen }) => !frozen)
    return moveTo(running.find(({ peerId }) => !behind.has(peerId)) ?? running[0], 'now')
  }
  const fit = others.filter(({ unfit, steady }) => !unfit && steady)
  if (leader.unfit) return moveTo(fit[0], 'soon')
  // M7: only a leader can go on when the other one of two voters ends without a goodbye.
  if (leader.keeper) return null
  if (fit[0]?.keeper) return moveTo(fit[0], 'soon')
  return moveTo(
    fit.find((other) => isClearlyBetter(leader, other)),
    'in time',
  )
}

/** The fittest of the voters that could take over now, or null if there is none. */
export function bestHeir(voters: readonly PossibleLeader[]): PeerId | null {
  const ready = voters.filter((voter) => voter.ready && !voter.frozen)
  const rank = ({ steady, unfit }: PossibleLeader) => 2 * Number(!steady) + Number(unfit)
  return ready.sort((a, b) => rank(a) - rank(b) || byFitness(a, b))[0]?.peerId ?? null
}

function moveTo(voter: PossibleLeader | undefined, urgency: Urgency): Move | null {
  return voter ? { to: voter.peerId, urgency } : null
}

/**
 * A phone is never better than a hidden window on a desktop: that window keeps running, and the
 * phone will be put away.
 */
function isClearlyBetter(leader: PossibleLeader, other: PossibleLeader): boolean {
  if (other.phone && !leader.phone) return false
  if (leader.visible && !other.visible) return false
  if (!leader.visible && other.visible) return true
  if (leader.rtt === null || other.rtt === null) return false
  return leader.rtt >= rttFactor * other.rtt && leader.rtt - other.rtt >= rttDifference
}

/** Sorts the best peer first: fit, a keeper, on a desktop, visible, near, longest in the room. */
export function byFitness(a: Fitness, b: Fitness): number {
  return (
    Number(a.unfit) - Number(b.unfit) ||
    Number(b.keeper === true) - Number(a.keeper === true) ||
    Number(b.visible) - Number(a.visible) ||
    Number(a.phone) - Number(b.phone) ||
    distanceOf(a) - distanceOf(b) ||
    b.stayed - a.stayed ||
    (a.peerId < b.peerId ? -1 : 1)
  )
}

type Fitness = Pick<PossibleLeader, 'peerId' | 'unfit' | 'visible' | 'phone' | 'rtt' | 'stayed' | 'keeper'>

/** Round trips within the same step of 100 ms count as equal. */
function distanceOf({ rtt }: Fitness): number {
  return Math.floor((rtt ?? 0) / 100)
}

export class Handover {
  #ledSince: Instant | null = null
  #betterSince: Instant | null = null
  #tried: { readonly at: Instant; readonly urgency: Urgency } | null = null

  /** Leadership begins, or this host's own time has a gap (C3). */
  restart(now: Instant): void {
    this.#ledSince = now
    this.#betterSince = null
    this.#tried = null
  }

  /**
   * Called at each review of the members. Returns the peer that leadership goes to now, or null.
   */
  next(move: Move | null, now: Instant): PeerId | null {
    if (move?.urgency !== 'in time') this.#betterSince = null
    if (!move) return null
    const { urgency, to } = move
    const tried = this.#tried
    const isAgain = tried !== null && (tried.urgency === urgency || urgency === 'in time')
    if (isAgain && elapsedAtLeast(tried.at, now) < retryAfter[urgency]) return null
    if (urgency === 'in time' && !this.#isWorthIt(now)) return null
    this.#tried = { at: now, urgency }
    return to
  }

  #isWorthIt(now: Instant): boolean {
    this.#betterSince ??= now
    if (elapsedAtLeast(this.#betterSince, now) < patience) return false
    return this.#ledSince !== null && elapsedAtLeast(this.#ledSince, now) >= restful
  }
}
