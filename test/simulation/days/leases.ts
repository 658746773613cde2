/** The judge's two rules about short gaps and locks. */
import type { Judge } from './judge.js'
import type { Work } from './work.js'

/** The default of `timing.lease`, ms. */
export const lease = 10_000
/**
 * A page is back in time after a gap of at most this length, ms. A holder has three quarters of its lease confirmed, and
 * needs 12 round trips of up to 120 ms to dial, link and be confirmed again.
 */
export const inTime = 6_000
/** A gap is taken for the cause of a loss until this long after its end, ms: the longest pause of a dial, and a merge. */
const aftermath = 20_000

/** One grant of a lock to a page. The times are true ms. */
export interface Hold {
  readonly lock: string
  readonly page: string
  readonly browser: string
  readonly grantedAt: number
  /** When its page first lost its line, slept or was blocked. */
  awayAt?: number
  /** During this hold the server has not shown its page, or the page could not know of saved work. */
  isExcused?: true
}

export class Leases {
  /** The pairs of holds that were `held` at once, with the first and the last such moment. */
  readonly overlaps: Map<string, { readonly from: number; until: number; readonly isPriced: boolean }> = new Map()
  readonly #judge: Judge
  readonly #now: () => number
  /** The last gap, if its page is back in time and no other fault has overlapped it so far. */
  #gap: { readonly text: string; readonly from: number; readonly until: number } | null = null
  #calmFrom = 0

  constructor(judge: Judge, now: () => number) {
    this.#judge = judge
    this.#now = now
  }

  /** Whether the room has had the time to get over its last fault. */
  get isCalm(): boolean {
    return this.#now() >= this.#calmFrom
  }

  /** The room meets another fault than a gap, and has got over that after so many ms. */
  disturbed(ms: number): void {
    this.#gap = null
    this.#calmFrom = Math.max(this.#calmFrom, this.#now() + ms)
  }

  /** A page loses its line or is blocked for so many ms. `isRoomWhole`: all pages that run are ready, and in one room. */
  gapBegins(text: string, ms: number, isRoomWhole: boolean): boolean {
    const isJudged = ms <= inTime && isRoomWhole && this.isCalm
    this.disturbed(ms + lease)
    if (isJudged) this.#gap = { text, from: this.#now(), until: this.#now() + ms }
    return isJudged
  }

  /** A call of any page has rejected. A `request` does so when its lock is lost. Returns whether that breaks the rule. */
  rejected(sentence: string, work?: Work): boolean {
    const gap = this.#gap
    if (!gap || this.#now() > gap.until + aftermath) return false
    this.#judge.convict('lost-in-time', `${sentence}. The only fault: ${gap.text}`, work, gap.from)
    return true
  }

  /** Takes all holds whose pages read `held` at this moment, in the order of their grants. */
  read(held: readonly Hold[]): void {
    const now = this.#now()
    for (const [i, first] of held.entries()) {
      for (const second of held.slice(i + 1).filter(({ lock }) => lock === first.lock)) {
        const id = `${first.grantedAt} ${second.grantedAt}`
        const known = this.overlaps.get(id)
        const overlap = known ?? { from: now, until: now, isPriced: this.#isPriced(first) || this.#isPriced(second) }
        overlap.until = now
        this.overlaps.set(id, overlap)
        if (known || overlap.isPriced) continue
        const sentence = `${first.page} and ${second.page} both read "held" for the lock ${first.lock}`
        this.#judge.convict('held-twice', sentence, undefined, first.grantedAt)
      }
    }
  }

  /** A page that went away with an unsaved grant is within the manual's price, since no other page can know of that grant. */
  #isPriced({ browser, grantedAt, awayAt, isExcused }: Hold): boolean {
    if (isExcused) return true
    if (awayAt === undefined) return false
    const savesGrant = ({ kind, begunAt, savedAt = Number.POSITIVE_INFINITY, ...work }: Work): boolean =>
      kind === 'fenced' && work.browser === browser && begunAt >= grantedAt && savedAt <= awayAt
    return !this.#judge.works.some(savesGrant)
  }
}
