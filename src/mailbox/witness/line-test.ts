/**
 * Tells a slow line from a dead one, for a page that is cut off (X10). A dial is silent on both. It has to be replaced
 * on a dead line, and left alone on a slow one, where the mailbox answers.
 */
import { stuckMsMax } from '../../signaling/client/dial-times.js'
import type { Box } from '../copies/box.js'

/**
 * The time between two requests, ms. A browser keeps the connection attempt of a failed request for about two minutes,
 * and has six for a host. More requests would leave none for the visit after the line's return.
 */
const askEvery = 60_000

export class LineTest {
  readonly #box: Box
  readonly #now: () => number
  /** The times are ms of monotonic time. */
  #askAt = 0
  #answeredAt = Number.NEGATIVE_INFINITY

  constructor(box: Box, now: () => number) {
    this.#box = box
    this.#now = now
  }

  /**
   * Call it while a dial is silent. `lostAt`: since when signaling does not answer. Returns when the line has shown that
   * it works, or infinity. The box is not asked during a short gap.
   */
  worksSince(lostAt: number): number {
    const now = this.#now()
    if (now >= Math.max(lostAt + stuckMsMax, this.#askAt)) {
      this.#askAt = now + askEvery
      void this.#box.answers().then((answers) => {
        this.#answeredAt = answers ? this.#now() : Number.NEGATIVE_INFINITY
      })
    }
    return this.#answeredAt > lostAt ? this.#answeredAt : Number.POSITIVE_INFINITY
  }
}
