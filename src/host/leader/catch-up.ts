import type { PeerId } from '../../raft/entry.js'
import type { ProgressStatus } from '../../raft/ready.js'

/**
 * A learner may vote after it has kept up for this many heartbeat rounds (dissertation 4.2.1, M4).
 */
const roundsToPromote = 3
/**
 * Keeping up means to be at most this many entries behind the commit index: about what one append
 * carries.
 */
const lagMax = 64
/**
 * The same for a leader that needs another voter soon. An only voter commits without a round trip,
 * so its writes of a second may be on their way to a learner that does keep up.
 */
const lagMaxInHaste = 1_024

/**
 * - `no rounds`: the leader needs another voter soon, so having the log once is enough.
 * - `last look`: the leader stops with this turn, so having nearly all of the log is enough (S4).
 */
export type Haste = 'none' | 'no rounds' | 'last look'

/**
 * Leader only: which learners have kept up, so that commits would not wait for them if they voted.
 * A learner that falls behind starts again.
 */
export class CatchUp {
  /** The round since which each learner has kept up without a break, and the commit index of that time. */
  readonly #since = new Map<PeerId, { round: number; readonly commitIndex: number }>()

  /** Called at each review of the members; what happens between two reviews is not seen. */
  keepsUp(peerId: PeerId, progress: ProgressStatus | undefined, commitIndex: number, haste: Haste): boolean {
    const most = haste === 'no rounds' ? lagMaxInHaste : lagMax
    if (progress?.state !== 'replicate' || commitIndex - progress.matchIndex > most) {
      this.#since.delete(peerId)
      return false
    }
    const since = this.#since.get(peerId) ?? { round: progress.round, commitIndex }
    this.#since.set(peerId, since)
    // A newcomer has round 0 until its first answer, which names the leader's present round.
    since.round ||= progress.round
    // A few entries may be megabytes, for which a slow line needs many rounds.
    if (haste !== 'last look' && progress.matchIndex < since.commitIndex) return false
    return haste !== 'none' || progress.round - since.round >= roundsToPromote
  }

  /** A new leadership begins: rounds are counted from the start. */
  restart(): void {
    this.#since.clear()
  }
}
