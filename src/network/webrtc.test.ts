import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { Failure } from '../shared/failure.js'
import { MeshManager } from './mesh.js'

describe('a connection that cannot be begun', () => {
  beforeEach(() => {
    vi.useFakeTimers()
    vi.stubGlobal(
      'RTCPeerConnection',
      class {
        constructor() {
          throw new DOMException('WebRTC is turned off', 'NotSupportedError')
        }
      },
    )
  })
  afterEach(() => {
    vi.useRealTimers()
    vi.unstubAllGlobals()
  })

  it('is reported with its cause, once for all peers and attempts', async () => {
    const failures: Failure[] = []
    const events = { onConnection() {}, onClosed() {}, onFailure: (failure: Failure) => failures.push(failure) }
    const mesh = new MeshManager({ peerId: 'a', sendSignal() {}, events })
    mesh.setPeers([{ peerId: 'b' }, { peerId: 'c' }])
    await vi.waitFor(() => expect(failures).not.toEqual([]))
    await vi.advanceTimersByTimeAsync(10_000)
    expect(failures).toEqual([
      { code: 'unsupported', message: expect.stringContaining('WebRTC is turned off'), details: { missing: 'webrtc' } },
    ])
    mesh.destroy()
  })
})
