/**
 * How many unacknowledged bytes a link may carry. SCTP and TCP send until the line's buffer
 * overflows, and heartbeats then wait in that buffer for a second or more. This window follows the
 * round trip instead: it keeps the line busy and its buffer nearly empty.
 */

/** The first window, bytes: about SCTP's own, so it costs a fast line no round trip. */
const windowStart = 16 * 1024
/** The smallest window, bytes: a quarter of a second at 256 kbit/s. */
const windowMin = 8 * 1024
/** The largest window, bytes. A data channel carries no more in one round trip. */
const windowMax = 4 * 1024 * 1024
/** A round trip may grow by this factor. Election time-outs are three round trips (M5). */
const stretchMax = 2
/** It may also grow by this time, ms: a third of the shortest election time-out. */
const queueMax = 50
/** After a pause of this length, ms, the line may be another one, and is measured anew. */
const forgetAfter = 5_000

/** One acknowledged part. */
export interface Sample {
  readonly bytes: number
  /** The unacknowledged bytes when it was sent, its own included. */
  readonly inFlight: number
  /** Ms of monotonic time. */
  readonly sentAt: number
}

export class SendWindow {
  bytes = windowStart
  /** The round trip of the empty line, ms. */
  #base = Number.POSITIVE_INFINITY
  #usedAt = Number.NEGATIVE_INFINITY

  /** Called before a part is sent while no other one is under way. */
  resume(now: number): void {
    if (now - this.#usedAt < forgetAfter) return
    this.bytes = windowStart
    this.#base = Number.POSITIVE_INFINITY
  }

  /** In one round trip the window doubles or halves at most. */
  acknowledged({ bytes, inFlight, sentAt }: Sample, now: number): void {
    const roundTrip = Math.max(1, now - sentAt)
    this.#usedAt = now
    // A delay that remains with the smallest window comes from the path, or from other traffic.
    const isSmallest = this.bytes === windowMin && inFlight <= windowMin
    this.#base = isSmallest ? roundTrip : Math.min(this.#base, roundTrip)
    const allowed = stretchMax * this.#base + queueMax
    const fitting = (inFlight * allowed) / roundTrip
    if (roundTrip <= allowed) this.bytes = Math.max(this.bytes, Math.min(fitting, this.bytes + bytes, windowMax))
    else this.bytes = Math.min(this.bytes, Math.max(fitting, this.bytes - bytes / 2, windowMin))
  }
}
