/**
 * Messages between pages. They need no quorum, no disk and no turn. A peer whose page uses channels
 * opens an association with each peer in reach; the others only answer. So a room without channels
 * sends nothing, and neither does one whose channels are silent.
 */

import type { ChannelNews, ChannelNotice } from '../../contract/channels.js'
import type { PeerId } from '../../raft/entry.js'
import { channelsMax, type StreamEnd } from '../../shared/channel.js'
import type { Body, Packet } from '../wire/channel-packet.js'
import type { ChannelItem } from '../wire/frame.js'
import { Arrivals } from './arrivals.js'
import { Association, answerWithin, pieceMin, Stream } from './association.js'
import { Delivery } from './delivery.js'
import { type ChannelLinks, Routes, resetOf } from './routes.js'
import { Surveys } from './surveys.js'

export interface ChannelsOptions {
  /** The counter of this peer's incarnation. */
  readonly life: number
  readonly links: ChannelLinks
  /** The peers that have a session. A newcomer may know of them before it has a route to them. */
  readonly present: () => readonly PeerId[]
  /** Monotonic time, ms. */
  readonly now: () => number
  readonly emit: (news: ChannelNews) => void
}

/** Routes and time-outs are checked this often, ms: half of the shortest time-out. */
const checkEvery = 250
/** A neighbour may pass packets on for this long, ms, before it tells of its link. In a crowd it tells in turns. */
const untoldFor = 5_000
/** The most associations. A room has far fewer members, so only invented ids are refused. */
const associationsMax = 1_024

export class Channels {
  readonly #options: ChannelsOptions
  readonly #routes: Routes
  readonly #arrivals = new Arrivals()
  readonly #associations = new Map<PeerId, Association>()
  readonly #surveys = new Surveys(this.#associations)
  /** The names that the page listens to, by the numbers that it gave them. */
  readonly #listening = new Map<number, string>()
  /** By their handles. */
  readonly #streams = new Map<number, Stream>()
  /** The unsettled messages of the page, by their numbers and in their order. */
  readonly #deliveries = new Map<number, Delivery>()
  /** The senders whose acknowledgements are held back (`#mustWait`). */
  readonly #held = new Set<Association>()
  #serial = 0
  /** The searches for listening pages that are under way. */
  #searches = 0
  #checkedAt = Number.NEGATIVE_INFINITY
  #isUsed = false
  /** The page does not answer, so other pages are not told that it listens. */
  #isUnresponsive = false

  constructor(options: ChannelsOptions) {
    this.#options = options
    this.#routes = new Routes(options.links)
  }

  notice(notice: ChannelNotice): void {
    switch (notice.type) {
      case 'use':
        this.#isUsed = true
        this.#search()
        break
      case 'listen':
        this.#listening.set(notice.listening, notice.name)
        for (const one of this.#informed()) one.send({ type: 'listen', stream: notice.listening, name: notice.name })
        break
      case 'unlisten':
        this.#listening.delete(notice.listening)
        for (const one of this.#informed()) {
          this.#arrivals.cancel(one, notice.listening)
          one.send({ type: 'unlisten', stream: notice.listening })
        }
        break
      case 'send':
        this.#send(notice)
        break
      case 'abort':
        this.#deliveries.get(notice.message)?.abort()
        break
      case 'survey': {
        const { emit, links } = this.#options
        this.#check()
        this.#surveys.begin((reached) =>
          emit({ type: 'settled', message: notice.message, delivered: [links.self, ...reached] }),
        )
        break
      }
      case 'taken':
        this.#taken()
        break
      default:
        notice satisfies never
    }
    this.#release()
  }

  /** `neighbour` has sent the item, and vouches for its `from`. */
  receive(neighbour: PeerId, { from, to, packet }: ChannelItem): void {
    if (to === null) this.#receive(neighbour, from ?? neighbour, packet)
    else if (from === null) this.#routes.passOn(neighbour, to, packet)
    this.#release()
  }

  /** There is a link to that peer, or the peer has sent a new greeting. */
  met(peerId: PeerId): void {
    const association = this.#associations.get(peerId)
    if (!association) this.#open(peerId)
    else if (!association.isOpen && this.#options.links.hears(peerId)) association.reroute(peerId)
  }

  /** A direct link to that peer is down, and perhaps there is another one. */
  parted(peerId: PeerId): void {
    // With another link, each end finds a lost packet by its numbers.
    if (!this.#options.links.hears(peerId)) this.#routes.parted(peerId)
    for (const association of [...this.#associations.values()])
      if (association.via === peerId || association.peerId === peerId) this.#reroute(association)
  }

  /** The page of that peer has left or died. */
  departed(peerId: PeerId): void {
    const association = this.#associations.get(peerId)
    if (association) this.#reset(association, 'stopped')
  }

  /** Call this regularly. */
  tick(): void {
    if (this.#options.now() - this.#checkedAt >= checkEvery) this.#check()
  }

  #search(): void {
    const { emit, links, present, now } = this.#options
    const end = (): void => {
      emit({ type: 'searched' })
      if (--this.#searches === 0) for (const delivery of this.#deliveries.values()) delivery.close()
    }
    const others = present().filter((peerId) => peerId !== links.self)
    this.#check()
    this.#searches += 1
    this.#surveys.begin(end, others, now())
  }

  #check(): void {
    const { links, now } = this.#options
    this.#checkedAt = now()
    if (!this.#isUnresponsive && now() - (this.#arrivals.unreadSince ?? now()) >= answerWithin) {
      this.#isUnresponsive = true
      for (const association of [...this.#associations.values()]) this.#reset(association, 'unresponsive')
    }
    for (const association of [...this.#associations.values()]) {
      const { peerId, via, createdAt } = association
      const routes = this.#routes.to(peerId)
      const isUntold = via !== peerId && now() - createdAt < untoldFor && links.hears(via)
      if (!routes.includes(via) && !isUntold) this.#reroute(association)
      else if (!association.check()) this.#reset(association, 'unresponsive')
      else association.betterVia = routes[0] === peerId ? peerId : via
      // The wait for a direct link may have ended.
      association.fill()
    }
    if (this.#isUsed) for (const peerId of links.known()) this.#open(peerId)
    this.#release()
  }

  #reroute(association: Association): void {
    const [via] = this.#routes.to(association.peerId)
    if (via === undefined) this.#reset(association, 'lost')
    else association.reroute(via)
  }

  #open(peerId: PeerId): void {
    const { links, life } = this.#options
    if (!this.#isUsed || this.#associations.has(peerId)) return
    const [via] = this.#routes.to(peerId)
    // Differs from the ids of this peer's other lives, and from those that the other peer chooses.
    const id = (life % 2 ** 20) * 2 ** 32 + 2 * ++this.#serial + Number(links.self < peerId)
    if (via !== undefined) this.#create(peerId, id, via)?.tell({ type: 'open' })
  }

  #create(peerId: PeerId, id: number, via: PeerId): Association | null {
    const { links, now } = this.#options
    if (peerId === links.self || this.#associations.size >= associationsMax) return null
    const association = new Association(
      peerId,
      id,
      via,
      now,
      (next, packet) => this.#routes.send(next, peerId, packet),
      links.linkTo,
    )
    this.#associations.set(peerId, association)
    return association
  }

  #receive(neighbour: PeerId, from: PeerId, packet: Packet): void {
    const known = this.#associations.get(from)
    const association = known?.id === packet.association ? known : null
    const { body } = packet
    if (body.type === 'reset') {
      // A neighbour that is no longer on the route cannot know of a loss.
      if (!association?.isOpen || (neighbour !== from && neighbour !== association.via)) return
      this.#end(association, body.reason)
      this.#open(from)
    } else if (!association) {
      if (body.type === 'open') this.#accept(neighbour, from, packet.association)
      else this.#routes.send(neighbour, from, resetOf(packet.association))
    } else if (body.type === 'open') association.tell({ type: 'ack' })
    else if (!association.move.defers(packet, association.expected)) this.#read(association, packet)
  }

  /** Reads a packet, and those that have overtaken it. */
  #read(association: Association, first: Packet): void {
    for (let packet: Packet | undefined = first; packet; packet = association.move.next(association.expected)) {
      if (association.receive(packet) && this.#handle(association, packet.body)) continue
      this.#reset(association, 'lost')
      if (association.isOpen) this.#open(association.peerId)
      return
    }
  }

  #accept(neighbour: PeerId, from: PeerId, id: number): void {
    const known = this.#associations.get(from)
    // If both peers open at once, the association of the lower id goes on.
    if (known && !known.isOpen && this.#options.links.self < from) {
      known.betterVia = neighbour
      known.hurry()
      return
    }
    // An odd id is that of the lower peer. The other peer's `open` may have taken a slower route, and be
    // outdated. If that peer has lost the association instead, it answers the probe with a reset.
    if (known && known.id % 2 === 1 && this.#options.links.self < from) {
      known.probe()
      return
    }
    if (known) this.#end(known, 'lost')
    const association = this.#create(from, id, neighbour)
    if (!association) return
    this.#opened(association)
    association.tell({ type: 'ack' })
  }

  #opened(association: Association): void {
    association.isOpen = true
    if (!this.#isUnresponsive) this.#announce(association)
  }

  #announce(association: Association): void {
    for (const [stream, name] of this.#listening) association.send({ type: 'listen', stream, name })
  }

  /** The associations that know what the page listens to. */
  #informed(): readonly Association[] {
    return this.#isUnresponsive ? [] : [...this.#associations.values()].filter(({ isOpen }) => isOpen)
  }

  /** False: no peer would send this. */
  #handle(association: Association, body: Body): boolean {
    const { peerId, streams } = association
    const { emit, now } = this.#options
    if (!association.isOpen) this.#opened(association)
    const stream = 'stream' in body ? streams.get(body.stream) : undefined
    let isAnswerDue = body.type === 'probe'
    if (body.type === 'listen') {
      if (stream || streams.size >= channelsMax) return false
      const added = new Stream(association, body.stream, ++this.#serial, body.name)
      streams.set(added.number, added)
      this.#streams.set(added.handle, added)
      emit({ type: 'stream', stream: added.handle, name: body.name, peerId })
      for (const delivery of this.#deliveries.values()) delivery.offer(added)
    } else if (body.type === 'piece') {
      const isWanted = this.#listening.has(body.stream) && !this.#isUnresponsive
      const message = isWanted ? this.#arrivals.add(association, body, now()) : 'unfinished'
      if (message === 'refused') return false
      if (message !== 'unfinished') emit({ type: 'message', listening: body.stream, from: peerId, body: message })
      isAnswerDue = message === 'unfinished' || body.data.length >= pieceMin
    } else if (body.type === 'cancel') this.#arrivals.cancel(association, body.stream)
    else if (body.type === 'taken') stream?.untaken.shift()?.settle(peerId, true)
    else if (body.type === 'unlisten' && stream) this.#endStream(stream, 'stopped')
    if (this.#mustWait(association)) this.#held.add(association)
    else association.acknowledge()
    if (isAnswerDue) association.tell({ type: 'ack' })
    association.fill()
    return true
  }

  #mustWait(sender: Association): boolean {
    return this.#arrivals.mustWait(sender) || sender.move.holds('received')
  }

  #release(): void {
    for (const association of this.#held) {
      if (this.#mustWait(association)) continue
      this.#held.delete(association)
      if (association.acknowledge()) association.tell({ type: 'ack' })
    }
    this.#surveys.advance(this.#options.now)
  }

  #send({ message, streams, body }: Extract<ChannelNotice, { type: 'send' }>): void {
    const sought = 'name' in streams ? streams : null
    const delivery = new Delivery(body, sought, (delivered, found) => {
      this.#deliveries.delete(message)
      this.#options.emit({ type: 'settled', message, delivered, found })
    })
    this.#deliveries.set(message, delivery)
    if ('name' in streams) for (const stream of this.#streams.values()) delivery.offer(stream)
    else for (const stream of streams.flatMap((handle) => this.#streams.get(handle) ?? [])) delivery.add(stream)
    if (!sought || this.#searches === 0) delivery.close()
  }

  #taken(): void {
    const arrival = this.#arrivals.read(this.#options.now())
    if (!arrival) return
    const { from, stream } = arrival
    if (this.#associations.get(from.peerId) === from && this.#listening.has(stream))
      from.send({ type: 'taken', stream })
    if (!this.#isUnresponsive || this.#arrivals.unreadSince !== null) return
    this.#isUnresponsive = false
    for (const association of this.#informed()) this.#announce(association)
  }

  /** Ends an association at both ends. */
  #reset(association: Association, reason: StreamEnd): void {
    association.tell({ type: 'reset', reason })
    this.#end(association, reason)
  }

  #end(association: Association, reason: StreamEnd): void {
    this.#associations.delete(association.peerId)
    this.#held.delete(association)
    this.#arrivals.forget(association)
    for (const stream of association.streams.values()) this.#endStream(stream, reason)
  }

  /** The page hears of the end before its messages settle, so that it sends no more to this stream. */
  #endStream(stream: Stream, reason: StreamEnd): void {
    this.#streams.delete(stream.handle)
    this.#options.emit({ type: 'ended', stream: stream.handle, reason })
    stream.association.remove(stream)
  }
}
