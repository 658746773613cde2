/** When the next copy may go out (X4). All times are ms of monotonic time. */

/** A copy goes out this long after a change, ms, so that the writes of one click share it. */
export const sendAfter = 300
/** The least time between two copies, ms: a typist's sentence, and little work for a server. */
export const sendEvery = 2_000
/** The average rate, bytes in a ms: half of a slow phone's upload. */
const bytesPerMs = 50
/** So many copies may exceed that rate: the few changes of a short visit. */
const burst = 5

export class Pace {
  #sentAt = Number.NEGATIVE_INFINITY
  /** When the copies so far would have gone out at the average rate. */
  #paidAt = Number.NEGATIVE_INFINITY
  #bytes = 0

  dueAt(changedAt: number): number {
    const affordableAt = this.#paidAt - ((burst - 1) * this.#bytes) / bytesPerMs
    return Math.max(changedAt + sendAfter, this.#sentAt + sendEvery, affordableAt)
  }

  sent(now: number, bytes: number): void {
    this.#sentAt = now
    this.#bytes = bytes
    // An urgent copy does not wait, and must not delay later ones beyond one pause.
    this.#paidAt = Math.min(Math.max(this.#paidAt, now) + bytes / bytesPerMs, now + (burst * bytes) / bytesPerMs)
  }
}

/**
 * What a change counts for in the pace, in the bytes of a whole copy. Its own bytes go out only once, but each change
 * encodes the whole room. So 5,000 keys or 10 MB earn a pause of 2 s.
 */
export function costOfChange(keys: number, roomBytes: number): number {
  return sendEvery * bytesPerMs * (keys / 5_000 + roomBytes / 10_000_000)
}

/** The longest time between two copies of that size, ms. */
export function pauseFor(bytes: number): number {
  return Math.max(sendEvery, bytes / bytesPerMs)
}
