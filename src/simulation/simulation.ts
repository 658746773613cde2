/**
 * A room of simulated tabs in simulated browsers. The host, the machine, the Raft core and the
 * client are the real ones. Time, threads, links, disks, locks and the signaling server are
 * doubles, which one seed controls.
 */
import { defaultSnapshotSizes } from '../host/log/state-machine.js'
import type { RoomSettings } from '../machine/command.js'
import type { MachineState } from '../machine/machine.js'
import { defaultSettings } from '../machine/settings.js'
import type { Entry, PeerId } from '../raft/entry.js'
import { keeperIdOf } from '../shared/keeper.js'
import type { StoredState, WriteBatch } from '../storage/storage.js'
import { coverFrame, coverWrite } from './branches.js'
import { BeliefChecker } from './checkers/belief.js'
import { FenceRegister } from './checkers/fence.js'
import { GapBooks } from './checkers/gaps.js'
import { HistoryChecker } from './checkers/history.js'
import type { LogChecker } from './checkers/log.js'
import { LogMatchingChecker } from './checkers/log-matching.js'
import { LogSizeChecker } from './checkers/log-size.js'
import type { RaftChecker } from './checkers/raft.js'
import { SimBrowser } from './doubles/browser.js'
import type { DeviceClockOptions } from './doubles/clock.js'
import { SimMailbox } from './doubles/mailbox.js'
import { SimMesh } from './doubles/mesh.js'
import { Ether, fairWeather, type Weather } from './doubles/network.js'
import { SimRegistrar } from './doubles/registrar.js'
import type { OpenPage, Stage, StageOptions, Surgery } from './doubles/stage.js'
import { Thread } from './doubles/thread.js'
import type { Trace } from './doubles/trace.js'
import type { HostRecord } from './doubles/worker.js'
import { World } from './doubles/world.js'
import { CheckersByHistory } from './history-checkers.js'
import { historyKey } from './history-key.js'
import type { SimPage } from './page.js'
import { SimTab } from './tab.js'

export type { Surgery }

export interface SimulationOptions extends StageOptions {
  readonly settings: RoomSettings
  readonly weather: Weather
  /** Whether there is a signaling server. Without one, browsers do not meet. */
  readonly registrar: boolean
  /** True: pages choose their links as in the product (`mesh.ts`). Default: all pairs are linked. */
  readonly topology?: boolean
  /** The key of relayed links in a private room (K8). Null in an open room. */
  readonly linkKey: Uint8Array | null
}

export const defaultOptions: SimulationOptions = {
  settings: defaultSettings,
  weather: fairWeather,
  registrar: false,
  goodbyeLost: 0,
  snapshotSizes: defaultSnapshotSizes,
  idleAfter: null,
  linkKey: null,
  surgery: {},
}

/** The most frames that may be on their way. No room of six tabs needs more. */
const loadMax = 20_000

export class Simulation implements Stage {
  readonly room = 'room'
  readonly world: World
  readonly options: SimulationOptions
  readonly ether: Ether
  readonly registrar: SimRegistrar | null
  readonly mailbox: SimMailbox
  readonly mesh: SimMesh | undefined
  readonly browsers: SimBrowser[] = []
  readonly tabs: SimTab[] = []
  /** All hosts that have not stopped. */
  readonly #hosts = new Set<HostRecord>()
  /** The life that writes each peer's disk. An earlier one may still be in `#hosts`, in a frozen tab. */
  readonly #latestLives = new Map<PeerId, HostRecord>()
  readonly checkers: CheckersByHistory
  readonly logMatching: LogMatchingChecker
  readonly #logSize: LogSizeChecker
  readonly belief: BeliefChecker
  readonly history: HistoryChecker
  readonly fence: FenceRegister
  readonly gaps = new GapBooks()
  /** Called for each new page, so that a workload can use it. */
  onpage: ((page: SimPage, tab: SimTab) => void) | null = null
  /** The option `user` of the page with this name, unless its browser has one. */
  userOf: (page: string) => string | undefined = () => undefined

  constructor(seed: string, options: Partial<SimulationOptions> = {}, trace?: Trace) {
    this.options = { ...defaultOptions, ...options }
    this.world = new World(seed, trace)
    this.ether = new Ether(this.world, this.options.weather)
    this.registrar = this.options.registrar ? new SimRegistrar(this.world) : null
    this.mesh = this.options.topology ? new SimMesh(this.world, this.ether) : undefined
    const delays = this.world.prng.fork('mailbox')
    this.mailbox = new SimMailbox(this.world, () => delays.tail(15, 300))
    this.ether.signaling = () => this.registrar?.isUp ?? false
    this.ether.onframe = (frame) => coverFrame(this.world.coverage, frame)
    this.logMatching = new LogMatchingChecker(this.world)
    this.#logSize = new LogSizeChecker(this.world, this.options.snapshotSizes.tailEntries)
    this.checkers = new CheckersByHistory(this.world, this.logMatching, (peerId) => this.#diskOf(peerId))
    this.belief = new BeliefChecker(this.world, this.log, (record) => this.checkers.of(record).log)
    this.history = new HistoryChecker(this.world, this.log)
    this.fence = new FenceRegister(this.world)
    this.world.check(() => this.#check())
  }

  /**
   * What was committed in the room's first history. There are others only after `recover()` or a
   * second founding.
   */
  get log(): LogChecker {
    return this.checkers.main.log
  }

  get raft(): RaftChecker {
    return this.checkers.main.raft
  }

  get hosts(): readonly HostRecord[] {
    return [...this.#hosts]
  }

  /** The host that leads in the highest term, or null. */
  get leader(): HostRecord | null {
    let leader: HostRecord | null = null
    for (const record of this.#hosts) {
      if (record.host.status.role !== 'leader') continue
      if (!leader || record.host.status.term > leader.host.status.term) leader = record
    }
    return leader
  }

  createBrowser(clock: Partial<DeviceClockOptions> = {}): SimBrowser {
    return this.#createDevice(this.#nextId, clock)
  }

  /** The machine of a keeper (M7). Its one tab is the keeper's process. */
  createKeeper(clock: Partial<DeviceClockOptions> = {}): SimBrowser {
    const keeper = this.#createDevice(keeperIdOf(this.#nextId), clock)
    keeper.joinOptions = { create: false }
    return keeper
  }

  get #nextId(): string {
    return 'abcdefgh'[this.browsers.length] ?? `z${this.browsers.length}`
  }

  #createDevice(id: string, clock: Partial<DeviceClockOptions>): SimBrowser {
    const options = { rate: 1, wallOffset: 0, countsSleep: true, ...clock }
    const browser = new SimBrowser(this.world, id, options, (peerId, batch, before) =>
      this.#written(peerId, batch, before),
    )
    this.browsers.push(browser)
    return browser
  }

  openTab(browser: SimBrowser): SimTab {
    const number = this.tabs.filter((tab) => tab.browser === browser).length + 1
    const tab = new SimTab(this, browser, `${browser.id}${number}`)
    this.tabs.push(tab)
    return tab
  }

  createThread(name: string, browser: SimBrowser): Thread {
    return new Thread(this.world, name, browser.clock)
  }

  pageLoaded(tab: SimTab, page: SimPage): void {
    this.onpage?.(page, tab)
  }

  hostStarted(record: HostRecord): void {
    const { peerId, incarnation, resident } = record.self
    if (this.browsers.some(({ lost }) => lost.has(peerId)))
      this.world.convict('amnesia', `${peerId} has lost its disk and is back under its old id`)
    if (this.browsers.some(({ archived }) => archived.has(peerId)))
      this.world.convict('amnesia', `${peerId} belonged to a history that has ended, and is back under its old id`)
    this.world.coverage.hit(incarnation.counter === 1 ? 'host newborn' : 'host restarted from its disk')
    if (resident) this.world.coverage.hit('host resident')
    this.#hosts.add(record)
    this.#latestLives.set(record.self.peerId, record)
    this.gaps.started(record)
    record.thread.onDeath(() => this.#hosts.delete(record))
  }

  applied(record: HostRecord, entry: Entry, machine: MachineState): void {
    this.gaps.applied(record, entry.index)
    this.#logSize.applied(record, machine)
    this.checkers.of(record).log.applied(record, entry, machine, this.hosts)
  }

  pagesReachedBy(): readonly OpenPage[] {
    const open = this.tabs.filter(({ isOpen }) => isOpen)
    return open.map(({ page, browser, isWell }) => ({ peer: page.peer, thread: page.thread, browser, isWell }))
  }

  /** Includes lost disks, since earlier commits relied on them. */
  #diskOf(peerId: PeerId) {
    for (const browser of this.browsers) {
      const disk = browser.lost.get(peerId) ?? browser.disks.get(peerId)
      if (disk) return disk
    }
    return null
  }

  #written(peerId: PeerId, batch: WriteBatch, before: StoredState): void {
    coverWrite(this.world.coverage, batch, before)
    // Two peers may found a room at once, and one of them gives up. Their first entries belong to
    // two logs.
    const lineage = batch.lineage ?? before.lineage
    const key = lineage ? historyKey(lineage) : ''
    for (const { entries } of batch.groups) this.logMatching.written(peerId, key, entries)
    const writer = this.#latestLives.get(peerId)
    if (writer && this.#hosts.has(writer)) this.#logSize.written(writer, before)
  }

  #check(): void {
    const { active } = this.world
    for (const record of this.#hosts) {
      if (record.stopped !== undefined) this.#hosts.delete(record)
      else if (record.thread === active) this.checkers.of(record).raft.check(record)
    }
    this.belief.check()
    const { load } = this.ether
    if (load > loadMax) this.world.convict('bounds', `${load} frames are under way at once`)
  }
}
