/**
 * The page's side of the mesh: one WebRTC connection for each wanted peer, dialed again for as long
 * as the peer is wanted. Channels go to the worker when they are created. The page's own frames
 * (goodbyes, M1) use simple-peer's own channel. The caller transports the signals, and has to
 * authenticate them before it passes them on.
 */

import type { Failure } from '../shared/failure.js'
import { neighboursMax } from '../shared/room-size.js'
import { IceFindings } from './ice-findings.js'
import type { DownReason } from './link.js'
import { type ConnectionEvents, type IceServerSource, MeshConnection } from './mesh-connection.js'
import { MeshRemote, type RemoteState } from './mesh-remote.js'
import { foreignVersion, newConnectionId, parseMeshMessage } from './mesh-signal.js'
import { patientTimers, type Timers } from './timers.js'
import type { RtcClasses, WhenWorkerRuns } from './webrtc.js'

/** The most peers with a connection. */
export const meshPeersMax = neighboursMax

export interface MeshEvents {
  /**
   * Called in the task that created the channels. Hand them to the worker at once (`handOver`),
   * since browsers cannot transfer them later. They are not open yet. `onClosed` may follow without
   * their ever having opened.
   */
  onConnection(connection: MeshConnectionEvent): void
  /**
   * Called once for each connection that `onConnection` reported, and for attempts that did not get
   * that far.
   */
  onClosed(closed: { peerId: string; connectionId: string; reason: DownReason }): void
  /**
   * For display. A connection that ICE reports as failed still counts as `connected` while it may
   * recover.
   */
  onState?(peerId: string, state: RemoteState): void
  /** The present attempt has sent its last candidate. */
  onGathered?(peerId: string): void
  /** A connection may have died, and the path of the signals with it. */
  onSuspect?(): void
  /** The bytes that the other page sent with `sendPageFrame`. They are not validated. */
  onPageFrame?(peerId: string, bytes: Uint8Array): void
  /**
   * That page sends signals of a version that this code does not know, so there will be no
   * connection. Called at each of its attempts.
   */
  onForeign?(peerId: string, version: number): void
  /**
   * This page cannot connect to any peer: `unsupported`, with the cause in its message. Called once
   * for each cause.
   */
  onFailure?(failure: Failure): void
}

export interface MeshConnectionEvent {
  readonly peerId: string
  readonly connectionId: string
  readonly control: RTCDataChannel
  readonly bulk: RTCDataChannel
}

export interface MeshOptions {
  /** Default: the browser's. Null: this peer does without WebRTC, and connects to no peer. */
  readonly rtc?: RtcClasses | null | undefined
  /** Delays the creation of a connection's channels. Default: they are created with it. */
  readonly whenWorkerRuns?: WhenWorkerRuns | undefined
  readonly peerId: string
  /** Called for each attempt. It must not reject. Default: no servers. */
  readonly iceServers?: IceServerSource
  /** Signals may be lost, since the next attempt replaces them. It must not throw. */
  readonly sendSignal: (to: string, data: string) => void
  readonly events: MeshEvents
  readonly timers?: Timers
  readonly random?: () => number
}

export class MeshManager {
  readonly #options: MeshOptions
  readonly #remotes = new Map<string, MeshRemote>()
  /** Peers that are no longer wanted, and whose connections are not closed yet. */
  readonly #dismissed = new Set<MeshRemote>()
  #isDestroyed = false
  /** The last reported reason why this page cannot connect to any peer. */
  #obstacle = ''

  constructor(options: MeshOptions) {
    this.#options = options
  }

  /**
   * Sets the wanted peers, the most important first. Those after the first `meshPeersMax` are not
   * connected, and this peer's own id is left out. `isPassive`: an existing connection stays and
   * requests are answered, but this page neither dials nor requests.
   */
  setPeers(peers: Iterable<{ readonly peerId: string; readonly isPassive?: boolean }>): void {
    const others = [...peers].filter(({ peerId }) => peerId !== this.#options.peerId)
    const wanted = new Map(others.slice(0, meshPeersMax).map(({ peerId, isPassive = false }) => [peerId, isPassive]))
    for (const peerId of [...this.#remotes.keys()]) if (!wanted.has(peerId)) this.removePeer(peerId)
    for (const [peerId, isPassive] of wanted) this.addPeer(peerId, isPassive)
  }

  /** Idempotent. Does nothing if `meshPeersMax` peers are wanted already. */
  addPeer(peerId: string, isPassive = false): void {
    this.#remotes.get(peerId)?.setPassive(isPassive)
    if (this.#isDestroyed || peerId === this.#options.peerId || this.#remotes.has(peerId)) return
    if (!this.#isSupported() || this.#remotes.size >= meshPeersMax) return
    const { sendSignal, iceServers = () => [], timers = patientTimers, random = Math.random } = this.#options
    const { events } = this.#options
    const remote = new MeshRemote({
      rtc: this.#options.rtc ?? undefined,
      whenWorkerRuns: this.#options.whenWorkerRuns,
      isDialer: this.#options.peerId < peerId,
      iceServers,
      timers,
      random,
      events: {
        sendSignal: (text) => sendSignal(peerId, text),
        onGathered: () => events.onGathered?.(peerId),
        onConnection: (connectionId, control, bulk) => events.onConnection({ peerId, connectionId, control, bulk }),
        onClosed: (connectionId, reason) => events.onClosed({ peerId, connectionId, reason }),
        onState: (state) => events.onState?.(peerId, state),
        onSuspect: () => events.onSuspect?.(),
        onPageFrame: (bytes) => events.onPageFrame?.(peerId, bytes),
        onUnusable: (cause) => this.#reportObstacle(cause instanceof Error ? cause.message : String(cause)),
      },
    })
    this.#remotes.set(peerId, remote)
    remote.setPassive(isPassive)
    remote.ensure()
  }

  /** Begins an attempt whose peer is not known yet. The caller closes it, or gives it to `adopt`, which replaces `events`. */
  offer(events: ConnectionEvents): MeshConnection {
    const { rtc, iceServers = () => [], timers = patientTimers } = this.#options
    const [connectionId, findings] = [newConnectionId(), new IceFindings()]
    const options = { connectionId, isInitiator: true, isOpen: true, iceServers, findings, timers, events }
    return new MeshConnection({ rtc: rtc ?? undefined, ...options })
  }

  /** Call it before the answer to an `offer` is passed on. False if that peer is not wanted. */
  adopt(peerId: string, connection: MeshConnection): boolean {
    this.#remotes.get(peerId)?.adopt(connection)
    return this.#remotes.has(peerId)
  }

  /**
   * Gives the connections to this peer up. They are lost and not closed, since the other side would
   * take a close for a goodbye (M1).
   */
  removePeer(peerId: string): void {
    const remote = this.#remotes.get(peerId)
    if (!remote) return
    this.#remotes.delete(peerId)
    this.#dismissed.add(remote)
    remote.dismiss(() => this.#dismissed.delete(remote))
  }

  /**
   * Accepts any text, and ignores one that is not a message for an attempt of this mesh. True if a
   * peer that is not wanted asks for a connection.
   */
  receiveSignal(from: string, data: string): boolean {
    const remote = this.#remotes.get(from)
    const message = parseMeshMessage(data)
    const foreign = message || !remote ? undefined : foreignVersion(data)
    if (foreign !== undefined) this.#options.events.onForeign?.(from, foreign)
    if (!message) return false
    remote?.receive(message)
    return !remote && (message.kind === 'want' || message.signal.type === 'offer')
  }

  /**
   * For `online`, `visibilitychange` and `pageshow`: dials at once, without waiting for a back-off.
   */
  kick(): void {
    for (const remote of this.#remotes.values()) remote.kick()
  }

  /**
   * For a caller whose earlier signals to that peer may be lost: begins again, unless the peer is
   * connected.
   */
  restart(peerId: string): void {
    this.#remotes.get(peerId)?.restart()
  }

  /** For a peer that has fallen silent: dials it again, and keeps its connection until a new one is up. */
  doubt(peerId: string): void {
    this.#remotes.get(peerId)?.doubt()
  }

  /** For a peer that is heard over its connection: begins no further attempt. */
  trust(peerId: string): void {
    this.#remotes.get(peerId)?.trust()
  }

  /** Whether there is a connection to that peer that is not in doubt. */
  isSound(peerId: string): boolean {
    return this.#remotes.get(peerId)?.isSound ?? false
  }

  /** Whether that peer takes part in an attempt that is under way, or has just completed one. */
  isAnswering(peerId: string): boolean {
    return this.#remotes.get(peerId)?.isAnswering ?? false
  }

  /** What the attempts since the last connection have found out. Undefined for a peer that is not wanted. */
  findingsOf(peerId: string): IceFindings | undefined {
    return this.#remotes.get(peerId)?.findings
  }

  /** For a link that the worker has ended. The peer is dialed again for as long as it is wanted. */
  closeConnection(connectionId: string): void {
    for (const remote of this.#remotes.values()) if (remote.retire(connectionId)) return
  }

  /** False if no connection to that page is open. */
  sendPageFrame(peerId: string, bytes: Uint8Array): boolean {
    return this.#remotes.get(peerId)?.sendPageFrame(bytes) ?? false
  }

  /**
   * For `pagehide`: closes everything before it returns, and reports nothing. Otherwise the page
   * could not enter the back/forward cache, and other peers would notice its end only after
   * seconds.
   */
  destroy(): void {
    this.#isDestroyed = true
    for (const remote of [...this.#remotes.values(), ...this.#dismissed]) remote.destroy()
    this.#remotes.clear()
    this.#dismissed.clear()
  }

  #isSupported(): boolean {
    if (this.#options.rtc === null) return false
    if (this.#options.rtc || typeof RTCPeerConnection === 'function') return true
    this.#reportObstacle('this browser, or its settings, has no RTCPeerConnection')
    return false
  }

  #reportObstacle(obstacle: string): void {
    if (this.#obstacle === obstacle) return
    this.#obstacle = obstacle
    const message = `peers in other browsers cannot be reached: ${obstacle}`
    // Later, so that a caller hears nothing during its own call.
    queueMicrotask(() =>
      this.#options.events.onFailure?.({ code: 'unsupported', message, details: { missing: 'webrtc' } }),
    )
  }
}
