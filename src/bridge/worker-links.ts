/**
 * The links of the hosts of one room in a worker: the page's own host, and those that carry on the logs of
 * closed and frozen tabs.
 */

import type { BeginRequest } from '../contract/protocol.js'
import type { BroadcastNetworkOptions } from '../network/broadcast-channel.js'
import { BroadcastNetwork } from '../network/broadcast-channel.js'
import type { Network } from '../network/link.js'
import { MemoryHub } from '../network/memory.js'
import { PeerRelayNetwork, patienceMs } from '../network/peer-relay.js'
import type { LateRelayCode } from '../network/peer-relay-code.js'
import type { Incarnation, PeerId } from '../raft/entry.js'
import { lifeOf } from '../shared/life.js'

type Means = Pick<BroadcastNetworkOptions, 'createChannel' | 'timers'>

export class WorkerLinks {
  /** Links the hosts of this worker with each other. */
  readonly #hub = new MemoryHub()
  readonly #broadcasts = new Set<BroadcastNetwork>()
  readonly #means: Means

  constructor(means: Means = {}) {
    this.#means = means
  }

  /**
   * The networks of a host: this worker, `others`, and the tabs of the browser unless `links` is
   * `webrtc`.
   */
  networksOf(
    room: string,
    peerId: PeerId,
    incarnation: Incarnation,
    links: BeginRequest['links'],
    others: readonly Network[] = [],
  ): Network[] {
    const networks = [this.#hub.join(peerId), ...others]
    if (links === 'webrtc') return networks
    const broadcast = new BroadcastNetwork({ ...this.#means, room, peerId, life: lifeOf(incarnation) })
    this.#broadcasts.add(broadcast)
    return [...networks, broadcast]
  }

  /** A tab of this browser was proven dead, so links to it have ended. */
  peerGone({ peerId, incarnation }: { readonly peerId: PeerId; readonly incarnation: Incarnation }): void {
    for (const broadcast of this.#broadcasts) broadcast.peerGone(peerId, lifeOf(incarnation))
  }
}

/** Links over other peers. `patience`: how long a direct link may take before they are used, ms. */
export function relaysOf(
  code: LateRelayCode,
  peerId: PeerId,
  incarnation: Incarnation,
  linkKey: Uint8Array | null,
  patience: number = patienceMs,
): PeerRelayNetwork {
  return new PeerRelayNetwork({
    code,
    peerId,
    incarnation,
    linkKey,
    patience,
    secret: crypto.getRandomValues(new Uint8Array(32)),
  })
}
