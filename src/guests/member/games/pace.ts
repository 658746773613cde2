/** How fast the guests of one game may act, and bring new authors into it (U13). */
import { TokenBucket } from '../../../signaling/bucket.js'
import { actionRate, authorRate, guestsMax, type Rate, userAuthorRate } from '../../limits.js'
import type { Seat } from '../shares/shares.js'

/** Above this number of users the full buckets are dropped, so that guests which come and go cost no memory. */
const usersMax = 2 * guestsMax

export class Pace {
  /** Both are by user, so that further links give a guest no more. */
  readonly #actions = new Map<string, TokenBucket>()
  readonly #userAuthors = new Map<string, TokenBucket>()
  #linkAuthors = new WeakMap<Seat, TokenBucket>()
  #gameId: string | undefined

  /** A new game has no authors yet, and each guest needs a new one for it. */
  follow(gameId: string | undefined): void {
    if (gameId === this.#gameId) return
    this.#gameId = gameId
    this.#userAuthors.clear()
    this.#linkAuthors = new WeakMap()
  }

  /** Counts one action at the time `now`, ms. Returns false, and counts nothing, if the action has to wait. */
  take(seat: Seat, isNewAuthor: boolean, now: number): boolean {
    const { user } = seat.guest
    const buckets = [bucketOf(this.#actions, user, actionRate, now)]
    if (isNewAuthor) {
      const ofLink = this.#linkAuthors.get(seat) ?? new TokenBucket({ ...authorRate, now })
      this.#linkAuthors.set(seat, ofLink)
      buckets.push(ofLink, bucketOf(this.#userAuthors, user, userAuthorRate, now))
    }
    return buckets.every((bucket) => bucket.waitMs(now) === 0) && buckets.every((bucket) => bucket.take(now))
  }
}

function bucketOf(buckets: Map<string, TokenBucket>, user: string, rate: Rate, now: number): TokenBucket {
  if (buckets.size > usersMax) for (const [other, bucket] of buckets) if (bucket.isFull(now)) buckets.delete(other)
  const bucket = buckets.get(user) ?? new TokenBucket({ ...rate, now })
  buckets.set(user, bucket)
  return bucket
}
