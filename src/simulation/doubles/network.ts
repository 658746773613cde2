import type { Lane, LinkListener, Network } from '../../network/link.js'
import type { Prng } from './prng.js'
import type { Thread } from './thread.js'
import { type Conditions, type LinkEnd, Wire } from './wire.js'
import type { World } from './world.js'

/** A host's end of the network: a life of a peer, on a thread, in a browser. */
export interface Station {
  readonly peerId: string
  readonly life: string
  readonly browser: string
  readonly thread: Thread
  /**
   * A resident has no page and so no data channels. It reaches tabs of its own browser, and other
   * peers by relays (L4, F4).
   */
  readonly isResident: boolean
}

/** The properties of all links in a run. Times in ms. */
export interface Weather {
  /** Typical delays in one direction: between tabs of one browser, and between browsers. */
  readonly tabDelay: number
  readonly remoteDelay: number
  /** How long two peers of different browsers take to connect. */
  readonly connect: number
  /** The longest time until an end notices that its link is broken. */
  readonly lostWithin: number
}

export const fairWeather: Weather = { tabDelay: 0.4, remoteDelay: 8, connect: 120, lostWithin: 3_000 }

/**
 * A network that loses, repeats and reorders frames. No real link is that bad, but the host must
 * handle it (F1).
 */
export interface Mischief {
  readonly drop: number
  readonly duplicate: number
  readonly reorder: number
  /**
   * How often an earlier frame between the same two peers is repeated, possibly from an earlier
   * life.
   */
  readonly replay: number
}

/**
 * The number of frames that are kept for repetition in each direction: of the present lives, and of
 * earlier ones.
 */
const archiveMax = 60
/** How many of the last frames of a life are kept. They are the most dangerous ones to repeat. */
const lastWords = 12

/** Frames that were sent in one direction, and that may be repeated. */
interface Archive {
  readonly lives: string
  readonly present: Uint8Array[]
  readonly past: readonly Uint8Array[]
}

/** All links of a simulation. Decides which peers meet, and what happens to their frames. */
export class Ether {
  readonly world: World
  readonly #prng: Prng
  readonly #weather: Weather
  readonly #networks = new Set<SimNetwork>()
  readonly #wires = new Map<string, Wire>()
  /** Pairs of peers, with a direction, between which no frame arrives. */
  readonly #blocked = new Set<string>()
  /** Pairs of browsers that never connect, as behind some NATs. */
  readonly #strangers = new Set<string>()
  readonly #archive = new Map<string, Archive>()
  #slow = new Map<string, number>()
  /** By browser: the rate of its line, and until when each direction is busy, ms. */
  readonly #lines = new Map<string, { readonly kbit: number; up: number; down: number }>()
  #load = 0
  /** How many links have been opened. */
  opened = 0
  mischief: Mischief | null = null
  /**
   * The next link that carries a bulk frame breaks during it. Bulk frames are parts of snapshots.
   */
  bulkBreaks = false
  /** Whether two pages of different browsers can find each other now. */
  signaling: (a: Station, b: Station) => boolean = () => true
  /** Whether one of two pages of different browsers dials the other. */
  isDialed: (a: Station, b: Station) => boolean = () => true
  /** Whether the frames between two hosts are held back, until `flush`. */
  isSilent: (a: Station, b: Station) => boolean = () => false
  /** Called for each frame that a host sends. */
  onframe: ((frame: Uint8Array) => void) | null = null

  constructor(world: World, weather: Weather) {
    this.world = world
    this.#prng = world.prng.fork('ether')
    this.#weather = weather
  }

  join(station: Station): SimNetwork {
    const network = new SimNetwork(station, this)
    station.thread.onDeath(() => this.#died(network))
    return network
  }

  /** The number of frames on their way, over all links. */
  get load(): number {
    return this.#load
  }

  /**
   * From now on nothing from one peer reaches the other. Frames are held back, or the link breaks
   * if `isFatal`.
   */
  block(from: string, to: string, isFatal: boolean): void {
    this.#blocked.add(`${from}>${to}`)
    if (isFatal) for (const wire of this.#between(from, to)) wire.break()
  }

  isBlocked(from: string, to: string): boolean {
    return this.#blocked.has(`${from}>${to}`)
  }

  unblock(from: string, to: string): void {
    if (!this.#blocked.delete(`${from}>${to}`)) return
    for (const wire of this.#between(from, to)) wire.flush()
    this.#meetAll()
  }

  /**
   * From now on these two browsers have no link, and present ones break. Only `reconcile` ends this
   * (F4).
   */
  estrange(a: string, b: string): void {
    this.#strangers.add(pairOf(a, b))
    for (const wire of this.#wires.values()) if (wire.spans(a, b)) wire.break()
  }

  isEstranged(a: string, b: string): boolean {
    return this.#strangers.has(pairOf(a, b))
  }

  /** Lets these browsers connect again. */
  reconcile(a: string, b: string): void {
    if (this.#strangers.delete(pairOf(a, b))) this.#meetAll()
  }

  /** Sends the frames between these browsers that `isSilent` has held back. */
  flush(a: string, b: string): void {
    for (const wire of this.#wires.values()) if (wire.spans(a, b)) wire.flush()
  }

  /** Breaks the links of these peers. They connect again later. */
  breakLinks(a: string, b: string): void {
    for (const wire of this.#between(a, b)) wire.break()
  }

  /** One of these peers no longer wants their link, and tells the other. */
  giveUp(a: string, b: string): void {
    for (const wire of this.#between(a, b)) wire.giveUp()
  }

  /** One of these peers has begun to dial the other. */
  dial(a: string, b: string): void {
    const all = [...this.#networks]
    const [one, other] = [a, b].map((peerId) => all.find(({ station }) => station.peerId === peerId))
    if (one && other) this.#meet(one, other)
  }

  slowDown(a: string, b: string, ms: number): void {
    this.#slow.set(pairOf(a, b), ms)
  }

  /** All links of that browser share one line from now on, with this rate in kbit/s each way and an endless buffer. */
  narrow(browser: string, kbit: number): void {
    this.#lines.set(browser, { kbit, up: 0, down: 0 })
  }

  #enqueue({ from, to }: LinkEnd, bytes: number): number | null {
    const direction = this.#lines.has(to.browser) ? 'down' : 'up'
    const line = this.#lines.get(to.browser) ?? this.#lines.get(from.browser)
    if (!line || from.browser === to.browser) return null
    line[direction] = Math.max(line[direction], this.world.now) + (8 * bytes) / line.kbit
    return line[direction] - this.world.now
  }

  /** Ends all disturbances except those of `estrange`. */
  heal(): void {
    this.mischief = null
    this.bulkBreaks = false
    this.#slow = new Map()
    this.#lines.clear()
    for (const pair of [...this.#blocked]) {
      const [from = '', to = ''] = pair.split('>')
      this.unblock(from, to)
    }
  }

  /**
   * The death watch of that browser has proof of a death, so its end of the link is lost at once
   * (L2).
   */
  peerGone(network: SimNetwork, peerId: string, life: string): void {
    for (const wire of this.#wires.values()) wire.gone(network, peerId, life)
  }

  /** A page says goodbye in place of its worker. Then the other end of the link closes. */
  lastWord(network: SimNetwork, peerId: string, frame: Uint8Array | null, delay: number): void {
    for (const wire of this.#wires.values()) wire.lastWord(network, peerId, frame, delay)
  }

  /** How long a last frame of that network's page takes to that peer, ms. Null if it is lost. */
  pageDelay(network: SimNetwork, peerId: string): number | null {
    for (const wire of this.#wires.values()) {
      const delay = wire.pageDelay(network, peerId)
      if (delay !== null) return delay
    }
    return null
  }

  listening(network: SimNetwork): void {
    // Peers with a link to the earlier life learn of the new one.
    for (const wire of this.#wires.values()) wire.replaced(network.station)
    this.#networks.add(network)
    for (const other of this.#networks) this.#meet(network, other)
  }

  closed(network: SimNetwork): void {
    this.#networks.delete(network)
  }

  /** Connects all pairs without a link. */
  #meetAll(): void {
    const all = [...this.#networks]
    for (const [i, a] of all.entries()) for (const b of all.slice(i + 1)) this.#meet(a, b)
  }

  /** Connects two networks after a while, if both still exist by then and can reach each other. */
  #meet(a: SimNetwork, b: SimNetwork): void {
    if (a.station.peerId === b.station.peerId || this.#wires.has(keyOf(a, b))) return
    const sameBrowser = a.station.browser === b.station.browser
    if (!sameBrowser && (a.station.isResident || b.station.isResident || !this.isDialed(a.station, b.station))) return
    if (this.#strangers.has(pairOf(a.station.browser, b.station.browser))) return
    const delay = sameBrowser ? this.#prng.tail(2, 100) : this.#prng.tail(this.#weather.connect, 3_000)
    this.world.after(delay, `meet ${a.name} ${b.name}`, () => {
      if (!this.#networks.has(a) || !this.#networks.has(b) || this.#wires.has(keyOf(a, b))) return
      if (this.#strangers.has(pairOf(a.station.browser, b.station.browser))) return
      const apart =
        this.isBlocked(a.station.peerId, b.station.peerId) || this.isBlocked(b.station.peerId, a.station.peerId)
      if (apart) return
      if (sameBrowser || this.signaling(a.station, b.station)) this.#connect(a, b)
      else this.world.after(500, `retry ${a.name} ${b.name}`, () => this.#meet(a, b))
    })
  }

  #connect(a: SimNetwork, b: SimNetwork): void {
    const key = keyOf(a, b)
    const wire = new Wire(this.world, [a, b], this.#conditions(a.station, b.station), () => {
      this.#wires.delete(key)
      if (this.#networks.has(a) && this.#networks.has(b)) this.#meet(a, b)
    })
    this.#wires.set(key, wire)
    this.opened += 1
    wire.open()
  }

  #conditions(a: Station, b: Station): Conditions {
    const kind = a.thread === b.thread ? 'memory' : a.browser === b.browser ? 'broadcast' : 'webrtc'
    const prng = this.#prng.fork(`${a.peerId}.${a.life} ${b.peerId}.${b.life} ${this.world.events}`)
    const { tabDelay, remoteDelay, lostWithin } = this.#weather
    const typical = kind === 'memory' ? 0.01 : kind === 'broadcast' ? tabDelay : remoteDelay
    const base = kind === 'webrtc' ? prng.between(0.3, 1) * typical : typical / 4
    return {
      kind,
      delay: () => base + prng.tail(typical / 3, typical * 20) + (this.#slow.get(pairOf(a.peerId, b.peerId)) ?? 0),
      enqueue: (end, bytes) => this.#enqueue(end, bytes),
      lostAfter: () => (kind === 'webrtc' ? prng.between(10, lostWithin) : prng.between(0, 20)),
      isBlocked: (from, to) => this.isBlocked(from.peerId, to.peerId) || this.isSilent(from, to),
      sent: (frame) => this.onframe?.(frame),
      loaded: (frames) => {
        this.#load += frames
      },
      breaksUnder: (lane) => this.#breaksUnder(lane),
      // Links inside one worker lose nothing.
      disturb: kind === 'memory' ? null : (end, frame, deliver) => this.#disturb(prng, end, frame, deliver),
    }
  }

  #breaksUnder(lane: Lane): boolean {
    if (lane !== 'bulk' || !this.bulkBreaks) return false
    this.bulkBreaks = false
    this.world.coverage.hit('network link broken under a snapshot')
    return true
  }

  /** True if the frame needs no further delivery. */
  #disturb(prng: Prng, end: LinkEnd, frame: Uint8Array, deliver: (frame: Uint8Array, delay: number) => void): boolean {
    const { mischief } = this
    const archive = this.#archiveOf(end)
    if (archive.present.length >= archiveMax) archive.present.splice(prng.integer(0, archiveMax - 1), 1)
    archive.present.push(frame)
    if (!mischief) return false
    const { coverage } = this.world
    const again = archive.past.length > 0 && prng.chance(0.6) ? archive.past : archive.present
    if (prng.chance(mischief.replay)) {
      coverage.hit(again === archive.past ? 'network frame of an earlier life' : 'network frame again')
      deliver(prng.pick(again), prng.tail(50, 2_000))
    }
    if (prng.chance(mischief.drop)) {
      coverage.hit('network frame dropped')
      return true
    }
    if (prng.chance(mischief.duplicate)) {
      coverage.hit('network frame doubled')
      deliver(frame, prng.tail(20, 2_000))
    }
    if (!prng.chance(mischief.reorder)) return false
    coverage.hit('network frame overtaken')
    deliver(frame, prng.tail(10, 1_000))
    return true
  }

  #archiveOf({ from, to }: LinkEnd): Archive {
    const way = `${from.peerId}>${to.peerId}`
    const lives = `${from.life}>${to.life}`
    const known = this.#archive.get(way)
    if (known?.lives === lives) return known
    const past = known ? [...known.past, ...known.present.slice(-lastWords)].slice(-archiveMax) : []
    const archive = { lives, present: [], past }
    this.#archive.set(way, archive)
    return archive
  }

  #between(a: string, b: string): Wire[] {
    return [...this.#wires.values()].filter((wire) => wire.joins(a, b))
  }

  #died(network: SimNetwork): void {
    this.#networks.delete(network)
    for (const wire of [...this.#wires.values()]) wire.died(network)
  }
}

/** One host's access to the network. */
export class SimNetwork implements Network {
  readonly station: Station
  readonly #ether: Ether
  readonly #links = new Set<LinkEnd>()
  #listener: LinkListener | null = null
  #isClosed = false

  constructor(station: Station, ether: Ether) {
    this.station = station
    this.#ether = ether
  }

  get name(): string {
    return `${this.station.peerId}.${this.station.life}`
  }

  get listener(): LinkListener | null {
    return this.#listener
  }

  get links(): Set<LinkEnd> {
    return this.#links
  }

  listen(listener: LinkListener): void {
    if (this.#listener || this.#isClosed) return
    this.#listener = listener
    this.#ether.listening(this)
  }

  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#ether.closed(this)
    for (const link of [...this.#links]) link.close('the network closes')
  }

  peerGone(peerId: string, life: string): void {
    this.#ether.peerGone(this, peerId, life)
  }
}

function keyOf(a: SimNetwork, b: SimNetwork): string {
  return a.name < b.name ? `${a.name}|${b.name}` : `${b.name}|${a.name}`
}

function pairOf(a: string, b: string): string {
  return a < b ? `${a}|${b}` : `${b}|${a}`
}
