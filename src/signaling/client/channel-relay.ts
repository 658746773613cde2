/** The routes through one signaling server: which peers it relays to, and the packets of each. */

import { type RoutedPacket, readPacket } from '../packet.js'
import type { SignalingPeer } from '../protocol.js'
import { pingMs, relayPauseMs } from './dial-times.js'
import type { ChannelPlatform } from './platform.js'

export interface RelayListener {
  /** Called before the first packet of a new route, and when a route may have lost a packet. */
  routesChanged(): void
  packet(packet: RoutedPacket): void
}

export class ChannelRelay {
  readonly #url: string
  readonly #platform: ChannelPlatform
  readonly #listener: RelayListener
  readonly #routes = new Map<string, string>()
  #count = 0
  #heardAt = Number.NEGATIVE_INFINITY
  /** Set during a pause, and only then. */
  #cancelPause: (() => void) | null = null

  constructor(url: string, platform: ChannelPlatform, listener: RelayListener) {
    this.#url = url
    this.#platform = platform
    this.#listener = listener
  }

  /** Whether a packet has arrived lately. */
  get isInUse(): boolean {
    return this.#platform.now() - this.#heardAt < pingMs
  }

  routeTo(peerId: string): string | undefined {
    return this.#cancelPause ? undefined : this.#routes.get(peerId)
  }

  /** These peers, or this page, have a new socket. Each gets a new route. */
  entered(peers: readonly SignalingPeer[]): void {
    for (const { peerId, relays } of peers) {
      if (relays) this.#routes.set(peerId, `${this.#url} ${++this.#count}`)
      else this.#routes.delete(peerId)
    }
    this.#listener.routesChanged()
  }

  left(peerIds: readonly string[]): void {
    for (const peerId of peerIds) this.#routes.delete(peerId)
    this.#listener.routesChanged()
  }

  /** Ignores bytes that are no packet of a known route. */
  receive(frame: ArrayBuffer): void {
    const packet = readPacket(new Uint8Array(frame))
    const route = packet && this.routeTo(packet.peerId)
    if (!route) return
    this.#heardAt = this.#platform.now()
    this.#listener.packet({ ...packet, route })
  }

  /** Offers no route for `relayPauseMs`. */
  pause(): void {
    this.#cancelPause ??= this.#platform.setTimer(() => {
      this.#cancelPause = null
      this.#listener.routesChanged()
    }, relayPauseMs)
  }

  close(): void {
    this.#cancelPause?.()
  }
}
