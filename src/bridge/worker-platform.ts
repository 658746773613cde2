/** The storage, locks, clock and links of one life in a real worker, for its `TabPeer`. */
import { Host } from '../host/host.js'
import type { LateCode } from '../host/late-code.js'
import { foundingVersion, productAbilities } from '../host/wire/abilities.js'
import type { Network } from '../network/link.js'
import { patienceMs, residentPatienceMs } from '../network/peer-relay.js'
import { randomText } from '../storage/identities.js'
import type { TabPlatform } from '../tabs/platform.js'
import { claim } from './worker-claim.js'
import { workerCode } from './worker-code.js'
import { relaysOf, WorkerLinks } from './worker-links.js'
import type { LifeScope } from './worker-scope.js'
import type { WorkerServerRelay } from './worker-server-relay.js'

/** `channels` are the page's data channels. Only the page's own host uses them, and `serverRelay`. */
export function workerPlatform(
  scope: LifeScope,
  post: TabPlatform['post'],
  channels: Network,
  serverRelay: WorkerServerRelay,
): TabPlatform {
  const { locks, clock, signal } = scope
  const links = new WorkerLinks({ createChannel: (name) => scope.openChannel(name), timers: clock })
  const late = workerCode.map(
    (code) => code,
    (arrival) => scope.run(arrival),
  )
  const hosts = new Set<Host>()
  scope.atEnd(() => {
    for (const host of hosts) host.kill()
  })
  return {
    locks,
    clock,
    claim: (request) => claim(request, scope),
    variables: late.map(({ Variables, openVariables }) => ({
      Variables,
      openVariables: (room, storage) => openVariables(room, storage, signal),
    })),
    createHost: (wiring, room, { links: kind, linkKey }) => {
      signal.throwIfAborted()
      const { peerId, incarnation, resident } = wiring.self
      // A newcomer gets frames for the late code at once, and its line is idle while the links come up.
      if (!wiring.stored.lineage) late.need(() => {})
      const host: Host = new Host({
        ...wiring,
        listener: {
          ...wiring.listener,
          stopped: (failure) => {
            hosts.delete(host)
            wiring.listener?.stopped?.(failure)
          },
        },
        clock,
        late: late.map((code): LateCode => code),
        soon: (run) => scope.soon(run),
        networks: links.networksOf(room, peerId, incarnation, kind, resident ? [] : [channels]),
        relays: relaysOf(workerCode, peerId, incarnation, linkKey, resident ? residentPatienceMs : patienceMs),
        ...(!resident && { fallback: serverRelay.open(workerCode, peerId, incarnation, linkKey) }),
        seed: crypto.getRandomValues(new Uint32Array(1))[0] ?? 1,
        randomText,
      })
      hosts.add(host)
      return host
    },
    peerGone: (life) => links.peerGone(life),
    machineVersion: () => foundingVersion(productAbilities),
    randomText,
    post,
    report: (error) => {
      if (!signal.aborted) reportError(error)
    },
  }
}
