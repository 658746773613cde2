import type { Change, WatchPosition } from '../../../src/client/store/watch.js'
import type { Value } from '../../../src/shared/value.js'
import { fencedPrefix } from '../../../src/simulation/checkers/fenced-keys.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'
import { WatchChecker } from '../checkers/watch.js'
import type { UserTools } from './user-tools.js'

/**
 * All keys, the keys that all users write, those that a transaction writes together, and those that
 * only these users write.
 */
const prefixes = ['', 'k', 'k1', 'pair ', 'w ', fencedPrefix] as const

/** What the user of a tab has seen. It survives a reload, as in `localStorage`. */
interface Progress {
  readonly prefix: string
  readonly checker: WatchChecker
  /** The position after the last change that was delivered. */
  position: WatchPosition | null
  /** The last revision whose changes were all delivered. */
  revision: number | null
}

interface Watching {
  readonly page: SimPage
  readonly tab: SimTab
  readonly prng: Prng
  readonly tools: UserTools
}

type Watch = AsyncIterableIterator<Change<Value>, undefined>

/**
 * A user in each tab that watches the store, stops, and continues at the same position, also after
 * a reload.
 */
export class WatchUsers {
  readonly #sim: Simulation
  readonly #progress = new Map<SimTab, Progress>()
  readonly #running = new Map<SimPage, Watch>()
  #writes = 0
  #isFinished = false

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  async use(watching: Watching): Promise<void> {
    const { page, prng, tools } = watching
    await page.thread.sleep(prng.between(0, 500))
    while (!this.#isFinished && page.room.status !== 'left' && page.room.status !== 'failed') {
      if (prng.chance(0.4)) void tools.tolerate('watched write', () => this.#write(watching))
      await tools.tolerate('watch', () => this.#watch(watching))
      this.#running.delete(page)
      await page.thread.sleep(tools.isOver ? 10 : prng.tail(300, 5_000))
    }
  }

  /**
   * Called when the faults have ended and no user begins anything new. Within this time, ms, every
   * watch has to deliver all changes, including a last write.
   */
  async checkCaughtUp(within: number): Promise<void> {
    const tabs = this.#sim.tabs.filter((tab) => tab.isOpen && this.#progress.has(tab))
    const writes = new Set(tabs)
    for (const tab of tabs) {
      const settled = () => writes.delete(tab)
      void this.#writeOwn(tab.page, tab).then(settled)
    }
    const late = () => tabs.filter((tab) => !this.#isCaughtUp(tab))
    if (!(await this.#sim.world.run(within, () => writes.size === 0 && late().length === 0))) {
      const stories = late().map((tab) => this.#progress.get(tab)?.checker.story)
      this.#sim.world.convict('liveness', `${writes.size} writes and these watches are late: ${stories.join('; ')}`)
    }
    this.#isFinished = true
    for (const watch of this.#running.values()) void watch.return?.()
  }

  #isCaughtUp(tab: SimTab): boolean {
    return this.#running.has(tab.page) && this.#progress.get(tab)?.checker.isCaughtUp === true
  }

  async #watch(watching: Watching): Promise<void> {
    const { page, prng, tools } = watching
    const progress = this.#progressOf(watching)
    const controller = new AbortController()
    const { from, begun } = await this.#begin(watching, progress)
    if (this.#isFinished) return
    const options = { signal: controller.signal, ...(from !== null && { from }) }
    const watch = page.room.store.watch(progress.prefix, options)
    this.#running.set(page, watch)
    begun()
    const isRude = prng.chance(0.3)
    page.thread.clock.after(prng.tail(3_000, 20_000), () => {
      if (tools.isOver) return
      if (isRude) controller.abort()
      else void watch.return?.()
    })
    const pauses = prng.pick([0, 0.1, 0.5])
    for await (const change of watch) {
      this.#told(progress, change, page)
      if (tools.isOver) continue
      if (prng.chance(change.last ? 0.03 : 0.3)) break
      if (prng.chance(pauses)) await page.thread.sleep(prng.tail(100, 4_000))
    }
  }

  #told(progress: Progress, change: Change<Value>, page: SimPage): void {
    if (page.room.status === 'no-quorum') progress.checker.allowLastKnown()
    progress.checker.told(change, (revision) => this.#sim.gaps.isPossible(page.thread.name, revision))
    progress.position = structuredClone(change.position)
    // In a resync this is the revision of the key, and the user has seen a later state.
    progress.revision = change.last && !change.resync ? change.revision : null
  }

  /**
   * Decides where the next watch begins, mostly where the last one ended. Call `begun` when the
   * watch exists.
   */
  async #begin(
    { page, tab, prng, tools }: Watching,
    progress: Progress,
  ): Promise<{ readonly from: number | WatchPosition | null; readonly begun: () => void }> {
    const { coverage } = this.#sim.world
    const { checker, position, revision, prefix } = progress
    const begun = () => {}
    const dice = tools.isOver ? 0 : prng.fraction()
    const since = this.#sim.history.begin(prefix).after
    if (position && dice < 0.75) {
      if (position.revision === 0) checker.beginAnew(since)
      coverage.hit(position.place > 0 ? 'watch resumed within a transaction' : 'watch resumed')
      return { from: dice < 0.15 && revision !== null ? revision : position, begun }
    }
    if (dice > 0.92) {
      progress.position = null
      progress.revision = null
      const { worker } = page
      checker.beginNow(worker?.record?.host.status.appliedIndex ?? 0, () => page.worker === worker)
      return { from: null, begun: () => void this.#writeOwn(page, tab) }
    }
    if (dice > 0.5) {
      const { revision: known } = await page.room.store.entries(
        prefix,
        prng.chance(0.3) ? { consistency: 'local' } : {},
      )
      // A peer that is in no room yet knows nothing, so 0 asks for everything.
      if (known === 0) checker.beginAnew(since)
      else checker.beginAfter(known)
      progress.position = { revision: known, place: 0 }
      progress.revision = known
      return { from: known, begun }
    }
    checker.beginAnew(since)
    progress.position = { revision: 0, place: 0 }
    progress.revision = null
    return { from: 0, begun }
  }

  #progressOf({ tab, prng, tools }: Watching): Progress {
    const known = this.#progress.get(tab)
    if (known && (tools.isOver || prng.chance(0.85))) return known
    const prefix = prng.pick(prefixes)
    const { world, log } = this.#sim
    const checker = new WatchChecker(world, log.changes, tab.name, prefix)
    const progress: Progress = { prefix, checker, position: null, revision: null }
    this.#progress.set(tab, progress)
    return progress
  }

  /** A write of this user, mostly of a value that ends with its session. */
  async #write({ page, tab, prng }: Watching): Promise<void> {
    const { store } = page.room
    const key = `w ${tab.name}`
    if (prng.chance(0.3)) await store.delete(key)
    else await store.set(key, this.#value(), { ephemeral: prng.chance(0.7) })
  }

  /** A running watch has to deliver this write. If the write fails, its outcome is unknown. */
  async #writeOwn(page: SimPage, tab: SimTab): Promise<void> {
    const key = `w ${tab.name}`
    const progress = this.#progress.get(tab)
    const wrote = progress && key.startsWith(progress.prefix) ? progress.checker.writes() : () => {}
    await page.room.store.set(key, this.#value()).then(wrote, () => {})
  }

  #value(): string {
    this.#writes += 1
    return `watched ${this.#writes}`
  }
}
