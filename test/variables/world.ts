/**
 * Pages, workers and disks in virtual time, running the code that ships: `PageVariables`, `Variables` and the replicas. Doubles stand for what is
 * around them: the way between page and worker, links, and the disk that the tabs of a browser share.
 */
import type { Leftover } from '../../src/client/variables/leftovers.js'
import { PageVariables } from '../../src/client/variables/page-variables.js'
import type { Baton } from '../../src/contract/variables.js'
import { type Neighbours, Variables } from '../../src/host/variables/variables.js'
import type { Lane } from '../../src/network/link.js'
import type { Batch, Dot } from '../../src/replica/batch.js'
import { meet, stateOfDisk } from '../../src/replica/meeting.js'
import { decodeMessage, type Message } from '../../src/replica/message.js'
import { emptyReplica, join, printOf, type Replica } from '../../src/replica/replica.js'
import type { Clock } from '../../src/shared/instant.js'
import { World } from '../../src/simulation/doubles/world.js'
import { MemoryVariables } from '../../src/storage/memory-variables.js'
import type { Exchanged, StoredReplica, VariableStorage, Visitor } from '../../src/storage/variables.js'
import type { ReleasedVariables } from '../released/variables.js'
import { Judge } from './judge.js'

/** What the clocks of the platform show at the beginning, ms since 1970. */
const epoch = 1_780_000_000_000
/** ms */
const minute = 60_000
const year = 365 * 24 * 60 * minute
/** The variables of every run; the last one is a counter. */
export const names = ['x', 'y', 'z', 'clicks'] as const
/** Between a page and its worker, ms. */
const bridgeDelay = 0.1
/** A link counts each byte as so many: it is full after some 40 small messages. */
const fullness = 500

export interface Options {
  /** Between browsers, ms; none: drawn. */
  readonly latency?: number
  /** Of a transaction, ms; none: drawn. */
  readonly writeMs?: number
  /** As how many a link counts each byte; none: `fullness`. */
  readonly fullness?: number
  /** The code of a release. With it, half of the tabs have a worker of that release. */
  readonly released?: ReleasedVariables
}

export class Room {
  readonly world: World
  readonly judge: Judge
  readonly options: Options
  readonly browsers: Browser[] = []
  tabs: Tab[] = []
  links: TestLink[] = []
  /** Messages sent, by their kind. */
  readonly sent = new Map<Message['type'], number>()
  sentBytes = 0
  /** Between browsers, typically, and of a transaction, ms. Each run is of another kind: tabs of one desk, or continents. */
  readonly latency: number
  readonly writeMs: number
  /** Tabs only crash. What closing pages leave may stand beside what it replaced: in these runs nothing may. */
  readonly isAbrupt: boolean
  #ids = 0

  constructor(seed: string, options: Options = {}) {
    this.world = new World(seed)
    this.options = options
    this.judge = new Judge(this)
    this.latency = options.latency ?? 10 ** this.world.prng.between(-0.7, 2.1)
    this.writeMs = options.writeMs ?? 10 ** this.world.prng.between(-0.5, 1.5)
    this.isAbrupt = this.world.prng.chance(0.5)
  }

  nextId(kind: string): string {
    this.#ids += 1
    return `${kind}${this.#ids}`
  }

  get wall(): number {
    return epoch + Math.floor(this.world.now)
  }

  connect(a: Tab, b: Tab): void {
    if (a === b || this.links.some((link) => link.joins(a, b))) return
    const { prng } = this.world
    const latency = a.browser === b.browser ? 0.2 : this.latency * (0.2 + 2 * prng.fraction() ** 2)
    this.links.push(new TestLink(this, [a, b], latency))
    a.variables.met(b.id)
    b.variables.met(a.id)
  }

  cut(link: TestLink): void {
    this.links = this.links.filter((one) => one !== link)
  }

  linked(a: string, b: string): boolean {
    return this.links.some(({ ends: [x, y] }) => (x.id === a && y.id === b) || (x.id === b && y.id === a))
  }
}

export class Browser {
  readonly id: string
  readonly room: Room
  disk: MemoryVariables
  /** The disk as the last transaction left it. */
  stored: StoredReplica = emptyReplica()

  constructor(room: Room, disk = new MemoryVariables()) {
    this.id = room.nextId('browser')
    this.room = room
    this.disk = disk
    room.browsers.push(this)
  }

  /** What pages have left, and those that hear of more. */
  left: readonly Leftover[] = []
  readonly watchers = new Set<(leftover: Leftover) => void>()

  /** The batons of its pages. A new page may get one that another page has had, as a duplicated tab does. */
  batons: Baton[] = []

  takeBaton(): Baton | null {
    const { prng } = this.room.world
    return (prng.chance(0.2) ? this.batons.at(-1) : this.batons.pop()) ?? null
  }

  watchLeftovers(found: (leftover: Leftover) => void): () => void {
    for (const leftover of this.left) found(leftover)
    this.watchers.add(found)
    return () => this.watchers.delete(found)
  }

  get tabs(): Tab[] {
    return this.room.tabs.filter(({ browser }) => browser === this)
  }

  /** Its data are cleared: no tab survives that. Batons do, as `sessionStorage` may. */
  clear(): void {
    for (const tab of this.tabs) tab.end(false)
    this.disk = new MemoryVariables()
    this.left = []
    this.stored = emptyReplica()
    this.room.judge.cleared(this)
  }

  /** As each of its tabs sees it. */
  storageFor(tab: Tab): VariableStorage {
    const { world, writeMs } = this.room
    const exchange = (visitor: Visitor): Promise<Exchanged | null> => {
      const { disk } = this
      return new Promise((resolve) => {
        world.after(writeMs * world.prng.between(0.5, 1.5), `disk of ${tab.id}`, () => {
          // A transaction of a tab that is gone is whole or nothing.
          if (disk !== this.disk || (!tab.isAlive && world.prng.chance(0.5))) return
          let stored = this.stored
          const meetWhole: Visitor['meet'] = (there) => {
            const meeting = visitor.meet(there)
            const { next } = meeting
            // The storage of 0.2.0 deletes the authors that its worker has forgotten.
            const clock = there.clock as Map<string, unknown>
            if (tab.forgetsAuthors) for (const author of clock.keys()) if (!next.clock.has(author)) clock.delete(author)
            stored = { ...next, clock: new Map([...there.clock, ...next.clock]) }
            if (!tab.forgetsAuthors && printOf(stored) !== meeting.print)
              world.convict('disk', `${this.id} stores a wrong fingerprint`)
            return meeting
          }
          void disk.exchange({ ...visitor, meet: meetWhole }).then((exchanged) => {
            if (exchanged) {
              this.room.judge.stored(this, stored)
              this.stored = stored
            }
            if (tab.isAlive) resolve(exchanged)
          })
        })
      })
    }
    const claimTurn = (author: string, turn: number): Promise<boolean> =>
      new Promise((resolve) => {
        const { disk } = this
        world.after(writeMs, `turn of ${tab.id}`, () => resolve(disk.claimTurn(author, turn)))
      })
    return { exchange, claimTurn, whenLost() {}, close() {} }
  }
}

/** One end sends, the other hears: in order within a lane, and the lanes do not wait for each other. */
export class TestLink {
  readonly ends: readonly [Tab, Tab]
  readonly #room: Room
  readonly #latency: number
  readonly #due = new Map<string, number>()
  readonly #waiting = new Map<Tab, number>()

  constructor(room: Room, ends: readonly [Tab, Tab], latency: number) {
    this.#room = room
    this.ends = ends
    this.#latency = latency
  }

  joins(a: Tab, b: Tab): boolean {
    return this.ends.includes(a) && this.ends.includes(b)
  }

  other(tab: Tab): Tab {
    return this.ends[0] === tab ? this.ends[1] : this.ends[0]
  }

  buffered(from: Tab): number {
    return (this.#waiting.get(from) ?? 0) * (this.#room.options.fullness ?? fullness)
  }

  send(from: Tab, lane: Lane, body: Uint8Array): void {
    const { world, sent } = this.#room
    const to = this.other(from)
    const { type = 'print' } = decodeMessage(body) ?? {}
    sent.set(type, (sent.get(type) ?? 0) + 1)
    this.#room.sentBytes += body.byteLength
    const key = `${from.id} ${lane}`
    const due = Math.max(this.#due.get(key) ?? 0, world.now + this.#latency * world.prng.between(0.7, 1.3))
    const bytes = body.slice()
    this.#due.set(key, due)
    this.#waiting.set(from, (this.#waiting.get(from) ?? 0) + bytes.byteLength)
    world.after(due - world.now, `${from.id} to ${to.id}`, () => {
      this.#waiting.set(from, (this.#waiting.get(from) ?? 0) - bytes.byteLength)
      if (!this.#room.links.includes(this)) return
      if (!to.variables.receive(from.id, bytes)) world.convict('refused', `${to.id} refuses a message of ${from.id}`)
    })
  }
}

/** What outlives its worker, in the back/forward cache or where two histories of the room merge. */
export class Page {
  readonly id: string
  readonly variables: PageVariables
  /** Updates of this page that nothing has replaced. */
  own: Dot[] = []
  counted = 0
  /** The prefix by which it knows its own versions. With the empty one, all versions count as its own. */
  mark = ''

  /** `ahead`: by how much its clock is wrong, ms; none: drawn. */
  constructor(room: Room, ahead?: number) {
    this.id = room.nextId('page')
    const { prng } = room.world
    // Some devices are off by a minute, and a few by decades.
    const skew = prng.chance(0.7) ? 0 : prng.chance(0.7) ? minute : prng.pick([-60 * year, 73 * year])
    this.variables = new PageVariables(
      () => room.wall + (ahead ?? skew),
      () => room.nextId('author'),
    )
    for (const name of names) this.variables.hold(`=${name}`)
  }
}

/** A page with its worker. */
export class Tab {
  readonly room: Room
  readonly browser: Browser
  readonly id: string
  readonly page: Page
  readonly replica: Replica
  readonly variables: Variables
  /** Its worker is of 0.2.0. */
  readonly forgetsAuthors: boolean
  isAlive = true

  constructor(browser: Browser, page = new Page(browser.room), isOld?: boolean) {
    const { room } = browser
    const { world, judge } = room
    this.room = room
    this.browser = browser
    this.page = page
    this.id = room.nextId('tab')
    room.tabs.push(this)
    world.note(`${this.id} opens in ${browser.id} with ${page.id}`)
    const { released } = room.options
    const isReleased = released !== undefined && (isOld ?? world.prng.chance(0.5))
    const code = isReleased ? released : { Variables, emptyReplica, forgetsAuthors: false }
    this.forgetsAuthors = code.forgetsAuthors
    this.replica = code.emptyReplica()
    this.variables = new code.Variables({
      replica: this.replica,
      storage: browser.storageFor(this),
      clock: this.clock(),
      tell: (event) =>
        this.#later('hears', () => {
          page.variables.hear(event)
          judge.heard(this)
        }),
      onFailed: (error) => world.convict('failed', `${this.id}: ${error}`),
    })
    this.variables.attach(this.#neighbours())
    void page.variables.begin({
      mark: page.mark,
      batons: { put: (baton) => void browser.batons.push(baton), take: () => browser.takeBaton() },
      post: (notice) => {
        if (this.forgetsAuthors && (notice.type === 'claim' || notice.type === 'flush')) return
        if (notice.type === 'set') judge.made(this, notice.batch)
        this.#later('tells', () => {
          if (notice.type === 'set') judge.took(this, notice.batch)
          this.variables.notice(notice)
        })
      },
      leftovers: {
        leave: (key, batches) => this.#leave(key, batches),
        watch: (found) => browser.watchLeftovers(found),
        forget: (keys) => {
          browser.left = browser.left.filter(({ key }) => !keys.includes(key))
        },
      },
    })
  }

  /** `isOrderly`: the page has a last moment. */
  end(isOrderly: boolean): void {
    this.room.world.note(`${this.id} ${isOrderly ? 'closes' : 'crashes'}`)
    this.room.tabs = this.room.tabs.filter((tab) => tab !== this)
    for (const link of this.room.links) if (link.ends.includes(this)) this.room.cut(link)
    if (isOrderly) {
      this.page.variables.endLife()
      this.room.judge.closed(this)
    }
    this.isAlive = false
  }

  #later(what: string, run: () => void): void {
    this.room.world.after(bridgeDelay, `${this.id} ${what}`, () => {
      if (this.isAlive) run()
    })
  }

  #leave(key: string, batches: readonly Batch[]): boolean {
    const { browser, room } = this
    for (const batch of batches) room.judge.left(this, batch)
    const leftover = { key, batches }
    browser.left = [...browser.left, leftover]
    for (const found of browser.watchers)
      room.world.after(1, `${browser.id} hears`, () => {
        if (browser.watchers.has(found)) found(leftover)
      })
    return true
  }

  clock(): Clock {
    const { world } = this.room
    return {
      now: () => ({ monotonic: world.now, wall: this.room.wall }),
      after: (ms, run) =>
        world.after(ms, `timer of ${this.id}`, () => {
          if (this.isAlive) run()
        }),
    }
  }

  /** A worker of 0.3.0 asks `knowsRanges`, which is true on every link of wire 5. */
  #neighbours(): Neighbours & { knowsRanges(): boolean } {
    const { room, id } = this
    const linkTo = (to: string) => room.links.find((link) => link.ends.includes(this) && link.other(this).id === to)
    return {
      self: id,
      all: () => room.links.filter(({ ends }) => ends.includes(this)).map((link) => link.other(this).id),
      send: (to, lane, body) => linkTo(to)?.send(this, lane, body),
      buffered: (to) => linkTo(to)?.buffered(this) ?? 0,
      hears: () => true,
      isReceiving: () => false,
      knowsRanges: () => true,
      isLinked: (a, b) => room.linked(a, b),
    }
  }
}

/** A disk with the same on it: a profile was copied. */
export async function copyOf(disk: MemoryVariables): Promise<MemoryVariables> {
  const copy = new MemoryVariables()
  const replica = emptyReplica()
  for (const one of [disk, copy]) {
    const exchanged = await one.exchange({
      print: () => -1,
      meet: (there) => meet(replica, there, []),
    })
    if (exchanged) join(replica, stateOfDisk(exchanged.next, exchanged.read))
  }
  return copy
}
