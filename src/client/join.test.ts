import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { HostStatus } from '../contract/messages.js'
import type { ClaimRequest } from '../contract/protocol.js'
import { forget, join } from './join.js'
import { createSecret } from './secret.js'
import { quiet, TestPort } from './test-port.js'

const ready: HostStatus = { phase: 'ready', raftLeader: 'p', term: 1, role: 'leader', missing: [] }

/** A worker that lets a peer begin whenever it is asked to. */
class TestWorkerPort extends TestPort {
  isBegun = false

  async claim({ storage }: ClaimRequest) {
    const incarnation = { counter: 1, nonce: 'n' }
    return { ok: true, value: { peerId: 'p', browserId: 'b', incarnation, storage } }
  }

  async begin() {
    this.isBegun = true
    setTimeout(() => this.tell({ type: 'status', status: ready }))
    return { ok: true, value: null }
  }

  whenLost() {}
}

const workers = vi.hoisted(() => ({ ports: [] as unknown[], start: async () => {} }))
/** The module keeps the browser's locks from the moment when it is loaded. */
const lives = vi.hoisted(() => {
  const lives = {
    held: 0,
    request: async (_name: string, hold: () => Promise<void>) => {
      lives.held += 1
      await hold()
      lives.held -= 1
    },
  }
  vi.stubGlobal('navigator', { locks: lives, userAgent: '' })
  return lives
})
vi.mock('../bridge/client.js', () => ({
  completeWorker: () => {},
  startWorker: async () => {
    await workers.start()
    const port = new TestWorkerPort()
    workers.ports.push(port)
    return { ok: true, value: port }
  },
}))

const ports = workers.ports as TestWorkerPort[]
const options = { storage: 'memory', linger: 0 } as const

beforeEach(() => {
  ports.length = 0
  workers.start = async () => {}
  const none = { addEventListener() {}, removeEventListener() {} }
  vi.stubGlobal('window', { isSecureContext: true })
  vi.stubGlobal('Worker', class {})
  vi.stubGlobal('matchMedia', () => ({ matches: false, ...none }))
  vi.stubGlobal('document', { visibilityState: 'visible', ...none })
  vi.stubGlobal('addEventListener', none.addEventListener)
  vi.stubGlobal('removeEventListener', none.removeEventListener)
  vi.stubGlobal('navigator', { locks: lives, userAgent: '' })
})

afterEach(() => vi.unstubAllGlobals())

describe("join() while the page's peer says goodbye", () => {
  it('starts a new peer after the old one has gone', async () => {
    const first = await join('one', options)
    const leaving = first.leave()
    await quiet()
    const joining = join('one', options)
    await quiet()
    expect(ports.map(({ isClosed }) => isClosed)).toEqual([false])
    await ports[0]?.answer('leave', null)
    await leaving
    const second = await joining
    expect([first.status, second.status]).toEqual(['left', 'ready'])
    expect(ports.map(({ isClosed }) => isClosed)).toEqual([true, false])
  })

  it('says why it waits if the old one needs long', async () => {
    const first = await join('slow', options)
    void first.leave()
    await quiet()
    const onWaiting = vi.fn()
    const joining = join('slow', { ...options, onWaiting })
    await vi.waitFor(() => expect(onWaiting).toHaveBeenCalledWith({ reason: 'loading', missing: [] }), 20_000)
    await ports[0]?.answer('leave', null)
    expect((await joining).status).toBe('ready')
  })

  it('can have other options, since a leaving peer contradicts nothing', async () => {
    const first = await join('two', options)
    void first.leave()
    await quiet()
    const joining = join('two', { ...options, role: 'learner' })
    await ports[0]?.answer('leave', null)
    expect((await joining).status).toBe('ready')
  })

  it('shares the new peer with later calls', async () => {
    const first = await join('three', options)
    void first.leave()
    await quiet()
    const both = [join('three', options), join('three', options)]
    await quiet()
    await ports[0]?.answer('leave', null)
    expect((await Promise.all(both)).map(({ status }) => status)).toEqual(['ready', 'ready'])
    expect(ports).toHaveLength(2)
  })
})

describe("join() while the page's peer lingers", () => {
  const lingering = { linger: 60_000 } as const
  beforeEach(() => vi.stubGlobal('indexedDB', {}))

  it('continues with that peer if the options are the same', async () => {
    const first = await join('five', { ...lingering, state: 'guest', token: () => 'old' })
    await first.leave()
    const second = await join('five', { ...lingering, state: 'guest', token: () => 'new' })
    expect([second.status, ports.length]).toEqual(['ready', 1])
    await second.leave()
  })

  it.each([
    ['state', { state: 'Ann' }],
    ['role', { role: 'learner' }],
    ['links', { links: 'webrtc' }],
    ['nothing of what the first one said', { state: undefined }],
  ] as const)('has another peer when it says something else: %s', async (what, options) => {
    vi.stubGlobal('RTCPeerConnection', class {})
    vi.stubGlobal(
      'BroadcastChannel',
      class {
        postMessage() {}
        close() {}
      },
    )
    const first = await join(`six ${what}`, { ...lingering, state: 'guest' })
    const writing = first.store.set('key', 'value')
    await first.leave()
    const joining = join(`six ${what}`, { ...lingering, state: 'guest', ...options })
    await quiet()
    // The write is finished before the first peer leaves.
    expect(ports[0]?.calls('leave')).toEqual([])
    await ports[0]?.answer('store.set', { revision: 1 } as never)
    await writing
    await quiet()
    await ports[0]?.answer('leave', null)
    const second = await joining
    expect([second.status, ports.map(({ isClosed }) => isClosed)]).toEqual(['ready', [true, false]])
    await second.leave()
  })

  it('keeps a peer that has the room only in memory, even if `state` is new', async () => {
    const inMemory = { ...lingering, storage: 'memory' } as const
    const first = await join('eight', { ...inMemory, state: 'guest' })
    await first.leave()
    const second = await join('eight', { ...inMemory, state: 'Ann' })
    expect([second.status, ports.length]).toEqual(['ready', 1])
    await second.leave()
  })

  it('rejects if the options contradict those of an open handle', async () => {
    const first = await join('seven', { ...lingering, role: 'voter' })
    await expect(join('seven', { ...lingering, role: 'learner' })).rejects.toMatchObject({ code: 'options-mismatch' })
    await first.leave()
  })
})

it('a peer that is given up before its worker has started does not begin later', async () => {
  let started = () => {}
  workers.start = () =>
    new Promise((resolve) => {
      started = resolve
    })
  const before = lives.held
  vi.useFakeTimers()
  const controller = new AbortController()
  const given = join('four', { ...options, signal: controller.signal }).catch((error: unknown) => error)
  controller.abort()
  expect(await given).toMatchObject({ name: 'AbortError' })
  // The longest time that a goodbye may take.
  await vi.advanceTimersByTimeAsync(1_000)
  vi.useRealTimers()
  started()
  await quiet()
  expect(ports.map(({ isClosed, isBegun }) => [isClosed, isBegun])).toEqual([[true, false]])
  expect(lives.held).toBe(before)
})

describe('join() with a secret', () => {
  it.each([null, '', 7, ['a']])('[K4] refuses %j before it starts a worker', async (secret) => {
    await expect(join('private', { ...options, secret: secret as string })).rejects.toThrow(TypeError)
    await expect(forget('private', { acceptDataLoss: true, secret: secret as string })).rejects.toThrow(TypeError)
    expect(ports).toEqual([])
  })

  it('[K2] refuses a secret of another name before it starts a worker', async () => {
    const secret = await createSecret('minutes')
    await expect(join('minute', { ...options, secret })).rejects.toMatchObject({
      name: 'RoomAuthError',
      reason: 'secret',
    })
    expect(ports).toEqual([])
    const room = await join('minutes', { ...options, secret })
    expect([room.name, room.settings.hasSecret]).toEqual(['minutes', true])
  })

  it('[K4] refuses an undefined secret, and opens no room', async () => {
    await expect(join('lost', { ...options, secret: undefined as unknown as string })).rejects.toThrow(
      new TypeError('options.secret: expected the text that createSecret made, got undefined'),
    )
    expect(ports).toEqual([])
  })

  it('[K4] refuses the open room of that name while the page joins or holds the private one', async () => {
    const mismatch = { name: 'OptionsMismatchError', option: 'secret' }
    const joining = join('held', { ...options, linger: 60_000, secret: await createSecret('held') })
    await expect(join('held', options)).rejects.toMatchObject(mismatch)
    const room = await joining
    await expect(join('held', options)).rejects.toMatchObject(mismatch)
    await room.leave()
    expect((await join('held', options)).settings.hasSecret).toBe(false)
  })

  it('[K5] has one peer for each secret of a name, however it is written', async () => {
    const [first, second] = [await createSecret('two'), await createSecret('two')]
    await Promise.all([first, ` ${first.toUpperCase()}\n`, second].map((secret) => join('two', { ...options, secret })))
    expect(ports).toHaveLength(2)
  })

  it('can be aborted while it derives its keys', async () => {
    const controller = new AbortController()
    const joining = join('aborted', { ...options, secret: await createSecret('aborted'), signal: controller.signal })
    controller.abort()
    await expect(joining).rejects.toMatchObject({ name: 'AbortError' })
    expect(ports).toEqual([])
  })
})

it('a further handle can turn the debug log on', async () => {
  const lines: string[] = []
  await join('logged', options)
  await join('logged', { ...options, debug: (line) => lines.push(line) })
  ports[0]?.tell({ type: 'failed', failure: { code: 'internal', message: 'the cause' } })
  await quiet()
  expect(lines).toEqual([expect.stringContaining('the cause')])
})
