/** When the shares of a member send: in rounds with pauses between them, and in short tasks (U7). */
import type { Clock, Timer } from '../../../shared/instant.js'
import { TokenBucket } from '../../../signaling/bucket.js'
import { actionRate } from '../../limits.js'
import type { MemberContext } from '../context.js'
import type { Seat, Share } from './shares.js'
import { Turns } from './turns.js'

/** The least time between two rounds of messages, ms: as for presence. */
const sendEvery = 50
/** A task begins no further view after this long, ms. The page can then still draw its next frame. */
const taskMax = 10

export interface ScheduleSetup extends Pick<MemberContext, 'platform' | 'signal'> {
  readonly clock: Clock
  /** All shares, in the order in which the next round serves them. */
  shares(): Iterable<Share>
  /** Runs in each task before it sends. May remove guests. `isContinued`: the task only goes on with the work of the last one. */
  beforeSending(isContinued: boolean): void
}

export class Schedule {
  readonly #setup: ScheduleSetup
  /** The shares that have yet to send, the next one first. */
  readonly #waiting = new Map<Share, Turns>()
  /** The rounds for which a hidden page skips the pause: as many as the moves of the fastest player. */
  readonly #early: TokenBucket
  #roundAt = Number.NEGATIVE_INFINITY
  #taskAt = 0
  #pause: Timer | null = null
  #isRoundDue = false
  #isQueued = false

  constructor(setup: ScheduleSetup) {
    this.#setup = setup
    this.#early = new TokenBucket({ ...actionRate, now: this.#now })
    setup.signal.addEventListener('abort', () => {
      this.#pause?.cancel()
      this.#waiting.clear()
    })
  }

  /** Asks for a round. It begins at once after a pause. A hidden page avoids the timer, which its browser would delay. */
  changed(): void {
    const { clock, platform, signal } = this.#setup
    if (this.#isRoundDue || signal.aborted) return
    const dueIn = this.#roundAt + sendEvery - this.#now
    if (dueIn <= 0) this.#queueRound('microtask')
    else if (platform.isHidden() && this.#early.take(this.#now)) this.#queueRound('task')
    else this.#pause ??= clock.after(dueIn, () => this.#queueRound('microtask'))
  }

  /** Has the share serve this guest without waiting for a round. */
  hurry(share: Share, seat: Seat): void {
    this.#turnsOf(share).hurry(seat)
    this.#queue('microtask')
  }

  /** The share has ended, and sends nothing more. */
  delete(share: Share): void {
    this.#waiting.delete(share)
  }

  get #now(): number {
    return this.#setup.clock.now().monotonic
  }

  #hasTime(): boolean {
    return this.#now - this.#taskAt < taskMax
  }

  #turnsOf(share: Share): Turns {
    const turns = this.#waiting.get(share) ?? new Turns(() => this.#hasTime())
    this.#waiting.set(share, turns)
    return turns
  }

  #queueRound(as: 'task' | 'microtask'): void {
    this.#pause?.cancel()
    this.#pause = null
    this.#isRoundDue = true
    this.#queue(as)
  }

  #queue(as: 'task' | 'microtask', isContinued = false): void {
    const { platform, clock } = this.#setup
    const run = (): void => this.#run(isContinued && !this.#isRoundDue)
    if (this.#isQueued) return
    this.#isQueued = true
    if (as === 'microtask') queueMicrotask(run)
    else if (platform.afterQueued) platform.afterQueued(run)
    else clock.after(0, run)
  }

  #run(isContinued: boolean): void {
    if (this.#setup.signal.aborted) return
    this.#taskAt = this.#now
    try {
      if (this.#isRoundDue) this.#beginRound()
      this.#setup.beforeSending(isContinued)
      for (const [share, turns] of [...this.#waiting]) {
        if (this.#waiting.has(share)) this.#flush(share, turns)
        if (!this.#hasTime()) break
      }
    } finally {
      // If one share throws, the others go on.
      this.#isQueued = false
      if (this.#isRoundDue || this.#waiting.size > 0) this.#queue('task', true)
    }
  }

  #beginRound(): void {
    this.#isRoundDue = false
    this.#roundAt = this.#now
    for (const share of this.#setup.shares()) this.#turnsOf(share).beginRound()
  }

  /** An unfinished share goes behind the others, so that a costly one does not keep them waiting. */
  #flush(share: Share, turns: Turns): void {
    turns.isUnfinished = false
    try {
      share.flush(turns)
    } finally {
      if (this.#waiting.delete(share) && turns.isUnfinished) this.#waiting.set(share, turns)
    }
  }
}
