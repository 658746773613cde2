/** The relay of a signaling server in virtual time, with the product's links at both ends. */
import type { ServerPacket } from '../../src/network/carried.js'
import { relayCode } from '../../src/network/peer-relay-code.js'
import { ServerRelayNetwork } from '../../src/network/server-relay.js'
import { Late } from '../../src/shared/late.js'
import type { Surgery } from '../../src/simulation/doubles/stage.js'
import type { Thread } from '../../src/simulation/doubles/thread.js'

interface Socket {
  readonly network: ServerRelayNetwork
  readonly thread: Thread
  readonly isFirst: boolean
}

export class RelayServer {
  /** The option of the pages that are opened from now on. */
  relayFirst = true
  /** The bytes of all bodies that the server has passed on. */
  bytes = 0
  packets = 0
  /** Whether the first peer wants a link to the second. */
  isDialed: (from: string, to: string) => boolean = () => true
  readonly #delay: number
  readonly #sockets = new Map<string, Socket>()
  #isUp = true

  /** `delay`: from one page through the server to another, ms. */
  constructor(delay: number) {
    this.#delay = delay
  }

  /** For the `surgery` of a story. */
  readonly fallback: NonNullable<Surgery['fallback']> = ({ peerId, incarnation }, thread, linkKey) => {
    const network = new ServerRelayNetwork({
      ...{ code: Late.of(relayCode), peerId, incarnation, linkKey, secret: Buffer.alloc(32, peerId) },
      now: () => thread.clock.now().monotonic,
      send: (packet) => this.#pass(peerId, packet),
    })
    this.#sockets.set(peerId, { network, thread, isFirst: this.relayFirst })
    this.#tellRoutes()
    return network
  }

  /** Loses the packets that are on their way. If `isNoticed`, the pages see their sockets close. */
  stop(isNoticed: boolean): void {
    this.#isUp = false
    if (isNoticed) this.#tellRoutes()
  }

  #pass(from: string, packet: ServerPacket): void {
    const to = this.#sockets.get(packet.peerId)
    to?.thread.post(this.#delay, 'relayed packet', () => {
      if (!this.#isUp) return
      this.packets += 1
      this.bytes += packet.body.length
      to.network.receive({ ...packet, peerId: from })
    })
  }

  #tellRoutes(): void {
    for (const [peerId, { network, thread, isFirst }] of this.#sockets) {
      const wanted = [...this.#sockets.keys()].filter((other) => other !== peerId && this.isDialed(peerId, other))
      const routes = new Map(wanted.map((other) => [other, this.#isUp ? ['server'] : []]))
      thread.post(0, 'routes', () => network.setRoutes({ wanted, routes, isFirst }))
    }
  }
}
