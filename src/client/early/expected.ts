import type { Joining } from '../options.js'
import type { EarlyPeer } from './peer.js'

/** The early peers that no `join` has taken yet. */
export const earlyPeers: Set<EarlyPeer> = /* @__PURE__ */ new Set()

/** The early peer of that room and that user, if there is one. It is given out once. */
export function takeEarlyPeer({ keys, user }: Joining): EarlyPeer | undefined {
  const found = [...earlyPeers].find((early) => early.localName === keys?.localName && early.user === user)
  if (found) earlyPeers.delete(found)
  return found
}
