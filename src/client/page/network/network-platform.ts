/** What a `PageNetwork` is given: by the browser, or by `comity/node`. */
import type { WorkerPort } from '../../../bridge/client.js'
import type { Claimed } from '../../../contract/protocol.js'
import type { RtcClasses } from '../../../network/webrtc.js'
import type { Failure } from '../../../shared/failure.js'
import type { WebSocketLike } from '../../../signaling/client/platform.js'
import { SocketPool } from '../../../signaling/client/socket-pool.js'
import { dialEarly, keepMs, takeSocket } from './early-sockets.js'
import { watchLocalNetwork, withLocalNetworkHint } from './local-network.js'
import type { Obstacle } from './unreached.js'

/** The part of the port to a worker that passes channels and packets. */
export type LinksPort = Pick<WorkerPort, 'connect' | 'disconnect' | 'onended' | 'onpacket' | 'relay'>

/** What signaling knows of a life. */
export interface NetworkIdentity extends Pick<Claimed, 'peerId' | 'browserId'> {
  readonly incarnation: { readonly counter: number }
}

export interface NetworkPlatform {
  /** Default: the browser's. Null: only signaling servers carry this peer's frames. */
  readonly rtc?: RtcClasses | null | undefined
  /** Without WebRTC: why a peer is out of reach when no server relays. */
  readonly withoutRelay?: Obstacle
  /** Without WebRTC: the failure for a peer that stays out of reach for that reason. Default: none is reported. */
  readonly stranded?: Failure
  /** Set if the worker still loads: runs the function once the port takes channels. */
  readonly whenWorkerRuns?: (run: () => void) => void
  readonly createSocket: (url: string) => WebSocketLike
  /** Keeps the socket to that server open for the page's next life. */
  keepSocket?(url: string): void
  /** Calls the listener when the machine gets a network. Returns a function that ends this. */
  whenOnline(listener: () => void): () => void
  /** Adds the platform's advice to a failure of signaling. */
  explain(failure: Failure, urls: readonly string[]): Failure
}

/** The sockets that the rooms of this page share. */
const sockets = new SocketPool(takeSocket)

/** Dials a signaling server ahead of a room, unless the page has a socket with a place for it. */
export function prepareSocket(url: string, dialed?: WebSocket): void {
  watchLocalNetwork()
  if (!sockets.hasPlace(url)) dialEarly(url, dialed)
}

const noRelay = 'this page has no WebRTC, and the signaling server or the other peer does not relay'

export const browserNetwork: NetworkPlatform = {
  get rtc() {
    return typeof RTCPeerConnection === 'function' ? undefined : null
  },
  withoutRelay: { cause: 'blocked', message: noRelay },
  stranded: { code: 'unsupported', message: noRelay, details: { missing: 'webrtc' } },
  createSocket: (url) => sockets.open(url),
  keepSocket(url) {
    const release = sockets.keep(url)
    if (release) setTimeout(release, keepMs)
  },
  whenOnline(listener) {
    addEventListener('online', listener)
    return () => removeEventListener('online', listener)
  },
  explain: (failure, urls) => withLocalNetworkHint(failure, location.hostname, urls),
}
