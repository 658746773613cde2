/**
 * The links of a host, as its variables, presence and channels use them. Their messages need no turn, so
 * they do not wake an idle room.
 */
import type { ChannelLinks } from './channels/routes.js'
import type { Relay } from './members/relay.js'
import type { HostOptions } from './options.js'
import type { PresenceLinks } from './presence/presence.js'
import type { Neighbours } from './variables/variables.js'
import type { Peers } from './wire/peers.js'

export interface NeighbourParts {
  readonly options: Pick<HostOptions, 'self'>
  readonly peers: Pick<Peers, 'buffered' | 'channels' | 'replicas'>
  readonly relay: Pick<Relay, 'isLinkedTo' | 'linkedWithNeighbours' | 'routesTo'>
  /** True once the host has ended. */
  readonly isStopped: () => boolean
}

export function neighboursForVariables({ options, peers, relay, isStopped }: NeighbourParts): Neighbours {
  return {
    self: options.self.peerId,
    all: () => (isStopped() ? [] : peers.replicas.all()),
    hears: (peerId) => peers.replicas.hears(peerId),
    send: (to, lane, body) => peers.replicas.send(to, lane, body),
    buffered: (to) => peers.buffered(to, 'control') + peers.buffered(to, 'bulk'),
    isReceiving: () => peers.replicas.missingBytes() > 0,
    isLinked: (peerId, other) => relay.isLinkedTo(peerId, other),
  }
}

export function linksForPresence({ options, peers, relay, isStopped }: NeighbourParts): PresenceLinks {
  return {
    self: options.self.peerId,
    all: () => (isStopped() ? [] : peers.replicas.all()),
    hears: (peerId) => peers.replicas.hears(peerId),
    send: (to, body) => peers.replicas.send(to, 'control', body),
    buffered: (to) => peers.buffered(to, 'control'),
    isLinked: (peerId, other) => relay.isLinkedTo(peerId, other),
  }
}

export function linksForChannels({ options, peers, relay }: NeighbourParts): ChannelLinks {
  return {
    self: options.self.peerId,
    known: () => [...peers.channels.all(), ...relay.linkedWithNeighbours],
    hears: (peerId) => peers.channels.hears(peerId),
    carriersTo: (peerId) => relay.routesTo(peerId),
    send: (to, item) => peers.channels.send(to, item),
    linkTo: (to) => peers.channels.linkTo(to),
    buffered: (to) => peers.channels.buffered(to),
  }
}
