import { type DownReason, frameBytesMax, type Lane, type Link, type LinkKind } from '../../network/link.js'
import type { SimNetwork, Station } from './network.js'
import type { World } from './world.js'

/** The properties of one link. */
export interface Conditions {
  readonly kind: LinkKind
  /** The delay of one frame in one direction, ms. */
  readonly delay: () => number
  /** Puts a frame on a line with a limited rate. Returns when it has passed, in ms from now; null without such a line. */
  readonly enqueue: (end: LinkEnd, bytes: number) => number | null
  /** How long an end takes to notice that the link is broken, ms. */
  readonly lostAfter: () => number
  readonly isBlocked: (from: Station, to: Station) => boolean
  readonly sent: (frame: Uint8Array) => void
  /** The number of frames on their way has changed by this much. */
  readonly loaded: (frames: number) => void
  /** Called for each frame before it is sent. True breaks the link. */
  readonly breaksUnder: (lane: Lane) => boolean
  /** Called for each frame. True if the frame needs no further delivery. */
  readonly disturb:
    | ((end: LinkEnd, frame: Uint8Array, deliver: (frame: Uint8Array, delay: number) => void) => boolean)
    | null
}

/** A bulk lane carries this many bytes in a ms, so a large snapshot takes a while. */
const bulkBytesPerMs = 500
/** With more bytes than this under way, a further frame waits in the sender. It is a few packets above SCTP's first window. */
const congestedAbove = 16 * 1024

/** A link with its two ends. Each end learns about the other only through events of the world. */
export class Wire {
  readonly #ends: readonly [LinkEnd, LinkEnd]
  readonly #onEnd: () => void
  #isOver = false

  constructor(world: World, [a, b]: readonly [SimNetwork, SimNetwork], conditions: Conditions, onEnd: () => void) {
    this.#onEnd = onEnd
    this.#ends = [new LinkEnd(world, a, b, conditions), new LinkEnd(world, b, a, conditions)]
    const [left, right] = this.#ends
    left.join(right, () => this.#onDown())
    right.join(left, () => this.#onDown())
  }

  open(): void {
    for (const end of this.#ends) end.open()
  }

  joins(a: string, b: string): boolean {
    const [{ from, to }] = this.#ends
    return (from.peerId === a && to.peerId === b) || (from.peerId === b && to.peerId === a)
  }

  spans(a: string, b: string): boolean {
    const [{ from, to }] = this.#ends
    return (from.browser === a && to.browser === b) || (from.browser === b && to.browser === a)
  }

  /**
   * The link breaks without a sign. Frames on their way are lost, and each end notices after its
   * own time.
   */
  break(): void {
    for (const end of this.#ends) end.break()
  }

  /** Both ends lose the link, about as soon as a frame would arrive. */
  giveUp(): void {
    for (const end of this.#ends) end.giveUp()
  }

  /** Sends the frames that a partition has held back. */
  flush(): void {
    for (const end of this.#ends) end.flush()
  }

  gone(network: SimNetwork, peerId: string, life: string): void {
    for (const end of this.#ends)
      if (end.isOf(network) && end.to.peerId === peerId && end.to.life === life) end.fall('lost')
  }

  lastWord(network: SimNetwork, peerId: string, frame: Uint8Array | null, delay: number): void {
    const [a, b] = this.#ends
    if (a.isOf(network) && a.to.peerId === peerId) b.lastWord(frame, delay)
    else if (b.isOf(network) && b.to.peerId === peerId) a.lastWord(frame, delay)
  }

  /** See `LinkEnd.pageDelay`. Null if this is not the link from that network to that peer. */
  pageDelay(network: SimNetwork, peerId: string): number | null {
    return this.#ends.find((end) => end.isOf(network) && end.to.peerId === peerId)?.pageDelay() ?? null
  }

  /** Tabs of one browser learn of a peer's new life at once. */
  replaced(station: Station): void {
    for (const end of this.#ends) {
      if (end.to.peerId === station.peerId && end.to.life !== station.life && end.from.browser === station.browser)
        end.hear('lost', 1)
    }
  }

  /**
   * A thread has died, and the other end gets no message. BroadcastChannel shows no sign of it, and
   * WebRTC times out.
   */
  died(network: SimNetwork): void {
    if (!this.#ends.some((end) => end.isOf(network))) return
    for (const end of this.#ends) {
      if (end.isOf(network)) end.vanish()
      else if (end.kind === 'webrtc') end.break()
    }
  }

  #onDown(): void {
    if (this.#isOver || !this.#ends.every((end) => end.isDown)) return
    this.#isOver = true
    this.#onEnd()
  }
}

/** One end of a link, as its host sees it. */
export class LinkEnd implements Link {
  readonly id: string
  readonly kind: LinkKind
  readonly from: Station
  readonly to: Station
  readonly #world: World
  readonly #network: SimNetwork
  readonly #conditions: Conditions
  /** When the last frame of each lane will have arrived. */
  readonly #busyUntil: Record<Lane, number> = { control: 0, bulk: 0 }
  readonly #buffered: Record<Lane, number> = { control: 0, bulk: 0 }
  #held: { readonly lane: Lane; readonly frame: Uint8Array }[] = []
  #other: LinkEnd | null = null
  #onDown: () => void = () => {}
  #state: 'opening' | 'up' | 'down' = 'opening'
  #isBroken = false
  /** The page's goodbye has left, so the frames before it arrive although their sender has ended. */
  #hasSentAll = false

  constructor(world: World, network: SimNetwork, other: SimNetwork, conditions: Conditions) {
    this.#world = world
    this.#network = network
    this.#conditions = conditions
    this.from = network.station
    this.to = other.station
    this.kind = conditions.kind
    this.id = `${network.name}>${other.name}:${world.events}`
  }

  get peerId(): string {
    return this.to.peerId
  }

  get isDown(): boolean {
    return this.#state === 'down'
  }

  isOf(network: SimNetwork): boolean {
    return this.#network === network
  }

  join(other: LinkEnd, onDown: () => void): void {
    this.#other = other
    this.#onDown = onDown
    this.#network.links.add(this)
  }

  open(): void {
    this.from.thread.post(this.#conditions.delay(), `up ${this.to.peerId}`, () => this.#rise())
  }

  send(lane: Lane, frame: Uint8Array): void {
    if (this.#state !== 'up') return
    if (frame.byteLength > frameBytesMax) {
      this.#world.after(0, `${this.id} too large`, () => this.break())
      return
    }
    const copy = frame.slice()
    this.#conditions.sent(copy)
    if (this.#conditions.breaksUnder(lane)) {
      this.break()
      this.#other?.break()
      return
    }
    const disturbed = this.#conditions.disturb?.(this, copy, (data, delay) => this.#deliver(lane, data, delay))
    if (disturbed) return
    if (this.#conditions.isBlocked(this.from, this.to)) {
      this.#world.coverage.hit('network frame held back')
      this.#held.push({ lane, frame: copy })
    } else this.#transmit(lane, copy)
  }

  buffered(lane: Lane): number {
    return this.#buffered[lane]
  }

  close(reason: string): void {
    if (this.#state === 'down') return
    this.#world.note(`${this.from.peerId} closes its link to ${this.to.peerId}: ${reason}`)
    const after = Math.max(this.#busyUntil.control, this.#busyUntil.bulk) - this.#world.now
    if (!this.#isBroken && !this.#conditions.isBlocked(this.from, this.to))
      this.#other?.hear('remote', Math.max(0, after) + 0.01)
    else this.#other?.hear('lost', this.#conditions.lostAfter())
    this.fall('local')
  }

  /** Takes this end down after that time, unless it is down by then. */
  hear(reason: DownReason, delay: number): void {
    if (this.#state === 'down') return
    this.from.thread.post(delay, `down ${this.to.peerId} ${reason}`, () => this.fall(reason))
  }

  /**
   * How long a frame takes that the page sends just before it closes the connection, ms. Null if it
   * is lost: the link is broken, or the frame waits behind bulk data, which the close discards.
   */
  pageDelay(): number | null {
    const isFull = this.#buffered.control + this.#buffered.bulk > congestedAbove
    if (this.#isBroken || isFull || this.#conditions.isBlocked(this.from, this.to)) return null
    return Math.max(this.#conditions.delay(), this.#busyUntil.control - this.#world.now + 0.01)
  }

  /** The other page has said goodbye, with a last frame or only by closing. */
  lastWord(frame: Uint8Array | null, delay: number): void {
    if (this.#other && this.kind === 'webrtc') this.#other.#hasSentAll = true
    this.from.thread.post(delay, `last word of ${this.to.peerId}`, () => {
      if (frame) this.receive('control', frame)
      this.fall('remote')
    })
  }

  /** Nothing leaves this end any more, and it will notice that. */
  break(): void {
    if (this.#state === 'down' || this.#isBroken) return
    this.#isBroken = true
    this.#held = []
    this.hear('lost', this.#conditions.lostAfter())
  }

  giveUp(): void {
    this.hear('lost', this.#conditions.delay())
  }

  /** The thread of this end has died. */
  vanish(): void {
    this.#isBroken = true
    this.#state = 'down'
    this.#network.links.delete(this)
    this.#onDown()
  }

  flush(): void {
    const held = this.#held
    this.#held = []
    for (const { lane, frame } of held) this.#transmit(lane, frame)
  }

  fall(reason: DownReason): void {
    if (this.#state === 'down') return
    const wasUp = this.#state === 'up'
    this.#state = 'down'
    this.#held = []
    this.#network.links.delete(this)
    this.#onDown()
    if (wasUp) this.#network.listener?.down(this, reason)
    // In any case the other end goes down too, after a while.
    if (reason === 'lost') this.#other?.hear('lost', this.#conditions.lostAfter())
  }

  #transmit(lane: Lane, frame: Uint8Array): void {
    const { now } = this.#world
    const onLine = this.#conditions.enqueue(this, frame.byteLength)
    const travel = this.#conditions.delay() + (onLine ?? (lane === 'bulk' ? frame.byteLength / bulkBytesPerMs : 0))
    this.#busyUntil[lane] = Math.max(this.#busyUntil[lane], now + travel)
    this.#buffered[lane] += frame.byteLength
    this.#deliver(lane, frame, this.#busyUntil[lane] - now, () => {
      this.#buffered[lane] -= frame.byteLength
    })
  }

  #deliver(lane: Lane, frame: Uint8Array, delay: number, arrived: () => void = () => {}): void {
    this.#conditions.loaded(1)
    const label = `frame ${this.from.peerId}>${this.to.peerId} ${frame.byteLength}`
    this.#world.after(delay, label, () => {
      this.#conditions.loaded(-1)
      arrived()
      if (this.#isBroken && !this.#hasSentAll) this.#world.coverage.hit('network frame lost with its link')
      else this.to.thread.post(0, label, () => this.#other?.receive(lane, frame))
    })
  }

  receive(lane: Lane, frame: Uint8Array): void {
    if (this.#state === 'opening') this.#rise()
    if (this.#state === 'up') this.#network.listener?.frame(this, lane, frame)
  }

  #rise(): void {
    if (this.#state !== 'opening') return
    this.#state = 'up'
    this.#network.listener?.up(this)
  }
}
