/**
 * The contract between a network whose links are carried by other links, and the host, which has
 * those links.
 */
import type { Lane, Network, SealedLane } from './link.js'

/** What the host provides to such a network. */
export interface Carrier {
  /** The time of the present turn on a monotonic clock, ms. */
  readonly now: number
  /** Sends `body` over the link to `via`, which passes it on to `to`, once. It may be lost. */
  send(via: string, to: string, lane: Lane, body: Uint8Array): void
  /**
   * The peers that are linked with this host and say that they are linked with `peerId`. The best
   * route comes first.
   */
  routesTo(peerId: string): readonly string[]
  /** Whether this host has a link of any kind to this peer, and has heard from the peer lately. */
  isLinked(peerId: string): boolean
  /** The same, for links that no other peer carries. */
  isDirect(peerId: string): boolean
  /** The peers with which this host should be linked. */
  wanted(): readonly string[]
}

export interface CarriedNetwork extends Network {
  /** Called once, before `listen`. */
  carry(carrier: Carrier): void
  /** Called about every 100 ms. */
  tick(): void
  /** Called when the links of other peers have changed. Links whose route is gone are lost. */
  routesChanged(): void
  /**
   * A body that `via` passed on, and that it says is from `from`. The body may contain anything.
   */
  receive(via: string, from: string, lane: Lane, body: Uint8Array): void
}

/**
 * How a host reaches a peer without a signaling server. `relayed`: through a third peer. `routed`:
 * a third peer could relay, and does not yet. `silent`: its direct link has brought nothing lately.
 */
export type Reach = 'direct' | 'relayed' | 'routed' | 'silent' | 'none'

/** A network for the peers that a host reaches in no other way. */
export interface FallbackNetwork extends Network {
  /** Called with the host's housekeeping. */
  tick(reachOf: (peerId: string) => Reach): void
  /** The peers that the page dials. */
  readonly wanted: readonly string[]
  /** Called when the page dials a further peer. */
  onwanted?: () => void
}

/** What a page knows of the ways through its signaling servers. */
export interface ServerRoutes {
  /** The peers that the page dials. */
  readonly wanted: readonly string[]
  /**
   * The routes to each peer. A route names one socket of this page together with one of that peer,
   * so it loses no body while it is listed.
   */
  readonly routes: ReadonlyMap<string, readonly string[]>
  /** True if the page has no WebRTC, so that there is no direct link to wait for. */
  readonly isOnlyWay?: boolean
  /** True if links begin on the server while the direct ones connect (`relayFirst`). */
  readonly isFirst?: boolean
}

/** A body on its way to or from `peerId` through a signaling server. */
export interface ServerPacket {
  readonly route: string
  readonly peerId: string
  readonly lane: SealedLane
  readonly body: Uint8Array
}

/** The largest body, in bytes: a piece of a frame, its seal, and its head. */
export const bodyBytesMax = 17 * 1024
/**
 * The most bytes that one lane of a carried link may have on their way in one direction,
 * unacknowledged. So a relay never has to keep more than that.
 */
export const windowBytes = 256 * 1024
