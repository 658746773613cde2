/** The timers and tasks of a worker that has no thread of its own. They all end together, as with a thread. */
import { coalescingClock } from '../shared/coalescing-clock.js'
import type { Clock, Timer } from '../shared/instant.js'

export class Tasks implements Clock {
  readonly now: Clock['now'] = coalescingClock.now
  readonly #timers = new Set<Timer>()
  #isOver = false

  get isOver(): boolean {
    return this.#isOver
  }

  after(ms: number, run: () => void, slack?: number): Timer {
    if (this.#isOver) return { cancel: () => {} }
    const cancel = (): void => {
      timer.cancel()
      this.#timers.delete(timer)
    }
    const timer = coalescingClock.after(
      ms,
      () => {
        this.#timers.delete(timer)
        run()
      },
      slack,
    )
    this.#timers.add(timer)
    return { cancel }
  }

  /** Runs the function in a task of its own, after those that were given before. */
  soon(run: () => void): void {
    setImmediate(() => this.#isOver || run())
  }

  end(): void {
    this.#isOver = true
    for (const timer of this.#timers) timer.cancel()
    this.#timers.clear()
  }
}
