/** Which guests one share serves in the present task. A long round takes several tasks, so the page goes on (U7). */
import type { RecentViews } from './round.js'
import type { Seat } from './shares.js'

export class Turns {
  /** The views that the unfinished round has made. */
  readonly recent: RecentViews = []
  /** Set when a guest is left for the next task. */
  isUnfinished = false
  readonly #hasTime: () => boolean
  readonly #hurried = new Set<Seat>()
  /** The guests that have had their turn in this round. Null while only hurried guests get one. */
  #served: Set<Seat> | null = null

  /** `hasTime` returns false once the present task has to end. */
  constructor(hasTime: () => boolean) {
    this.#hasTime = hasTime
  }

  /** Gives each guest a new turn. */
  beginRound(): void {
    this.#served = new Set()
  }

  /** Gives this guest a turn before the others, also between two rounds. */
  hurry(seat: Seat): void {
    this.#hurried.add(seat)
    this.isUnfinished = true
  }

  /** Those of the due guests whose turn it is, while the task has time. The first one always gets its turn. */
  *of(due: ReadonlySet<Seat>): Iterable<Seat> {
    const served = this.#served
    const seats = new Set([...this.#hurried, ...(served ? [...due].filter((seat) => !served.has(seat)) : [])])
    let isFirst = true
    for (const seat of seats) {
      if (!isFirst && !this.#hasTime()) {
        this.isUnfinished = true
        return
      }
      isFirst = false
      this.#hurried.delete(seat)
      served?.add(seat)
      if (due.has(seat)) yield seat
    }
  }
}
