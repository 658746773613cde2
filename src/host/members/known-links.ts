import type { PeerId } from '../../raft/entry.js'
import { hashOf } from '../../replica/replica.js'

/** What a peer knows of links: its own, and those that its neighbours have told it of. */
export interface KnownLinks {
  readonly self: PeerId
  /** The peers that this peer has a link to. */
  all(): readonly PeerId[]
  /** Whether `peerId` has told of a link to `other`. */
  isLinked(peerId: PeerId, other: PeerId): boolean
}

/**
 * Returns whether this peer passes on messages from `from` to a peer. If these two have no link, one of
 * the peers that are linked with both does it. Ask the same function for all peers: it reads the links once.
 */
export function carriesFrom(links: KnownLinks, from: PeerId): (to: PeerId) => boolean {
  let common: readonly PeerId[] | undefined
  return (to) => {
    if (to === from || links.isLinked(from, to)) return false
    common ??= links.all().filter((one) => links.isLinked(from, one))
    const own = hashOf(`${links.self}>${to}`)
    return common.every((one) => !links.isLinked(one, to) || own <= hashOf(`${one}>${to}`))
  }
}
