/** The short faults of a day: gaps in a line, blocked pages and slow uploads. */
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Person, Town } from './town.js'

export type Gap = 'offline' | 'silent' | 'blocked'

/** The length of a gap, ms: from a change of networks to just below the lease. */
const gapMs = { min: 500, max: 8_000 } as const
/** The time of one slow `put`, ms: longer than the pause between two copies, and far below a request's limit of 15 s. */
const uploadMs = { min: 2_000, max: 6_000 } as const
/** A person's uploads stay slow for this long, ms: a few copies. */
const slowFor = 10_000
/** The share of calls that a short fault follows. A day has about 30 calls, and so two or three of these. */
const strikesPerCall = 0.08
/** Such a fault begins within this time after the call, ms: also while its page opens, and while its copy goes out. */
const strikesWithin = 2_500

export function drawGapMs(prng: Prng): number {
  return Math.round(prng.between(gapMs.min, gapMs.max) / 100) * 100
}

export class Gaps {
  readonly #town: Town
  readonly #prng: Prng
  /** By person, her last slow uploads. `until` is true ms. */
  readonly #slow = new Map<Person, { readonly ms: number; readonly until: number }>()
  #endAt = 0

  constructor(town: Town) {
    const { doubles, world } = town
    this.#town = town
    this.#prng = world.prng.fork('gaps')
    doubles.mailbox.uploadRate = ({ browser }, bytes) => {
      const [, slow] = [...this.#slow].find(([{ name }]) => doubles.idOf(name) === browser.id) ?? []
      return slow && world.now < slow.until ? bytes / slow.ms : Number.POSITIVE_INFINITY
    }
  }

  /** Whether all faults that `mayStrike` has planned have ended. */
  get areOver(): boolean {
    return this.#town.world.now >= this.#endAt
  }

  /** Call it when a call begins among these people. The draws do not depend on what the product does. */
  mayStrike(people: readonly Person[]): void {
    const [town, prng] = [this.#town, this.#prng]
    if (!prng.chance(strikesPerCall)) return
    const [person, ms, delay] = [prng.pick(people), drawGapMs(prng), prng.between(0, strikesWithin)]
    const kind = prng.pick(['offline', 'silent', 'blocked', 'slow'] as const)
    const putMs = prng.between(uploadMs.min, uploadMs.max)
    this.#endAt = Math.max(this.#endAt, town.world.now + delay + (kind === 'slow' ? slowFor + putMs : ms))
    town.world.after(delay, 'a short fault begins', () =>
      kind === 'slow' ? this.#slowDown(person, putMs) : town.beginGap(person, kind, ms),
    )
  }

  /** Makes her uploads slow from now on. */
  slowDown(person: Person): void {
    this.#slowDown(person, this.#prng.between(uploadMs.min, uploadMs.max))
  }

  #slowDown(person: Person, ms: number): void {
    this.#town.tell(`for ${slowFor / 1_000} s, each upload of ${person.name} takes ${(ms / 1_000).toFixed(1)} s`)
    this.#slow.set(person, { ms, until: this.#town.world.now + slowFor })
  }
}
