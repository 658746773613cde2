import type { Permit } from '../../../src/client/semaphore/permit.js'
import type { World } from '../../../src/simulation/doubles/world.js'
import type { CheckersByHistory } from '../../../src/simulation/history-checkers.js'
import { historyKey } from '../../../src/simulation/history-key.js'
import type { SimPage } from '../../../src/simulation/page.js'

interface Holding {
  readonly page: SimPage
  readonly permit: Permit
}

/**
 * At no moment of true time may pages read `held` for more permits than existed when the newest of
 * them were granted, or for permits that the room has taken back.
 */
export class PermitChecker {
  readonly #world: World
  readonly #checkers: CheckersByHistory
  readonly #sizeOf: (page: SimPage, permit: Permit) => number
  #holdings: Holding[] = []

  /** `sizeOf` returns the semaphore's size at that grant. */
  constructor(world: World, checkers: CheckersByHistory, sizeOf: (page: SimPage, permit: Permit) => number) {
    this.#world = world
    this.#checkers = checkers
    this.#sizeOf = sizeOf
  }

  got(page: SimPage, permit: Permit): void {
    this.#holdings.push({ page, permit })
  }

  check(): void {
    this.#holdings = this.#holdings.filter(
      ({ page, permit }) => !page.thread.isDead && permit.state !== 'lost' && permit.state !== 'released',
    )
    const certain = this.#holdings.filter(({ permit }) => permit.state === 'held')
    for (const holding of certain) this.#checkRoom(holding)
    if (certain.length < 2) return
    // Permits are limited within one history (N2).
    for (const history of new Set(certain.map(historyOf))) {
      const holdings = certain.filter((holding) => historyOf(holding) === history)
      const sum = holdings.reduce((sum, { permit }) => sum + permit.count, 0)
      // The holders of older permits had theirs at that grant too.
      const newest = holdings.reduce((one, other) => (other.permit.id > one.permit.id ? other : one))
      const size = this.#sizeOf(newest.page, newest.permit)
      if (sum <= size) continue
      const holders = holdings.map(({ page, permit }) => `${page.thread.name} (${permit.count} under ${permit.id})`)
      this.#world.convict('belief', `of ${size} permits ${sum} are held at once, by ${holders.join(' and ')}`)
    }
  }

  /** While a page reads `held`, the room has not ended the hold (S4). */
  #checkRoom({ page, permit }: Holding): void {
    const record = page.worker?.record
    if (record?.host.lineage && this.#checkers.of(record).log.hasEndedPermits(permit.id))
      this.#world.convict('belief', `${page.thread.name} reads held for permits under ${permit.id}, which has ended`)
  }
}

function historyOf({ page }: Holding): string {
  const lineage = page.worker?.record?.host.lineage
  return lineage ? historyKey(lineage) : ''
}
