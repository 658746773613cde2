/**
 * One WebRTC connection in the page. simple-peer negotiates it. Its documented option `wrtc` is
 * given a subclass of RTCPeerConnection that opens the link's channels. Nothing here waits for
 * simple-peer's own `connect`.
 */

import { isBreak } from './channel-error.js'
import type { Signal } from './mesh-signal.js'
import { parseSignal } from './mesh-signal.js'
import { relay } from './relay.js'
import { SimplePeer } from './simple-peer.js'

/**
 * The stream ids of the negotiated channels, the same on both sides. Negotiated channels can be
 * transferred as soon as they are created. Two channels keep their own order.
 */
export const channelIds = { control: 101, bulk: 102 } as const

/** The used part of simple-peer. */
export interface SimplePeerInstance {
  signal(data: Signal): void
  send(data: Uint8Array): void
  destroy(error?: Error): void
  on(event: 'signal' | 'data', listener: (value: unknown) => void): void
  on(event: 'error', listener: (error: Error & { readonly code?: string }) => void): void
  on(event: 'close', listener: () => void): void
}
export type SimplePeerClass = new (options: {
  initiator: boolean
  trickle: boolean
  iceCompleteTimeout: number
  config: RTCConfiguration
  wrtc: RtcClasses
}) => SimplePeerInstance

/** An implementation of WebRTC: the browser's globals, or a library in Node. */
export interface RtcClasses {
  readonly RTCPeerConnection: typeof RTCPeerConnection
  readonly RTCSessionDescription: typeof RTCSessionDescription
  readonly RTCIceCandidate: typeof RTCIceCandidate
  /** True if an offer gets its candidates only with the answer. */
  readonly holdsCandidates?: boolean
  /** The servers that it can use, if that is not all. Must not throw. */
  readonly usable?: (servers: RTCIceServer[]) => RTCIceServer[]
}

/**
 * Runs the function once a worker can take channels, which is at once if one runs. The browser drops
 * a greeting that comes before its channel exists, and a compatible peer repeats it on hearing this one's.
 */
export type WhenWorkerRuns = (run: () => void) => void

export interface WebRtcPeerOptions {
  /** Default: the browser's. */
  readonly rtc?: RtcClasses | undefined
  readonly whenWorkerRuns?: WhenWorkerRuns | undefined
  readonly isInitiator: boolean
  /** True if the other peer is known only with its answer. The link's channels are created then. */
  readonly isOpen?: boolean | undefined
  readonly iceServers: RTCIceServer[]
  /** Called in the task that creates the channels, since browsers cannot transfer them later. */
  readonly onChannels: (control: RTCDataChannel, bulk: RTCDataChannel) => void
  readonly onSignal: (signal: Signal) => void
  /**
   * The true state, including `failed`. It is only a hint: after a crash of the other peer it does
   * not change for 7 s.
   */
  readonly onState: (state: RTCPeerConnectionState) => void
  /** A STUN or TURN server has refused a request with this code, or has not answered (701). */
  readonly onIceError: (url: string, code: number) => void
  /** The browser has found all its addresses, perhaps none. */
  readonly onGathered: () => void
  /** The browser has refused to create the connection. */
  readonly onUnusable: (cause: Error) => void
  /** A message on simple-peer's own channel, from page to page. */
  readonly onData: (bytes: Uint8Array) => void
  /** Not called for a close from this side. `remote`: the other side closed its connection. */
  readonly onClosed: (reason: 'remote' | 'lost') => void
}

export class WebRtcPeer {
  readonly #options: WebRtcPeerOptions
  readonly #peer: SimplePeerInstance
  #connection: RTCPeerConnection | undefined
  #endedBy: 'remote' | 'lost' = 'remote'
  #isClosed = false

  constructor(options: WebRtcPeerOptions) {
    this.#options = options
    const rtc = options.rtc ?? globalThis
    this.#peer = new SimplePeer({
      initiator: options.isInitiator,
      trickle: true,
      // With `trickle` nothing waits for this timer, ms. It outlives the connection, and would keep Node alive.
      iceCompleteTimeout: 1,
      // Always set, since simple-peer would otherwise use public STUN servers.
      config: { iceServers: options.iceServers },
      wrtc: {
        RTCPeerConnection: tapped(rtc, {
          isOpen: options.isOpen,
          whenWorkerRuns: options.whenWorkerRuns ?? ((run) => run()),
          onChannels: options.onChannels,
          onCreated: (connection) => {
            this.#connection = connection
            connection.addEventListener('icecandidate', ({ candidate }) => candidate ?? options.onGathered())
            connection.addEventListener('icecandidateerror', ({ url, errorCode }) => options.onIceError(url, errorCode))
          },
          onState: (state) => {
            if (!this.#isClosed) options.onState(state)
          },
        }),
        RTCSessionDescription: rtc.RTCSessionDescription,
        RTCIceCandidate: rtc.RTCIceCandidate,
      },
    })
    this.#peer.on('signal', (value) => this.#onSignal(value))
    this.#peer.on('data', (value) => this.#onData(value))
    this.#peer.on('error', (error) => {
      // When the other side closes in an orderly way, simple-peer reports an error of the channel
      // first.
      if (error.code !== 'ERR_DATA_CHANNEL' || isBreak(error)) this.#endedBy = 'lost'
      // simple-peer catches what the browser's constructor throws.
      if (error.code === 'ERR_PC_CONSTRUCTOR') options.onUnusable(error)
    })
    this.#peer.on('close', () => this.#onClose())
  }

  /** A signal that cannot be used ends this connection only. Never throws. */
  signal(signal: Signal): void {
    if (this.#isClosed) return
    try {
      this.#peer.signal(signal)
    } catch {
      this.#endedBy = 'lost'
      this.#peer.destroy()
    }
  }

  /**
   * Sends on simple-peer's own channel. False if the channel is not open, which does not depend on
   * simple-peer's `connect`.
   */
  send(bytes: Uint8Array): boolean {
    if (this.#isClosed) return false
    try {
      this.#peer.send(bytes)
      return true
    } catch {
      return false
    }
  }

  /** Closes before it returns, for `pagehide`. simple-peer alone would close in a microtask. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#connection?.close()
    this.#peer.destroy()
  }

  #onSignal(value: unknown): void {
    const signal = parseSignal(value)
    if (signal && !this.#isClosed) this.#options.onSignal(signal)
  }

  #onData(value: unknown): void {
    if (value instanceof Uint8Array && !this.#isClosed) this.#options.onData(value)
  }

  #onClose(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#options.onClosed(this.#endedBy)
  }
}

interface Tap {
  readonly isOpen: boolean | undefined
  readonly whenWorkerRuns: WhenWorkerRuns
  onChannels(control: RTCDataChannel, bulk: RTCDataChannel): void
  onCreated(connection: RTCPeerConnection): void
  onState(state: RTCPeerConnectionState): void
}

/**
 * The class that simple-peer instantiates. Each answer of the browser waits for the page's next
 * turn, which takes seconds in a busy page. So this class begins at once the steps that simple-peer
 * requests one by one. The browser executes them in that order.
 */
function tapped(rtc: RtcClasses, tap: Tap): typeof RTCPeerConnection {
  return class extends rtc.RTCPeerConnection {
    /**
     * The other side's description, set even before the browser has applied it, so that simple-peer
     * accepts candidates at once.
     */
    #remote: RTCSessionDescription | null = null
    #answer: Promise<never> | null = null

    constructor(configuration?: RTCConfiguration) {
      super(configuration)
      tap.onCreated(this)
      this.addEventListener('connectionstatechange', () => tap.onState(super.connectionState))
      // Firefox before 113 has only the state of ICE.
      this.addEventListener('iceconnectionstatechange', () => {
        if (super.connectionState) return
        const state = super.iceConnectionState
        if (state !== 'checking') tap.onState(state === 'completed' ? 'connected' : state)
      })
      if (!tap.isOpen) tap.whenWorkerRuns(() => this.signalingState === 'closed' || this.#createChannels())
    }

    /** The offer has simple-peer's own channel already, so these need no further negotiation. */
    #createChannels(): void {
      const open = (label: string, id: number) => this.createDataChannel(label, { negotiated: true, id, ordered: true })
      const control = open('comity-control', channelIds.control)
      tap.onChannels(control, open('comity-bulk', channelIds.bulk))
    }

    // simple-peer destroys itself at `failed`, but a suspended peer returns on the same connection.
    override get connectionState(): RTCPeerConnectionState {
      return super.connectionState === 'failed' ? 'disconnected' : super.connectionState
    }

    override get iceConnectionState(): RTCIceConnectionState {
      return super.iceConnectionState === 'failed' ? 'disconnected' : super.iceConnectionState
    }

    override get remoteDescription(): RTCSessionDescription | null {
      return super.remoteDescription ?? this.#remote
    }

    override setRemoteDescription(description: RTCSessionDescriptionInit): Promise<void> {
      if (tap.isOpen) this.#createChannels()
      this.#remote = new rtc.RTCSessionDescription(description)
      const isSet = super.setRemoteDescription(description)
      if (description.type === 'offer') {
        this.#answer = this.#describe()
        // The caller of `createAnswer` gets the error.
        this.#answer.catch(() => {})
      }
      return isSet
    }

    override createOffer(): Promise<never> {
      return this.#describe()
    }

    override createAnswer(): Promise<never> {
      return this.#answer ?? this.#describe()
    }

    /** Does nothing, since `createOffer` and `createAnswer` have already set their description. */
    override async setLocalDescription(): Promise<void> {}

    /**
     * Creates the offer or answer that is due, and sets it. The type `never` fits the promises of
     * both forms of the browser's methods.
     */
    async #describe(): Promise<never> {
      await super.setLocalDescription()
      const { localDescription } = this
      if (!localDescription) throw new Error('the browser has set no description')
      return { type: localDescription.type, sdp: localDescription.sdp } as never
    }
  }
}

export type HandedOver =
  | { readonly kind: 'webrtc'; readonly control: RTCDataChannel; readonly bulk: RTCDataChannel }
  | { readonly kind: 'webrtc-relayed'; readonly control: MessagePort; readonly bulk: MessagePort }

/**
 * Gives the channels of a connection to the worker: the channels themselves if the browser can
 * transfer them, else the ports of two relays. `post` must call `postMessage` at once, and pass on
 * its errors.
 */
export function handOver(
  control: RTCDataChannel,
  bulk: RTCDataChannel,
  post: (handed: HandedOver, transfer: Transferable[]) => void,
  transfer: 'auto' | 'never' = 'auto',
): void {
  if (transfer === 'auto') {
    try {
      post({ kind: 'webrtc', control, bulk }, [control, bulk])
      return
    } catch {
      // This browser cannot transfer them (DataCloneError). Any other error will happen again
      // below, where the caller gets it.
    }
  }
  const ports = { control: new MessageChannel(), bulk: new MessageChannel() }
  relay(control, ports.control.port1)
  relay(bulk, ports.bulk.port1)
  const handed = { kind: 'webrtc-relayed', control: ports.control.port2, bulk: ports.bulk.port2 } as const
  post(handed, [handed.control, handed.bulk])
}
