/** Connects the page's signaling sockets with the network of its host, which starts later. */

import type { ServerRelayMessage, WorkerMessage } from '../contract/protocol.js'
import type { ServerPacket, ServerRoutes } from '../network/carried.js'
import type { LateRelayCode } from '../network/peer-relay-code.js'
import { ServerRelayNetwork } from '../network/server-relay.js'
import type { Incarnation, PeerId } from '../raft/entry.js'

export class WorkerServerRelay {
  readonly #post: (message: WorkerMessage) => void
  readonly #isOnlyWay: boolean
  /** The last packet of each peer from before `open`. A peer repeats its request for a link only after 3 s. */
  readonly #early = new Map<string, ServerPacket>()
  #routes: ServerRoutes | null = null
  #network: ServerRelayNetwork | null = null

  /** `isOnlyWay`: the peer has no WebRTC. */
  constructor(post: (message: WorkerMessage) => void, isOnlyWay = false) {
    this.#isOnlyWay = isOnlyWay
    this.#post = post
  }

  /** The network of the page's own host. */
  open(code: LateRelayCode, peerId: PeerId, incarnation: Incarnation, linkKey: Uint8Array | null): ServerRelayNetwork {
    this.#network = new ServerRelayNetwork({
      code,
      peerId,
      incarnation,
      linkKey,
      isOnlyWay: this.#isOnlyWay,
      secret: crypto.getRandomValues(new Uint8Array(32)),
      now: () => performance.now(),
      send: (packet) => this.#post({ comity: 'packet', packet }),
    })
    if (this.#routes) this.#network.setRoutes(this.#routes)
    for (const packet of this.#early.values()) this.#network.receive(packet)
    this.#early.clear()
    return this.#network
  }

  receive(message: ServerRelayMessage): void {
    if (message.comity === 'routes') {
      this.#routes = message.routes
      this.#network?.setRoutes(message.routes)
    } else if (this.#network) this.#network.receive(message.packet)
    else this.#early.set(message.packet.peerId, message.packet)
  }
}
