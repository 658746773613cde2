import { setImmediate as quiet } from 'node:timers/promises'
import { build } from 'esbuild'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { root } from '../../scripts/tree.js'
import { type BeginRequest, bridgeVersion, type RegistrarApi, type WorkerApi } from '../contract/protocol.js'
import type { startWorker } from './client.js'
import { LifeEndpoint } from './life-endpoint.js'
import { PageWorker } from './page-worker.js'

/**
 * The page's side as bundlers build it for targets without private fields (Vite 5 and 6 by
 * default).
 */
async function lowered(): Promise<{ startWorker: typeof startWorker }> {
  const { outputFiles } = await build({
    absWorkingDir: root,
    entryPoints: ['src/bridge/client.ts'],
    bundle: true,
    write: false,
    external: ['*worker-source.js'],
    format: 'iife',
    globalName: 'client',
    target: 'es2020',
    logLevel: 'error',
    logOverride: { 'empty-import-meta': 'silent' },
  })
  const code = outputFiles[0]?.text ?? ''
  expect(code).not.toMatch(/this\.#/)
  return new Function(`${code}\nreturn client`)()
}

/** A worker whose other end is this test. */
class TestWorker {
  readonly #port: MessagePort
  readonly terminate: () => void

  constructor(api: WorkerApi, expose: (api: WorkerApi, endpoint: LifeEndpoint) => void) {
    const { port1, port2 } = new MessageChannel()
    this.#port = port1
    this.terminate = () => port1.close()
    const endpoint = new LifeEndpoint(1, port2)
    port2.onmessage = ({ data }) => endpoint.deliver(data.message)
    expose(api, endpoint)
    port1.start()
    port2.postMessage({ comity: 'hello', version: bridgeVersion })
  }

  postMessage(message: unknown, transfer: Transferable[] = []): void {
    this.#port.postMessage(message, transfer)
  }

  addEventListener(type: string, listener: EventListener): void {
    this.#port.addEventListener(type, listener)
  }

  removeEventListener(type: string, listener: EventListener): void {
    this.#port.removeEventListener(type, listener)
  }
}

beforeEach(() => {
  vi.stubGlobal('document', new EventTarget())
  vi.stubGlobal('self', { origin: 'https://app.example' })
})
afterEach(() => vi.unstubAllGlobals())

describe("the page's port to its worker", () => {
  it('works when a bundler has lowered its private fields', async () => {
    const { expose } = await import('comlink')
    const claimed = {
      peerId: 'p',
      browserId: 'b',
      incarnation: { counter: 1, nonce: 'n' },
      storage: 'memory',
      hasOtherLogs: false,
      ignoresDisk: false,
    } as const
    const found: unknown[] = []
    const api: WorkerApi = {
      forget: async () => ({ ok: true, value: true }),
      claim: async ({ room }) => ({ ok: true, value: { ...claimed, browserId: room } }),
      begin: async (_request, registrar) => {
        found.push(await registrar?.lookUp())
        return { ok: true, value: null }
      },
      call: async ({ type }) => ({ ok: false, failure: { code: 'conflict', message: type } }),
    }
    const { startWorker } = await lowered()
    const started = await startWorker({} as LockManager, () => new TestWorker(api, expose) as unknown as Worker)
    if (!started.ok) throw new Error(started.failure.message)
    const port = started.value
    try {
      const claim = await port.claim({ room: 'r', preferred: null, storage: 'memory' })
      expect(claim).toEqual({ ok: true, value: { ...claimed, browserId: 'r' } })
      const registrar: RegistrarApi = {
        lookUp: async () => ({ ok: true, value: 'id' }),
        register: async (roomId) => ({ ok: true, value: roomId }),
      }
      expect(await port.begin({} as BeginRequest, registrar)).toEqual({ ok: true, value: null })
      expect(found).toEqual([{ ok: true, value: 'id' }])
      expect(await port.call({ type: 'metrics' })).toMatchObject({ ok: false, failure: { message: 'metrics' } })
    } finally {
      port.close()
    }
    const late = vi.fn()
    port.call({ type: 'metrics' }).then(late, late)
    await quiet()
    expect(late, 'a closed port answers nothing').not.toHaveBeenCalled()
  })
})

describe('a port that is closed', () => {
  const event = { comity: 'event', event: { type: 'members', members: [] } }
  const lost = { comity: 'lost', failure: null }

  it.each([
    ['ends a running worker at once', [event], 1],
    ['ends a worker at once that has lost its identity while it starts', [lost], 1],
    ['[F3] lets a worker whose log was taken over finish its transactions', [event, lost], 0],
  ])('%s', (_title, messages, endsAtOnce) => {
    vi.useFakeTimers()
    onTestFinished(() => void vi.useRealTimers())
    const worker = Object.assign(new EventTarget(), { postMessage() {}, terminate: vi.fn() })
    const port = new PageWorker(worker as unknown as Worker, {} as LockManager, () => {}).open()
    for (const message of messages) worker.dispatchEvent(new MessageEvent('message', { data: { life: 1, message } }))
    port.close()
    expect(worker.terminate).toHaveBeenCalledTimes(endsAtOnce)
    vi.runAllTimers()
    expect(worker.terminate).toHaveBeenCalledTimes(1)
  })
})
