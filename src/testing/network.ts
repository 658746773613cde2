import { checkMembers } from '../client/arguments.js'
import { endWithBlock } from '../client/disposal.js'
import { ComityError } from '../client/errors.js'
import { epoch } from '../simulation/doubles/clock.js'
import { World } from '../simulation/doubles/world.js'
import { Doubles } from './doubles.js'
import { checkDuration } from './duration.js'
import { supplyGlobals } from './globals.js'
import type { TestPage } from './page-type.js'
import { unrestOf } from './rest.js'
import { VirtualTime } from './time.js'

export interface NetworkOptions {
  /**
   * Decides the ids of peers and the delays of messages, but not the timing of the test's own calls. Default: the same
   * for every network.
   */
  seed?: string
  /** The typical delay between two browsers in one direction, 0 to 1,000 virtual ms. Default: 1. */
  latency?: number
}

/**
 * Browsers, their disks and their links, in memory. Its virtual time follows real time. A room with a mailbox notices
 * faults as late as real browsers do. Other rooms notice them within 100 virtual ms. A `join` skips up to 500 ms by
 * itself. An uncaught error inside a peer stops the network, and is written to the console.
 */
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
   * The browser of that name loses its network, and knows it. Its pages, also later ones, reach neither signaling, nor
   * the mailbox, nor other browsers. Its tabs still reach each other. It need not have a page yet. Throws `TypeError`.
   */
  goOffline(browser: string): void
  /** Gives that browser its network back. Throws `TypeError`, and `RangeError` for a name that is unknown. */
  goOnline(browser: string): void
  /** Stops the server that has signaling and the mailbox. Links between browsers stay, and no new one comes up. It says goodbye. */
  stopServer(): void
  /** Starts that server again, with the copies that it had. Pages find it within 10 virtual seconds. */
  startServer(): void
  /**
   * The network answers for each `mailbox(url)`, from memory. This cuts all pages off from that mailbox, which keeps
   * its copies. `partition` and `heal` do not affect it.
   */
  cutMailbox(): void
  /** Ends that cut. */
  healMailbox(): void
  /**
   * Skips this many virtual ms, at most a day. Every heartbeat still runs, so a long skip takes real time. Rejects if a
   * peer has had an uncaught error.
   */
  advance(ms: number): Promise<void>
  /**
   * Skips ahead until roles, logs, variables and messages are at rest in each group, which takes more
   * than a virtual second. After 60 virtual seconds it rejects with a `TimeoutError` that names what
   * is not at rest. Also rejects as `advance` does. It does not wait for leases or frozen pages.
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
  supplyGlobals()
  return new MemoryNetwork(seed, checkDuration(latency, 'options.latency', latencyMax))
}

class MemoryNetwork implements TestNetwork {
  readonly #world: World
  readonly #time: VirtualTime
  readonly #doubles: Doubles

  constructor(seed: string, latency: number) {
    this.#world = new World(seed)
    this.#doubles = new Doubles(this.#world, latency, Date.now() - epoch, this)
    this.#time = new VirtualTime(
      this.#world,
      () => this.#doubles.followsRealTime,
      () => [...this.#doubles.rooms.values()].some(({ hasNewcomer }) => hasNewcomer),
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
    return this.#doubles.page(checkBrowser(browser), performance.now())
  }

  partition(...groups: (readonly string[])[]): void {
    this.#requireOpen()
    const next = new Map<string, number>()
    for (const [i, group] of groups.entries()) {
      if (!Array.isArray(group) || group.some((name) => typeof name !== 'string'))
        throw new TypeError(`groups[${i}]: expected an array with names of browsers, such as [page.browser]`)
      for (const name of group) {
        const id = this.#doubles.browsers.get(name)
        if (id === undefined) throw new RangeError(`groups[${i}]: no page has the browser ${JSON.stringify(name)}`)
        if ((next.get(id) ?? i + 1) !== i + 1)
          throw new RangeError(`groups[${i}]: the browser ${JSON.stringify(name)} is in an earlier group too`)
        next.set(id, i + 1)
      }
    }
    this.#doubles.partition(next)
  }

  heal(): void {
    this.partition()
  }

  readonly goOffline = (browser: string): void => {
    this.#requireOpen()
    this.#doubles.setLine(checkBrowser(browser), 'offline')
  }

  readonly goOnline = (browser: string): void => {
    this.#requireOpen()
    if (!this.#doubles.browsers.has(checkBrowser(browser)))
      throw new RangeError(`browser: no browser has the name ${JSON.stringify(browser)}`)
    this.#doubles.setLine(browser, 'up')
  }

  readonly stopServer = (): void => {
    this.#requireOpen()
    this.#doubles.internet.setServer('stopped', true)
  }

  readonly startServer = (): void => {
    this.#requireOpen()
    this.#doubles.internet.setServer('up')
  }

  readonly cutMailbox = (): void => {
    this.#doubles.mailbox.passes = () => false
  }

  readonly healMailbox = (): void => {
    this.#doubles.mailbox.passes = () => true
    // As the return of signaling does, which usually has the same server.
    for (const { peer, thread } of this.#doubles.seats())
      thread.post(0, 'mailbox is back', () => peer.mailbox?.start.answered())
  }

  async advance(ms: number): Promise<void> {
    checkDuration(ms, 'ms')
    this.#requireOpen()
    await this.#doubles.derived
    await this.#time.pass(ms)
  }

  async settle(): Promise<void> {
    const quiet = quietFor + quietTrips * this.#doubles.latency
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
    for (const page of this.#doubles.pages) page.discard()
    await stopped
    if (this.#world.violation) throw this.#world.violation
  }

  #unrest(quiet: number, start: number): string | null {
    for (const room of this.#doubles.rooms.values()) {
      const unrest = unrestOf(room, quiet)
      if (unrest) return `the room ${JSON.stringify(room.name)} is not at rest: ${unrest}`
    }
    return this.#doubles.guests.unrest(quiet, this.#world.now - start)
  }

  #unusedName(): string {
    let number = this.#doubles.browsers.size + 1
    while (this.#doubles.browsers.has(`browser ${number}`)) number += 1
    return `browser ${number}`
  }

  #requireOpen(): void {
    if (this.#time.isStopped) throw new ComityError('room-left', 'this test network is closed')
  }
}

function checkBrowser(browser: unknown): string {
  if (typeof browser !== 'string') throw new TypeError(`browser: expected a string, got ${typeof browser}`)
  return browser
}
