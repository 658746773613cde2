/**
 * The links of a host, as its variables, presence and channels use them. Their messages need no turn, so
 * they do not wake an idle room.
 */
import type { ChannelLinks } from './channels/routes.js'
import type { HostParts } from './parts.js'
import type { PresenceLinks } from './presence/presence.js'
import type { Neighbours } from './variables/variables.js'

export function neighboursForVariables({ options, peers, relay, shutdown }: HostParts): Neighbours {
  return {
    self: options.self.peerId,
    all: () => (shutdown.isStopped ? [] : peers.replicas.all()),
    hears: (peerId) => peers.replicas.hears(peerId),
    send: (to, lane, body) => peers.replicas.send(to, lane, body),
    buffered: (to) => peers.buffered(to, 'control') + peers.buffered(to, 'bulk'),
    isReceiving: () => peers.replicas.missingBytes() > 0,
    isLinked: (peerId, other) => relay.isLinkedTo(peerId, other),
  }
}

export function linksForPresence({ options, peers, relay, shutdown }: HostParts): PresenceLinks {
  return {
    self: options.self.peerId,
    all: () => (shutdown.isStopped ? [] : peers.replicas.all()),
    hears: (peerId) => peers.replicas.hears(peerId),
    send: (to, body) => peers.replicas.send(to, 'control', body),
    buffered: (to) => peers.buffered(to, 'control'),
    isLinked: (peerId, other) => relay.isLinkedTo(peerId, other),
  }
}

export function linksForChannels({ options, peers, relay }: HostParts): ChannelLinks {
  return {
    self: options.self.peerId,
    known: () => [...peers.channels.all(), ...relay.linkedWithNeighbours],
    hears: (peerId) => peers.channels.hears(peerId),
    carriersTo: (peerId) => relay.routesTo(peerId),
    send: (to, item) => peers.channels.send(to, item),
    buffered: (to) => peers.channels.buffered(to),
  }
}
