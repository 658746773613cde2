/** What a host sends: queues items during a turn, and packs them into frames. */
import type { Lane } from '../../network/link.js'
import type { Incarnation, PeerId } from '../../raft/entry.js'
import type { Connection, Connections } from './connections.js'
import { contentBytes, type Flow, flowOf, flows, laneOf } from './flows.js'
import { emptyHeadCache, encodeFrame, type Frame, type Item } from './frame.js'
import { greetingVersion, type Standing } from './greeting.js'
import type { Handshake } from './handshake.js'
import { PartSender, partBytesMin } from './part-sender.js'
import type { Peer, Self } from './peer.js'
import { dialectOf, type Protocol } from './versions.js'

/** Links within one browser have no line that could fill up. */
function hasWindow({ link }: Connection): boolean {
  return link.kind !== 'broadcast' && link.kind !== 'memory'
}

/** A large item ends its frame, so that the receiver handles and answers it while the next one travels. */
function* groupsOf(items: readonly Item[]): Generator<readonly Item[]> {
  let start = 0
  for (const [i, item] of items.entries()) {
    if (i < items.length - 1 && contentBytes(item) <= partBytesMin) continue
    yield items.slice(start, i + 1)
    start = i + 1
  }
}

export class FrameOutbox {
  readonly #self: Self
  readonly #protocol: Protocol
  readonly #connections: Connections
  readonly #handshake: Handshake
  readonly #queue = new Map<PeerId, Record<Lane, Item[]>>()
  readonly #clock: () => number
  #largeFrames = 0
  #shortened = 0
  framesSent = 0
  bytesSent = 0

  constructor(self: Self, protocol: Protocol, connections: Connections, handshake: Handshake, clock: () => number) {
    this.#clock = clock
    this.#self = self
    this.#protocol = protocol
    this.#connections = connections
    this.#handshake = handshake
  }

  /** Queues an item until `flush`. It is lost if there is no link to the peer by then. */
  add(to: PeerId, item: Item, lane: Lane): void {
    let items = this.#queue.get(to)
    if (!items) {
      items = { control: [], bulk: [] }
      this.#queue.set(to, items)
    }
    items[lane].push(item)
  }

  /** Drops what is queued for that peer. */
  drop(to: PeerId): void {
    this.#queue.delete(to)
  }

  /** Sends the queued items, as one frame for each peer and lane. */
  flush(): void {
    for (const { sender } of this.#connections) sender?.askIfSilent()
    // A frame for a relayed link becomes a new item for the peer that relays it (F4).
    while (this.#queue.size > 0) {
      const queue = [...this.#queue]
      this.#queue.clear()
      for (const [to, items] of queue) {
        const connection = this.#connections.best(to)
        for (const lane of ['control', 'bulk'] as const) {
          if (items[lane].length === 0) continue
          if (connection?.peer) this.sendNow(connection, connection.peer, lane, this.#shorten(connection, items[lane]))
        }
      }
    }
  }

  #shorten({ changes }: Connection, items: readonly Item[]): readonly Item[] {
    return items.map((item) => changes.shorten(item, () => ++this.#shortened))
  }

  /**
   * Sends a frame at once, but large content as the link's window allows. Leaves out items that the
   * link's protocol version does not have.
   */
  sendNow(connection: Connection, peer: Peer, lane: Lane, items: readonly Item[]): void {
    const dialect = dialectOf(this.#protocol, connection.version)
    let known = items.every((item) => dialect?.knows(item)) ? items : items.filter((item) => dialect?.knows(item))
    if (hasWindow(connection)) for (const flow of flows) known = this.#divert(connection, peer, lane, flow, known)
    if (known.length === 0) return
    this.#transmit(connection, lane, this.#frame(connection.version, peer.peerId, peer.incarnation, known))
  }

  /** Sends the items of that flow in parts, if they are large or earlier ones wait. Returns the remaining items. */
  #divert(connection: Connection, peer: Peer, lane: Lane, flow: Flow, items: readonly Item[]): readonly Item[] {
    if (lane !== laneOf(flow)) return items
    const own = items.filter((item) => flowOf(item, lane) === flow)
    if (own.length === 0) return items
    const isLarge = own.reduce((sum, item) => sum + contentBytes(item), 0) > partBytesMin
    if (!isLarge && !connection.sender?.unsent(flow)) return items
    for (const group of groupsOf(own)) {
      const frame = this.#frame(connection.version, peer.peerId, peer.incarnation, group)
      this.#senderOf(connection).add(flow, ++this.#largeFrames, encodeFrame(frame, connection.sentHead, this.#protocol))
    }
    return items.filter((item) => flowOf(item, lane) !== flow)
  }

  #senderOf(connection: Connection): PartSender {
    connection.sender ??= new PartSender(this.#clock, (part) => {
      const peer = connection.peer ?? connection.stranger
      if (peer) this.sendNow(connection, peer, laneOf(part.flow), [part])
    })
    return connection.sender
  }

  /** F6: waiting variables leave the server's link for this direct one. Raft and sessions repeat their data by themselves. */
  moveTo(direct: Connection): void {
    for (const { link, sender } of this.#connections.to(direct.link.peerId))
      if (link.kind === 'server-relay') sender?.moveTo(this.#senderOf(direct), 'variables')
  }

  greet(connection: Connection, standing?: Standing): void {
    const to = connection.link.peerId
    const toIncarnation = (connection.peer ?? connection.stranger)?.incarnation ?? null
    const hello = { ...this.#handshake.hello(), knownLife: connection.knownLife ?? null, standing }
    const frame = this.#frame(greetingVersion, to, toIncarnation, [hello])
    this.#transmit(connection, 'control', connection.isOutdated ? { ...frame, lineage: null } : frame)
  }

  /** A frame as the present link to that peer would carry it, for the page's testament (M1). */
  frameFor(peer: Peer, items: readonly Item[]): Uint8Array {
    const version = this.#connections.best(peer.peerId)?.version ?? this.#handshake.speaks.newest
    const known = items.filter((item) => dialectOf(this.#protocol, version)?.knows(item))
    const frame = this.#frame(version, peer.peerId, peer.incarnation, known)
    return encodeFrame(frame, emptyHeadCache(), this.#protocol).slice()
  }

  #transmit({ link, sentHead }: Connection, lane: Lane, frame: Frame): void {
    const data = encodeFrame(frame, sentHead, this.#protocol)
    this.framesSent += 1
    this.bytesSent += data.byteLength
    link.send(lane, data)
  }

  #frame(version: number, to: PeerId, toIncarnation: Incarnation | null, items: readonly Item[]): Frame {
    const { peerId, incarnation } = this.#self
    const { lineage } = this.#handshake
    return { version, lineage, from: peerId, fromIncarnation: incarnation, to, toIncarnation, items }
  }
}
