/** The app's links begin on the server's relay, and its pages do not show when they have become direct. */
import type { Page } from '@playwright/test'
import { expect } from '../desk.js'

declare global {
  interface Window {
    peerConnections: RTCPeerConnection[]
  }
}

/** Runs in each page before its scripts. */
export function listConnections(): void {
  window.peerConnections = []
  window.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration?: RTCConfiguration) {
      super(configuration)
      window.peerConnections.push(this)
    }
  }
}

/** Resolves when the two pages have a WebRTC connection to each other. */
export async function linkedDirectly(one: Page, other: Page): Promise<void> {
  const ends = (side: 'localDescription' | 'remoteDescription'): unknown[] =>
    window.peerConnections
      .filter(({ connectionState }) => connectionState === 'connected')
      .map((connection) => /ice-pwd:\S+/.exec(connection[side]?.sdp ?? '')?.[0])
  const isLinked = async (): Promise<boolean> => {
    const own = await one.evaluate(ends, 'localDescription' as const)
    return (await other.evaluate(ends, 'remoteDescription' as const)).some((end) => own.includes(end))
  }
  await expect.poll(isLinked).toBe(true)
}
