/** Leads the WebRTC connections between two pages over a `SlowLine`, whichever library makes them. */
import type { BrowserContext } from '@playwright/test'
import type { SlowLine } from './slow-line.js'

declare global {
  /** The port on 127.0.0.1 that leads over the line to that UDP port. Only the page behind the line has it. */
  var portOverLine: ((port: number) => Promise<number>) | undefined
}

/**
 * Call it for both contexts, with `line` for the one behind it. That page gets the line's ports for the other page's
 * candidates. The other page gets no candidate, and learns its route from the first packet, as of a peer behind NAT.
 */
export async function rerouteWebRtc(context: BrowserContext, line?: SlowLine): Promise<void> {
  if (line) await context.exposeFunction('portOverLine', (port: number) => line.toUdp(port))
  await context.addInitScript(() => {
    const candidateLine = /^a=(candidate:.*)\r\n/gm
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      override setRemoteDescription({ type, sdp = '' }: RTCSessionDescriptionInit): Promise<void> {
        const isSet = super.setRemoteDescription({ type, sdp: sdp.replace(candidateLine, '') })
        for (const [, candidate = ''] of sdp.matchAll(candidateLine)) void this.addIceCandidate({ candidate })
        return isSet
      }

      override async addIceCandidate(init?: RTCIceCandidateInit | null): Promise<void> {
        const [foundation, component, protocol, priority, , port, ...rest] = (init?.candidate ?? '').split(' ')
        if (!globalThis.portOverLine || protocol !== 'udp') return
        const address = ['127.0.0.1', await globalThis.portOverLine(Number(port))]
        const candidate = [foundation, component, protocol, priority, ...address, ...rest].join(' ')
        if (this.signalingState !== 'closed') await super.addIceCandidate({ candidate, sdpMLineIndex: 0 })
      }
    }
  })
}
