/** WebRTC by the optional package `node-datachannel`, made to behave as a browser's where the mesh needs that. */
import type { RtcClasses } from '../network/webrtc.js'

type Native = typeof import('node-datachannel')

/** What a user is told when WebRTC is needed and missing. */
export const installWebRtc = 'run `npm install node-datachannel`'

let loading: Promise<RtcClasses | null> | undefined

/** Null if the package is not installed, or has no binary for this machine. Sets no globals. */
export function loadWebRtc(): Promise<RtcClasses | null> {
  loading ??= Promise.all([import('node-datachannel'), import('node-datachannel/polyfill')]).then(
    ([native, polyfill]) => adapt(native, polyfill as unknown as RtcClasses),
    () => null,
  )
  return loading
}

function adapt(
  native: Native,
  { RTCPeerConnection: Base, RTCSessionDescription, RTCIceCandidate }: RtcClasses,
): RtcClasses {
  class Connection extends Base {
    readonly #native: InstanceType<Native['PeerConnection']>
    readonly #channels: RTCDataChannel[] = []

    constructor({ iceServers = [] }: RTCConfiguration = {}) {
      // By itself the library makes an offer with the first channel, also on the side that has to answer.
      const options = { iceServers: iceServers.flatMap(iceUrlsOf), disableAutoNegotiation: true }
      const peerConnection = new native.PeerConnection('comity', options)
      super({ peerConnection } as RTCConfiguration)
      this.#native = peerConnection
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

    override createDataChannel(label: string, options?: RTCDataChannelInit): RTCDataChannel {
      const channel = super.createDataChannel(label, options)
      this.#channels.push(channel)
      return channel
    }

    /** A channel that is not closed itself keeps the process alive. */
    override close(): void {
      for (const channel of this.#channels.splice(0)) channel.close()
      super.close()
    }
  }
  return { RTCPeerConnection: Connection, RTCSessionDescription, RTCIceCandidate }
}

/** The library takes credentials within the URL. The user names of TURN servers often have a colon. */
export function iceUrlsOf({ urls, username, credential }: RTCIceServer): string[] {
  const login = username && credential ? `${encodeURIComponent(username)}:${encodeURIComponent(credential)}@` : ''
  return [urls].flat().map((url) => url.replace(/^turns?:/i, (scheme) => scheme + login))
}
