/**
 * A peer that leaves while its page is alive (M8). It asks not to vote, as a spectator would, and
 * keeps voting and acknowledging until the room has agreed to that. Only then it says goodbye.
 */
import { membersOf, votersOf } from '../raft/configuration.js'
import type { PeerId } from '../raft/entry.js'
import { voteResult } from '../raft/quorum.js'
import { elapsedAtLeast, type Instant } from '../shared/instant.js'
import { leaveWithinMax } from '../shared/life.js'
import type { HostContext } from './context.js'
import { absentAfter } from './leader/candidates.js'
import type { Leadership } from './leader/leadership.js'
import type { Departures } from './members/departures.js'
import type { PageConditions } from './members/page-condition.js'
import type { PageSide } from './page/calls.js'

/**
 * A peer waits for each leader for this many election time-outs, which follow its round trips (M5): about
 * 5 s on fast links. That covers a few elections, or a voter that turns out to be absent and a joint change.
 */
const leaveWithinElections = 16

export interface LeavingParts {
  readonly conditions: Pick<PageConditions, 'leave'>
  readonly departures: Pick<Departures, 'isGone'>
  readonly leadership: Pick<Leadership, 'hasSuccessor'>
  readonly page: Pick<PageSide, 'closeSession' | 'hasNoQuorum' | 'isSessionClosed'>
}

export class Leaving {
  readonly #context: HostContext
  readonly #parts: LeavingParts
  /** When `begin` was called. */
  #since!: Instant
  /** The last term with a known leader, and since when this peer has waited for that leader. */
  #ledTerm = 0
  #ledSince!: Instant
  #done: (() => void) | null = null
  /** The applied index when the room first needed this peer no more. */
  #upTo: number | undefined

  constructor(context: HostContext, parts: LeavingParts) {
    this.#context = context
    this.#parts = parts
  }

  /** Calls `done` once, within a turn, when this peer is not needed and has stored its log, or the time is over. */
  begin(done: () => void): void {
    this.#since = this.#context.now
    this.#ledSince = this.#context.now
    this.#done = done
    // In this order. A leader that ends the session then knows that it must not promote this peer.
    this.#parts.conditions.leave()
    this.#parts.page.closeSession()
  }

  /** Called at the end of each turn. */
  review(): void {
    const done = this.#done
    if (!done || ((this.#isNeeded() || this.#isWriting()) && !this.#isLate())) return
    this.#done = null
    done()
  }

  /** Other voters can commit a write without this peer's disk, which its next visit and a merge read. */
  #isWriting(): boolean {
    const { raft, machine } = this.#context
    this.#upTo ??= machine.appliedIndex
    return raft.stableIndex < this.#upTo
  }

  #isNeeded(): boolean {
    const { raft, self, peers } = this.#context
    const { departures, leadership, page } = this.#parts
    // An election may just take long, and a voter that is linked but silent may just wait for its disk.
    if (page.hasNoQuorum && !this.#hasMajority((peerId) => peers.peer(peerId) !== null)) return false
    const voters = votersOf(raft.configuration)
    if (raft.role === 'leader') {
      const isLast = voters.length === 1 && !raft.hasPendingChange && !leadership.hasSuccessor
      return !isLast || !page.isSessionClosed
    }
    if (raft.mayBeVoter) return true
    const isListening = (peerId: PeerId) => peers.isReachable(peerId) && !departures.isGone(peerId)
    // L4: a resident may run in this peer's worker, and would end with it.
    if (voters.some((peerId) => peers.link(peerId)?.kind === 'memory' && peers.peer(peerId)?.resident)) return true
    return membersOf(raft.configuration).includes(self.peerId) && voters.some(isListening) && !page.isSessionClosed
  }

  /**
   * A change of members waits behind large entries, so a transfer that moves gets more time. So does
   * an election among voters that answer.
   */
  #isLate(): boolean {
    const { now, patience, peers, raft } = this.#context
    if (raft.leader !== null && raft.term !== this.#ledTerm) {
      this.#ledTerm = raft.term
      this.#ledSince = now
    }
    if (elapsedAtLeast(this.#since, now) >= leaveWithinMax) return true
    if (elapsedAtLeast(this.#ledSince, now) < leaveWithinElections * patience) return false
    const isElecting = raft.leader === null && raft.mayBeVoter
    if (isElecting && this.#hasMajority((peerId) => peers.isReachable(peerId, absentAfter))) return false
    return !peers.all().some(({ peerId }) => peers.isTransferring(peerId, patience))
  }

  /** True if this peer and the voters that are there, and have not said goodbye, are a majority. */
  #hasMajority(isThere: (peerId: PeerId) => boolean): boolean {
    const { raft, self } = this.#context
    const counts = (peerId: PeerId) =>
      peerId === self.peerId || (isThere(peerId) && !this.#parts.departures.isGone(peerId))
    return voteResult(raft.configuration, counts) === 'won'
  }
}
