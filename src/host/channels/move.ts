/**
 * Keeps an association whole while its link moves from a signaling server to a direct one (F6).
 * Direct packets overtake relayed ones then, and the server may stop with the last of those.
 */
import type { Link } from '../../network/link.js'
import type { Packet } from '../wire/channel-packet.js'

/** The bytes of messages that may pass a stopgap in each direction before the rest waits: one first window. */
const stopgapBytes = 16 * 1024
/** How long packets may be out of order after a move, ms. The relayed link stays as long. */
const moveTakes = 5_000
/** For this long after a move, ms, a packet may overtake the direct link's greeting, and be dropped: a few round trips. */
const greetingTakes = 1_000
/** The most packets that wait for an earlier one. It bounds the memory: a window of 128 KiB has no more. */
const aheadMax = 1_024

export class Move {
  readonly #link: () => Link | undefined
  readonly #now: () => number
  /** When the association was last seen on a server's link, ms. */
  #relayedAt = Number.NEGATIVE_INFINITY
  /** The numbered packets that a move may lose, until they are acknowledged. The oldest is first. */
  readonly #unconfirmed: Packet[] = []
  /** The packets that have overtaken an earlier one, by their numbers. */
  readonly #ahead = new Map<number, Packet>()
  readonly #bytes = { sent: 0, received: 0 }

  /** `link`: the one that the association uses now. `now`: monotonic time, ms. */
  constructor(link: () => Link | undefined, now: () => number) {
    this.#link = link
    this.#now = now
  }

  /** True if further pieces in that direction have to wait for the direct link. */
  holds(direction: 'sent' | 'received'): boolean {
    return this.#bytes[direction] > stopgapBytes && this.#link()?.isStopgap === true
  }

  /** Notes a packet that leaves. */
  sent(packet: Packet): void {
    this.#noteLink()
    if (this.#now() - this.#relayedAt >= greetingTakes || packet.body.type === 'ack' || packet.body.type === 'open')
      return
    this.#unconfirmed.push(packet)
    if (packet.body.type === 'piece') this.#bytes.sent += packet.body.data.length
  }

  /**
   * Notes a packet that arrives. `expected` is the number of the next one in order. Returns true if
   * the packet is not to be read now: it is a repeat, or `next` returns it later.
   */
  defers(packet: Packet, expected: number): boolean {
    const { sent, received, body } = packet
    while ((this.#unconfirmed[0]?.sent ?? received) < received) this.#unconfirmed.shift()
    if (this.#noteLink()) {
      if (body.type === 'piece') this.#bytes.received += body.data.length
      return false
    }
    if (!this.#isRecent || sent === expected || this.#ahead.size >= aheadMax) return false
    // An acknowledgement has no number of its own, and a later packet repeats it.
    if (body.type === 'ack') return sent > expected
    if (sent > expected) this.#ahead.set(sent, packet)
    return true
  }

  /** Takes the deferred packet of that number. */
  next(expected: number): Packet | undefined {
    const packet = this.#ahead.get(expected)
    this.#ahead.delete(expected)
    return packet
  }

  /** Takes the packets that may be lost, once there is a direct link for them. */
  takeUnconfirmed(): readonly Packet[] {
    return this.#noteLink() ? [] : this.#unconfirmed.splice(0)
  }

  /** Call it regularly. False: an overtaken packet has not come. */
  check(): boolean {
    this.#noteLink()
    return this.#ahead.size === 0 || this.#isRecent
  }

  get #isRecent(): boolean {
    return this.#now() - this.#relayedAt < moveTakes
  }

  /** Returns true if a server carries the present link. */
  #noteLink(): boolean {
    const isRelayed = this.#link()?.kind === 'server-relay'
    if (isRelayed) this.#relayedAt = this.#now()
    return isRelayed
  }
}
