/**
 * Links through a signaling server, for peers that neither a direct link nor a third peer reaches
 * (F4). The page has the sockets and passes bodies on. Keys, numbers, windows and the return to a
 * direct link are those of `peer-relay.ts`. This file decides when such a link is opened, which is at
 * once with `relayFirst` (F6).
 */
import type { FallbackNetwork, Reach, ServerPacket, ServerRoutes } from './carried.js'
import type { LinkListener } from './link.js'
import { type Medium, openWithinMs, PeerRelayNetwork, type PeerRelayOptions, patienceMs } from './peer-relay.js'

/** How long a direct link may take before the server is used, ms: ten round trips of a slow line. */
export const serverPatienceMs = 3_000

/** How long a peer has to be missing before a link is opened, ms. */
const patienceOf: Readonly<Record<Exclude<Reach, 'direct' | 'relayed'>, number>> = {
  none: serverPatienceMs,
  // The third peer gets one attempt.
  routed: serverPatienceMs + patienceMs + openWithinMs,
  // The silence has lasted longer than the patience already.
  silent: 0,
}

const throughServer: Medium = {
  kind: 'server-relay',
  // Both lanes share one TCP stream, so a heartbeat may wait behind a window: 260 ms at 2 Mbit/s.
  windowBytes: 64 * 1024,
  // An answer passes the main threads of two pages, and the lines of both, twice.
  openWithinMs: 3_000,
  isReliable: true,
}

/** `secret` must not be that of another network, since both would draw the same nonces. */
export interface ServerRelayOptions
  extends Pick<PeerRelayOptions, 'code' | 'peerId' | 'incarnation' | 'secret' | 'linkKey'> {
  /** A monotonic clock, ms. */
  readonly now: () => number
  readonly send: (packet: ServerPacket) => void
  /** True for a peer without WebRTC, which has no direct link to wait for. */
  readonly isOnlyWay?: boolean
}

export class ServerRelayNetwork implements FallbackNetwork {
  onwanted?: () => void
  readonly #links: PeerRelayNetwork
  readonly #now: () => number
  readonly #isOnlyWay: boolean
  #known: ServerRoutes = { wanted: [], routes: new Map() }
  #reachOf: (peerId: string) => Reach = () => 'none'
  /** Since when each wanted peer has had no link of another network, ms. */
  #missingSince = new Map<string, number>()
  /** The peers whose patience is over. */
  readonly #due = new Set<string>()
  /** With `isFirst`: the peers whose direct link is up or still expected. */
  readonly #stopgaps = new Set<string>()
  #isListening = false

  constructor({ now, send, isOnlyWay = false, ...identity }: ServerRelayOptions) {
    this.#isOnlyWay = isOnlyWay
    this.#now = now
    this.#links = new PeerRelayNetwork({
      ...identity,
      medium: { ...throughServer, stopgaps: this.#stopgaps },
      patience: 0,
    })
    this.#links.carry({
      get now(): number {
        return now()
      },
      send: (route, peerId, lane, body) => send({ route, peerId, lane, body }),
      routesTo: (peerId) => this.#known.routes.get(peerId) ?? [],
      isLinked: (peerId) => !this.#due.has(peerId) || this.#links.has(peerId),
      isDirect: (peerId) => this.#reachOf(peerId) === 'direct',
      wanted: () => this.#known.wanted,
    })
  }

  get wanted(): readonly string[] {
    return this.#known.wanted
  }

  listen(listener: LinkListener): void {
    this.#links.listen(listener)
    this.#isListening = true
    this.#hurry()
  }

  close(): void {
    this.#links.close()
  }

  /** A link whose route is gone is `lost`: the server's word is never a goodbye. */
  setRoutes(known: ServerRoutes): void {
    const { wanted } = this.#known
    this.#known = known
    this.#links.routesChanged()
    this.#hurry()
    if (this.#isListening && known.wanted.some((peerId) => !wanted.includes(peerId))) this.onwanted?.()
  }

  /** The next tick of an idle room may be a second away. */
  #hurry(): void {
    if (this.#isListening && this.#known.isFirst) this.tick(this.#reachOf)
  }

  /** The body may contain anything. */
  receive({ route, peerId, lane, body }: ServerPacket): void {
    this.#links.receive(route, peerId, lane, body)
  }

  tick(reachOf: (peerId: string) => Reach): void {
    const now = this.#now()
    const before = this.#missingSince
    this.#reachOf = reachOf
    this.#missingSince = new Map()
    this.#due.clear()
    this.#stopgaps.clear()
    const isOnlyWay = this.#isOnlyWay || this.#known.isOnlyWay
    for (const peerId of this.#known.wanted) {
      const reach = reachOf(peerId)
      const since = before.get(peerId) ?? now
      const isEarly = this.#known.isFirst && !isOnlyWay && reach !== 'silent' && now - since < serverPatienceMs
      if (isEarly && reach !== 'relayed') this.#stopgaps.add(peerId)
      if (reach === 'direct' || reach === 'relayed') continue
      this.#missingSince.set(peerId, since)
      if (isOnlyWay || isEarly || now - since >= patienceOf[reach]) this.#due.add(peerId)
    }
    this.#links.tick()
  }
}
