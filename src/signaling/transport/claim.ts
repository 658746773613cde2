/** A founder's claim to a room (N7). A founder claims when no other one does. Of claims that cross, the smallest wins. */
import type { Page } from './pages.js'
import { claimTime, lookTime, type Pace } from './waits.js'

export interface ClaimView {
  readonly now: number
  readonly pace: Pace
  /** The founder's own life, and when its first hello was taken, ms. */
  readonly life: string
  readonly lookAt: number
  readonly hasEcho: boolean
  /** True if no other page can answer, so that the founder has nothing to wait for. */
  readonly isAlone: boolean
  /** The other pages that have not said goodbye. */
  readonly pages: readonly Page[]
}

/** Another founder's claim counts this much longer than a claim takes, ms, in case that page is slow. */
const claimOutlasts = 2_000
/** Without an echo the delay is unknown, and a founding takes this long, ms: enough for 1.5 s each way. */
const blindFor = 5_000
/** A claim is repeated if it came this much before the end of the look, ms: more than the delay of a near service varies. */
const earlyBy = 500
/** The time by which two pages' timers differ, ms, and the most turns that a founder leaves to others. */
const slack = 50
const turnsMax = 3

export class Claim {
  readonly roomId: string
  /** When the claim was published, ms. Null while the founder leaves the room to another one. */
  #saidAt: number | null = null

  constructor(roomId: string) {
    this.roomId = roomId
  }

  get isSaid(): boolean {
    return this.#saidAt !== null
  }

  /** The claim has to be published again, and waits its whole time again. */
  restart(): void {
    this.#saidAt = null
  }

  /** `say`: the caller publishes the claim now. */
  step({ now, pace, life, lookAt, hasEcho, isAlone, pages }: ClaimView): 'wait' | 'say' | 'won' {
    const live = pages.filter(({ heardAt }) => now - heardAt < claimTime(pace) + claimOutlasts)
    const rivals = live.flatMap(({ last }) => last.claims ?? [])
    if (isAlone) return 'won'
    if (rivals.some((roomId) => this.#saidAt === null || roomId < this.roomId)) {
      this.#saidAt = null
      return 'wait'
    }
    // A late echo shows that the claim came too early for the pages that were still subscribing.
    if (this.#saidAt !== null && this.#saidAt + earlyBy >= lookAt + lookTime(pace))
      return now >= Math.max(this.#saidAt + claimTime(pace), hasEcho ? 0 : lookAt + blindFor) ? 'won' : 'wait'
    // Pages that began together take turns, so that the first claim spares the others theirs.
    const crossing = 2 * pace.delay + slack
    const earlier = live.filter(({ last, firstAt }) => firstAt < lookAt + crossing && last.life < life)
    if (now < lookAt + lookTime(pace) + Math.min(turnsMax, earlier.length) * 2 * crossing) return 'wait'
    this.#saidAt = now
    return 'say'
  }
}
