/** The page's part of links through signaling servers (F4): it passes packets between sockets and worker. */
import type { RelayListener, SignalingClient } from '../../../signaling/client/client.js'
import type { RoutedPacket } from '../../../signaling/packet.js'
import type { LinksPort } from './network-platform.js'

/** When the worker opens a link through the server, as in `ServerRoutes`. */
interface Use {
  readonly isOnlyWay: boolean
  readonly isFirst: boolean
}

export class PageServerRelay implements RelayListener {
  readonly #port: LinksPort
  readonly #signaling: () => SignalingClient | null
  readonly #use: Use
  #wanted: readonly string[] = []
  /** What the worker was told last, as JSON. */
  #told = ''

  constructor(port: LinksPort, signaling: () => SignalingClient | null, use: Use) {
    this.#use = use
    this.#port = port
    this.#signaling = signaling
    port.onpacket = (packet) => signaling()?.relay(packet)
  }

  /** Sets the peers that the page dials. */
  want(peerIds: readonly string[]): void {
    this.#wanted = peerIds
    this.routesChanged()
  }

  routesChanged(): void {
    const routes = this.#signaling()?.routes
    if (!routes) return
    const text = JSON.stringify([this.#wanted, [...routes]])
    if (text === this.#told) return
    this.#told = text
    this.#port.relay({ comity: 'routes', routes: { wanted: this.#wanted, routes, ...this.#use } })
  }

  packet(packet: RoutedPacket): void {
    this.#port.relay({ comity: 'packet', packet })
  }

  /** Sends a goodbye that the worker has sealed (M1). Synchronous, so that it works in `pagehide`. */
  sendGoodbye(peerId: string, body: Uint8Array): void {
    const signaling = this.#signaling()
    for (const route of signaling?.routes.get(peerId) ?? []) signaling?.relay({ route, peerId, lane: 'goodbye', body })
  }
}
