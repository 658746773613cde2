/** WebRTC by the optional package `node-datachannel`, made to behave as a browser's where the mesh needs that. */
import { createRequire } from 'node:module'
import { isMainThread } from 'node:worker_threads'
import type { DataChannel, PeerConnection } from 'node-datachannel'
import type { RtcClasses } from '../network/webrtc.js'
import { loadFaultOf, requireVersion } from '../shared/optional-package.js'
import { nativeIceServers, usableIceServers } from './ice-servers.js'

type Native = typeof import('node-datachannel')
type Polyfill = typeof import('node-datachannel/polyfill')

/** What a user is told when WebRTC is needed and missing. */
export const installWebRtc = 'run `npm install node-datachannel`'
/** The same outside the main thread. The library has one state for the whole process, which a second thread would crash. */
export const leaveThread =
  'use the main thread or a child process, since node-datachannel is not safe in a worker thread'

/** A channel closes this long after it was told to, ms, so that its last messages, such as a goodbye, arrive well before. */
const closeAfter = 50

let loading: Promise<RtcClasses | null> | undefined
let fault: string | undefined

/** After `loadWebRtc`: why the package is of no use although it is installed, with the remedy. */
export function webRtcFault(): string | undefined {
  return fault
}

/** Null in a worker thread, and if the package is not installed, is too old or has no binary for this machine. Sets no globals. */
export function loadWebRtc(): Promise<RtcClasses | null> {
  loading ??= isMainThread ? load() : Promise.resolve(null)
  return loading
}

async function load(): Promise<RtcClasses | null> {
  // Within `try` a bundler accepts that the package is missing. `comity/signaling` leads here too.
  try {
    // The polyfill of an older version ignores the connection that it is given.
    requireVersion('node-datachannel', [0, 26], () => createRequire(import.meta.url))
    return adapt(await import('node-datachannel'), await import('node-datachannel/polyfill'))
  } catch (error) {
    fault = loadFaultOf('node-datachannel', error)?.message
    return null
  }
}

function adapt(native: Native, polyfill: Polyfill): RtcClasses {
  const { RTCPeerConnection: Base, RTCSessionDescription, RTCIceCandidate } = polyfill as unknown as RtcClasses

  class Connection extends Base {
    readonly #native: PeerConnection
    readonly #channels: RTCDataChannel[] = []
    /**
     * Own candidates, until the other side's description is set. With them that side could begin
     * DTLS before this one knows its fingerprint, and the attempt would stall.
     */
    #held: (RTCIceCandidate | null)[] | null = []

    constructor({ iceServers = [] }: RTCConfiguration = {}) {
      // By itself the library makes an offer with the first channel, also on the side that has to answer.
      const options = { iceServers: nativeIceServers(iceServers), disableAutoNegotiation: true }
      const peerConnection = new native.PeerConnection('comity', options)
      super({ peerConnection } as RTCConfiguration)
      this.#native = peerConnection
      peerConnection.onDataChannel((channel) => {
        this.dispatchEvent(Object.assign(new Event('datachannel'), { channel: this.#wrap(channel) }))
      })
      peerConnection.onLocalCandidate((text, sdpMid) => {
        this.#announce(new RTCIceCandidate({ candidate: text.replace(/^a=/, ''), sdpMid, sdpMLineIndex: 0 }))
      })
      peerConnection.onGatheringStateChange((state) => state === 'complete' && this.#announce(null))
    }

    /** Without candidates, which follow one by one. */
    override get localDescription(): RTCSessionDescription | null {
      const { type = 'offer', sdp = '' } = super.localDescription ?? {}
      return new RTCSessionDescription({ type, sdp: sdp.replace(/^a=(candidate:.*|end-of-candidates)\r\n/gm, '') })
    }

    override async setRemoteDescription(description: RTCSessionDescriptionInit): Promise<void> {
      await super.setRemoteDescription(description)
      const held = this.#held ?? []
      this.#held = null
      for (const candidate of held) this.#announce(candidate)
    }

    /** The polyfill returns an empty description where a browser returns null. */
    override get remoteDescription(): RTCSessionDescription | null {
      const description = super.remoteDescription
      return description?.sdp ? description : null
    }

    override async setLocalDescription(): Promise<void> {
      this.#native.setLocalDescription(this.signalingState === 'have-remote-offer' ? 'answer' : 'offer')
    }

    /** Browsers hide their addresses behind mDNS names. The library learns those from their packets. */
    override async addIceCandidate(candidate?: RTCIceCandidateInit | null): Promise<void> {
      if (!/\.local /.test(candidate?.candidate ?? '')) await super.addIceCandidate(candidate)
    }

    /** All channels of the mesh are ordered and reliable, which is the library's default. */
    override createDataChannel(label: string, { negotiated, id }: RTCDataChannelInit = {}): RTCDataChannel {
      return this.#wrap(this.#native.createDataChannel(label, negotiated && id ? { negotiated, id } : {}))
    }

    /** A channel that is not closed itself keeps the process alive. */
    override close(): void {
      for (const channel of this.#channels.splice(0)) channel.close()
      setTimeout(() => super.close(), 2 * closeAfter)
    }

    #announce(candidate: RTCIceCandidate | null): void {
      if (this.#held) this.#held.push(candidate)
      else this.dispatchEvent(Object.assign(new Event('icecandidate'), { candidate }))
    }

    #wrap(nativeChannel: DataChannel): RTCDataChannel {
      const channel = new polyfill.RTCDataChannel(nativeChannel) as unknown as RTCDataChannel
      const fail = (message: string): void => {
        channel.dispatchEvent(Object.assign(new Event('error'), { error: new Error(message) }))
      }
      // The polyfill's own handler needs a global that Node does not have.
      nativeChannel.onError(fail)
      let isClosed = false
      // The polyfill would ask the library, which throws for a closed channel.
      const showClosed = (): unknown =>
        Object.defineProperties(channel, { readyState: { value: 'closed' }, bufferedAmount: { value: 0 } })
      // The library drops the messages that wait when it reports a close. It serves its handlers in
      // the order in which they were set, so this one is set again, after that for messages.
      nativeChannel.onClosed(() => {
        // It also closes the channels of a connection that has failed, which is no goodbye (M1).
        if (!isClosed && this.#native.state() !== 'connected') fail('the connection has ended before its channel')
        showClosed()
        setImmediate(() => channel.dispatchEvent(new Event('close')))
      })
      channel.close = () => {
        if (!isClosed) setTimeout(() => nativeChannel.close(), closeAfter)
        isClosed = true
        showClosed()
      }
      this.#channels.push(channel)
      return channel
    }
  }
  return {
    RTCPeerConnection: Connection,
    RTCSessionDescription,
    RTCIceCandidate,
    usable: usableIceServers,
    holdsCandidates: true,
  }
}
