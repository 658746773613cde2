import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import { httpStorage } from '../../mailbox/storage/http.js'
import { type AnswerHead, headLine, mailboxQuery, pieceBytesMin } from '../mailbox-protocol.js'
import { joined } from './body.js'
import { type MailboxAnswer, MailboxHandler } from './handler.js'
import { completeMailboxLimits, type MailboxLimits } from './limits.js'
import { box, type Copy, MemoryStore, put, sha256 } from './test-mailbox.js'

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers().unstubAllGlobals())

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))

function noise(length: number): Copy {
  const bytes = new Uint8Array(length)
  for (let at = 0; at < length; at += 65_536) crypto.getRandomValues(bytes.subarray(at, at + 65_536))
  return { id: sha256(bytes), bytes }
}

/** Several processes share their store. */
class Server {
  readonly store = new MemoryStore()
  #handlers: MailboxHandler[] = []
  #turn = 0
  readonly restart: () => void

  constructor(processes = 1, limits: MailboxLimits = {}) {
    const { store } = this
    const options = { store, sha256, limits: completeMailboxLimits(limits), isShared: processes > 1, onProblem() {} }
    this.restart = () => {
      const start = () => new MailboxHandler({ ...options, admit: async ({ token }) => token ?? null })
      this.#handlers = Array.from({ length: processes }, start)
    }
    this.restart()
  }

  /** Each request goes to the next process. */
  async answer(body: Uint8Array, address = 'home'): Promise<MailboxAnswer> {
    const [pieces, handler] = [[body], this.#handlers[this.#turn++ % this.#handlers.length] as MailboxHandler]
    const request = { method: 'POST', url: `/?${mailboxQuery}`, headers: {}, address, foreignOrigin: null }
    const answer = await handler.answer({ ...request, read: async () => pieces.pop() })
    answer.end()
    return answer
  }

  async piece({ id, bytes }: Copy, from: number, to: number, address?: string, more = {}): Promise<AnswerHead> {
    const head = headLine({ type: 'put', room: 'trip', box, id, bytes: bytes.length, replaces: [], from, to, ...more })
    return JSON.parse((await this.answer(joined(Buffer.from(head), bytes.subarray(from, to)), address)).head)
  }
}

/**
 * A line of 24 KB/s with round trips of 200 ms. From `breaksAt` on it is down for `downMs` of each 15 s. As behind nginx,
 * the server gets nothing of a request that breaks.
 */
function connect(server: Server, breaksAt = Number.POSITIVE_INFINITY, downMs = 0) {
  const began = Date.now()
  let upUntil = began + breaksAt
  const carry = async (ms: number): Promise<void> => {
    while (Date.now() >= upUntil + downMs + 1) upUntil += 15_000
    const breaks = Date.now() + ms >= upUntil
    await sleep(Math.max(1, Math.min(ms, upUntil - Date.now())))
    if (breaks) throw new TypeError('Failed to fetch')
  }
  vi.stubGlobal('fetch', async (_url: string, init: RequestInit) => {
    const body = init.body instanceof Blob ? await init.body.bytes() : (init.body as Uint8Array)
    await carry(100 + body.length / 24)
    const { status, headers, head, copy = new Uint8Array() } = await server.answer(body)
    await carry(100)
    let rest = joined(Buffer.from(head), copy)
    const pull = async (stream: ReadableStreamDefaultController): Promise<void> => {
      await carry(Math.min(rest.length, 12_000) / 24)
      stream.enqueue(rest.subarray(0, 12_000))
      rest = rest.subarray(12_000)
      if (rest.length === 0) stream.close()
    }
    return new Response(new ReadableStream({ pull }, { highWaterMark: 0 }), { status, headers })
  })
  return httpStorage({ url: 'ws://127.0.0.1:1/signal', address: 'trip' })
}

/** Resolves with the result, and the virtual ms that it took. */
async function timed<T>(call: Promise<T>): Promise<[T, number]> {
  const began = Date.now()
  let isOver = false
  void Promise.allSettled([call]).then(() => {
    isOver = true
  })
  while (!isOver) await vi.advanceTimersToNextTimerAsync()
  return [await call, Date.now() - began]
}

const instants = Array.from({ length: 30 }, (_, i) => 2_000 + 500 * i)
const records = noise(600_000)
/** That of one request on a line that holds, ms. */
const unbrokenMs = 600_000 / 24

describe.each([1, 2])('[X5] 600 KB on a line that breaks every 15 s, with %i processes', (processes) => {
  test.each([0, 1_500])('go up and down within twice the unbroken time, if it is down for %i ms', async (downMs) => {
    for (const breaksAt of everyNth(instants, 15)) {
      const server = new Server(processes)
      const storage = connect(server, breaksAt, downMs)
      await timed(storage.list(box))
      const [, up] = await timed(put(storage, records))
      const other = connect(server, breaksAt, downMs)
      expect((await timed(other.list(box)))[0]).toEqual([records.id])
      const [copy, down] = await timed(other.get(box, records.id))
      expect(sha256(copy ?? '')).toBe(records.id)
      expect(Math.max(up, down)).toBeLessThan(2 * unbrokenMs)
      expect(server.store.bytes).toBeLessThanOrEqual(600_001)
    }
  })
})

test.each(['put', 'get'])('[X5] a %s fails in a long gap, and the next one goes on from there', async (call) => {
  const server = new Server()
  const storage = connect(server)
  await timed(storage.list(box))
  if (call === 'get') await timed(put(storage, records))
  const transfer = (): Promise<unknown> => (call === 'put' ? put(storage, records) : storage.get(box, records.id))
  setTimeout(() => vi.stubGlobal('fetch', () => Promise.reject(new TypeError('Failed to fetch'))), 19_000)
  connect(server, 19_000)
  await expect(timed(transfer())).rejects.toMatchObject({ reason: 'unreachable' })
  connect(server)
  expect((await timed(transfer()))[1]).toBeLessThan(unbrokenMs / 2)
})

test.each<[string, MailboxLimits]>([
  ['restarts', {}],
  ['has no memory for pieces', { transferBytes: 100_000 }],
])('[X5] a copy arrives at a server that %s', async (_, limits) => {
  const server = new Server(1, limits)
  const storage = connect(server)
  await timed(storage.list(box))
  setTimeout(server.restart, 10_000)
  await timed(put(storage, records))
  expect(server.store.bytes).toBe(600_000)
})

describe.each([1, 2])('[X5] the pieces of an upload to %i processes', (processes) => {
  const [copy, half] = [noise(100_000), 50_000]

  test('may be repeated and overlap, also the last one', async () => {
    const server = new Server(processes)
    for (const to of [half, 70_000, 40_000]) expect(await server.piece(copy, 0, to)).toEqual({ received: to })
    for (const _ of [1, 2]) expect(await server.piece(copy, half, 100_000, 'train')).toEqual({ ids: [copy.id] })
    expect(vi.getTimerCount()).toBe(0)
  })

  test('store nothing with a gap, or with other bytes', async () => {
    const server = new Server(processes)
    await server.piece(copy, 0, 40_000)
    expect(await server.piece(copy, half, 100_000)).toEqual({ received: 0 })
    await server.piece({ ...noise(100_000), id: copy.id }, 0, half)
    expect(await server.piece(copy, half, 100_000)).toMatchObject({ refused: 'damaged' })
    expect(server.store.bytes).toBeLessThanOrEqual(1)
  })

  test.each<[string, number, number, object]>([
    ['malformed', 0, pieceBytesMin - 1, {}],
    ['malformed', half, half, {}],
    ['malformed', 0, 100_001, {}],
    ['malformed', -1, half, {}],
    ['copyBytes', 0, half, { bytes: 2 ** 30 }],
    ['unauthorized', 0, half, { token: 'no entry' }],
  ])('are refused as %s from %i to %i with %j', async (refused, from, to, more) => {
    expect(await new Server(processes).piece(copy, from, to, 'home', more)).toMatchObject({ refused })
  })

  test('do not get past a quota', async () => {
    const server = new Server(processes, { bytes: 99_999 })
    await server.piece(copy, 0, half)
    expect(await server.piece(copy, half, 100_000)).toMatchObject({ refused: 'bytes' })
  })
})

describe('[X5] unfinished uploads', () => {
  const copies = [1, 2, 3].map(() => noise(100_000))

  test.each([
    ['one address', 200_000, ['home', 'home', 'home']],
    ['all addresses', 140_000, ['home', 'train', 'office']],
  ])('of %s stay within transferBytes, and the oldest gives way', async (_, transferBytes, addresses) => {
    const server = new Server(1, { transferBytes })
    for (const [i, copy] of copies.entries()) await server.piece(copy, 0, 50_000, addresses[i])
    expect(vi.getTimerCount()).toBe(2)
    expect(await server.piece(copies[0] as Copy, 50_000, 100_000)).toEqual({ received: 0 })
  })

  test('are forgotten after two minutes', async () => {
    const server = new Server()
    await server.piece(records, 0, 50_000)
    await vi.advanceTimersByTimeAsync(119_000)
    expect(await server.piece(records, 50_000, 100_000)).toEqual({ received: 100_000 })
    await vi.advanceTimersByTimeAsync(120_000)
    expect(await server.piece(records, 100_000, 150_000)).toEqual({ received: 0 })
  })

  test("in an app's storage count for their address's day, and a box has few of them", async () => {
    const server = new Server(2, { addressBytesPerDay: 400_000, copyBytes: 100_000 })
    const received = []
    for (let i = 0; i < 18; i++) received.push((await server.piece(noise(100_000), 0, 50_000)).received)
    expect([received.indexOf(0), server.store.bytes < 300_000]).toEqual([16, true])
  })
})
