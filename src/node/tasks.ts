/** The timers and tasks of a worker that has no thread of its own. They all end together, as with a thread. */
import type { Clock, Timer } from '../shared/instant.js'
import { systemClock } from '../shared/system-clock.js'

export class Tasks implements Clock {
  readonly now: Clock['now'] = systemClock.now
  readonly #timers = new Set<NodeJS.Timeout>()
  #isOver = false

  get isOver(): boolean {
    return this.#isOver
  }

  after(ms: number, run: () => void): Timer {
    if (this.#isOver) return { cancel: () => {} }
    const cancel = (): void => {
      clearTimeout(timer)
      this.#timers.delete(timer)
    }
    const timer = setTimeout(() => {
      cancel()
      run()
    }, ms)
    this.#timers.add(timer)
    return { cancel }
  }

  /** Runs the function in a task of its own, after those that were given before. */
  soon(run: () => void): void {
    setImmediate(() => this.#isOver || run())
  }

  end(): void {
    this.#isOver = true
    for (const timer of this.#timers) clearTimeout(timer)
    this.#timers.clear()
  }
}
