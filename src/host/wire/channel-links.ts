/** The direct links that carry the packets of channels. These belong to no history of the room, so strangers take part. */
import type { Link } from '../../network/link.js'
import type { PeerId } from '../../raft/entry.js'
import { type Connection, type Connections, isThroughPeer } from './connections.js'
import type { ChannelItem } from './frame.js'
import type { FrameOutbox } from './outbox.js'
import type { Peer } from './peer.js'

export class DirectChannelLinks {
  readonly #connections: Connections
  readonly #outbox: FrameOutbox

  constructor(connections: Connections, outbox: FrameOutbox) {
    this.#connections = connections
    this.#outbox = outbox
  }

  all(): readonly PeerId[] {
    return [...this.#connections].flatMap((one) => this.peerAt(one)?.peerId ?? [])
  }

  /** Strangers are not pinged, so for them a link is enough. */
  hears(peerId: PeerId): boolean {
    const connection = this.#to(peerId)
    return connection !== null && (connection.stranger !== null || this.#connections.isFresh(connection))
  }

  /** Sends at once, as the only item of a frame. False: there is no such link. */
  send(to: PeerId, item: ChannelItem): boolean {
    const connection = this.#to(to)
    const peer = connection && this.peerAt(connection)
    if (peer) this.#outbox.sendNow(connection, peer, 'bulk', [item])
    return peer !== null
  }

  linkTo(to: PeerId): Link | undefined {
    return this.#to(to)?.link
  }

  buffered(to: PeerId): number {
    return this.#to(to)?.link.buffered('bulk') ?? 0
  }

  /** The peer at the other end of a link, if the link may carry these packets. */
  peerAt(connection: Connection): Peer | null {
    return isThroughPeer(connection) ? null : (connection.peer ?? connection.stranger)
  }

  #to(peerId: PeerId): Connection | null {
    const best = this.#connections.best(peerId)
    if (best) return this.peerAt(best) ? best : null
    return [...this.#connections.to(peerId)].reverse().find((one) => this.peerAt(one)?.peerId === peerId) ?? null
  }
}
