/**
 * Keeps a page connected with one other page: decides which side dials, when it dials again, and
 * which connection counts. The peer with the smaller id dials. The other one answers, and asks for
 * a dial while it has no connection. Only an open offer may come from either side.
 */

import { IceFindings } from './ice-findings.js'
import type { DownReason } from './link.js'
import { type ConnectionEvents, type IceServerSource, MeshConnection } from './mesh-connection.js'
import { type MeshMessage, newConnectionId, type Signal, signalText, wantText } from './mesh-signal.js'
import type { Timers } from './timers.js'
import type { RtcClasses, WhenWorkerRuns } from './webrtc.js'

export const redialMsMin = 200
/**
 * The longest time between two attempts. A browser keeps each closed connection until it collects
 * its garbage, and Chromium refuses the 501st. A peer that comes back need not wait that long: it
 * asks for a dial, or the signaling server reports it.
 */
export const redialMsMax = 120_000
/**
 * How long the answering side waits before its first request, ms. An offer is probably on its way
 * when the peers first learn of each other.
 */
const firstWantMs = 300
/**
 * After an attempt that took this long, ms, the older connection stays for as long again, up to `overlapMsMax`. The new
 * channels need two more round trips until they carry a link, and on a slow line that silence would fork the room (X9).
 */
const slowAttemptMs = 3_000
const overlapMsMax = 15_000

export type RemoteState = 'connecting' | 'connected' | 'closed'

export interface RemoteEvents {
  sendSignal(text: string): void
  onGathered(): void
  onConnection(connectionId: string, control: RTCDataChannel, bulk: RTCDataChannel): void
  onClosed(connectionId: string, reason: DownReason): void
  onState(state: RemoteState): void
  /** A connection may have died. */
  onSuspect(): void
  onPageFrame(bytes: Uint8Array): void
  /** This page cannot begin a connection to any peer. */
  onUnusable(cause: unknown): void
}

export interface RemoteOptions {
  readonly rtc?: RtcClasses | undefined
  readonly whenWorkerRuns?: WhenWorkerRuns | undefined
  readonly isDialer: boolean
  readonly iceServers: IceServerSource
  readonly timers: Timers
  /** In [0, 1). */
  readonly random: () => number
  readonly events: RemoteEvents
}

export class MeshRemote {
  readonly #options: RemoteOptions
  /**
   * The oldest comes first. At most one is connecting. One that was connected stays until a newer one has
   * replaced it.
   */
  readonly #connections = new Map<string, MeshConnection>()
  /** Connections whose end has been reported, and which are not closed yet. */
  readonly #retired = new Set<MeshConnection>()
  #timer: { cancel(): void } | undefined
  #gone: () => void = () => {}
  /** Dials or requests since the last stable connection. */
  #tries = 0
  #state: RemoteState = 'closed'
  #isClosed = false
  #isPassive = false
  /** What the attempts since the last connection have found out. */
  findings = new IceFindings()

  constructor(options: RemoteOptions) {
    this.#options = options
  }

  /** Whether there is a connection that is not in doubt. */
  get isSound(): boolean {
    return this.#has('connected')
  }

  /** Whether the other page takes part in the present attempt, or has just completed one. */
  get isAnswering(): boolean {
    return (
      this.#all('connecting').some(({ isAnswered }) => isAnswered) ||
      this.#all('connected').some(({ isFresh }) => isFresh)
    )
  }

  /** Dials beside the present connection, unless that one is newer than the cause of the doubt. */
  doubt(): void {
    for (const connection of this.#all('connected')) if (!connection.isFresh) connection.doubt()
  }

  trust(): void {
    for (const connection of this.#all('suspect')) connection.trust()
  }

  /**
   * Whether to stop dialing and requesting. An existing connection stays, and requests of the other
   * side are answered.
   */
  setPassive(isPassive: boolean): void {
    if (this.#isPassive === isPassive) return
    this.#isPassive = isPassive
    this.ensure()
  }

  /** Starts an attempt if there is none and no connection. Idempotent. */
  ensure(): void {
    if (this.#isClosed) return
    if (this.#isPassive || this.#has('connected') || this.#has('connecting')) {
      this.#timer?.cancel()
      this.#timer = undefined
    } else if (this.#tries === 0 && this.#connections.size === 0 && this.#options.isDialer) this.#try()
    else this.#timer ??= this.#options.timers.after(this.#delayMs(), () => this.#try())
    this.#tellState()
  }

  /**
   * For a page or network that is back: tries at once, and replaces an attempt without an answer.
   */
  kick(): void {
    if (this.#isClosed || this.#isPassive || this.#has('connected')) return
    for (const connection of this.#all('connecting')) {
      if (connection.isFresh || connection.isAnswered) return
      connection.close('lost')
    }
    this.#tries = 0
    this.#timer?.cancel()
    this.#try()
  }

  /** For signals that may be lost: replaces the present attempt, to which no answer would come. */
  restart(): void {
    for (const connection of this.#all('connecting')) connection.close('lost')
    this.#tries = 0
    if (this.#isClosed || this.#isPassive || this.#has('connected')) return
    this.#timer?.cancel()
    this.#try()
  }

  receive(message: MeshMessage): void {
    if (this.#isClosed) return
    if (message.kind === 'want') this.#onWant()
    else this.#onSignal(message.connectionId, message.signal)
  }

  /** Makes an offer of `MeshManager.offer`, which this peer has answered, the present attempt. */
  adopt(connection: MeshConnection): void {
    const replaced = this.#all('connecting')
    this.#connections.set(connection.connectionId, connection)
    for (const other of replaced) other.close('lost')
    this.findings = connection.options.findings
    Object.assign(connection.options.events, this.#eventsOf(connection.connectionId))
    this.ensure()
  }

  /** False if no channel of the page is open. */
  sendPageFrame(bytes: Uint8Array): boolean {
    let isSent = false
    for (const connection of this.#connections.values()) isSent = connection.send(bytes) || isSent
    return isSent
  }

  /** Ends a connection whose link the worker has ended. The peer is dialed again. */
  retire(connectionId: string): boolean {
    const connection = this.#connections.get(connectionId)
    if (connection) this.#retire(connection, 'local')
    return connection !== undefined
  }

  /** Gives all connections up. `gone` is called when the last one is closed. */
  dismiss(gone: () => void): void {
    this.#stop()
    this.#gone = gone
    for (const connection of [...this.#connections.values()]) this.#retire(connection, 'lost')
    this.#tellState()
    if (this.#retired.size === 0) gone()
  }

  destroy(): void {
    this.#stop()
    for (const connection of this.#connections.values()) connection.destroy()
    this.#connections.clear()
    this.#dropRetired()
  }

  #retire(connection: MeshConnection, reason: DownReason): void {
    this.#retired.add(connection)
    connection.retire(reason, () => {
      this.#retired.delete(connection)
      if (this.#retired.size === 0) this.#gone()
    })
  }

  #dropRetired(): void {
    for (const connection of this.#retired) connection.destroy()
    this.#retired.clear()
  }

  #stop(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #try(): void {
    this.#timer = undefined
    this.#tries += 1
    if (this.#options.isDialer) {
      this.#dial()
    } else {
      this.#options.events.sendSignal(wantText())
      this.ensure()
    }
  }

  #dial(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#connect(newConnectionId(), true)
  }

  #onWant(): void {
    if (!this.#options.isDialer) return
    for (const connection of [...this.#all('connecting'), ...this.#all('connected')]) {
      // The peer has given its open offer to another member.
      if (connection.state === 'connecting' && !connection.options.isInitiator) continue
      // The peer sent this request before the present attempt, or its answer, arrived.
      if (connection.isFresh) return
      if (connection.state === 'connecting' && connection.isAnswered) return
    }
    for (const connection of this.#all('connecting')) connection.close('lost')
    this.#dial()
  }

  #onSignal(connectionId: string, signal: Signal): void {
    const known = this.#connections.get(connectionId)
    if (known) known.signal(signal)
    else if (signal.type === 'offer') this.#onOffer(connectionId, signal)
    // Otherwise the signal belongs to an attempt that has ended.
  }

  #onOffer(connectionId: string, signal: Signal): void {
    // The other side has given its earlier attempt up, or has forgotten it.
    for (const connection of this.#all('connecting')) connection.close('lost')
    this.#connect(connectionId, false).signal(signal)
  }

  #connect(connectionId: string, isInitiator: boolean): MeshConnection {
    const [{ findings }, events] = [this, this.#eventsOf(connectionId)]
    const connection = new MeshConnection({ ...this.#options, connectionId, isInitiator, findings, events })
    this.#connections.set(connectionId, connection)
    this.ensure()
    return connection
  }

  #eventsOf(connectionId: string): ConnectionEvents {
    const { events } = this.#options
    return {
      onChannels: (control, bulk) => events.onConnection(connectionId, control, bulk),
      onSignal: (signal) => events.sendSignal(signalText(connectionId, signal)),
      onGathered: events.onGathered,
      onData: (bytes) => events.onPageFrame(bytes),
      onState: () => this.#onConnectionState(this.#connections.get(connectionId) as MeshConnection),
      onUnusable: (cause) => events.onUnusable(cause),
      onStable: () => {
        this.#tries = 0
      },
      onClosed: (reason) => {
        this.#connections.delete(connectionId)
        events.onClosed(connectionId, reason)
        this.ensure()
      },
    }
  }

  #onConnectionState(connection: MeshConnection): void {
    if (connection.state === 'connected') {
      this.findings = new IceFindings()
      const tookMs = performance.now() - connection.begunAt
      if (tookMs < slowAttemptMs) this.#replaceOlder(connection)
      else this.#options.timers.after(Math.min(tookMs, overlapMsMax), () => this.#replaceOlder(connection))
    } else this.#options.events.onSuspect()
    this.ensure()
  }

  /** A present attempt continues. Both sides must choose the same connection, and the newest is the one that both know. */
  #replaceOlder(connection: MeshConnection): void {
    const all = [...this.#connections.values()]
    for (const other of all.slice(0, Math.max(0, all.indexOf(connection))))
      if (other.state !== 'connecting') this.#retire(other, 'lost')
  }

  #all(state: MeshConnection['state']): MeshConnection[] {
    return [...this.#connections.values()].filter((connection) => connection.state === state)
  }

  #has(state: MeshConnection['state']): boolean {
    return this.#all(state).length > 0
  }

  #delayMs(): number {
    if (this.#tries === 0) return this.#options.isDialer ? 0 : firstWantMs
    const backoff = Math.min(redialMsMax, redialMsMin * 2 ** (this.#tries - 1))
    return backoff * (0.5 + this.#options.random() / 2)
  }

  #tellState(): void {
    const state = this.#stateNow()
    if (state === this.#state) return
    this.#state = state
    this.#options.events.onState(state)
  }

  #stateNow(): RemoteState {
    if (this.#isClosed) return 'closed'
    // A suspect connection is shown as connected: heartbeats tell whether the peer is dead, not
    // ICE.
    if (this.#has('connected') || this.#has('suspect')) return 'connected'
    return 'connecting'
  }
}
