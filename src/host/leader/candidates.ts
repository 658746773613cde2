/** Leader only: what it knows of each member, and of each peer that asked to become one. */
import type { MachineState } from '../../machine/machine.js'
import { membersOf } from '../../raft/configuration.js'
import type { PeerId } from '../../raft/entry.js'
import type { ProgressStatus } from '../../raft/ready.js'
import { elapsedAtLeast, type Instant, postponed } from '../../shared/instant.js'
import { isKeeperId } from '../../shared/keeper.js'
import { membersMax } from '../../shared/room-size.js'
import type { HostContext } from '../context.js'
import type { Departures } from '../members/departures.js'
import { type Condition, isUnfit, type PageConditions } from '../members/page-condition.js'
import { CatchUp, type Haste } from './catch-up.js'
import type { Candidate } from './voters.js'

/**
 * A member that has left this many heartbeat rounds unanswered is not counted on, even if its link
 * is up: it may be frozen.
 */
const muteAfterRounds = 20
/** A member that has been fit for this long, ms, is counted on (M4). */
const settledAfter = 5_000
/**
 * For a keeper a member's silence begins this long after its last frame, ms (M7): the time between
 * two reviews of an idle room. Other leaders wait until the link counts as dead.
 */
const keeperHearsWithin = 1_000
/**
 * A mute member counts as absent if it has also sent nothing for this long, ms. Rounds alone mislead:
 * a busy leader begins many within one round trip. Peers ping each other every second.
 */
export const absentAfter = 1_500

interface Admission {
  readonly learnerOnly: boolean
}

export class Candidates {
  readonly #context: HostContext
  readonly #departures: Departures
  readonly #conditions: PageConditions
  readonly #admissions = new Map<PeerId, Admission>()
  /** When each member was last reachable, as far as this leader knows. */
  readonly #seenAt = new Map<PeerId, Instant>()
  readonly #catchUp = new CatchUp()

  constructor(context: HostContext, departures: Departures, conditions: PageConditions) {
    this.#context = context
    this.#departures = departures
    this.#conditions = conditions
  }

  /** The silence of each member counts from now. */
  restart(): void {
    this.#seenAt.clear()
  }

  /** A new leadership begins. */
  countRoundsAnew(): void {
    this.#catchUp.restart()
  }

  /**
   * This host stood still from `stoppedAt` until now (C3). That time does not count as silence of
   * other peers.
   */
  resume(stoppedAt: Instant): void {
    const { now } = this.#context
    for (const [peerId, seenAt] of this.#seenAt) this.#seenAt.set(peerId, postponed(seenAt, stoppedAt, now))
  }

  /**
   * False if the room is full without that peer. Members that are gone do not count, since they are
   * about to be removed. A leader without a quorum may not know the members any more, and refuses no peer.
   */
  hasSeatFor(peerId: PeerId): boolean {
    const { raft } = this.#context
    const staying = membersOf(raft.configuration).filter((other) => other !== peerId && !this.#departures.isGone(other))
    return staying.length < membersMax || !raft.hasQuorum
  }

  /** That peer has asked to become a member. */
  admit(peerId: PeerId, learnerOnly: boolean): void {
    this.#admissions.set(peerId, { learnerOnly })
  }

  /** The peers that have asked to become members. */
  get asking(): readonly PeerId[] {
    return [...this.#admissions.keys()]
  }

  /** Drops the requests of peers that have no link any more. They ask again. */
  forgetAbsent(): void {
    const { peers } = this.#context
    for (const peerId of this.#admissions.keys()) if (!peers.peer(peerId)) this.#admissions.delete(peerId)
  }

  /** All members, and all peers that asked to become one. */
  all(progressOfAll: readonly ProgressStatus[]): Map<PeerId, Candidate> {
    const { raft, self } = this.#context
    const peers = [...new Set([...membersOf(raft.configuration), ...this.#admissions.keys()])].sort()
    const progress = new Map(progressOfAll.map((entry) => [entry.peerId, entry]))
    const candidates = new Map<PeerId, Candidate>()
    for (const peerId of peers) {
      if (peerId === self.peerId) candidates.set(peerId, this.self)
      else candidates.set(peerId, this.#candidate(peerId, progress.get(peerId)))
    }
    return candidates
  }

  /** True if another peer is there that could take over, now or once it has the log (M8). */
  hasSuccessor(progressOfAll: readonly ProgressStatus[]): boolean {
    return this.#context.peers.all().some(({ peerId }) => {
      const progress = progressOfAll.find((entry) => entry.peerId === peerId)
      const { absent, gone, learnerOnly, frozen } = this.#candidate(peerId, progress)
      return !absent && !gone && !learnerOnly && !frozen
    })
  }

  /** The leader itself. */
  get self(): Candidate {
    const { self } = this.#context
    const { peerId, incarnation, browserId, resident } = self
    const { own } = this.#conditions
    return {
      peerId,
      incarnation,
      browserId,
      live: true,
      gone: resident,
      silent: false,
      learnerOnly: resident || own.learnerOnly,
      leaving: this.#conditions.isLeaving,
      caughtUp: true,
      keeper: isKeeperId(browserId),
      ...fitnessOf(own),
    }
  }

  get #haste(): Haste {
    if (this.#conditions.isFrozen) return 'last look'
    // M2: until a second voter has the promised vote, the only voter takes the room along when it closes.
    const isAlone = this.#context.raft.configuration.voters.length === 1 && !this.#context.self.resident
    return isAlone || this.#conditions.isLeaving ? 'no rounds' : 'none'
  }

  #candidate(peerId: PeerId, progress: ProgressStatus | undefined): Candidate {
    const { peers, now, raft, machine, self, onlyKeepers } = this.#context
    const condition = this.#conditions.of(peerId)
    const peer = peers.peer(peerId)
    const isReachable = peers.isReachable(peerId)
    const hearsOften =
      isKeeperId(self.browserId) && !(this.#context.isCalm && this.#context.keeperRest?.housekeepingEvery)
    const isHeard = hearsOften ? peers.isReachable(peerId, keeperHearsWithin) : isReachable
    if (isHeard || !this.#seenAt.has(peerId)) this.#seenAt.set(peerId, now)
    const unseen = elapsedAtLeast(this.#seenAt.get(peerId) ?? now, now)
    const silence = onlyKeepers?.countedSilence(peerId, unseen) ?? unseen
    const resident = peer?.resident === true
    const unanswered = raft.currentRound - (progress?.round ?? 0)
    return {
      peerId,
      incarnation: peer?.incarnation ?? null,
      browserId: peer?.browserId ?? null,
      live: isReachable && (progress === undefined || !isMute(progress, raft.currentRound)),
      absent: !isReachable || (unanswered > muteAfterRounds && !peers.isReachable(peerId, absentAfter)),
      gone: resident || this.#departures.isGone(peerId),
      silent: silence > leaseOf(machine),
      // The latest condition counts more than the request to be admitted, which was made before the
      // peer knew the room.
      learnerOnly: resident || (condition ?? this.#admissions.get(peerId))?.learnerOnly === true,
      caughtUp: this.#catchUp.keepsUp(peerId, progress, raft.commitIndex, this.#haste),
      keeper: isKeeperId(peer?.browserId),
      ...fitnessOf(condition),
      ...(onlyKeepers?.deniesVote(peerId) && { learnerOnly: true, unfit: true }),
    }
  }
}

/** The lease of the room, ms; without end while this peer does not know the room's settings. */
export function leaseOf({ settings }: MachineState): number {
  return settings?.timing.lease ?? Number.POSITIVE_INFINITY
}

/**
 * A link can outlive the peer at its other end, so a member that has never answered this leader is
 * not counted on either.
 */
function isMute({ round }: ProgressStatus, currentRound: number): boolean {
  return round === 0 || currentRound - round > muteAfterRounds
}

/**
 * A peer of unknown condition counts as fit but not as settled, so it votes only where it is
 * needed.
 */
function fitnessOf(condition: Condition | null): Fitness {
  if (!condition) return { ...unknown, unfit: false, settled: false, returned: true }
  const { visible, phone, frozen, rtt, stayed, fitFor } = condition
  // A peer that has asked not to vote is not handed leadership. If it leads, it hands over as soon as
  // another peer can lead.
  const unfit = isUnfit(condition) || condition.learnerOnly
  return { unfit, settled: fitFor >= settledAfter, returned: fitFor < stayed, visible, phone, frozen, rtt, stayed }
}

const unknown = { visible: true, phone: false, frozen: false, rtt: null, stayed: 0 }

type Fitness = Pick<Candidate, 'unfit' | 'frozen' | 'settled' | 'returned' | 'visible' | 'phone' | 'rtt' | 'stayed'>
