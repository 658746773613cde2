/**
 * A week of people who are seldom online together. Browsers open the room, write, lose their
 * network, close and crash, also in the middle of a founding or a merge. Newcomers arrive, and a
 * keeper comes and goes. At the end all meet, and `checkers/lasting.ts` looks for each acknowledged
 * write and deletion. In some weeks they also play a game through deploys, often with guests, which
 * `checkers/games.ts` judges. In others they call `forget()` when they log out.
 */
import type { Room } from '../../../src/client/room.js'
import type { Unmerged } from '../../../src/client/unmerged.js'
import { visitOn } from '../../../src/guests/guest/visit.js'
import { serveGuests } from '../../../src/guests/index.js'
import type { Host } from '../../../src/host/host.js'
import { defaultSettings } from '../../../src/machine/settings.js'
import { replicate } from '../../../src/reducer/index.js'
import type { SimBrowser } from '../../../src/simulation/doubles/browser.js'
import { Prng } from '../../../src/simulation/doubles/prng.js'
import type { Thread } from '../../../src/simulation/doubles/thread.js'
import { Trace } from '../../../src/simulation/doubles/trace.js'
import { Violation } from '../../../src/simulation/doubles/world.js'
import { historyKey } from '../../../src/simulation/history-key.js'
import type { SimPage } from '../../../src/simulation/page.js'
import { Simulation } from '../../../src/simulation/simulation.js'
import type { SimTab } from '../../../src/simulation/tab.js'
import { LastingChecker } from '../checkers/lasting.js'
import { seedCrypto } from '../doubles/seeded-crypto.js'
import { useSmallLayers } from '../doubles/small-layers.js'
import { NightGames, type OpenGame } from './night-games.js'
import { type GuestEnds, NightGuests, type OpenVisit } from './night-guests.js'
import { NightKeeper } from './night-keeper.js'
import { NightMail } from './night-mail.js'
import { comeInTurn } from './night-turns.js'
import { NightVisits } from './night-visits.js'
import { NightWrites } from './night-writes.js'

export interface NightsResult {
  readonly violation: string | null
  readonly tail: readonly string[]
  readonly virtualMs: number
  /** The number of acknowledged writes and confirmed actions. */
  readonly updates: number
  /** How many of those are actions of guests. */
  readonly guestActions: number
  /** The number of notes that pages with a mailbox have shown as saved. */
  readonly mailed: number
  /** The hash of all events, which is the same for two runs of one seed. */
  readonly hash: string
  readonly histories: number
  readonly unmerged: number
}

/** The room's lease, ms. It is short, so that `'continue'` acts often within a short run. */
const lease = 2_000
/** Longest time until all browsers are in one history, ms: several merges, one after the other. */
const meetWithin = 120_000
/** The room counts as merged when it has been one for this long, ms. Stray logs are reopened sooner. */
const quietFor = 7_000
/** After a keeper's disk was lost, a person calls `recover()` when the room has been stuck this long, ms. */
const recoverAfter = 30_000
/** The length of a night, ms: longer than the signaling server remembers a room. */
const nightLasts = 60_000
/** Most error of a wall clock, ms. Two clocks differ by less than a night, so tokens have to rise over it (T1). */
const skew = 20_000
/** Most browsers before the last morning. More make a run slower, and add no new kind of meeting. */
const peopleMax = 4
/** The share of weeks with floods of deletions. Such a week takes several times as long, and a game adds to that. */
const floodedShare = { plain: 0.15, withGame: 0.03 }
/** Most rounds of dismissals: a keeper's records of two floods, 256 at a time, and a reserve. */
const dismissalsMax = 40
/**
 * In a week with logouts: the share of steps that are one, of nights that begin with one, and of steps that an evening
 * together follows. Few other steps bring several browsers into one history, so most weeks end with such an evening.
 */
const logoutShare = { steps: 0.1, nights: 0.2, evenings: 0.1, lastEvening: 0.7 }
/** Time until all frames of a closed tab have arrived and are on the disks, ms. */
const storedWithin = 2_000
/** Time until a guest has found a member, or counts as gone, ms: twice the longest pause of either. */
const guestsWithin = 10_000

export interface NightsOptions {
  /** The room gets a keeper, at once or later. Default: in every third week. */
  readonly keeper?: boolean
  /** Pages play a game. Default: in every second week. */
  readonly games?: boolean
  /** Guests play too. Default: in every second week with a game. */
  readonly guests?: boolean
  /** Browsers and the keeper call `forget()`. Such a week has no game. Default: in two of three weeks without one. */
  readonly forgets?: boolean
  /** Some or all pages have `partition: 'reopen'`, and links stall during merges. Default: false. */
  readonly reopens?: boolean
  /** All pages have a mailbox, in a week without a keeper or logouts. With `'turns'` people never meet. Default: false. */
  readonly mailbox?: boolean | 'turns'
  /** Their mailbox has the option `changes`, and uses it although the room is small. Default: false. */
  readonly changes?: boolean
  /** Takes the place of `replicate`, for a planted bug. */
  readonly replicate?: OpenGame
  /** Takes the place of `visit`, for a planted bug. */
  readonly visit?: OpenVisit
  /** Takes the place of `serveGuests`, for a planted bug. */
  readonly serve?: GuestEnds['serve']
  /** Is called with each line of the run. */
  readonly print?: (line: string) => void
}

/** One run, which its seed decides. */
export async function runNights(seed: string | number, options: NightsOptions = {}): Promise<NightsResult> {
  const { keeper, guests, games = guests || undefined, forgets, mailbox, print } = options
  const hasKeeper = !mailbox && (keeper ?? new Prng(`keeper of ${seed}`).chance(1 / 3))
  const hasGames = !forgets && mailbox !== 'turns' && (games ?? new Prng(`games of ${seed}`).chance(1 / 2))
  const hasLogouts = !hasGames && !mailbox && (forgets ?? new Prng(`forgets of ${seed}`).chance(2 / 3))
  const open = hasGames ? (options.replicate ?? replicate) : null
  const hasGuests = hasGames && (guests ?? new Prng(`guests of ${seed}`).chance(1 / 2))
  const ends = hasGuests ? { visit: options.visit ?? visitOn, serve: options.serve ?? serveGuests } : null
  const week = new Week(
    `nights ${seed}`,
    hasKeeper,
    hasLogouts,
    options.reopens ?? false,
    mailbox ? { changes: options.changes ?? false } : null,
    open,
    ends,
    new Trace(print ?? null),
  )
  const { world, checkers } = week.sim
  const restoreCrypto = hasGuests || mailbox ? seedCrypto(world.prng.fork('crypto')) : null
  const restoreSizes = options.changes ? useSmallLayers(new Prng(`layers of ${seed}`)) : null
  let unmerged = 0
  try {
    await (mailbox === 'turns' ? week.takeTurns() : week.live())
    unmerged = await week.meet()
    if (mailbox === 'turns' && unmerged > 0) world.convict('out-of-turn', 'the last morning lists writes')
  } catch (error) {
    if (!(error instanceof Violation)) world.convict('harness', String((error as Error).stack))
  } finally {
    restoreCrypto?.()
    restoreSizes?.()
  }
  return {
    violation: world.violation?.message ?? null,
    tail: world.trace.tail,
    virtualMs: world.now,
    updates: week.checker.acknowledged + (week.games?.checker.confirmed ?? 0),
    guestActions: week.games?.checker.confirmedOfGuests ?? 0,
    mailed: week.mail?.saved ?? 0,
    hash: world.trace.hash,
    histories: checkers.all.length,
    unmerged,
  }
}

class Week {
  readonly sim: Simulation
  readonly checker: LastingChecker
  readonly games: NightGames | null
  readonly mail: NightMail | null
  readonly #guests: NightGuests | null
  readonly #prng: Prng
  /** Decides the logouts. Null in a week without them. */
  readonly #logouts: Prng | null
  readonly #writes: NightWrites
  readonly #visits: NightVisits | null
  readonly #keeper: NightKeeper | null
  /** The browsers that have opened the room, or may do so at the next step. */
  readonly #people: SimBrowser[] = []
  readonly #offline = new Set<SimBrowser>()
  /** The share of browsers with `partition: 'continue'`. */
  readonly #continuing: number
  /** How many more floods of deletions this week may have. */
  #floods: number
  /** Pages that become ready write nothing. */
  #isQuiet = false
  /** No fault disturbs a merge. */
  #isInTurn = false

  /** `open` is null in a week without a game, and `ends` in one without guests. */
  constructor(
    seed: string,
    hasKeeper: boolean,
    hasLogouts: boolean,
    reopens: boolean,
    box: { readonly changes: boolean } | null,
    open: OpenGame | null,
    ends: GuestEnds | null,
    trace: Trace,
  ) {
    const prng = new Prng(`plan of ${seed}`)
    this.#prng = prng
    this.#logouts = hasLogouts ? new Prng(`logouts of ${seed}`) : null
    this.#floods = prng.chance(open ? floodedShare.withGame : floodedShare.plain) ? 2 : 0
    const settings = {
      ...defaultSettings,
      timing: { ...defaultSettings.timing, lease, heartbeat: 150, electionMin: 300, electionMax: 600 },
      limits: { ...defaultSettings.limits, snapshotEvery: prng.pick([this.#floods > 0 ? 50 : 10, 1_000]) },
    }
    const snapshotSizes = { tailEntries: 4, chunkBytes: 64 * 1024 }
    // Only a private room can have guests.
    const linkKey = ends && new Uint8Array(32)
    const sim = new Simulation(
      seed,
      { settings, snapshotSizes, linkKey, registrar: true, goodbyeLost: 0.1, idleAfter: 1_000 },
      trace,
    )
    this.sim = sim
    this.#visits = reopens ? new NightVisits(sim, new Prng(`visits of ${seed}`)) : null
    this.mail = box && new NightMail(sim, new Prng(`mail of ${seed}`), box.changes)
    this.checker = new LastingChecker(sim)
    this.#writes = new NightWrites(sim.world, this.checker, prng, reopens || !open)
    this.games = open && new NightGames(sim.world, new Prng(`game of ${seed}`), open, ends !== null)
    this.#guests =
      this.games &&
      ends &&
      new NightGuests({
        ...{ world: sim.world, prng: new Prng(`phones of ${seed}`), games: this.games, ...ends },
        groupOf: (id) => 1 + [...this.#offline].findIndex((browser) => browser.id === id),
        disturb: (page) => this.#disturbMember(page),
      })
    this.#continuing = prng.pick(this.#floods > 0 ? [0.5, 1, 1] : [0, 0, 0, 0.5, 1, 1])
    const createMachine = (): SimBrowser => this.#connect(sim.createKeeper({ wallOffset: prng.between(-skew, skew) }))
    const forget = hasLogouts ? (machine: SimBrowser) => this.#forget(machine) : null
    this.#keeper = hasKeeper ? new NightKeeper(sim, prng, createMachine, forget) : null
    for (let count = prng.pick([2, 2, 3]); count > 0; count--) this.#addPerson()
    sim.onpage = (page, tab) => {
      this.#keeper?.loaded(page, tab.browser)
      if (tab.browser.isKeeper) return
      this.mail?.loaded(page)
      this.games?.loaded(page, tab.browser.id)
      page.room.addEventListener('reset', () => this.#disturbMerge(tab))
      page.room.ready.then(
        () => (this.#isQuiet ? undefined : this.#writes.work(page)),
        () => {},
      )
    }
  }

  async live(): Promise<void> {
    const prng = this.#prng
    if (prng.chance(0.4)) this.#keeper?.start()
    if (prng.chance(0.3)) await this.#dieWhileFounding()
    for (let steps = prng.integer(8, 18); steps > 0; steps--) {
      const browser = this.#people.length < peopleMax && prng.chance(0.08) ? this.#addPerson() : prng.pick(this.#people)
      const tabs = this.#open.filter((tab) => tab.browser === browser)
      if (tabs.length === 0) {
        if (prng.chance(0.6)) await this.#night()
        const tab = this.sim.openTab(browser)
        if (prng.chance(0.1)) await this.#crashSoon(tab, 300)
        else if (this.#visits && !this.#keeper) await this.#visits.opened(tab)
      } else if (this.#logouts?.chance(logoutShare.steps)) await this.#logOut(browser, this.#logouts)
      else if (tabs.length < 2 && prng.chance(0.3)) this.sim.openTab(browser)
      else if (prng.chance(0.5)) this.#setOnline(browser, this.#offline.has(browser))
      else this.#end(prng.pick(tabs))
      for (const { page } of this.#open) if (prng.chance(0.5)) void this.#writes.work(page)
      this.mail?.step(this.#open)
      this.#guests?.step(this.#open.map((tab) => tab.browser.id))
      this.games?.step(this.#withGuests(this.#open.map(({ page }) => page)))
      if (prng.chance(0.15)) await this.#keeper?.change()
      await this.sim.world.run(prng.pick([500, 2_000, 5_000, 5_000, 10_000]))
      if (this.#logouts?.chance(steps === 1 ? logoutShare.lastEvening : logoutShare.evenings))
        await this.#evening(this.#logouts)
      if (this.#visits && !this.#logouts) await this.#visits.split((one, isOnline) => this.#setOnline(one, isOnline))
      if (this.#floods > 0 && steps < 8 && prng.chance(0.5)) await this.#flood()
    }
  }

  /** Takes the place of `live` in a week with a mailbox. */
  async takeTurns(): Promise<void> {
    this.#isQuiet = this.#isInTurn = true
    this.#addPerson()
    if (this.mail) await comeInTurn(this.sim, this.#prng, this.mail, this.#people, (page) => this.#writes.work(page))
  }

  /** All browsers open the room on one morning, some of them late. Resolves with the number of unmerged writes. */
  async meet(): Promise<number> {
    const { sim } = this
    const prng = this.#prng
    this.#writes.isOver = true
    this.mail?.end()
    this.games?.end()
    this.#guests?.end()
    await this.#night()
    sim.registrar?.comeUp(false)
    for (const browser of this.#people) this.#setOnline(browser, true)
    if (prng.chance(0.2)) this.#addPerson()
    const keeper = this.#keeper?.start()
    this.#guests?.gather(prng.pick(this.#people).id)
    const pages: SimPage[] = []
    for (const browser of prng.shuffled(this.#people)) {
      pages.push(sim.openTab(browser).page)
      await sim.world.run(prng.pick([0, 0, 0, 8_000]))
    }
    const rooms = pages.map(({ room }) => room)
    const lists = rooms.map(({ unmerged }) => unmerged)
    const hasMerged = await this.#merge(rooms, keeper?.page.room)
    const { leader } = sim
    if (!hasMerged || !leader) {
      const hosts = sim.hosts.map(
        ({ self, host }) => `${self.peerId} in ${historyOf(host)} with ${host.status.configuration.voters}`,
      )
      sim.world.convict('liveness', `no common room: ${rooms.map(({ status }) => status)}; ${hosts.join('; ')}`)
      return 0
    }
    await this.#checkGame(pages)
    await this.mail?.untilSaved(pages)
    // A keeper shows only a part of its records at a time, so the pages dismiss until nothing follows.
    const listed: Unmerged[] = []
    for (let round = 0; round < dismissalsMax && lists.some(({ current }) => current.length > 0); round++) {
      listed.push(...lists.flatMap(({ current }) => current))
      for (const room of rooms) void room.dismiss(room.unmerged.current.map(({ id }) => id))
      await sim.world.run(1_000)
    }
    this.checker.check(leader.host.machine, listed)
    this.checker.checkDismissed()
    return listed.length
  }

  async #checkGame(pages: readonly SimPage[]): Promise<void> {
    const { games, sim } = this
    if (!games) return
    if (this.#guests) {
      await sim.world.run(guestsWithin)
      this.#guests.reloadOutdated()
    }
    if (!(await sim.world.run(recoverAfter, () => games.isResting(this.#withGuests(pages)))))
      sim.world.convict('liveness', 'actions stay pending in a room that is ready')
    await sim.world.run(quietFor)
    for (let round = 0; round < dismissalsMax && games.dismissFullLists(this.#withGuests([])); round++)
      await sim.world.run(quietFor)
    games.check(this.#withGuests(pages), sim.checkers.all.length > 1)
    if (!this.#guests) return
    this.#guests.leave()
    await sim.world.run(guestsWithin)
    games.checkOnline(this.#withGuests(pages))
  }

  /** The threads of these pages, and of the open pages of guests. */
  #withGuests(pages: readonly SimPage[]): Thread[] {
    return [...pages.map(({ thread }) => thread), ...(this.#guests?.pages ?? [])]
  }

  /** Resolves with true once all are ready in one history. Only a lost disk makes a person call `recover()`. */
  async #merge(rooms: readonly Room[], keeper: Room | undefined): Promise<boolean> {
    const { sim } = this
    const all = keeper ? [...rooms, keeper] : rooms
    let oneSince = sim.world.now
    const isMerged = (): boolean => {
      const isOne =
        all.every(({ status }) => status === 'ready') &&
        new Set(sim.hosts.map(({ host }) => historyOf(host))).size === 1
      if (!isOne) oneSince = sim.world.now
      return sim.world.now - oneSince >= quietFor
    }
    for (let waited = 0; waited < meetWithin; waited += recoverAfter) {
      if (await sim.world.run(recoverAfter, isMerged)) return true
      const waiting = this.#keeper?.wasWiped && rooms.find(({ status }) => status !== 'ready')
      if (waiting) waiting.recover({ acceptDataLoss: true }).catch(() => {})
    }
    return false
  }

  /** The open tabs of people. */
  get #open(): SimTab[] {
    return this.sim.tabs.filter(({ isOpen, browser }) => isOpen && !browser.isKeeper)
  }

  #addPerson(): SimBrowser {
    const prng = this.#prng
    const browser = this.#connect(this.sim.createBrowser({ wallOffset: prng.between(-skew, skew) }))
    browser.joinOptions = {
      partition: this.#visits?.choose() ? 'reopen' : prng.chance(this.#continuing) ? 'continue' : 'pause',
      merge: 'keys',
      until: prng.pick(['ready', 'local']),
      ...(this.games && { user: browser.id }),
      ...this.mail?.joinOptions,
    }
    this.#people.push(browser)
    return browser
  }

  /** A new device reaches no browser that is offline. */
  #connect(device: SimBrowser): SimBrowser {
    for (const { id } of this.#offline) this.sim.ether.estrange(device.id, id)
    return device
  }

  /** Two browsers found the room. One dies meanwhile or during the first write, and the next day a newcomer comes first. */
  async #dieWhileFounding(): Promise<void> {
    const prng = this.#prng
    this.#isQuiet = true
    const founders = this.#people.slice(0, 2).map((browser) => this.sim.openTab(browser))
    const victim = prng.pick(founders)
    if (prng.chance(0.3)) await this.#crashSoon(victim, 1_000)
    else {
      await this.sim.world.run(5_000)
      const leading = founders.find(({ page }) => page.peerId === this.sim.leader?.self.peerId)
      void this.#writes.write((leading ?? victim).page, 'own')
      await this.#crashSoon(victim, 6)
    }
    await this.#night()
    this.#isQuiet = false
    for (const browser of [this.#addPerson(), prng.pick(founders).browser]) {
      this.sim.openTab(browser)
      await this.sim.world.run(5_000)
    }
  }

  /** The tab's device loses its power within this long, ms. Its last frames do not arrive. */
  async #crashSoon(tab: SimTab, within: number): Promise<void> {
    const wasOnline = !this.#offline.has(tab.browser)
    await this.sim.world.run(this.#prng.between(0, within))
    this.#setOnline(tab.browser, false)
    tab.crash()
    this.#setOnline(tab.browser, wasOnline)
  }

  /** A page deletes many keys, mostly while it is offline and the others write on. */
  async #flood(): Promise<void> {
    const prng = this.#prng
    const { world } = this.sim
    const ready = this.#open.filter(({ page }) => page.room.status === 'ready')
    if (ready.length === 0) return
    this.#floods -= 1
    const tab = prng.pick(ready)
    if (prng.chance(0.8)) this.#setOnline(tab.browser, false)
    void this.#writes.write(tab.page, 'flood')
    for (const other of ready) if (other !== tab) void this.#writes.work(other.page)
    await world.run(10_000)
    if (prng.chance(0.3)) return
    this.#setOnline(tab.browser, true)
    await world.run(5_000)
  }

  /** All tabs end. The signaling server forgets a room that no keeper has open, and on some mornings it is down. */
  async #night(): Promise<void> {
    const { world, registrar } = this.sim
    const tabs = this.#prng.shuffled(this.#open)
    for (const tab of tabs) {
      if (tab === tabs.at(-1) && this.#logouts?.chance(logoutShare.nights))
        await this.#logOut(tab.browser, this.#logouts)
      this.#end(tab)
      await world.run(this.#prng.pick([0, 20, 1_000]))
    }
    // A page that reloads in the middle of a merge may have come back meanwhile.
    for (const tab of this.#open) tab.close()
    await world.run(nightLasts)
    this.checker.nightPassed()
    if (!this.#keeper?.hasRoom) registrar?.forget()
    if (this.#prng.chance(0.1)) registrar?.goDown()
    else registrar?.comeUp(false)
  }

  /** Most people meet, and go one after the other. The last one logs out, and some of the others. */
  async #evening(prng: Prng): Promise<void> {
    const { world } = this.sim
    const guests = prng.shuffled(this.#people).filter((_, i) => i < 2 || prng.chance(0.7))
    for (const tab of this.#open) if (!guests.includes(tab.browser)) this.#end(tab)
    for (const browser of guests) {
      this.#setOnline(browser, true)
      if (!this.#open.some((tab) => tab.browser === browser)) this.sim.openTab(browser)
    }
    await world.run(10_000)
    for (const browser of guests) {
      if (browser === guests.at(-1) || prng.chance(0.15)) await this.#logOut(browser, prng)
      for (const tab of this.#open) if (tab.browser === browser) this.#end(tab)
      await world.run(prng.pick([20, 1_000, 3_000]))
    }
  }

  /** The pages of a browser write a last time and leave or end, and the browser forgets the room. */
  async #logOut(browser: SimBrowser, prng: Prng): Promise<void> {
    const tabs = this.#open.filter((tab) => tab.browser === browser)
    for (const { page } of tabs) void this.#writes.work(page)
    await this.sim.world.run(prng.pick([0, 300, 3_000]))
    for (const { page } of tabs) if (prng.chance(0.5)) page.thread.post(0, 'logs out', () => void page.room.leave())
    await this.sim.world.run(prng.pick([20, 1_000, 6_000]))
    for (const tab of tabs) this.#end(tab)
    await this.#forget(browser)
  }

  /** The device has no open tab. */
  async #forget(device: SimBrowser): Promise<void> {
    const { world } = this.sim
    await world.run(storedWithin)
    world.note(`${device.id} forgets the room`)
    device.forgetRoom()
    this.checker.forgotten.review()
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
    this.#guests?.regroup()
  }

  #disturbMember(page: SimPage): void {
    const tab = this.#open.find((one) => one.page === page)
    if (!tab) return
    if (this.#prng.chance(0.4)) this.#setOnline(tab.browser, this.#offline.has(tab.browser))
    else if (this.#prng.chance(0.5)) tab.reload()
    else this.#end(tab)
  }

  #disturbMerge(tab: SimTab): void {
    this.#visits?.reset(tab, !this.#writes.isOver)
    if (this.#writes.isOver || this.#isInTurn || this.#prng.chance(0.7)) return
    this.sim.world.after(this.#prng.between(0, 700), 'a merge is disturbed', () => {
      if (!tab.isOpen) return
      if (this.#prng.chance(0.5)) tab.reload()
      else if (!this.#writes.isOver && this.#prng.chance(0.4)) this.#setOnline(tab.browser, false)
      else this.#end(this.#prng.pick(this.#open))
    })
  }
}

function historyOf({ lineage }: Host): string {
  return lineage ? historyKey(lineage) : ''
}
