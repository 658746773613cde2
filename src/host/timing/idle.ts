/**
 * Slows down an idle room (M6). A room is idle when nothing is proposed, read or about to end, all
 * members have the whole log, and each member that is there has told its leader that it agrees.
 * Then heartbeats are rare, confirmations and the pages' answers are sent with them, and there are
 * no pings. The first request ends it, and the leader sends a heartbeat at once. A peer that asks
 * and gets no answer within an awake time-out wakes the voters; so does a peer that knows that it
 * has no leader. A silent death that disturbs no request is noticed within five heartbeats (1.25
 * leases at most) and a round. While something is held or waited for, one late heartbeat is enough.
 */
import { nextDeadline } from '../../machine/deadlines.js'
import { isUsed } from '../../machine/registry.js'
import { shortestClaimedLease } from '../../machine/session/view.js'
import type { PeerId } from '../../raft/entry.js'
import type { MessageOf } from '../../raft/message.js'
import type { RaftTiming } from '../../raft/options.js'
import { isKeeperId } from '../../shared/keeper.js'
import type { HostContext } from '../context.js'
import type { Peer } from '../wire/peer.js'

/** The least time between two heartbeats of an idle room, ms. */
const beatEvery = 1_000
/**
 * The time for each follower, ms. If that is longer, it counts, so that the leader too sends at
 * most two messages a second.
 */
const beatEveryPerFollower = 500
/**
 * But there are at least this many heartbeats within a session's lease, since pages are heard with
 * them.
 */
const beatsPerLease = 4
/**
 * The same for the shortest lease that is held or waited for. A holder then has most of its lease
 * left when a dead leader has been replaced.
 */
const beatsPerClaim = 10
/**
 * A claim with a shorter lease keeps the room awake, ms. An idle leader looks at leases and asks its
 * own page only once a second.
 */
const idleLeaseMin = 5_000
/**
 * The room wakes this long before a deadline of its machine, ms: more than two heartbeats. So the
 * holders have the room's exact time when the deadline comes (S7).
 */
const wakeBefore = 2_500
/**
 * While something is held or waited for, a follower doubts a leader that is silent for this many
 * heartbeats: one, and half of one for a late arrival.
 */
const beatsToDoubt = 1.5
/**
 * The election time-out in heartbeats: two missed ones, and half of one for those that arrive late.
 */
const beatsToElection = 2.5
/** If a member has not agreed within this time, ms, the room stays awake. */
const agreeWithin = 5_000
/**
 * A room with a link through the server rests this long after a request, ms: a round trip of a slow line, in which the
 * next one may come. Other rooms stay awake for longer, and so notice a silent leader sooner.
 */
const relayedRestsAfter = 300

export interface IdleOptions {
  /** The room slows down if nothing was asked for this long, ms. */
  readonly after: number
  /** True while this peer's own page waits for something. */
  readonly isWaiting: () => boolean
  /** True while this peer leads and the lease of a silent page is about to end. */
  readonly isLeaseEnding: () => boolean
  /** This peer leads and the room is awake again, so its next messages are sent at once. */
  readonly woke: () => void
}

interface Offer {
  readonly round: number
  /** When the present mode began, ms of the monotonic clock. */
  readonly since: number
  readonly members: readonly PeerId[]
  readonly agreed: Set<PeerId>
  /** The shortest lease that is held or waited for, ms; `Infinity` if there is none. */
  readonly claimedLease: number
}

export class Idle {
  readonly #context: HostContext
  readonly #options: IdleOptions
  /** The mode of a leader. Unless it is `awake`, `#offer` is set. */
  #mode: 'awake' | 'offering' | 'idle' = 'awake'
  #offer: Offer | null = null
  /** On a follower: the leader that it has agreed with. */
  #agreedWith: PeerId | null = null
  #activeAt: number
  #lastIndex = 0
  /** On a follower: since when its page has waited without a heartbeat of an awake leader. */
  #waitingSince: number | null = null
  /**
   * The leader's last heartbeat was that of an idle room, so its followers wait longer before they
   * elect.
   */
  #isIdle = false
  /** On a follower: when the next heartbeat is late, ms of the monotonic clock. */
  #doubtAt = Number.POSITIVE_INFINITY
  /** Whether the machine at that index has a claim or a deadline. */
  #use = { index: -1, isUsed: false }

  constructor(context: HostContext, options: IdleOptions) {
    this.#context = context
    this.#options = options
    this.#activeAt = context.now.monotonic
  }

  /** No message is expected before the next heartbeat. */
  get isCalm(): boolean {
    const { raft } = this.#context
    if (raft.role === 'leader') return this.#mode === 'idle'
    return this.#agreedWith !== null && raft.leader === this.#agreedWith
  }

  /** The leader's heartbeats ask whether all agree, or tell that the room is idle. */
  get isOffering(): boolean {
    return this.#mode !== 'awake' && this.#context.raft.role === 'leader'
  }

  /** The time until this follower doubts its idle leader unless a heartbeat comes, ms. May be `Infinity`. */
  get doubtIn(): number {
    return this.#doubtAt - this.#context.now.monotonic
  }

  /** Something was asked or has arrived, so the room is awake for a while. */
  noteActivity(): void {
    this.#activeAt = this.#context.now.monotonic
    this.#agreedWith = null
    this.#wake()
  }

  /** The leader has changed, so an agreement with the one before does not count. */
  leaderChanged(): void {
    this.#activeAt = this.#context.now.monotonic
    this.#agreedWith = null
    this.#waitingSince = null
    this.#doubtAt = Number.POSITIVE_INFINITY
    this.#wake()
    // The others may not know yet that the leader is gone. As long as they follow it, they would
    // refuse this peer their votes.
    if (this.#isIdle && this.#context.raft.leader === null) this.#askAll()
    this.#isIdle = false
  }

  /** A heartbeat of the leader arrives. Returns true if this peer agrees that the room is idle. */
  heartbeat(message: MessageOf<'heartbeat'>): boolean {
    const { raft, now } = this.#context
    this.#isIdle = message.quiet === true
    if (!this.#isIdle) this.#waitingSince = null
    const lateAfter = (message.electionTicks / beatsToElection) * beatsToDoubt
    this.#doubtAt = this.#isIdle && this.#isUsed() ? now.monotonic + lateAfter : Number.POSITIVE_INFINITY
    const agrees = this.#isIdle && !this.#options.isWaiting()
    const agreed = agrees && raft.stepQuiet(message)
    if (!agrees) raft.step(message)
    this.#agreedWith = agreed ? message.from : null
    return agreed
  }

  /** A member answers a heartbeat. A new member, or one that no longer agrees, wakes the room. */
  replied({ from, quiet, round }: MessageOf<'heartbeatReply'>): void {
    if (this.#offer === null) return
    if (quiet === true && round >= this.#offer.round) this.#offer.agreed.add(from)
    else if (this.#mode === 'idle' || !this.#offer.members.includes(from)) this.noteActivity()
  }

  /**
   * Another peer gets no answer from the leader. The leader wakes the room. A follower judges the
   * leader by its awake time-out from now on, and wakes it.
   */
  asked(): void {
    const { raft, send } = this.#context
    const { leader, role } = raft
    if (role === 'leader') this.noteActivity()
    // M5: an awake leader may ask for a longer time-out for reasons of its own.
    else if (leader !== null && this.#isIdle && raft.doubtLeader()) {
      this.#agreedWith = null
      send(leader, { type: 'wake' })
    }
  }

  /**
   * Called at the end of each turn. `patience`: the longest election time-out of the awake room,
   * ms.
   */
  review(patience: number): void {
    const { raft, now } = this.#context
    if (now.monotonic >= this.#doubtAt) {
      this.#doubtAt = Number.POSITIVE_INFINITY
      this.asked()
    }
    if (raft.role === 'leader') this.#reviewLeader()
    else this.#reviewWaiting(patience)
  }

  /**
   * The times that this peer's core should use. A leader changes them while it asks, and while the
   * room is idle.
   */
  timing(awake: RaftTiming, lease: number): RaftTiming {
    if (!this.isOffering) return awake
    const followers = this.#offer?.members.length ?? 0
    const wanted = Math.max(this.#context.keeperRest?.beat ?? beatEvery, followers * beatEveryPerFollower)
    const claimedLease = this.#offer?.claimedLease ?? Number.POSITIVE_INFINITY
    const allowed = Math.floor(Math.min(lease / beatsPerLease, claimedLease / beatsPerClaim))
    const beat = Math.max(awake.heartbeatTicks, Math.min(wanted, allowed))
    const electionTicks = Math.max(awake.electionTicks, Math.round(beat * beatsToElection))
    const electionTicksMax = Math.round((electionTicks * awake.electionTicksMax) / awake.electionTicks)
    // The longer time-out comes before the slower heartbeats: a member that has not agreed yet
    // still uses the shorter one.
    const heartbeatTicks = this.#mode === 'idle' ? beat : awake.heartbeatTicks
    return { ...awake, electionTicks, electionTicksMax, heartbeatTicks, learnerRounds: 1 }
  }

  #reviewLeader(): void {
    const { raft, now, keeperRest } = this.#context
    if (raft.lastIndex !== this.#lastIndex || this.#isBusy()) {
      this.#lastIndex = raft.lastIndex
      this.noteActivity()
    }
    const quietFor = now.monotonic - this.#activeAt
    const mayRest = (): boolean => quietFor >= (keeperRest?.after ?? this.#options.after) || this.#restsEarly(quietFor)
    if (this.#mode === 'awake' && !mayRest()) return
    const laggards = raft.laggardsWhenIdle()
    if (this.#mode === 'idle') {
      if (laggards === null || this.#misses(laggards)) this.noteActivity()
    } else if (this.#offer !== null) this.#conclude(this.#offer, laggards !== null)
    // Otherwise an answer is on its way, as there always is one in a crowd on a busy machine.
    else if (laggards !== null) this.#ask(laggards)
  }

  /** Each frame on the server's relay is a message of that server. A holder needs the awake room to keep its lease in a gap. */
  #restsEarly(quietFor: number): boolean {
    const { peers, keeperRest } = this.#context
    if (quietFor < relayedRestsAfter || keeperRest || this.#isUsed()) return false
    const isRelayed = ({ peerId, browserId }: Peer): boolean => {
      const link = peers.link(peerId)
      return link?.kind === 'server-relay' && !link.isStopgap && !isKeeperId(browserId)
    }
    const all = peers.all()
    return all.some(isRelayed) && all.every(({ peerId }) => peers.isReachable(peerId))
  }

  /**
   * In an idle room: a member that had agreed is silent, or a missing one is back. Just after the
   * room has become idle, answers may be late.
   */
  #misses(laggards: readonly PeerId[]): boolean {
    const { peers, now, keeperRest } = this.#context
    // Slow heartbeats would show a laggard only after a lease.
    if (keeperRest?.beat && this.#offer?.members.some((peerId) => !peers.isReachable(peerId))) return true
    if (this.#offer === null || now.monotonic - this.#offer.since < agreeWithin) return false
    const { members } = this.#offer
    return laggards.some((peerId) => peers.isReachable(peerId) || members.includes(peerId))
  }

  /**
   * Members that are late with their answers are asked too. In a crowd on a busy machine there is
   * always one, and that does not mean that the room is in use.
   */
  #ask(laggards: readonly PeerId[]): void {
    const { raft, now, peers, machine } = this.#context
    const claimedLease = shortestClaimedLease(machine)
    if (claimedLease < idleLeaseMin) {
      this.noteActivity()
      return
    }
    const isThere = (peerId: PeerId) => !laggards.includes(peerId) || peers.isReachable(peerId)
    const members = raft.status().progress.flatMap(({ peerId }) => (isThere(peerId) ? [peerId] : []))
    this.#offer = { round: raft.currentRound + 1, since: now.monotonic, members, agreed: new Set(), claimedLease }
    this.#mode = members.length === 0 ? 'idle' : 'offering'
  }

  #conclude(offer: Offer, isSettled: boolean): void {
    const { monotonic } = this.#context.now
    if (isSettled && offer.members.every((peerId) => offer.agreed.has(peerId))) {
      this.#mode = 'idle'
      this.#offer = { ...offer, since: monotonic }
    } else if (monotonic - offer.since >= agreeWithin) this.noteActivity()
  }

  /** The leader's page waits for an answer, or something is about to end. */
  #isBusy(): boolean {
    const { machine, clusterTime } = this.#context
    const deadline = nextDeadline(machine) ?? Number.POSITIVE_INFINITY
    return deadline - clusterTime < wakeBefore || this.#options.isLeaseEnding() || this.#options.isWaiting()
  }

  #isUsed(): boolean {
    const { machine } = this.#context
    const index = machine.appliedIndex
    if (index !== this.#use.index) this.#use = { index, isUsed: isUsed(machine) || nextDeadline(machine) !== null }
    return this.#use.isUsed
  }

  /**
   * A peer without a leader wakes the others too, since they may still follow one that has died
   * (M6).
   */
  #reviewWaiting(patience: number): void {
    const { raft, now } = this.#context
    if (!this.#options.isWaiting()) {
      this.#waitingSince = null
      return
    }
    this.#waitingSince ??= now.monotonic
    if (now.monotonic - this.#waitingSince < patience) return
    this.#waitingSince = now.monotonic
    if (raft.leader === null || (this.#isIdle && raft.doubtLeader())) this.#askAll()
  }

  #askAll(): void {
    const { self, peers, send } = this.#context
    for (const { peerId } of peers.all()) if (peerId !== self.peerId) send(peerId, { type: 'wake' })
  }

  #wake(): void {
    if (this.#mode === 'awake') return
    this.#mode = 'awake'
    this.#offer = null
    this.#options.woke()
  }
}
