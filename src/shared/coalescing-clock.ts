/**
 * A clock whose timers with slack share one real timer, and fire together where their slack allows.
 * So the idle rooms of a thread wake it once instead of each at its own time. Rooms that have woken
 * together stay in step. A timer that has no company is not delayed.
 */
import type { Clock, Timer } from './instant.js'
import { systemClock } from './system-clock.js'

interface Entry {
  /** The earliest and the latest time to run, ms of the monotonic clock. */
  readonly from: number
  readonly until: number
  readonly run: () => void
}

export class CoalescingClock implements Clock {
  readonly now: Clock['now']
  readonly #real: Clock
  readonly #entries: Set<Entry> = new Set()
  #next: { readonly at: number; readonly timer: Timer } | null = null
  #isFiring = false

  constructor(real: Clock) {
    this.#real = real
    this.now = () => real.now()
  }

  after(ms: number, run: () => void, slack = 0): Timer {
    if (slack <= 0) return this.#real.after(ms, run)
    const from = this.now().monotonic + ms
    const entry = { from, until: from + slack, run }
    this.#entries.add(entry)
    if (!this.#isFiring && (!this.#next || entry.until < this.#next.at)) this.#plan()
    return {
      cancel: () => {
        // Without entries there is no real timer, which would keep a process of Node alive.
        if (this.#entries.delete(entry) && this.#entries.size === 0) this.#plan()
      },
    }
  }

  /** Sets the real timer for the last entry that the most urgent one can wait for. */
  #plan(): void {
    this.#next?.timer.cancel()
    this.#next = null
    if (this.#entries.size === 0) return
    let limit = Number.POSITIVE_INFINITY
    for (const { until } of this.#entries) limit = Math.min(limit, until)
    let at = Number.NEGATIVE_INFINITY
    for (const { from } of this.#entries) if (from <= limit) at = Math.max(at, from)
    // Platforms count whole ms, and Node may fire up to one early.
    const wait = Math.max(0, Math.ceil(at - this.now().monotonic) + 1)
    this.#next = { at, timer: this.#real.after(wait, () => this.#fire(at)) }
  }

  /** If an entry throws, the others run in the next task. */
  #fire(at: number): void {
    const now = Math.max(at, this.now().monotonic)
    this.#isFiring = true
    try {
      for (const entry of [...this.#entries]) if (entry.from <= now && this.#entries.delete(entry)) entry.run()
    } finally {
      this.#isFiring = false
      this.#plan()
    }
  }
}

/** The clock of all hosts in this thread. */
export const coalescingClock: Clock = new CoalescingClock(systemClock)
