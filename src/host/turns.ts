/**
 * Runs the turns of a host. A turn reads both clocks (C3), takes one input, such as a frame, a call
 * of the page or a timer, and ends when the core has no more output.
 */
import { defaultSettings } from '../machine/settings.js'
import type { Raft } from '../raft/raft.js'
import { type Failure, internalFailure } from '../shared/failure.js'
import { elapsedAtMost, type Instant, type Timer } from '../shared/instant.js'
import { failureIn } from './failure.js'
import type { LifeProof } from './log/life-proof.js'
import type { StateMachine } from './log/state-machine.js'
import type { HostOptions } from './options.js'

/** A gap between two turns that is longer than this, ms, means that the thread or machine slept. */
const pauseAfter = 1_000
/** A timer that is this late, ms, means that the thread stalled. Messages may wait unread then. */
const stalledFrom = 20
/** After a stall the host reads messages for this long, ms, before an election time-out may fire. */
const readsFirstFor = 10
/**
 * The share of its sleep by which the host of an idle room may wake later, together with other rooms
 * of its thread (M6). A follower allows for a heartbeat that is late by half.
 */
const slackShare = 0.2

export interface TurnsParts {
  readonly options: Pick<HostOptions, 'clock' | 'inMemory' | 'soon'>
  readonly raft: Pick<Raft, 'stall' | 'tick' | 'ticksUntilDue'>
  readonly stateMachine: Pick<StateMachine, 'machine'>
  readonly proof: Pick<LifeProof, 'isGiven'>
  isStopped(): boolean
  /** True from the goodbyes on. */
  isLeaving(): boolean
  isVoter(): boolean
  /** N3: true while `recover()` decides on a new history. The core gets no ticks then. */
  isStandingBy(): boolean
  /** Carries out what follows from the turn. Returns false if this peer's history has ended. */
  finish(): boolean
  /** When housekeeping runs next, ms of the monotonic clock. */
  housekeepingAt(): number
  /** How much longer this host sleeps between two turns than in a busy room, ms. */
  extraSleep(): number
  /** For how long a keeper that is alone needs no turn, ms, or 0. Its next turn treats that time as a gap (C3). */
  sleep(): number
  /** The time until the leader's next deadline, or until a follower doubts its leader (M6), ms. `null`: there is none. */
  deadlineIn(): number | null
  /** This host was away since then, for so long that a leader may have been replaced. */
  paused(since: Instant): void
  /** The thread stalled for this long, ms. */
  stalled(ms: number): void
  /** A turn has thrown. */
  fail(failure: Failure): void
}

export class Turns {
  readonly #parts: TurnsParts
  #now: Instant
  /** The core has received its ticks up to this time, ms of the monotonic clock. */
  #tickedAt: number
  #timer: { readonly at: number; readonly timer: Timer } | null = null
  /** When the timer should have fired at the latest, ms of the monotonic clock. `Infinity`: no timer was set. */
  #dueAt = Number.POSITIVE_INFINITY
  /** The slack of the timer that was set last, ms. */
  #slack = 0
  /** What `sleep` has said after the last turn, ms. */
  #sleep = 0
  /** Runs while the messages of a stall are read. */
  #readingFirst: Timer | null = null
  #isInTurn = false
  /** Inputs were taken, and the output that follows from them is still to come. */
  #isGathering = false
  #pauses = 0
  #longestStall = 0

  constructor(parts: TurnsParts) {
    this.#parts = parts
    this.#now = parts.options.clock.now()
    this.#tickedAt = this.#now.monotonic
  }

  /** The time of the present turn. */
  get now(): Instant {
    return this.#now
  }

  get pauses(): number {
    return this.#pauses
  }

  /** The longest stall that was no pause, ms. */
  get longestStall(): number {
    return this.#longestStall
  }

  run(input: () => void): void {
    this.#begin(input, () => this.#finish())
  }

  /** Takes the input now. The output follows after all inputs that this thread has queued. */
  gather(input: () => void): void {
    this.#begin(input, () => {
      if (this.#isGathering) return
      this.#isGathering = true
      this.#parts.options.soon(() => {
        if (this.#isGathering) this.run(() => {})
      })
    })
  }

  stop(): void {
    this.#timer?.timer.cancel()
    this.#readingFirst?.cancel()
  }

  #begin(input: () => void, then: () => void): void {
    const { proof } = this.#parts
    if (this.#parts.isStopped()) return
    if (this.#isInTurn) {
      input()
      return
    }
    if (this.#needsProof && !proof.isGiven(() => this.#begin(input, then))) return
    this.#isInTurn = true
    try {
      this.#readClocks()
      input()
      then()
    } catch (error) {
      this.#parts.fail(failureIn(error) ?? internalFailure(error))
    } finally {
      this.#isInTurn = false
    }
  }

  /**
   * F3: other peers rely on what a voter says, so an ended life must not speak. Its goodbye is true
   * all the same, and no other tab can take over a log in memory.
   */
  get #needsProof(): boolean {
    const parts = this.#parts
    return parts.isVoter() && !parts.isLeaving() && parts.options.inMemory !== true
  }

  #finish(): void {
    this.#isGathering = false
    if (this.#parts.finish()) this.#setTimer()
  }

  /**
   * C3: both clocks are read before any message, timer or call is handled, and leases that ended
   * meanwhile are dropped.
   */
  #readClocks(): void {
    const { options, raft } = this.#parts
    const before = this.#now
    this.#now = options.clock.now()
    const gap = elapsedAtMost(before, this.#now)
    if (gap > pauseAfter + this.#parts.extraSleep() && !this.#sleep) this.#pauses += 1
    // If the wall clock was set back, all leases would last longer by as much. So they start again.
    const setBack = before.wall - this.#now.wall
    if (Math.max(gap, setBack) > this.#leaderGapMax()) this.#parts.paused(before)
    const ticks = Math.max(0, Math.floor(this.#now.monotonic - this.#tickedAt))
    this.#tickedAt += ticks
    if (this.#parts.isStandingBy()) return
    if (this.#readsFirst()) raft.stall(ticks)
    else raft.tick(ticks)
  }

  /**
   * C3: after a stall, this host first reads the messages that wait for it, such as heartbeats of
   * its leader or answers of its followers. Only then may a time-out fire. Raft's safety does not
   * depend on time. Leases and deadlines do, and they follow the clocks that were just read.
   */
  #readsFirst(): boolean {
    const late = this.#now.monotonic - this.#dueAt
    if (this.#readingFirst === null && late >= stalledFrom) {
      // A longer gap was sleep, which tells nothing about the next stall.
      if (late < pauseAfter) this.#noteStall(late)
      this.#readingFirst = this.#parts.options.clock.after(readsFirstFor, () => {
        this.#readingFirst = null
        this.#dueAt = Number.POSITIVE_INFINITY
        this.run(() => {})
      })
    }
    return this.#readingFirst !== null
  }

  #noteStall(ms: number): void {
    this.#longestStall = Math.max(this.#longestStall, ms)
    this.#parts.stalled(ms)
  }

  /**
   * A leader that was away for longer than this, ms, may have been replaced. The sleep between two
   * turns of an idle room does not count.
   */
  #leaderGapMax(): number {
    const { machine } = this.#parts.stateMachine
    return (machine.settings ?? defaultSettings).timing.electionMin + this.#parts.extraSleep() + this.#slack
  }

  #setTimer(): void {
    if (this.#readingFirst !== null) return
    const { raft, options } = this.#parts
    const housekeepingIn = this.#parts.housekeepingAt() - this.#now.monotonic
    const deadlineIn = this.#parts.deadlineIn() ?? Number.POSITIVE_INFINITY
    this.#sleep = this.#parts.sleep()
    const wait = Math.max(1, this.#sleep, Math.min(housekeepingIn, deadlineIn, raft.ticksUntilDue()))
    const at = this.#now.monotonic + wait
    const slack = this.#parts.extraSleep() > 0 ? Math.max(0, Math.min(wait * slackShare, deadlineIn - wait)) : 0
    const set = this.#timer
    if (set && set.at + this.#slack <= at + slack && set.at > this.#now.monotonic) return
    this.#dueAt = at + slack
    this.#slack = slack
    this.#timer?.timer.cancel()
    const timer = options.clock.after(
      wait,
      () => {
        this.#timer = null
        this.run(() => {})
      },
      slack,
    )
    this.#timer = { at, timer }
  }
}
