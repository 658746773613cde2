import type { PageCondition } from '../contract/messages.js'
import type { SimBrowser } from './doubles/browser.js'
import type { Thread } from './doubles/thread.js'
import { SimPage } from './page.js'
import type { Simulation } from './simulation.js'

/** One tab of a browser: its pages, one after another, and everything that can happen to them. */
export class SimTab {
  readonly name: string
  readonly browser: SimBrowser
  readonly #sim: Simulation
  /** The tab's `sessionStorage`, which survives a reload and a crash. */
  readonly #session: { peerId: string | null } = { peerId: null }
  #pages = 0
  #page: SimPage
  #isAside = false
  /** Null until the tab is shown or hidden for the first time. */
  #condition: PageCondition | null = null

  constructor(sim: Simulation, browser: SimBrowser, name: string) {
    this.#sim = sim
    this.browser = browser
    this.name = name
    this.#page = this.#load()
  }

  get page(): SimPage {
    return this.#page
  }

  get #threads(): Thread[] {
    const worker = this.#page.worker?.thread
    return worker ? [this.#page.thread, worker] : [this.#page.thread]
  }

  /** Whether its page is loaded and not in the back/forward cache. Its room may have failed. */
  get isOpen(): boolean {
    return !this.#page.thread.isDead && !this.#isAside
  }

  get isAside(): boolean {
    return this.#isAside
  }

  /** Whether page and worker exist, and the room has not ended. */
  get isWell(): boolean {
    const worker = this.#page.worker?.thread
    return this.isOpen && !this.#page.isClosed && worker !== undefined && !worker.isDead
  }

  /** The page's process dies. */
  crash(): void {
    this.#note('crashes')
    for (const thread of this.#threads) thread.die()
    this.#isAside = false
  }

  /** The worker dies, and its page is not told. */
  crashWorker(): void {
    this.#note('loses its worker')
    this.#page.worker?.thread.die()
  }

  /** The user closes the tab. */
  close(): void {
    this.#note('closes')
    if (!this.#isAside && !this.#page.isClosed) this.#page.hide(true)
    this.#page.thread.die()
    this.#isAside = false
  }

  /** The user navigates away, and the page goes into the back/forward cache. */
  putAside(): void {
    if (!this.isOpen || this.#page.isClosed) return
    this.#note('is put aside')
    this.#page.hide(true)
    this.#page.thread.freeze()
    this.#isAside = true
  }

  comeBack(): void {
    if (!this.#isAside) return
    this.#note('comes back')
    this.#isAside = false
    this.#page.thread.post(0, 'pageshow', () => this.#page.show())
    this.#page.thread.thaw()
  }

  /** The browser clears the tab's `sessionStorage`. */
  forget(): void {
    this.#session.peerId = null
  }

  /** Replaces the page by a new one. */
  reload(): void {
    this.#note('loads')
    if (this.isOpen || this.#isAside) {
      if (this.isOpen && !this.#page.isClosed) this.#page.hide(true)
      this.#page.thread.die()
    }
    this.#isAside = false
    this.#page = this.#load()
  }

  /** The page's own code blocks its thread for this long. */
  block(ms: number): void {
    this.#note(`is blocked for ${Math.round(ms)} ms`)
    const { thread } = this.#page
    thread.block()
    this.#sim.world.after(ms, `${this.name} unblocked`, () => thread.unblock())
  }

  /** The browser stops page and worker for this long. */
  freeze(ms: number): void {
    this.#note(`is frozen for ${Math.round(ms)} ms`)
    const threads = this.#threads
    for (const thread of threads) thread.freeze()
    this.#sim.world.after(ms, `${this.name} thawed`, () => {
      for (const thread of threads) thread.thaw()
    })
  }

  get isVisible(): boolean {
    return this.#condition?.visible !== false
  }

  /** The user shows or hides the tab: `visibilitychange`. */
  look(visible: boolean): void {
    this.#setCondition({ visible, phone: this.browser.isPhone, frozen: false })
  }

  /**
   * The browser announces that it will stop the page, which can still run
   * for `moment` ms, and fires `resume` afterwards.
   */
  freezeAnnounced(ms: number, moment: number): void {
    const condition: PageCondition = { visible: false, phone: this.browser.isPhone, frozen: true }
    this.#setCondition(condition)
    const threads = this.#threads
    this.#sim.world.after(moment, `${this.name} stops`, () => {
      this.#note(`is frozen for ${Math.round(ms)} ms, as announced`)
      for (const thread of threads) thread.freeze()
    })
    this.#sim.world.after(moment + ms, `${this.name} resumes`, () => {
      if (this.#condition === condition) this.#setCondition({ ...condition, frozen: false })
      for (const thread of threads) thread.thaw()
    })
  }

  #setCondition(condition: PageCondition): void {
    this.#condition = condition
    const { visible, phone, frozen } = condition
    this.#note(`is ${visible ? 'visible' : 'hidden'}${phone ? ' on a phone' : ''}${frozen ? ' and to be frozen' : ''}`)
    const page = this.#page
    page.thread.post(0, 'condition', () => {
      if (frozen) page.freeze()
      page.connection.setCondition(condition)
      if (!frozen && !this.#isAside) page.show()
    })
  }

  /** Ends all blocks and freezes. */
  wake(): void {
    this.comeBack()
    if (this.#condition?.frozen) this.#setCondition({ ...this.#condition, frozen: false })
    for (const thread of this.#threads) thread.wake()
  }

  /** Timers fire only at multiples of this, ms, as in a hidden tab. */
  throttle(grain: number): void {
    for (const thread of this.#threads) thread.timerGrain = grain
  }

  #load(): SimPage {
    this.#pages += 1
    const thread = this.#sim.createThread(`${this.name}.${this.#pages}`, this.browser)
    const condition = this.#condition && { ...this.#condition, frozen: false }
    this.#condition = condition
    const page = new SimPage(this.#sim, this.browser, thread, this.#session, condition)
    this.#sim.pageLoaded(this, page)
    return page
  }

  /** Whether this thread is the tab's page or worker. */
  runs(thread: Thread): boolean {
    return this.#threads.includes(thread)
  }

  #note(what: string): void {
    this.#sim.world.note(`${this.name} ${what}`)
  }
}
