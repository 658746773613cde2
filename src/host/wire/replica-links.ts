/**
 * The links that carry variables and presence. Both belong to no history of the room, so strangers
 * take part. The node of a dead tab has no page, so it does not.
 */
import type { Lane } from '../../network/link.js'
import type { PeerId } from '../../raft/entry.js'
import { type Connection, type Connections, isThroughPeer } from './connections.js'
import type { FrameOutbox } from './outbox.js'
import type { Peer, Self } from './peer.js'

/** A message whose parts stop for this long, ms, is not waited for. SCTP repairs several losses in a row in less. */
const stalledAfter = 5_000

export class ReplicaLinks {
  readonly #self: Self
  readonly #connections: Connections
  readonly #outbox: FrameOutbox
  readonly #now: () => number

  constructor(self: Self, connections: Connections, outbox: FrameOutbox, now: () => number) {
    this.#now = now
    this.#self = self
    this.#connections = connections
    this.#outbox = outbox
  }

  /** The peers with a direct link and a page. */
  all(): readonly PeerId[] {
    if (this.#self.resident) return []
    return [...new Set([...this.#connections].flatMap((one) => this.peerAt(one)?.peerId ?? []))]
  }

  /**
   * True if such a peer was heard lately. Strangers are not pinged, so for them a link is enough.
   */
  hears(peerId: PeerId): boolean {
    for (const connection of this.#connections.to(peerId)) {
      const isHeard = connection.stranger !== null || this.#connections.isFresh(connection)
      if (isHeard && this.peerAt(connection)?.peerId === peerId) return true
    }
    return false
  }

  /** The bytes still to come of the large messages that are arriving. */
  missingBytes(): number {
    let bytes = 0
    for (const { link, receiver } of this.#connections) {
      const isGivenUp = link.isStopgap && this.#to(link.peerId)?.link !== link
      if (!isGivenUp && this.#now() - receiver.movedAt('variables') < stalledAfter)
        bytes += receiver.missing('variables')
    }
    return bytes
  }

  /** Sends at once, as the only item of a frame. */
  send(to: PeerId, lane: Lane, body: Uint8Array): void {
    const connection = this.#to(to)
    const peer = connection && this.peerAt(connection)
    if (peer) this.#outbox.sendNow(connection, peer, lane, [{ type: 'replica', body }])
  }

  /** The link of the log if it may carry these messages, or else the newest one that may. */
  #to(peerId: PeerId): Connection | null | undefined {
    return [...this.#connections.to(peerId), this.#connections.best(peerId)]
      .reverse()
      .find((one) => one && this.peerAt(one)?.peerId === peerId)
  }

  /** The peer at the other end of a link, if the link may carry these messages. */
  peerAt(connection: Connection): Peer | null {
    const peer = connection.peer ?? connection.stranger
    return !peer || peer.resident || isThroughPeer(connection) ? null : peer
  }
}
