/** The people of a day with their phones, and all that can happen to those and to the server. */
import type { Cause, OpenRoomOptions } from '../../../src/app/index.js'
import { type Room, roomAddress } from '../../../src/index.js'
import type { Line } from '../../../src/simulation/doubles/device.js'
import { settled } from '../../../src/simulation/doubles/macrotask.js'
import type { Planned, World } from '../../../src/simulation/doubles/world.js'
import { Doubles } from '../../../src/testing/doubles.js'
import { CallFigures } from './figures.js'
import type { Gap } from './gaps.js'
import { Judge } from './judge.js'
import { lease } from './leases.js'
import type { Saving } from './saving.js'
import { Story } from './story.js'
import { roomName, Tab } from './tab.js'
import type { Work } from './work.js'

/** The times are true ms. */
export interface Person {
  readonly name: string
  /** As in `Work`. */
  browser: string
  /** Its open pages. */
  tabs: Tab[]
  pages: number
  works: number
  asleepSince: number | null
  /** The end of a short gap in her line. */
  gapEnd: Planned | null
}

export type Outage = 'stopped' | 'behind-dead-proxy' | 'failing box'

export interface TownOptions {
  readonly names: readonly string[]
  roomOptions(): OpenRoomOptions & { readonly secret: string }
  causeOf(room: Room): Cause | null
  savingOf(room: Room): Saving
}

/** A page that was cut off has found the others and the box after this long, ms: its pings, its longest pause, and a merge. */
const foundWithin = 30_000
/** A visit waits for a box that fails for less than this, ms (X7). */
const boxAwaitedFor = 15_000
/** A failed read is at most this long before the merge that it has let through, ms. */
const readBeforeMerge = 3_000
/** A page that has opened or woken counts as a fault of the room for this long, ms: as long as it looks for the others. */
const arrivesWithin = 3_000

/** A person waits this long for a logout, ms: `leave()` takes up to 5 s, and then the box gets the last copy. */
const logsOutWithin = 30_000

const changes = { up: 'has a network again', offline: 'goes offline', silent: 'loses all packets' } as const

export class Town {
  readonly world: World
  readonly doubles: Doubles
  readonly judge: Judge
  readonly story: Story
  readonly figures: CallFigures = new CallFigures()
  readonly people: readonly Person[]
  /** By browser, when a page of it was first ready. True ms. */
  readonly firstReady: Map<string, number> = new Map()
  readonly roomOptions: TownOptions['roomOptions']
  readonly causeOf: TownOptions['causeOf']
  readonly savingOf: TownOptions['savingOf']
  /** Also those that have ended. */
  readonly #tabs: Tab[] = []
  #awaitedKeys: Promise<unknown> | undefined
  /** The last outage. `until` is true ms. */
  #outage: { readonly until: number } = { until: Number.NEGATIVE_INFINITY }
  /** All pages have read the box since its last long failure, from this time on. */
  #boxReadFrom = 0

  constructor(world: World, { names, roomOptions, causeOf, savingOf }: TownOptions) {
    const prng = world.prng.fork('town')
    this.world = world
    this.roomOptions = roomOptions
    this.causeOf = causeOf
    this.savingOf = savingOf
    this.story = new Story(world)
    this.judge = new Judge({ now: () => world.now, tell: (line, work) => this.tell(line, work) })
    this.doubles = new Doubles(world, prng.pick([10, 25, 60]), 0)
    this.doubles.internet.isRealistic = this.doubles.keepsDocuments = true
    this.doubles.warn = (text) => world.note(text)
    this.people = names.map((name) => {
      this.doubles.internet.device(this.doubles.idOf(name)).countsSleep = prng.chance(0.5)
      return { name, browser: name, tabs: [], pages: 0, works: 0, asleepSince: null, gapEnd: null }
    })
    world.check(() => {
      if (this.doubles.derived !== this.#awaitedKeys) this.awaitKeys()
      for (const { tabs } of this.people) for (const tab of tabs) if (tab.page.thread === world.active) tab.follow()
      this.judge.leases.read(this.#running.flatMap((tab) => tab.readHolds()).sort((a, b) => a.grantedAt - b.grantedAt))
    })
  }

  /** Whether all pages that run are online and ready, and have each other as members. */
  get isRoomWhole(): boolean {
    const tabs = this.#running
    return tabs.every((tab) => this.isOnline(tab.person) && tab.isReady && tabs.every((other) => tab.hasMember(other)))
  }

  get #running(): Tab[] {
    return this.people.flatMap(({ tabs, asleepSince }) => (asleepSince === null ? tabs : []))
  }

  /** True during any outage, and a moment after it. */
  get doesBoxFail(): boolean {
    return this.world.now < this.#outage.until + readBeforeMerge
  }

  get hasOutage(): boolean {
    return this.world.now < this.#outage.until
  }

  tell(text: string, work?: Work): void {
    this.story.tell(text, work)
  }

  /** Lets this much time pass, ms, or less if the condition comes to hold. Returns whether it holds. */
  async pass(ms: number, until?: () => boolean): Promise<boolean> {
    // What was just called reaches the world in microtasks.
    await settled()
    return this.world.run(ms, until)
  }

  /** Keys are derived in real time, in the order of the calls, and `openRoom` makes several. No event happens meanwhile. */
  awaitKeys(): void {
    const derive = async (): Promise<void> => {
      do {
        this.#awaitedKeys = this.doubles.derived
        await roomAddress(roomName, this.roomOptions().secret)
        await settled()
      } while (this.doubles.derived !== this.#awaitedKeys)
    }
    this.world.waitFor(derive())
  }

  /** The page of that peer, if it is awake and has its line. */
  presentPage(peerId: string): Tab | undefined {
    return this.#running.find((tab) => tab.peerId === peerId && !tab.isBlocked && this.hasLine(tab.person))
  }

  /** Ends all pages. */
  close(): void {
    for (const tab of this.#tabs) tab.discard()
  }

  /** Whether her phone is awake, and reaches signaling. */
  isOnline({ name }: Person): boolean {
    return this.doubles.internet.serves(this.doubles.idOf(name))
  }

  /** Whether her browser knows that it has no network. */
  isOffline(person: Person): boolean {
    return this.#lineOf(person) === 'offline'
  }

  hasLine(person: Person): boolean {
    return this.#lineOf(person) === 'up'
  }

  /** Whether the server lists this page. It does so for at least 20 s after the page's last packet. */
  serverShows({ page }: Tab): boolean {
    return [...this.doubles.internet.seats].some(({ socket }) => socket.page === page.thread)
  }

  couldKnow(): boolean {
    return this.knowsAt(this.world.now)
  }

  /** Whether nothing that has happened so far excuses a win that began at that time. X10: only a box that fails for long does. */
  knowsAt(time: number): boolean {
    return time >= this.#boxReadFrom
  }

  open(person: Person, opensAll = false): Tab {
    const tab = new Tab(this, person, `${person.name}'s page ${++person.pages}`, opensAll)
    person.tabs.push(tab)
    this.#tabs.push(tab)
    this.tell(`${tab.name} opens`)
    this.judge.leases.disturbed(arrivesWithin)
    return tab
  }

  end(tab: Tab, how: 'is closed' | 'is killed'): void {
    const { person } = tab
    tab.look()
    tab.ends()
    this.tell(`${tab.name} ${how}, while it says "${tab.saving}"`)
    this.judge.leases.disturbed(lease)
    if (how === 'is closed') tab.page.close()
    else tab.page.crash()
    person.tabs = person.tabs.filter((one) => one !== tab)
  }

  /** A short gap runs to its end if the line is to be up. Otherwise this line takes its place. */
  setLine(person: Person, line: Line): void {
    if (line === (person.gapEnd ? 'up' : this.#lineOf(person))) return
    person.gapEnd?.cancel()
    person.gapEnd = null
    this.tell(`${person.name} ${changes[line]}`)
    this.judge.leases.disturbed(lease)
    this.doubles.setLine(person.name, line)
  }

  /** Takes her line, or blocks her first page, for so many ms. Does nothing unless that page runs and has its line. */
  beginGap(person: Person, gap: Gap, ms: number): void {
    const [tab] = person.tabs
    if (!tab || tab.isBlocked || person.asleepSince !== null || this.#lineOf(person) !== 'up') return
    const text = `${gap === 'blocked' ? `${tab.name} is blocked` : `${person.name} ${changes[gap]}`} for ${ms / 1_000} s`
    this.figures.gapBegan(this.judge.leases.gapBegins(text, ms, this.isRoomWhole))
    this.tell(text)
    if (gap === 'blocked') {
      tab.block(ms)
      return
    }
    this.doubles.setLine(person.name, gap)
    person.gapEnd = this.world.after(ms, 'gap ends', () => {
      person.gapEnd = null
      this.tell(`${person.name} ${changes.up}`)
      this.doubles.setLine(person.name, 'up')
    })
  }

  /** `frozen`: the browser also announces that it will stop the pages. */
  hide({ name, tabs }: Person, frozen: boolean): void {
    this.tell(`${name} hides the app${frozen ? ', and her browser freezes it' : ''}`)
    this.judge.leases.disturbed(arrivesWithin)
    for (const tab of tabs) {
      if (frozen) tab.frozenAt ??= this.world.now
      tab.page.setCondition({ visible: false, phone: true, frozen })
    }
  }

  sleep(person: Person): void {
    this.tell(
      `${person.name}'s phone sleeps, while it says ${person.tabs.map(({ saving }) => `"${saving}"`).join(' and ')}`,
    )
    this.judge.leases.disturbed(lease)
    for (const tab of person.tabs) tab.goesAway()
    this.doubles.setAsleep(person.name, true)
    person.asleepSince ??= this.world.now
  }

  /** Wakes her phone if it sleeps, and shows its pages. */
  show(person: Person): void {
    const { name, tabs, asleepSince } = person
    if (tabs.length > 0) this.tell(`${name} ${asleepSince === null ? 'looks at' : 'wakes'} her phone`)
    this.doubles.setAsleep(name, false)
    person.asleepSince = null
    if (asleepSince !== null) this.judge.leases.disturbed(arrivesWithin)
    for (const tab of tabs) {
      tab.shown()
      tab.page.setCondition({ visible: true, phone: true, frozen: false })
    }
  }

  loseStorage(person: Person): void {
    for (const tab of person.tabs) this.end(tab, 'is killed')
    this.tell(`${person.name}'s browser loses its storage`)
    this.doubles.loseStorage(person.name)
    person.browser += "'"
  }

  /** She closes her other pages, logs out in the first one, and closes that too. */
  async logOut(person: Person): Promise<void> {
    const [tab, ...others] = person.tabs
    if (!tab) return
    for (const other of others) this.end(other, 'is closed')
    this.judge.leases.disturbed(lease)
    let isDeleted: boolean | undefined
    void tab.logOut().then((result) => {
      isDeleted = result
    })
    if (!(await this.pass(logsOutWithin, () => isDeleted !== undefined)))
      this.judge.convict('stuck', `after ${logsOutWithin / 1_000} s, the logout of ${tab.name} still waits`)
    this.end(tab, 'is closed')
    this.figures.loggedOut(isDeleted === true)
    if (isDeleted) person.browser += "'"
  }

  /** Begins an outage of that many ms. */
  fail(kind: Outage, ms: number): void {
    const { internet, mailbox } = this.doubles
    const until = this.world.now + ms
    const set = (isOn: boolean): void => {
      if (kind === 'failing box') mailbox.passes = () => !isOn
      else internet.setServer(isOn ? kind : 'up')
      this.tell(isOn ? `an outage of ${ms / 1_000} s begins: ${kind}` : 'the outage ends')
    }
    this.#outage = { until }
    if (kind === 'failing box' && ms >= boxAwaitedFor - readBeforeMerge) this.#boxReadFrom = until + foundWithin
    this.judge.leases.disturbed(ms + lease)
    set(true)
    this.world.after(ms, 'outage ends', () => set(false))
  }

  #lineOf({ name }: Person): Line {
    return this.doubles.internet.device(this.doubles.idOf(name)).line
  }
}
