/** The browsers, rooms and server of a test network, without its clock. Not public: the library's own tests use it. */
import { type Joining, localNameOf } from '../client/options.js'
import { keysOf } from '../client/secret.js'
import type { RoomKeys } from '../shared/secret.js'
import { DeviceClock, type DeviceClockOptions } from '../simulation/doubles/clock.js'
import type { Line } from '../simulation/doubles/device.js'
import { SimGuests } from '../simulation/doubles/guests.js'
import { SimInternet } from '../simulation/doubles/internet.js'
import { SimMailbox } from '../simulation/doubles/mailbox.js'
import { Thread } from '../simulation/doubles/thread.js'
import type { World } from '../simulation/doubles/world.js'
import { MemoryPage, type PageSurroundings } from './page.js'
import { type Seat, type Surroundings, TestRoom } from './room.js'

const ofNetworks = new WeakMap<object, Doubles>()

/** Takes a result of `createNetwork`. */
export function doublesOf(network: object): Doubles {
  const doubles = ofNetworks.get(network)
  if (!doubles) throw new TypeError('network: expected a result of createNetwork()')
  return doubles
}

export class Doubles implements Surroundings, PageSurroundings {
  readonly world: World
  readonly latency: number
  readonly clock: DeviceClockOptions
  readonly internet: SimInternet
  readonly mailbox: SimMailbox
  readonly guests: SimGuests
  /** Whether the disks of later pages keep Yjs documents. */
  keepsDocuments = false
  /** With false, virtual time passes only by `advance` and `settle`. */
  followsRealTime = true
  warn: (text: string) => void = (text) => console.warn(text)
  /** The ids of browsers, by their names. */
  readonly browsers: Map<string, string> = new Map()
  readonly pages: MemoryPage[] = []
  /** By local name, so that each secret has its own. */
  readonly rooms: Map<string, TestRoom> = new Map()
  /** Settles after the last derivation of keys, which takes real time. */
  derived: Promise<unknown> = Promise.resolve()
  /** By the id of a browser, its group. The rest is group 0. */
  #groups: ReadonlyMap<string, number> = new Map()

  /** `network` is what `doublesOf` takes. */
  constructor(world: World, latency: number, wallOffset: number, network?: object) {
    this.world = world
    this.latency = latency
    this.clock = { rate: 1, wallOffset, countsSleep: true }
    this.internet = new SimInternet(world, latency)
    this.mailbox = new SimMailbox(world, () => latency, this.internet)
    this.guests = new SimGuests(this)
    this.internet.watchers.add(() => this.partition(this.#groups))
    if (network) ofNetworks.set(network, this)
  }

  /** The present id of the browser of that name, which need not have a page yet. */
  idOf(browser: string): string {
    const id = this.browsers.get(browser) ?? this.world.prng.fork(`id of ${browser}`).text()
    this.browsers.set(browser, id)
    return id
  }

  /** `monotonic` is the page's `performance.now()`, ms. Default: the seed decides. */
  page(browser: string, monotonic?: number): MemoryPage {
    const browserId = this.idOf(browser)
    const device = this.internet.device(browserId)
    const clock = device.wind(new DeviceClock(this.world, { ...this.clock, countsSleep: device.countsSleep }))
    const thread = device.run(new Thread(this.world, `page ${this.pages.length + 1} (${browser})`, clock, monotonic))
    const page = new MemoryPage(this, browser, { browserId, thread })
    this.pages.push(page)
    return page
  }

  /** `groups`: by the id of a browser, its group. */
  partition(groups: ReadonlyMap<string, number>): void {
    this.#groups = groups
    for (const room of this.rooms.values()) room.regroup()
    this.guests.regroup()
  }

  setLine(browser: string, line: Line): void {
    this.internet.setLine(this.idOf(browser), line)
  }

  setAsleep(browser: string, isAsleep: boolean): void {
    this.internet.setAsleep(this.idOf(browser), isAsleep)
  }

  /** Kills the browser's pages, and deletes all that it has stored, also its id. */
  loseStorage(browser: string): void {
    const id = this.idOf(browser)
    const next = this.world.prng.fork(`id after ${id}`).text()
    for (const page of this.pages) if (page.browser === browser) page.crash()
    for (const room of this.rooms.values()) room.lose(id)
    this.internet.rename(id, next)
    this.browsers.set(browser, next)
    this.#groups = new Map([...this.#groups, [next, this.#groups.get(id) ?? 0]])
  }

  readonly groupOf = (browserId: string): number | string =>
    this.internet.device(browserId).isGivenUp ? browserId : (this.#groups.get(browserId) ?? 0)

  readonly keysOf = (name: string, secret: string): Promise<RoomKeys> => {
    const keys = keysOf(name, secret)
    this.derived = keys.catch(() => {})
    return keys
  }

  roomOf(joining: Joining): TestRoom {
    const name = localNameOf(joining)
    const room = this.rooms.get(name) ?? new TestRoom(this, joining.room, this.rooms.size + 1)
    this.rooms.set(name, room)
    return room
  }

  seats(): readonly Seat[] {
    return [...this.rooms.values()].flatMap(({ seats }) => seats)
  }
}
