/** Timers that also fire when another event finds them overdue. A hidden page runs its own as seldom as once a minute. */
import type { Clock, Instant, Timer } from '../../../shared/instant.js'

export class NudgedClock implements Clock {
  readonly #clock: Clock
  /** When each timer is due, ms of monotonic time, by the function that fires it. */
  readonly #timers = new Map<() => void, number>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  now(): Instant {
    return this.#clock.now()
  }

  after(ms: number, run: () => void): Timer {
    const cancel = (): void => {
      this.#timers.delete(fire)
      timer.cancel()
    }
    const fire = (): void => {
      if (!this.#timers.has(fire)) return
      cancel()
      run()
    }
    const timer = this.#clock.after(ms, fire)
    this.#timers.set(fire, this.now().monotonic + ms)
    return { cancel }
  }

  /** Fires the overdue timers, each in a microtask. */
  readonly nudge = (): void => {
    for (const [fire, dueAt] of this.#timers) if (dueAt <= this.now().monotonic) queueMicrotask(fire)
  }
}
