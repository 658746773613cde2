/**
 * One attempt to connect with another page, and the connection that it leads to. Each attempt has
 * an id, which its signals carry. `mesh-remote.ts` decides between several attempts.
 */

import type { IceFindings } from './ice-findings.js'
import type { DownReason } from './link.js'
import type { Signal } from './mesh-signal.js'
import type { Timers } from './timers.js'
import { type RtcClasses, WebRtcPeer, type WhenWorkerRuns } from './webrtc.js'

/**
 * An attempt without any progress for this long is given up, ms. The other page may be busy: with
 * tasks of 4 s its answer takes 12 s, and its first candidate 20 s more. The time is measured in
 * steps, so that a long task of this page counts as one step.
 */
export const connectTimeoutMs = 30_000
const connectSteps = 10
/**
 * How long a connection that ICE reports as failed may recover, ms. A peer that was suspended
 * returns on the same connection.
 */
export const suspectMs = 60_000
/**
 * After this time a connection counts as stable, ms. The next redial then starts from the shortest
 * back-off.
 */
export const stableMs = 5_000
/**
 * A connection or attempt that is younger than this, ms, is not replaced when the other side asks
 * for a connection.
 */
const freshMs = 1_500
/** The most signals that may wait until the ICE servers are known. */
const pendingMax = 64
/**
 * How long a connection stays open after the worker was told of its end, ms. The worker may still
 * send a last message.
 */
const flushMs = 250

export interface ConnectionEvents {
  onChannels(control: RTCDataChannel, bulk: RTCDataChannel): void
  onSignal(signal: Signal): void
  /** No further candidate follows. */
  onGathered(): void
  onData(bytes: Uint8Array): void
  /** `state` has changed, to any value except `closed`. */
  onState(): void
  onStable(): void
  /** Called once, whichever side ended it. */
  onClosed(reason: DownReason): void
  /** The connection could not even be begun. `onClosed` follows. */
  onUnusable(cause: unknown): void
}

/** The STUN and TURN servers of a new connection. Must not reject. */
export type IceServerSource = () => RTCIceServer[] | Promise<RTCIceServer[]>

export interface ConnectionOptions {
  readonly rtc?: RtcClasses | undefined
  readonly whenWorkerRuns?: WhenWorkerRuns | undefined
  readonly connectionId: string
  readonly isInitiator: boolean
  /** True for an offer that any peer may answer. */
  readonly isOpen?: boolean
  readonly iceServers: IceServerSource
  readonly findings: IceFindings
  readonly timers: Timers
  readonly events: ConnectionEvents
}

export class MeshConnection {
  readonly connectionId: string
  readonly options: ConnectionOptions
  readonly #pending: Signal[] = []
  /** The `performance.now()` at which the attempt began. */
  readonly begunAt: number = performance.now()
  #state: 'connecting' | 'connected' | 'suspect' | 'closed' = 'connecting'
  #peer: WebRtcPeer | undefined
  #timer: { cancel(): void }
  #freshTimer: { cancel(): void }
  #stableTimer: { cancel(): void } | undefined
  #isFresh = true
  #hasDescription = false
  #isIceUp = false

  constructor(options: ConnectionOptions) {
    this.options = options
    this.connectionId = options.connectionId
    this.#timer = this.#waitForProgress()
    this.#freshTimer = this.#startFreshTime()
    Promise.resolve(options.iceServers()).then(
      (iceServers) => this.#open(iceServers),
      (error: unknown) => this.#giveUp(error),
    )
  }

  get state(): 'connecting' | 'connected' | 'suspect' | 'closed' {
    return this.#state
  }

  /** Whether the attempt began, or connected, a moment ago. */
  get isFresh(): boolean {
    return this.#isFresh
  }

  /** Whether the other side has answered in this attempt. */
  get isAnswered(): boolean {
    return this.#hasDescription
  }

  signal(signal: Signal): void {
    if (this.#state === 'closed') return
    if (signal.type !== 'candidate') {
      // Accepts one description of the right kind. A second one would make simple-peer destroy a
      // good connection.
      if (this.#hasDescription || signal.type !== (this.options.isInitiator ? 'answer' : 'offer')) return
      this.#hasDescription = true
    }
    this.options.findings.noteSignal('remote', signal)
    this.#restartTimeout()
    if (this.#peer) this.#peer.signal(signal)
    else if (this.#pending.length < pendingMax) this.#pending.push(signal)
  }

  send(bytes: Uint8Array): boolean {
    return this.#peer?.send(bytes) ?? false
  }

  /** The connection may be dead. It stays open, since the other page may only stand still. */
  doubt(): void {
    if (this.#state !== 'connected') return
    this.#state = 'suspect'
    this.#stableTimer?.cancel()
    this.options.events.onState()
  }

  /** The other peer is heard again. That ends a doubt, unless ICE shares it. */
  trust(): void {
    if (this.#state === 'suspect' && this.#isIceUp) this.#onConnected()
  }

  /** Closes the connection before it returns. */
  close(reason: DownReason): void {
    if (this.#state === 'closed') return
    this.#end(reason)
    this.#peer?.close()
  }

  /** The worker ends the link now, and the connection closes a moment later. */
  retire(reason: DownReason, gone: () => void): void {
    if (this.#state === 'closed') return
    this.#end(reason)
    this.#timer = this.options.timers.after(flushMs, () => {
      this.#peer?.close()
      gone()
    })
  }

  /** For `pagehide`: ends without an event. */
  destroy(): void {
    this.#state = 'closed'
    this.#cancelTimers()
    this.#peer?.close()
  }

  #open(given: RTCIceServer[]): void {
    if (this.#state === 'closed') return
    const { isInitiator, isOpen, findings, events } = this.options
    const iceServers = this.options.rtc?.usable?.(given) ?? given
    findings.noteServers(iceServers)
    try {
      this.#peer = new WebRtcPeer({
        rtc: this.options.rtc,
        whenWorkerRuns: this.options.whenWorkerRuns,
        isInitiator,
        isOpen,
        iceServers,
        onChannels: (control, bulk) => this.#state === 'closed' || events.onChannels(control, bulk),
        onSignal: (signal) => {
          if (this.#state === 'closed') return
          this.#restartTimeout()
          findings.noteSignal('local', signal)
          events.onSignal(signal)
        },
        onIceError: (url, code) => findings.noteError(url, code),
        onGathered: () => {
          findings.noteGathered()
          events.onGathered()
        },
        onUnusable: (cause) => this.#giveUp(cause),
        onState: (state) => this.#onState(state),
        onData: (bytes) => {
          if (this.#state !== 'closed') events.onData(bytes)
        },
        // Without a working path, a close cannot be the other side's goodbye.
        onClosed: (reason) => this.close(this.#isIceUp ? reason : 'lost'),
      })
    } catch (error) {
      this.#giveUp(error)
      return
    }
    for (const signal of this.#pending.splice(0)) this.#peer.signal(signal)
  }

  #restartTimeout(): void {
    if (this.#state !== 'connecting') return
    this.#timer.cancel()
    this.#timer = this.#waitForProgress()
  }

  #waitForProgress(steps = connectSteps): { cancel(): void } {
    return this.options.timers.after(connectTimeoutMs / connectSteps, () => {
      if (steps > 1) this.#timer = this.#waitForProgress(steps - 1)
      else this.close('lost')
    })
  }

  #giveUp(cause: unknown): void {
    if (this.#state === 'closed') return
    this.options.events.onUnusable(cause)
    this.close('lost')
  }

  #onState(state: RTCPeerConnectionState): void {
    if (this.#state === 'closed') return
    if (state !== 'closed') this.#isIceUp = state === 'connected'
    if (state === 'connected') this.#onConnected()
    else if (state === 'disconnected') this.doubt()
    else if (state === 'failed') this.#onFailed()
  }

  #onConnected(): void {
    if (this.#state === 'connected') return
    this.#timer.cancel()
    if (this.#state === 'connecting') this.#freshTimer = this.#startFreshTime()
    this.#state = 'connected'
    this.#stableTimer?.cancel()
    this.#stableTimer = this.options.timers.after(stableMs, () => this.options.events.onStable())
    this.options.events.onState()
  }

  #onFailed(): void {
    if (this.#state === 'connecting') {
      this.close('lost')
      return
    }
    this.#state = 'suspect'
    this.#stableTimer?.cancel()
    this.#timer.cancel()
    this.#timer = this.options.timers.after(suspectMs, () => this.close('lost'))
    this.options.events.onState()
  }

  #startFreshTime(): { cancel(): void } {
    this.#freshTimer?.cancel()
    this.#isFresh = true
    return this.options.timers.after(freshMs, () => {
      this.#isFresh = false
    })
  }

  #end(reason: DownReason): void {
    this.#state = 'closed'
    this.#cancelTimers()
    this.options.events.onClosed(reason)
  }

  #cancelTimers(): void {
    this.#timer.cancel()
    this.#freshTimer.cancel()
    this.#stableTimer?.cancel()
  }
}
