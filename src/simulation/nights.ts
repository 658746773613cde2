/**
 * A week of people who are seldom online together. Browsers open the room, write, lose their
 * network, close and crash, also in the middle of a merge. At the end all meet, and
 * `checkers/lasting.ts` looks for each acknowledged write.
 */
import { ComityError } from '../client/errors.js'
import { defaultSettings } from '../machine/settings.js'
import type { SimBrowser } from './browser.js'
import { LastingChecker, ownPrefix, sumCounter } from './checkers/lasting.js'
import { historyKey } from './history-key.js'
import type { SimPage } from './page.js'
import { Prng } from './prng.js'
import { Simulation } from './simulation.js'
import type { SimTab } from './tab.js'
import { Trace } from './trace.js'
import { Violation } from './world.js'

export interface NightsResult {
  readonly violation: string | null
  readonly tail: readonly string[]
  readonly virtualMs: number
  /** The number of acknowledged writes. */
  readonly updates: number
  readonly histories: number
  readonly unmerged: number
}

/** The room's lease, ms. It is short, so that `'continue'` acts often within a short run. */
const lease = 2_000
/** Longest time until all browsers are in one history, ms: several merges, one after the other. */
const meetWithin = 120_000
/** The room counts as merged when it has been one for this long, ms. Stray logs are reopened sooner. */
const quietFor = 7_000
/** Most additions to the counter. Each adds its own bit of a safe integer. */
const bitsMax = 50

/** One run, which its seed decides. `print` is called with each of its lines. */
export async function runNights(seed: string | number, print?: (line: string) => void): Promise<NightsResult> {
  const week = new Week(`nights ${seed}`, new Trace(print ?? null))
  const { world, checkers } = week.sim
  let unmerged = 0
  try {
    await week.live()
    unmerged = await week.meet()
  } catch (error) {
    if (!(error instanceof Violation)) world.convict('harness', String((error as Error).stack))
  }
  return {
    violation: world.violation?.message ?? null,
    tail: world.trace.tail,
    virtualMs: world.now,
    updates: week.checker.acknowledged,
    histories: checkers.all.length,
    unmerged,
  }
}

class Week {
  readonly sim: Simulation
  readonly checker: LastingChecker
  readonly #prng: Prng
  readonly #offline = new Set<SimBrowser>()
  #writes = 0
  #bits = 0
  #isOver = false

  constructor(seed: string, trace: Trace) {
    const prng = new Prng(`plan of ${seed}`)
    this.#prng = prng
    const settings = {
      ...defaultSettings,
      timing: { ...defaultSettings.timing, lease, heartbeat: 150, electionMin: 300, electionMax: 600 },
      limits: { ...defaultSettings.limits, snapshotEvery: prng.pick([10, 1_000]) },
    }
    const snapshotSizes = { tailEntries: 4, chunkBytes: 64 * 1024 }
    this.sim = new Simulation(
      seed,
      { settings, snapshotSizes, registrar: true, goodbyeLost: 0.1, idleAfter: 1_000 },
      trace,
    )
    this.checker = new LastingChecker(this.sim)
    const continuing = prng.pick([0, 0.5, 1, 1])
    for (let count = prng.pick([2, 3, 3, 4]); count > 0; count--) {
      const browser = this.sim.createBrowser({ wallOffset: prng.between(-20_000, 20_000) })
      browser.joinOptions = {
        partition: prng.chance(continuing) ? 'continue' : 'pause',
        until: prng.pick(['ready', 'local']),
      }
    }
    this.sim.onpage = (page, tab) => {
      page.room.addEventListener('reset', () => this.#disturbMerge(tab))
      page.room.ready.then(
        () => this.#work(page),
        () => {},
      )
    }
  }

  async live(): Promise<void> {
    const prng = this.#prng
    for (let steps = prng.integer(8, 18); steps > 0; steps--) {
      const browser = prng.pick(this.sim.browsers)
      const tabs = this.#open.filter((tab) => tab.browser === browser)
      if (tabs.length === 0) {
        if (prng.chance(0.6)) await this.#night()
        this.sim.openTab(browser)
      } else if (tabs.length < 2 && prng.chance(0.3)) this.sim.openTab(browser)
      else if (prng.chance(0.5)) this.#setOnline(browser, this.#offline.has(browser))
      else this.#end(prng.pick(tabs))
      for (const { page } of this.#open) if (prng.chance(0.5)) void this.#work(page)
      await this.sim.world.run(prng.pick([500, 2_000, 5_000, 5_000, 10_000]))
    }
  }

  /** All browsers open the room on one morning. Resolves with the number of unmerged writes. */
  async meet(): Promise<number> {
    const { sim } = this
    this.#isOver = true
    await this.#night()
    sim.registrar?.comeUp(false)
    for (const browser of sim.browsers) this.#setOnline(browser, true)
    const pages = sim.browsers.map((browser) => sim.openTab(browser).page)
    const lists = pages.map(({ room }) => room.unmerged)
    const histories = (): string[] => sim.hosts.map(({ host }) => (host.lineage ? historyKey(host.lineage) : ''))
    let oneSince = sim.world.now
    const isMerged = (): boolean => {
      const isOne = pages.every(({ room }) => room.status === 'ready') && new Set(histories()).size === 1
      if (!isOne) oneSince = sim.world.now
      return sim.world.now - oneSince >= quietFor
    }
    const hasMerged = await sim.world.run(meetWithin, isMerged)
    const { leader } = sim
    const listed = lists.flatMap(({ current }) => current)
    if (hasMerged && leader) this.checker.check(leader.host.machine, listed)
    else {
      const hosts = sim.hosts.map(
        ({ self, host }, i) => `${self.peerId} in ${histories()[i]} with ${host.status.configuration.voters}`,
      )
      sim.world.convict('liveness', `no common room: ${pages.map(({ room }) => room.status)}; ${hosts.join('; ')}`)
    }
    return listed.length
  }

  get #open(): SimTab[] {
    return this.sim.tabs.filter(({ isOpen }) => isOpen)
  }

  /** All tabs end, and the signaling server forgets the room. On some mornings it is down. */
  async #night(): Promise<void> {
    const { world, registrar } = this.sim
    for (const tab of this.#prng.shuffled(this.#open)) {
      this.#end(tab)
      await world.run(this.#prng.pick([0, 20, 1_000]))
    }
    // A page that reloads in the middle of a merge may have come back meanwhile.
    for (const tab of this.#open) tab.close()
    await world.run(60_000)
    registrar?.forget()
    if (this.#prng.chance(0.1)) registrar?.goDown()
    else registrar?.comeUp(false)
  }

  #end(tab: SimTab): void {
    if (!tab.isOpen) return
    if (this.#prng.chance(0.6)) tab.close()
    else tab.crash()
  }

  #setOnline(browser: SimBrowser, isOnline: boolean): void {
    const { ether, browsers, world } = this.sim
    world.note(`browser ${browser.id} is ${isOnline ? 'online' : 'offline'}`)
    if (isOnline) this.#offline.delete(browser)
    else this.#offline.add(browser)
    for (const other of browsers.filter((one) => one !== browser)) {
      if (isOnline && !this.#offline.has(other)) ether.reconcile(browser.id, other.id)
      else ether.estrange(browser.id, other.id)
    }
  }

  #disturbMerge(tab: SimTab): void {
    if (this.#isOver || this.#prng.chance(0.7)) return
    this.sim.world.after(this.#prng.between(0, 700), 'a merge is disturbed', () => {
      if (!tab.isOpen) return
      if (this.#prng.chance(0.5)) tab.reload()
      else this.#end(this.#prng.pick(this.#open))
    })
  }

  async #work(page: SimPage): Promise<void> {
    for (let count = this.#prng.integer(0, 4); count > 0 && !this.#isOver; count--) {
      await this.#write(page).catch((error: unknown) => {
        const isExpected =
          error instanceof ComityError && ['outcome-unknown', 'lock-lost', 'stale-fence'].includes(error.code)
        if (!isExpected) this.sim.world.convict('uncaught', `${page.thread.name}: ${String(error)}`)
      })
      await page.thread.sleep(this.#prng.between(0, 400))
    }
  }

  async #write({ room, thread }: SimPage): Promise<void> {
    const { store, locks } = room
    const { checker } = this
    const value = `${thread.name}#${++this.#writes}`
    const key = `key ${this.#prng.integer(1, 6)}`
    switch (this.#prng.pick(['own', 'set', 'set', 'fenced', 'fenced', 'delete', 'transact', 'count'] as const)) {
      case 'own':
        return checker.follow([ownPrefix + value], value, store.set(ownPrefix + value, value))
      case 'set':
        return checker.follow([key], value, store.set(key, value))
      case 'fenced':
        return locks.request(key, async (fence) => {
          await checker.follow([key], value, store.set(key, value, { fence }))
          await thread.sleep(this.#prng.pick([0, 0, 3_000]))
        })
      case 'delete':
        return checker.follow([key], null, store.delete(key))
      case 'transact': {
        const keys = ['left', 'right']
        return checker.follow(keys, value, store.transact({ then: keys.map((set) => ({ set, value })) }))
      }
      case 'count': {
        if (this.#bits >= bitsMax) return
        const bit = 2 ** this.#bits++
        await room.counter(sumCounter).add(bit)
        checker.added(bit)
      }
    }
  }
}
