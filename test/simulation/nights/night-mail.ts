/** The steps and faults of a week in which each page has a mailbox (X1 to X4). */
import type { JoinOptions } from '../../../src/client/options.js'
import { mailbox, observeMailbox } from '../../../src/mailbox/index.js'
import type { SimBrowser } from '../../../src/simulation/doubles/browser.js'
import type { MailboxRequest } from '../../../src/simulation/doubles/mailbox.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'
import { MailboxChecker } from '../checkers/mailbox.js'
import { NightNotes } from './night-notes.js'

/** Without faults a page's work is saved within this long, ms: the longest pause after a failure, and a large copy's pace. */
const savedWithin = 60_000
/** A fault comes up to one of these times after a step of a request, ms: before its answer, or in what the page does next. */
const faultWithin = [0, 30, 100, 400]
/** The most requests of a week. Many more than its pages need, unless one of them loops. */
const requestsMax = 3_000

export class NightMail {
  readonly joinOptions: Pick<JoinOptions, 'partition' | 'signaling' | 'mailbox'>
  readonly #sim: Simulation
  readonly #prng: Prng
  readonly #checker: MailboxChecker
  /** By their threads. */
  readonly #pages = new Map<unknown, NightNotes>()
  /** Until when each browser cannot reach the mailbox, ms. A browser without links to the others often still can. */
  readonly #cutUntil = new Map<SimBrowser, number>()
  /** The chance of a fault at each step of a request. */
  #faultChance: number
  #requests = 0
  /** What a new page does by itself. */
  #begin = (notes: NightNotes): unknown => notes.work()

  constructor(sim: Simulation, prng: Prng, changes: boolean) {
    const { world } = sim
    const box = mailbox('/signal', { changes })
    this.joinOptions = { partition: 'reopen', signaling: 'ws://localhost/signal', mailbox: box }
    this.#sim = sim
    this.#prng = prng
    this.#checker = new MailboxChecker(sim)
    this.#faultChance = prng.pick([0.01, 0.04, 0.1])
    sim.mailbox.passes = (request, step) => this.#passes(request, step)
    sim.mailbox.delay = () => (prng.chance(this.#faultChance) ? prng.between(300, 4_000) : prng.tail(15, 300))
    world.check(() => this.#pages.get(world.active)?.look())
  }

  /** The number of notes that pages have shown as saved. */
  get saved(): number {
    return this.#checker.saved.size
  }

  loaded(page: SimPage): void {
    const { thread, room } = page
    const notes = new NightNotes(this.#sim.world, this.#prng.fork(thread.name), page, this.#checker)
    this.#pages.set(thread, notes)
    thread.onDeath(() => this.#pages.delete(thread))
    const opened = this.#prng.chance(0.3) ? thread.sleep(50) : room.ready.catch(() => {})
    void opened.then(() => this.#begin(notes))
  }

  /** One step of the week: some of these tabs write, and a few are hidden, shown or frozen. */
  step(tabs: readonly SimTab[]): void {
    const prng = this.#prng
    for (const tab of tabs) {
      const { page } = tab
      if (prng.chance(0.6)) page.thread.post(0, 'writes notes', () => void this.work(page))
      if (prng.chance(0.1)) tab.look(!tab.isVisible)
      else if (prng.chance(0.05)) tab.freeze(prng.pick([3_000, 15_000]))
    }
  }

  async work(page: SimPage): Promise<void> {
    await this.#pages.get(page.thread)?.work()
  }

  /** The mailbox has no more faults, and new pages write no notes by themselves. */
  calm(): void {
    this.#faultChance = 0
    this.#begin = () => {}
    this.#cutUntil.clear()
  }

  /** The same, and each new page opens the game and all documents. */
  end(): void {
    this.calm()
    this.#begin = (notes) => notes.openAll()
  }

  /** Runs until the first instant at which all these pages show their work as saved. */
  async untilSaved(pages: readonly SimPage[]): Promise<void> {
    const { world } = this.#sim
    const waiting = (): SimPage[] => pages.filter(({ thread }) => !this.#pages.get(thread)?.isSaved)
    await world.run(savedWithin, () => waiting().length === 0)
    for (const { thread, room } of waiting())
      world.convict(
        'liveness',
        `${thread.name} stays ${observeMailbox(room).current.state}, with ${room.unsaved.current} unsaved`,
      )
  }

  #passes({ call, browser, thread }: MailboxRequest, step: 'request' | 'answer'): boolean {
    const { world, tabs } = this.#sim
    const prng = this.#prng
    if (step === 'request' && ++this.#requests > requestsMax) world.convict('bounds', `${thread.name} asks on and on`)
    if (world.now < (this.#cutUntil.get(browser) ?? 0)) return false
    if (!prng.chance(this.#faultChance)) return true
    const fault = prng.pick(['crash', 'crash', 'close', 'reload', 'cut', 'cut'] as const)
    world.note(`${thread.name} meets a ${fault} at the ${step} of a ${call}`)
    if (fault === 'cut') this.#cutUntil.set(browser, world.now + prng.pick([0, 2_000, 20_000]))
    else
      world.after(prng.between(0, prng.pick(faultWithin)), 'a request is disturbed', () =>
        tabs.find((tab) => tab.isOpen && tab.runs(thread))?.[fault](),
      )
    return fault !== 'cut'
  }
}
