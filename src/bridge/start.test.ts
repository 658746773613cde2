import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'

import { bridgeVersion } from '../contract/protocol.js'
import { start } from './start.js'

/** A worker that sends only what a test lets it send. */
class SilentWorker extends EventTarget {
  isTerminated = false

  say(data: unknown): void {
    this.dispatchEvent(new MessageEvent('message', { data }))
  }

  terminate(): void {
    this.isTerminated = true
  }

  postMessage(): void {}
}

/** The result of the start, or null while it runs. */
function begin(worker: SilentWorker) {
  const seen: { result: Awaited<ReturnType<typeof start>> | null } = { result: null }
  void start(() => worker as unknown as Worker, {} as LockManager).then((result) => {
    seen.result = result
  })
  return seen
}

beforeEach(() => {
  vi.useFakeTimers()
  vi.stubGlobal('document', new EventTarget())
  vi.stubGlobal('self', { origin: 'https://app.example' })
})
afterEach(() => {
  vi.useRealTimers()
  vi.unstubAllGlobals()
})

describe('a worker that is slow to start', () => {
  it('is waited for while no error is reported', async () => {
    const worker = new SilentWorker()
    const seen = begin(worker)
    await vi.advanceTimersByTimeAsync(40_000)
    expect([seen.result, worker.isTerminated]).toEqual([null, false])
    worker.say({ comity: 'hello', version: bridgeVersion })
    await vi.advanceTimersByTimeAsync(0)
    expect(seen.result).toMatchObject({ ok: true })
  })

  it('is given up after a minute, and no policy is blamed', async () => {
    const worker = new SilentWorker()
    const seen = begin(worker)
    await vi.advanceTimersByTimeAsync(60_000)
    await vi.waitFor(() => expect(seen.result).not.toBeNull())
    expect(worker.isTerminated).toBe(true)
    expect(seen.result).toMatchObject({ ok: false, failure: { code: 'worker-blocked', details: { directive: '' } } })
    expect(seen.result).toMatchObject({ failure: { message: expect.not.stringMatching(/policy|worker-src/i) } })
  })
})
