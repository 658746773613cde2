/** When a page says hello (N7): seldom, unless the service loses messages or something has happened. Times are ms of the platform's clock. */
import { TokenBucket } from '../bucket.js'
import { claimTime, lookTime, type Pace } from './waits.js'

export interface HelloView {
  readonly now: number
  readonly pace: Pace
  /** `founding`: the page looks for the room, or claims it. `lacking`: it has neither the room nor an answer. */
  readonly state: 'founding' | 'lacking' | 'incomplete' | 'complete'
  readonly hasEcho: boolean
  /** How long the page leaves the word to the others of its group, ms. */
  readonly turn: number
}

/** The pauses after the hellos of a page that is alone or lacks a member, ms. A group that lacks none takes the last. */
const quietPauses: readonly number[] = [15_000, 60_000, 240_000, 600_000]
/** The first and the longest pause of an eager page, ms. */
const eagerPause = 400
const eagerPauseMax = 35_000
/** The pause of a founder that has no echo yet, ms. The service may only be slow. */
const blindPause = 1_000
/** The hellos for events such as a lost link: two at once, then one a minute, which a strict relay takes from several pages. */
const extraHellos = { perSecond: 1 / 60, burst: 2 } as const
/** A transport that keeps reconnecting causes two hellos within this time, ms: the same rate. */
const twoLooksIn = 120_000

export class Hellos {
  /** When this page, or another one of its group, last said hello. */
  at: number = Number.NEGATIVE_INFINITY
  /** The hellos in a row that have brought nothing. */
  #count = 0
  /** From when on an event calls for a hello. */
  #wantedAt: number | null = null
  readonly #extra: TokenBucket
  /** From when on a transport that has reconnected calls for a hello. */
  #lookAt: number | null = null
  /** When the last two such hellos were said. They take nothing from `#extra`, which a lost link needs. */
  #looks: readonly [number, number] = [Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY]

  constructor(now: number) {
    this.#extra = new TokenBucket({ ...extraHellos, now })
  }

  said(now: number): void {
    if (this.#wantedAt !== null && this.#extra.take(now)) this.#count = 0
    if (this.#lookAt !== null) this.#looks = [this.#looks[1], now]
    this.#lookAt = null
    this.at = now
    this.#count += 1
    this.#wantedAt = null
  }

  /** The last hello counts as the first, so the pauses are short again. */
  restart(): void {
    this.#count = 1
  }

  /** Null takes the wish back. */
  want(at: number | null): void {
    this.#wantedAt = at === null ? null : Math.min(at, this.#wantedAt ?? at)
  }

  /** A newcomer's hello may have been missed, so even a complete group says one. */
  reconnected(now: number): void {
    this.#lookAt ??= Math.max(now, this.#looks[0] + twoLooksIn)
  }

  dueAt(view: HelloView): number {
    const { now, state, turn } = view
    const regular = Math.min(this.at + this.#pause(view), this.#lookAt ?? Number.POSITIVE_INFINITY) + turn
    if (this.#wantedAt === null || state === 'complete') return regular
    return Math.min(regular, Math.max(this.#wantedAt + turn, now + this.#extra.waitMs(now)))
  }

  #pause({ pace, state, hasEcho }: HelloView): number {
    const count = state === 'complete' ? Number.POSITIVE_INFINITY : Math.max(1, this.#count)
    if (pace.isEager && state === 'founding') return hasEcho ? eagerPause : blindPause
    if (pace.isEager) return Math.min(eagerPauseMax, eagerPause * 1.6 ** (count - 1) + pace.delay)
    // A page that may not found the room asks a second time, as a founder does with its claim.
    if (state === 'lacking' && count === 1) return lookTime(pace) + claimTime(pace)
    return (quietPauses[Math.min(count, quietPauses.length) - 1] ?? 0) + 4 * pace.delay
  }
}
