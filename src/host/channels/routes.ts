/**
 * The way of a packet: over a direct link, or through one common neighbour. Also passes on the
 * packets of two neighbours, and tells each of them when the link to the other one ends.
 */
import type { Link } from '../../network/link.js'
import type { PeerId } from '../../raft/entry.js'
import type { Packet } from '../wire/channel-packet.js'
import type { ChannelItem } from '../wire/frame.js'
import { inFlightMax } from './association.js'

/** Direct links to peers that support channels. */
export interface ChannelLinks {
  readonly self: PeerId
  /** The neighbours, and the peers to which these have links. */
  known(): readonly PeerId[]
  /** The peer is a neighbour, and was heard lately. */
  hears(peerId: PeerId): boolean
  /** The neighbours that have told of a link to that peer, the nearest first. */
  carriersTo(peerId: PeerId): readonly PeerId[]
  /** False: there is no such link. */
  send(to: PeerId, item: ChannelItem): boolean
  /** The link that `send` uses. */
  readonly linkTo?: (peerId: PeerId) => Link | undefined
  /** How many bytes wait on the link to that peer. */
  buffered(to: PeerId): number
}

/** Nothing is passed on to a link on which this many bytes wait: 16 full windows, a quarter of what ends the link. */
const passedOnMax = 16 * inFlightMax

export class Routes {
  readonly #links: ChannelLinks
  /** By target and sender: the association whose packet was passed on last. */
  readonly #passedOn = new Map<PeerId, Map<PeerId, number>>()

  constructor(links: ChannelLinks) {
    this.#links = links
  }

  /** The neighbours that lead to that peer, the best first: the peer itself if it is one. */
  to(peerId: PeerId): readonly PeerId[] {
    const links = this.#links
    const carriers = links.carriersTo(peerId).filter((carrier) => links.hears(carrier))
    return links.hears(peerId) ? [peerId, ...carriers] : carriers
  }

  send(via: PeerId, to: PeerId, packet: Packet): void {
    this.#links.send(via, { type: 'channel', from: null, to: via === to ? null : to, packet })
  }

  passOn(from: PeerId, to: PeerId, packet: Packet): void {
    const links = this.#links
    if (links.buffered(to) < passedOnMax && links.send(to, { type: 'channel', from, to: null, packet }))
      this.#passedOn.set(to, (this.#passedOn.get(to) ?? new Map()).set(from, packet.association))
    else if (packet.body.type !== 'reset') this.#refuse(from, to, packet.association)
  }

  /** A link to that neighbour is down. */
  parted(peerId: PeerId): void {
    for (const [from, association] of this.#passedOn.get(peerId) ?? []) this.#refuse(from, peerId, association)
    this.#passedOn.delete(peerId)
    for (const senders of this.#passedOn.values()) senders.delete(peerId)
  }

  #refuse(sender: PeerId, target: PeerId, association: number): void {
    this.#links.send(sender, { type: 'channel', from: target, to: null, packet: resetOf(association) })
  }
}

/** The answer to a packet that cannot be passed on, or whose association is unknown. */
export function resetOf(association: number): Packet {
  return { association, sent: 0, received: 0, body: { type: 'reset', reason: 'lost' } }
}
