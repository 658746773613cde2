/** Finds the moment at which a hold is lost because its lease has ended unconfirmed (S20). */
import { elapsedAtMost, type Instant, type Timer } from '../../shared/instant.js'
import type { RoomConnection } from '../page/connection/connection.js'

/** The longest time between two looks of a page that runs, ms. */
const lookEvery = 1_000
/** A longer time between two looks is a pause, ms. The timers of a hidden page fire up to a second late. */
const pauseMin = 2_500
/** A wall clock that has gained this much on the monotonic one was set, or the computer has slept, ms. */
const stepMin = 50
/** After a pause the page has this much running time to get a confirmation, ms: a new socket, a read and an election. */
const afterPause = 5_000

/** Calls `lapse` when a hold that begins now has no lease left. Returns a function that ends the watch. */
export function watchLapse(connection: RoomConnection, lease: number, lapse: () => void): () => void {
  const { clock, leaseClock } = connection
  const grantedAt = clock.now()
  let lookedAt = grantedAt
  let grace = 0
  /** The confirmation after which the page has last paused. Further pauses add no time until there is a later one. */
  let pausedAfter: Instant | null | undefined
  let timer: Timer | undefined

  /** Returns the time that the hold has left, ms. */
  function look(): number {
    const [now, since] = [clock.now(), leaseClock.confirmedAt(grantedAt, lease)]
    const elapsed = elapsedAtMost(lookedAt, now)
    const hasPaused = elapsed > Math.min(pauseMin, now.monotonic - lookedAt.monotonic + stepMin)
    lookedAt = now
    grace -= Math.min(elapsed, lookEvery)
    if (hasPaused && pausedAfter !== since) {
      grace = afterPause
      pausedAfter = since
    }
    const left = Math.max(grace, leaseClock.left(lease, since))
    if (left <= 0) lapse()
    return left
  }

  function lookIn(ms: number): void {
    timer = clock.after(Math.min(lookEvery, Math.ceil(ms)), () => {
      const left = look()
      if (left > 0) lookIn(left)
    })
  }

  // The worker's messages also reach a hidden page whose timers fire once a minute.
  const stopListening = connection.listen({ clocks: look })
  lookIn(leaseClock.left(lease, leaseClock.confirmedAt(grantedAt, lease)))
  return () => {
    timer?.cancel()
    stopListening()
  }
}
