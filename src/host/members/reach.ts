import type { Carrier, Reach } from '../../network/carried.js'
import type { Link } from '../../network/link.js'
import type { PeerId } from '../../raft/entry.js'

interface OwnLinks {
  linksTo(peerId: PeerId): readonly { readonly link: Pick<Link, 'kind'>; readonly isSilent: boolean }[]
}

/** How this host would reach a peer without its links through signaling servers (F4). */
export function reachOf(peerId: PeerId, peers: OwnLinks, relay: Pick<Carrier, 'routesTo'>): Reach {
  const own = directReachOf(peerId, peers)
  if (own === 'direct' || !relay.routesTo(peerId).some((via) => directReachOf(via, peers) === 'direct')) return own
  return peers.linksTo(peerId).some(({ link, isSilent }) => link.kind === 'peer-relay' && !isSilent)
    ? 'relayed'
    : 'routed'
}

function directReachOf(peerId: PeerId, peers: OwnLinks): Reach {
  const links = peers.linksTo(peerId).filter(({ link }) => link.kind !== 'peer-relay' && link.kind !== 'server-relay')
  if (links.length === 0) return 'none'
  return links.every(({ isSilent }) => isSilent) ? 'silent' : 'direct'
}
