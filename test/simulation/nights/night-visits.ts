/** The steps and checks of a week in which pages have `partition: 'reopen'` (N12), and links stall during merges (N11). */
import type { SimBrowser } from '../../../src/simulation/doubles/browser.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'

/** A page that returns alone is ready within this long, ms. A saved state is forked after 10 s, and stray logs merge. */
const opensWithin = 30_000
/** The length of a split or a stall, ms: longer than any page that goes on waits. */
const outageLasts = 13_000

export class NightVisits {
  readonly #sim: Simulation
  readonly #prng: Prng
  readonly #share: number

  constructor(sim: Simulation, prng: Prng) {
    this.#sim = sim
    this.#prng = prng
    this.#share = prng.pick([0.5, 1])
  }

  /** Whether a new browser gets `'reopen'`. */
  choose(): boolean {
    return this.#prng.chance(this.#share)
  }

  /** The tab has just opened in a week without a keeper. If it is alone and its browser has the room, it gets ready. */
  async opened(tab: SimTab): Promise<void> {
    const { world, registrar, tabs } = this.#sim
    const { joinOptions, roomId } = tab.browser
    if (joinOptions.partition !== 'reopen' || roomId === null || !registrar?.isUp) return
    if (tabs.some((other) => other.isOpen && other !== tab)) return
    if (!(await world.run(opensWithin, () => !tab.isOpen || tab.page.room.status === 'ready')))
      world.convict('liveness', `${tab.name} has returned alone, and its room does not open`)
  }

  /** Cuts one browser off while all pages are ready. Without `'continue'`, no second history may follow. */
  async split(setOnline: (browser: SimBrowser, isOnline: boolean) => void): Promise<void> {
    const { world, tabs, checkers } = this.#sim
    const open = tabs.filter(({ isOpen }) => isOpen)
    const isCalm = open.every(({ page }) => page.room.status === 'ready' && page.peer.partition !== 'continue')
    if (!isCalm || new Set(open.map(({ browser }) => browser)).size < 2) return
    const { browser } = this.#prng.pick(open.filter((tab) => !tab.browser.isKeeper))
    const [workers, histories] = [open.map(({ page }) => page.worker), checkers.all.length]
    setOnline(browser, false)
    await world.run(outageLasts)
    // A page that has reloaded or merged meanwhile has begun a visit.
    if (checkers.all.length > histories && open.every(({ page }, i) => page.worker === workers[i]))
      world.convict('second-holder', `the split of ${browser.id} alone has begun a second history`)
    setOnline(browser, true)
  }

  /** The tab's page has got a `reset`. Some of its next peer's links may stall, and stay open. */
  reset(tab: SimTab, mayStall: boolean): void {
    const { world, ether } = this.#sim
    const prng = this.#prng
    if (tab.browser.merges?.copies)
      world.convict('false-restore', `the disk of ${tab.browser.id} counts as restored, and never was`)
    if (!mayStall || prng.chance(0.5)) return
    world.after(prng.between(50, 400), 'links stall in a merge', () => {
      const own = tab.page.peerId
      for (const { self, browser } of this.#sim.hosts) {
        if (browser === tab.browser || prng.chance(0.2)) continue
        for (const [from, to] of [
          [own, self.peerId],
          [self.peerId, own],
        ] as const) {
          ether.block(from, to, false)
          world.after(outageLasts, 'a stall ends', () => ether.unblock(from, to))
        }
      }
    })
  }
}
