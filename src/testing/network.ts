import { checkMembers } from '../client/arguments.js'
import { endWithBlock } from '../client/disposal.js'
import { ComityError } from '../client/errors.js'
import { type Joining, localNameOf } from '../client/options.js'
import { keysOf } from '../client/secret.js'
import type { RoomKeys } from '../shared/secret.js'
import { DeviceClock, epoch } from '../simulation/doubles/clock.js'
import { SimGuests } from '../simulation/doubles/guests.js'
import { SimMailbox } from '../simulation/doubles/mailbox.js'
import { Thread } from '../simulation/doubles/thread.js'
import { World } from '../simulation/doubles/world.js'
import { checkDuration } from './duration.js'
import { requireGlobals } from './globals.js'
import { MemoryPage, type PageSurroundings } from './page.js'
import type { TestPage } from './page-type.js'
import { unrestOf } from './rest.js'
import { type Surroundings, TestRoom } from './room.js'
import { VirtualTime } from './time.js'

export interface NetworkOptions {
  /** Decides the ids of peers and the delays of messages. Default: the same for every network. */
  seed?: string
  /** The typical delay between two browsers in one direction, 0 to 1,000 virtual ms. Default: 1. */
  latency?: number
}

/** Browsers, their disks and their links, in memory. Its virtual time follows real time. */
export interface TestNetwork extends AsyncDisposable {
  /** Opens a page. Pages with one name are tabs of one browser, and share its disk. Default: a new browser. */
  page(browser?: string): TestPage
  /**
   * Cuts all links between these groups of browsers. All other browsers, also later ones, form one more
   * group. Replaces the partition before. Throws `RangeError` for a name that is unknown or repeated.
   */
  partition(...groups: (readonly string[])[]): void
  /** Ends the partition. */
  heal(): void
  /**
   * The network answers for each `mailbox(url)`, from memory. This cuts all pages off from that mailbox, which keeps
   * its copies. `partition` and `heal` do not affect it.
   */
  cutMailbox(): void
  /** Ends that cut. */
  healMailbox(): void
  /** Skips this many virtual ms, at most a day. Rejects if a peer has had an uncaught error. */
  advance(ms: number): Promise<void>
  /**
   * Skips ahead until roles, logs, variables and messages are at rest in each group, which takes more
   * than a virtual second. After 60 virtual seconds it rejects with a `TimeoutError` that names what
   * is not at rest. Also rejects as `advance` does.
   */
  settle(): Promise<void>
  /** Ends and uninstalls all pages, and stops the time. Rejects if a peer has had an uncaught error. */
  close(): Promise<void>
}

/** The largest `latency`, ms. No real line is slower. */
const latencyMax = 1_000
/** How long `settle` waits, virtual ms: several leases and elections. */
const settleWithin = 60_000
/** The time between two looks of `settle`, virtual ms. */
const lookEvery = 50
/** A room without news for this long is at rest, ms: longer than the default `linger` and the comparisons of variables. */
const quietFor = 1_200
/** How many times `latency` is added to that: connecting and catching up take several round trips. */
const quietTrips = 10

/**
 * Creates a network without pages. Close it at the end of the test, since it keeps a timer running.
 * Throws `TypeError` or `RangeError` for wrong options.
 */
export function createNetwork(options: NetworkOptions = {}): TestNetwork {
  const { seed = 'comity', latency = 1 } = checkMembers(options, 'options')
  if (typeof seed !== 'string') throw new TypeError(`options.seed: expected a string, got ${typeof seed}`)
  requireGlobals()
  return new MemoryNetwork(seed, checkDuration(latency, 'options.latency', latencyMax))
}

class MemoryNetwork implements TestNetwork {
  readonly #world: World
  readonly #time: VirtualTime
  readonly #surroundings: Surroundings & PageSurroundings
  /** The ids of browsers, by their names. */
  readonly #browsers = new Map<string, string>()
  readonly #pages: MemoryPage[] = []
  /** By local name, so that each secret has its own. */
  readonly #rooms = new Map<string, TestRoom>()
  /** By the id of a browser, its group. The rest is group 0. */
  #groups = new Map<string, number>()
  /** Settles after the last derivation of keys, which takes real time. */
  #derived: Promise<unknown> = Promise.resolve()

  constructor(seed: string, latency: number) {
    this.#world = new World(seed)
    const surroundings: Surroundings = {
      world: this.#world,
      mailbox: new SimMailbox(this.#world, () => latency),
      clock: { rate: 1, wallOffset: Date.now() - epoch, countsSleep: true },
      latency,
      groupOf: (id) => this.#groups.get(id) ?? 0,
    }
    this.#surroundings = {
      ...surroundings,
      guests: new SimGuests(surroundings),
      keysOf: (name, secret) => this.#keysOf(name, secret),
      roomOf: (joining) => this.#roomOf(joining),
      seats: () => [...this.#rooms.values()].flatMap(({ seats }) => seats),
    }
    this.#time = new VirtualTime(
      this.#world,
      () => [...this.#rooms.values()].some(({ hasNewcomer }) => hasNewcomer),
      // The test may be waiting for a call that can no longer settle.
      (error) => console.error('comity: the test network has stopped.', error),
    )
    // So that they can be passed on, as in `act(network.settle)`.
    this.settle = this.settle.bind(this)
    this.heal = this.heal.bind(this)
    this.close = this.close.bind(this)
    endWithBlock(this, 'asyncDispose', () => this.close())
  }

  declare [Symbol.asyncDispose]: () => Promise<void>

  page(browser: string = this.#unusedName()): TestPage {
    this.#requireOpen()
    if (typeof browser !== 'string') throw new TypeError(`browser: expected a string, got ${typeof browser}`)
    const browserId = this.#browsers.get(browser) ?? this.#world.prng.fork(`id of ${browser}`).text()
    this.#browsers.set(browser, browserId)
    const device = new DeviceClock(this.#world, this.#surroundings.clock)
    const name = `page ${this.#pages.length + 1} (${browser})`
    const thread = new Thread(this.#world, name, device, performance.now())
    const page = new MemoryPage(this.#surroundings, browser, { browserId, thread })
    this.#pages.push(page)
    return page
  }

  partition(...groups: (readonly string[])[]): void {
    this.#requireOpen()
    const next = new Map<string, number>()
    for (const [i, group] of groups.entries()) {
      if (!Array.isArray(group) || group.some((name) => typeof name !== 'string'))
        throw new TypeError(`groups[${i}]: expected an array with names of browsers, such as [page.browser]`)
      for (const name of group) {
        const id = this.#browsers.get(name)
        if (id === undefined) throw new RangeError(`groups[${i}]: no page has the browser ${JSON.stringify(name)}`)
        if ((next.get(id) ?? i + 1) !== i + 1)
          throw new RangeError(`groups[${i}]: the browser ${JSON.stringify(name)} is in an earlier group too`)
        next.set(id, i + 1)
      }
    }
    this.#groups = next
    for (const room of this.#rooms.values()) room.regroup()
    this.#surroundings.guests.regroup()
  }

  heal(): void {
    this.partition()
  }

  readonly cutMailbox = (): void => {
    this.#surroundings.mailbox.passes = () => false
  }

  readonly healMailbox = (): void => {
    this.#surroundings.mailbox.passes = () => true
    // As the return of signaling does, which usually has the same server.
    for (const { peer, thread } of this.#surroundings.seats())
      thread.post(0, 'mailbox is back', () => peer.mailbox?.start.answered())
  }

  async advance(ms: number): Promise<void> {
    checkDuration(ms, 'ms')
    this.#requireOpen()
    await this.#derived
    await this.#time.pass(ms)
  }

  async settle(): Promise<void> {
    const quiet = quietFor + quietTrips * this.#surroundings.latency
    const start = this.#world.now
    const end = start + settleWithin
    await this.advance(quiet)
    for (let unrest = this.#unrest(quiet, start); unrest !== null; unrest = this.#unrest(quiet, start)) {
      if (this.#world.now >= end)
        throw new DOMException(`after ${settleWithin / 1_000} virtual seconds ${unrest}`, 'TimeoutError')
      await this.advance(lookEvery)
    }
  }

  async close(): Promise<void> {
    if (this.#time.isStopped) return
    const stopped = this.#time.stop()
    for (const page of this.#pages) page.discard()
    await stopped
    if (this.#world.violation) throw this.#world.violation
  }

  #unrest(quiet: number, start: number): string | null {
    for (const room of this.#rooms.values()) {
      const unrest = unrestOf(room, quiet)
      if (unrest) return `the room ${JSON.stringify(room.name)} is not at rest: ${unrest}`
    }
    return this.#surroundings.guests.unrest(quiet, this.#world.now - start)
  }

  #keysOf(name: string, secret: string): Promise<RoomKeys> {
    const keys = keysOf(name, secret)
    this.#derived = keys.catch(() => {})
    return keys
  }

  #roomOf(joining: Joining): TestRoom {
    const name = localNameOf(joining)
    const room = this.#rooms.get(name) ?? new TestRoom(this.#surroundings, joining.room, this.#rooms.size + 1)
    this.#rooms.set(name, room)
    return room
  }

  #unusedName(): string {
    let number = this.#browsers.size + 1
    while (this.#browsers.has(`browser ${number}`)) number += 1
    return `browser ${number}`
  }

  #requireOpen(): void {
    if (this.#time.isStopped) throw new ComityError('room-left', 'this test network is closed')
  }
}
