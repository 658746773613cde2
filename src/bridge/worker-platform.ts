/** The storage, locks, clock and links of a real worker, for its `TabPeer`. */
import { Host } from '../host/host.js'
import { productAbilities } from '../host/wire/abilities.js'
import type { Network } from '../network/link.js'
import { patienceMs, residentPatienceMs } from '../network/peer-relay.js'
import { afterQueued } from '../shared/after-queued.js'
import { systemClock } from '../shared/system-clock.js'
import { randomText } from '../storage/identities.js'
import { IndexedDbVariables } from '../storage/indexeddb-variables.js'
import { MemoryVariables } from '../storage/memory-variables.js'
import { OpeningVariables } from '../storage/opening-variables.js'
import type { TabPlatform } from '../tabs/platform.js'
import { claim } from './worker-claim.js'
import { relaysOf, WorkerLinks } from './worker-links.js'
import { BrowserLocks } from './worker-locks.js'
import type { WorkerServerRelay } from './worker-server-relay.js'

/** `channels` are the page's data channels. Only the page's own host uses them, and `serverRelay`. */
export function workerPlatform(
  post: TabPlatform['post'],
  channels: Network,
  serverRelay: WorkerServerRelay,
): TabPlatform {
  const locks = new BrowserLocks()
  const links = new WorkerLinks()
  return {
    locks,
    clock: systemClock,
    claim: (request) => claim(request, locks),
    openVariables: (room, storage) =>
      storage === 'indexeddb' ? new OpeningVariables(IndexedDbVariables.open(room)) : new MemoryVariables(),
    createHost: (wiring, room, { links: kind, linkKey }) => {
      const { peerId, incarnation, resident } = wiring.self
      return new Host({
        ...wiring,
        clock: systemClock,
        soon: afterQueued,
        networks: links.networksOf(room, peerId, incarnation, kind, resident ? [] : [channels]),
        relays: relaysOf(peerId, incarnation, linkKey, resident ? residentPatienceMs : patienceMs),
        ...(!resident && { fallback: serverRelay.open(peerId, incarnation, linkKey) }),
        seed: crypto.getRandomValues(new Uint32Array(1))[0] ?? 1,
        randomText,
      })
    },
    peerGone: (life) => links.peerGone(life),
    machineVersion: () => productAbilities.canApply,
    randomText,
    post,
    report: (error) => reportError(error),
  }
}
