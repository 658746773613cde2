import type { PeerId } from '../../raft/entry.js'

/** A learner's entries wait for this long, ms, since no commit needs its acknowledgement. */
const learnerLingers = 50
/**
 * A voter in reserve delays its entries by at most this long, ms. A commit that needs it after all
 * waits as long.
 */
const reserveLingers = 20
/** A voter is in reserve after this many writes in a row that were committed without it. */
const unneededInARow = 3

/** The role of this peer in its Raft group. */
export interface GroupRole {
  readonly isVoter: boolean
  readonly isFollower: boolean
  readonly leader: PeerId | null
}

/**
 * How long this peer may wait with a write so that more entries share it. A commit takes the leader
 * and the faster half of its voters. The acknowledgements of the others come too late to count, so
 * they can be written with the next entries. A follower sees by itself which kind it is. Of each
 * entry, only as many voters can find that they were not needed as the commit could do without, so
 * they never all delay for long. A voter that is needed after all delays at most two more writes.
 */
export class WriteDelay {
  #leader: PeerId | null = null
  #unneeded = 0

  /**
   * A write of entries has become durable here. `isCommitted`: this peer had heard by then that the
   * first of them is committed, so the commit did not need it.
   */
  written({ isVoter, leader }: GroupRole, isCommitted: boolean): void {
    if (leader !== this.#leader) this.#unneeded = 0
    this.#leader = leader
    this.#unneeded = isVoter && isCommitted ? this.#unneeded + 1 : 0
  }

  /**
   * How long entries may wait for more of them, ms. `awaitsCommit`: this peer's page waits for one
   * of them, and a voter's own write may be the quickest way to its commit (`raft/pair.ts`).
   */
  lingerFor({ isVoter, isFollower, leader }: GroupRole, awaitsCommit = false): number {
    if (!isVoter) return learnerLingers
    if (awaitsCommit) return 0
    // What was learned under another leader does not count, since other voters may be the fast ones
    // now.
    return isFollower && leader === this.#leader && this.#unneeded >= unneededInARow ? reserveLingers : 0
  }
}
