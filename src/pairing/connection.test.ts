import { afterEach, expect, it, vi } from 'vitest'
import { Connection } from './connection.js'
import { Flood } from './flood.js'

afterEach(() => void vi.useRealTimers().unstubAllGlobals())

it('a pairing outlasts five minutes without its device, which does not count meanwhile', () => {
  const channel = { readyState: 'open', send() {}, onopen() {} }
  let change = (_state: RTCPeerConnectionState): void => {}
  class Peer {
    connectionState = 'connected'
    onconnectionstatechange(): void {}
    close(): void {}
    createDataChannel(): typeof channel {
      change = (connectionState) => Object.assign(this, { connectionState }).onconnectionstatechange()
      return channel
    }
  }
  vi.useFakeTimers().stubGlobal('RTCPeerConnection', Peer)
  const devices: number[] = []
  const connection = new Connection([], new Flood((count) => devices.push(count)))
  channel.onopen()
  for (const away of ['disconnected', 'failed'] as const) {
    change(away)
    vi.advanceTimersByTime(299_000)
    change('connected')
  }
  vi.advanceTimersByTime(600_000)
  expect([connection.state, devices]).toEqual(['open', [1, 0, 1]])
  change('failed')
  vi.advanceTimersByTime(300_000)
  expect([connection.state, devices]).toEqual(['ended', [1, 0, 1, 0]])
})
