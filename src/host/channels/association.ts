/**
 * An association joins two lives of pages, and carries the streams of all their channels. It numbers
 * its packets and sends none again, except in a `Move`:
 * a gap ends it. Its window is that of large frames, measured from
 * end to end, so a document fills neither a slow line nor the peer that passes it on.
 */
import type { Link } from '../../network/link.js'
import type { PeerId } from '../../raft/entry.js'
import { type Body, type NumberedBody, type Packet, pieceMax } from '../wire/channel-packet.js'
import { type Sample, SendWindow } from '../wire/send-window.js'
import { Move } from './move.js'

/** The most unacknowledged bytes: 10 MB a second at a round trip of 100 ms. */
export const inFlightMax = 1024 * 1024
/** The smallest piece of a large message, bytes. A smaller last piece is acknowledged together with `taken`. */
export const pieceMin = 4 * 1024
/** What a packet counts in the window besides its data, bytes: about the head of its frame. */
const headBytes = 128
/** A window has this many pieces, so that the line stays busy while an acknowledgement travels. */
const piecesPerWindow = 4
/** Without progress for this long, ms, a probe asks whether a packet was lost. As often as a ping. */
const probeAfter = 1_000
/** A page or a worker that does not answer for this long, ms, loses its streams. The default lease is as long. */
export const answerWithin = 10_000
/** The longest pause between two `open` packets, ms. A peer that never answers then costs little. */
const openEveryMax = 16_000

/** One message, which all its targets share. */
export interface Outgoing {
  readonly body: Uint8Array
  /** Called once for each stream. */
  settle(peerId: PeerId, isDelivered: boolean): void
}

/** The messages for one channel of the other page. */
export class Stream {
  readonly association: Association
  /** Its number on the wire, and the one that this peer's page knows. */
  readonly number: number
  readonly handle: number
  /** The name of the channel. */
  readonly name: string
  readonly unsent: Outgoing[] = []
  /** The bytes of `unsent[0]` that have left. */
  offset = 0
  readonly untaken: Outgoing[] = []

  constructor(association: Association, number: number, handle: number, name: string) {
    this.association = association
    this.number = number
    this.handle = handle
    this.name = name
  }
}

export class Association {
  readonly peerId: PeerId
  readonly id: number
  readonly createdAt: number
  /** The neighbour to which the packets go, which may be the other peer itself. */
  via: PeerId
  /** Replaces `via` once all packets are acknowledged, so that none overtakes another. */
  betterVia: PeerId
  /** The other peer knows this association. */
  isOpen = false
  /** By their numbers on the wire. */
  readonly streams = new Map<number, Stream>()
  readonly move: Move
  readonly #now: () => number
  readonly #transmit: (via: PeerId, packet: Packet) => void
  readonly #window = new SendWindow()
  /** The streams with unsent messages. The one whose turn is next comes first. */
  readonly #turns = new Set<Stream>()
  /** One entry for each unacknowledged packet. Only pieces have a sample. */
  readonly #unacknowledged: (Sample | null)[] = []
  #inFlight = 0
  #sent = 0
  #received = 0
  /** Stays behind `#received` while the other peer has to wait. */
  #acknowledged = 0
  #movedAt: number
  #unansweredSince: number | null = null
  #openEvery = probeAfter / 2

  /** `now`: monotonic time, ms. */
  constructor(
    peerId: PeerId,
    id: number,
    via: PeerId,
    now: () => number,
    transmit: (via: PeerId, packet: Packet) => void,
    linkTo?: (via: PeerId) => Link | undefined,
  ) {
    this.move = new Move(() => linkTo?.(this.via), now)
    this.peerId = peerId
    this.id = id
    this.via = via
    this.betterVia = via
    this.#now = now
    this.#transmit = transmit
    this.createdAt = now()
    this.#movedAt = this.createdAt
  }

  /** The number of the next packet to read. */
  get expected(): number {
    return this.#received
  }

  /** Sends a packet without a number. */
  tell(body: Exclude<Body, NumberedBody>): void {
    this.#emit(body)
  }

  send(body: NumberedBody, sample: Sample | null = null): void {
    this.#emit(body)
    if (this.#unacknowledged.length === 0) this.#movedAt = this.#now()
    this.#unacknowledged.push(sample)
    this.#sent += 1
  }

  /** Reads the head of a packet. False: a packet is missing, or the head cannot be true. */
  receive({ sent, received, body }: Packet): boolean {
    const isNumbered = body.type !== 'ack'
    if (received > this.#sent || (isNumbered ? sent !== this.#received : sent > this.#received)) return false
    if (isNumbered) this.#received += 1
    this.#unansweredSince = null
    const count = received - (this.#sent - this.#unacknowledged.length)
    if (count <= 0) return true
    this.#movedAt = this.#now()
    for (const sample of this.#unacknowledged.splice(0, count)) {
      if (!sample) continue
      this.#inFlight -= sample.bytes
      this.#window.acknowledged(sample, this.#movedAt)
    }
    return true
  }

  /** Sends a probe, and returns the number for `hasAnswered`. */
  probe(): number {
    this.send({ type: 'probe' })
    return this.#sent
  }

  hasAnswered(probe: number): boolean {
    return this.#sent - this.#unacknowledged.length >= probe
  }

  /** Later packets acknowledge all that has arrived. Returns false if earlier ones did so already. */
  acknowledge(): boolean {
    const isNew = this.#acknowledged < this.#received
    this.#acknowledged = this.#received
    return isNew
  }

  add(stream: Stream, message: Outgoing): void {
    stream.unsent.push(message)
    this.#turns.add(stream)
    this.fill()
  }

  /** Drops the message, unless all of it has left. */
  abort(stream: Stream, message: Outgoing): void {
    const at = stream.unsent.indexOf(message)
    if (at < 0) return
    stream.unsent.splice(at, 1)
    if (at === 0 && stream.offset > 0) {
      stream.offset = 0
      this.send({ type: 'cancel', stream: stream.number })
    }
    message.settle(this.peerId, false)
  }

  remove(stream: Stream): void {
    this.streams.delete(stream.number)
    this.#turns.delete(stream)
    for (const message of [...stream.untaken.splice(0), ...stream.unsent.splice(0)]) message.settle(this.peerId, false)
  }

  /** Sends as many pieces as the window allows. */
  fill(): void {
    // A stream that has sent a piece moves to the end of the set, so this loop comes to it again.
    for (const stream of this.#turns) {
      if (this.#inFlight === 0) this.#window.resume(this.#now())
      const window = Math.min(this.#window.bytes, inFlightMax)
      if (this.#inFlight >= window || this.move.holds('sent')) return
      this.#turns.delete(stream)
      const [message] = stream.unsent
      if (!message) continue
      const length = Math.min(pieceMax, Math.max(pieceMin, Math.floor(window / piecesPerWindow)))
      const data = message.body.subarray(stream.offset, stream.offset + length)
      stream.offset += data.length
      if (stream.offset === message.body.length) {
        stream.offset = 0
        stream.unsent.shift()
        stream.untaken.push(message)
      }
      if (stream.unsent.length > 0) this.#turns.add(stream)
      const bytes = data.length + headBytes
      this.#inFlight += bytes
      const sample = { bytes, inFlight: this.#inFlight, sentAt: this.#now() }
      this.send({ type: 'piece', stream: stream.number, size: message.body.length, data }, sample)
    }
  }

  /** Packets on the old route may be lost. The answer to a probe on this one tells whether any was. */
  reroute(via: PeerId): void {
    this.via = via
    this.betterVia = via
    this.#openEvery = probeAfter / 2
    this.#ask()
  }

  /** The other peer is there, so an `open` that it has not answered is repeated soon. */
  hurry(): void {
    this.#openEvery = probeAfter / 2
  }

  /** Call it regularly. False: the other peer has not answered for too long. */
  check(): boolean {
    const now = this.#now()
    if (!this.move.check()) return false
    if (!this.isOpen) {
      if (now - this.#movedAt < this.#openEvery) return true
      this.#openEvery = Math.min(2 * this.#openEvery, openEveryMax)
      this.#ask()
    } else if (now - this.#movedAt >= probeAfter && this.#isWaiting) this.#ask()
    return now - (this.#unansweredSince ?? now) < answerWithin - probeAfter
  }

  get #isWaiting(): boolean {
    return this.#unacknowledged.length > 0 || [...this.streams.values()].some(({ untaken }) => untaken.length > 0)
  }

  #ask(): void {
    this.#movedAt = this.#now()
    if (!this.isOpen) this.tell({ type: 'open' })
    else {
      this.#unansweredSince ??= this.#movedAt
      for (const packet of this.move.takeUnconfirmed()) this.#transmit(this.via, packet)
      this.send({ type: 'probe' })
    }
  }

  #emit(body: Body): void {
    if (this.#unacknowledged.length === 0) this.via = this.betterVia
    const packet = { association: this.id, sent: this.#sent, received: this.#acknowledged, body }
    this.move.sent(packet)
    this.#transmit(this.via, packet)
  }
}
