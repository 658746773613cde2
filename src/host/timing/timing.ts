/**
 * The times that this peer's core uses: as its links need them (M5), and slower while the room is
 * idle (M6).
 */
import type { Timing } from '../../machine/command.js'
import { defaultSettings } from '../../machine/settings.js'
import type { PeerId } from '../../raft/entry.js'
import type { Message, MessageOf } from '../../raft/message.js'
import type { RaftTiming } from '../../raft/options.js'
import { quorumValue } from '../../raft/quorum.js'
import type { HostContext } from '../context.js'
import { startRound } from '../leader/session-leases.js'
import { turnsOf } from '../wire/pings.js'
import { BeatPacer } from './beat-pacer.js'
import { Idle, type IdleOptions } from './idle.js'
import { RoundTrips } from './round-trips.js'
import { scaled, TimeOuts } from './time-outs.js'

/** The needs of links are reviewed this often, ms. */
const reviewEvery = 50

export class HostTiming {
  readonly idle: Idle
  readonly trips = new RoundTrips()
  readonly pacer = new BeatPacer()
  readonly #context: HostContext
  readonly #timeOuts: TimeOuts
  #awake: RaftTiming
  #applied: RaftTiming
  #reviewedAt = Number.NEGATIVE_INFINITY
  /** A longer time-out of this leader, and the first round that tells of it. */
  #announced: { readonly electionTicks: number; readonly round: number } | null = null
  #followed: { readonly leader: PeerId | null; readonly term: number } = { leader: null, term: 0 }

  /** `applied`: the times that the core was created with. */
  constructor(context: HostContext, applied: RaftTiming, options: IdleOptions) {
    this.#context = context
    this.#awake = applied
    this.#applied = applied
    this.#timeOuts = new TimeOuts(context.self.peerId, (peerId) => this.trips.need(peerId))
    this.idle = new Idle(context, options)
  }

  /** See `HostContext.patience`. */
  get patience(): number {
    const { leader } = this.#context.raft
    return Math.max(this.#awake.electionTicksMax, (leader === null ? null : this.trips.need(leader)) ?? 0)
  }

  /** See `HostContext.quorumTrip`. */
  get quorumTrip(): number {
    const { configuration } = this.#context.raft
    if (configuration.voters.length === 0) return 0
    return -quorumValue(configuration, (peerId) => -this.trips.lag(peerId))
  }

  /** Returns the core's message as it is to be sent, or null. */
  outgoing(message: Message): Message | null {
    if (message.type !== 'heartbeat') return message
    const beat = this.pacer.pace(message, this.#now)
    if (beat) this.trips.sent(beat.to, 'beat', beat.round, this.#now)
    return beat
  }

  replied(message: MessageOf<'heartbeatReply'>): void {
    this.trips.answered(message.from, 'beat', message.round, this.#now)
    this.pacer.replied(message, this.#now)
    this.idle.replied(message)
  }

  /** A timer of this host was late by that long, ms. */
  stalled(lasted: number): void {
    this.#timeOuts.stalls.note(lasted, this.#now)
  }

  /** Called at the end of each turn, before the core's messages are sent. */
  settle(): void {
    const { raft } = this.#context
    const { leader, term } = raft
    if (leader !== this.#followed.leader || term !== this.#followed.term) {
      this.#followed = { leader, term }
      this.#announced = null
      this.idle.leaderChanged()
    }
    if (this.#now - this.#reviewedAt >= reviewEvery) {
      this.#reviewedAt = this.#now
      this.trips.review(this.#now)
      this.#awake = this.#timeOuts.timing(this.#timing, raft.configuration, this.#now, leader)
    }
    this.idle.review(this.#awake.electionTicksMax)
    const learnerRounds = turnsOf(raft.configuration.learners.length)
    // The spread comes last: Node 20 is slow to add a field to a literal that begins with one.
    this.#apply(this.idle.timing({ learnerRounds, ...this.#awake }, this.#timing.lease))
  }

  get #now(): number {
    return this.#context.now.monotonic
  }

  /** F5: the room's own times are the minimum. */
  get #timing(): Timing {
    return (this.#context.machine.settings ?? defaultSettings).timing
  }

  #apply(wanted: RaftTiming): void {
    const { raft } = this.#context
    const before = this.#applied
    const next = raft.role === 'leader' ? this.#announce(wanted) : wanted
    if (isSame(before, next)) return
    this.#applied = next
    raft.retime(next)
    const isFaster = next.electionTicks < before.electionTicks || next.heartbeatTicks < before.heartbeatTicks
    if (raft.role === 'leader' && isFaster) raft.read(startRound)
  }

  /**
   * A leader slows down its heartbeats only once a quorum knows that it may take longer. In an idle
   * room all members know (M6).
   */
  #announce(wanted: RaftTiming): RaftTiming {
    const { raft } = this.#context
    const { electionTicks } = wanted
    const { heartbeatTicks } = this.#applied
    if (this.idle.isOffering || wanted.heartbeatTicks <= heartbeatTicks) return wanted
    if (this.#announced?.electionTicks !== electionTicks)
      this.#announced = { electionTicks, round: raft.currentRound + 1 }
    return raft.confirmedRound >= this.#announced.round ? wanted : { ...wanted, heartbeatTicks }
  }
}

/** The times that the room was founded with. */
export function timingOf(timing: Timing): RaftTiming {
  return scaled(timing, 1)
}

function isSame(a: RaftTiming, b: RaftTiming): boolean {
  return (
    a.electionTicks === b.electionTicks &&
    a.electionTicksMax === b.electionTicksMax &&
    a.heartbeatTicks === b.heartbeatTicks &&
    a.preVoteTicks === b.preVoteTicks &&
    a.learnerRounds === b.learnerRounds
  )
}
