import type { Lock } from '../../client/locks/lock.js'
import type { LockScope } from '../../machine/lock/command.js'
import type { HostRecord } from '../doubles/worker.js'
import type { World } from '../doubles/world.js'
import { historyKey } from '../history-key.js'
import type { SimPage } from '../page.js'
import type { LogChecker } from './log.js'
import { excludes } from './territory.js'

interface Holding {
  readonly page: SimPage
  readonly lock: Lock
  /** The scope that the page asked for. */
  readonly scope: LockScope
}

/**
 * Mutual exclusion as pages see it. At no moment of true time may two pages read `held` for locks
 * that exclude each other. A page becomes certain only in an event, so a check after each event
 * misses nothing.
 */
export class BeliefChecker {
  readonly #world: World
  readonly #log: LogChecker
  readonly #logOf: (record: HostRecord) => LogChecker
  readonly #holdings = new Map<string, Holding[]>()

  constructor(world: World, log: LogChecker, logOf: (record: HostRecord) => LogChecker) {
    this.#world = world
    this.#log = log
    this.#logOf = logOf
  }

  /** A page has received a lock. */
  got(page: SimPage, lock: Lock, scope: LockScope = 'exact'): void {
    const holdings = this.#holdings.get(lock.name) ?? []
    this.#holdings.set(lock.name, holdings)
    holdings.push({ page, lock, scope })
  }

  check(): void {
    const certain: Holding[] = []
    for (const [name, holdings] of this.#holdings) {
      const left = holdings.filter((holding) => !isOver(holding))
      if (left.length === 0) this.#holdings.delete(name)
      else if (left.length < holdings.length) this.#holdings.set(name, left)
      certain.push(...left.filter((holding) => this.#isCertain(holding)))
    }
    for (const holding of certain) this.#checkRoom(holding)
    if (certain.length < 2) return
    for (const group of byHistory(certain)) this.#checkGroup(group)
  }

  #checkGroup(holdings: readonly Holding[]): void {
    const all = holdings.map((holding) => {
      const { lock, scope } = holding
      // Several owners may share this token, and the page does not know which of the territories is
      // its own. It asked for this scope.
      const granted = this.#log.territoriesOf(lock.name, lock.token)
      return { holding, mode: lock.mode, territories: granted.map((territory) => ({ ...territory, scope })) }
    })
    for (const one of all) {
      const other = all.find(({ territories }) =>
        one.territories.every((a) => territories.every((b) => excludes(a, b))),
      )
      if (one.mode === 'exclusive' && other) this.#report(one.holding.lock.name, [one.holding, other.holding])
    }
  }

  /**
   * While a page reads `held`, the room has not ended the hold (S4, S7). So no conflicting
   * request was granted.
   */
  #checkRoom({ page, lock }: Holding): void {
    const record = page.worker?.record
    if (!record?.host.lineage || this.#logOf(record).locks.isHeld(lock.name, lock.token)) return
    const reader = `${page.thread.name} (${page.peerId})`
    this.#world.convict('belief', `${reader} reads held for ${lock.name} under ${lock.token}, which has ended`)
  }

  /**
   * A frozen page counts, since it may thaw at any moment. A stolen lock may read `held` for a
   * while, since `steal` does not wait for the holder.
   */
  #isCertain({ lock }: Holding): boolean {
    return lock.state === 'held' && !this.#log.wasStolen(lock.name, lock.token)
  }

  #report(name: string, holdings: readonly Holding[]): void {
    const holders = holdings.map(
      ({ page, lock }) => `${page.thread.name} (${page.peerId}) ${lock.mode} under ${lock.token}`,
    )
    this.#world.convict('belief', `${name} is held at once by ${holders.join(' and ')}`)
  }
}

function isOver({ page, lock }: Holding): boolean {
  return page.thread.isDead || lock.state === 'lost' || lock.state === 'released'
}

/** Locks exclude each other within one history (N2). */
function byHistory(holdings: readonly Holding[]): Iterable<Holding[]> {
  const histories = new Map<string, Holding[]>()
  for (const holding of holdings) {
    const lineage = holding.page.worker?.record?.host.lineage
    const key = lineage ? historyKey(lineage) : ''
    const others = histories.get(key)
    if (others) others.push(holding)
    else histories.set(key, [holding])
  }
  return histories.values()
}
