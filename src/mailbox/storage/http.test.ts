import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import {
  type AnswerHead,
  headLine,
  mailboxContentType,
  mailboxRefusals,
  pieceBytesMin,
} from '../../signaling/mailbox-protocol.js'
import { mailbox } from '../index.js'
import { type HttpStorageOptions, httpStorage, keepaliveMax } from './http.js'

const [box, id] = ['b'.repeat(32), 'a'.repeat(64)]
const fetch = vi.fn<(url: string, init: RequestInit) => Promise<Response>>()
const headers = { 'content-type': mailboxContentType }

function answer(head: AnswerHead, copy = ''): Response {
  return new Response(headLine(head) + copy, { headers, status: head.refused ? mailboxRefusals[head.refused] : 200 })
}

function open(more: Partial<HttpStorageOptions> = {}): ReturnType<typeof httpStorage> {
  return httpStorage({ url: 'ws://127.0.0.1:1/signal?key=sesame', address: 'trip', ...more })
}

function sent(field: string): unknown[] {
  const textOf = ({ body }: RequestInit): string => new TextDecoder().decode(body as Uint8Array)
  return fetch.mock.calls.map(([, init]) => JSON.parse(textOf(init).split('\n')[0] ?? '')[field])
}

beforeEach(() => {
  vi.useFakeTimers()
  vi.stubGlobal(
    'fetch',
    fetch.mockReset().mockImplementation(async () => answer({ ids: [] })),
  )
})
afterEach(() => void vi.useRealTimers().unstubAllGlobals())

test('[X5] a path is resolved against the page, and a request has no header that would need a preflight', async () => {
  vi.stubGlobal('document', { baseURI: 'https://localhost/app/' })
  await open({ url: '/signal?team=7#top', token: () => 'token' }).list(box)
  expect(fetch.mock.lastCall?.[0]).toBe('https://localhost/signal?team=7&comity-mailbox=1')
  expect(fetch.mock.lastCall?.[1].headers).toBeUndefined()
})

test('[X5] a request that meets a closed socket is repeated once', async () => {
  const closed = new TypeError('fetch failed')
  fetch.mockRejectedValueOnce(closed)
  expect(await open().list(box)).toEqual([])
  fetch.mockRejectedValue(closed)
  await expect(open().list(box)).rejects.toMatchObject({ reason: 'unreachable', cause: closed })
  expect(fetch).toHaveBeenCalledTimes(4)
})

test.each([
  ['./signal', 'https://localhost/app/signal'],
  ['signal', 'https://localhost/app/signal'],
  ['../signal', 'https://localhost/signal'],
  [' wss://localhost/signal', 'https://localhost/signal'],
  ['wss://ann:sesame@localhost:8/signal', 'https://localhost:8/signal'],
])('[X5] the address %j is taken, also in a render without a page, and needs no preflight', async (url, target) => {
  expect(mailbox(url).url).toBe(url)
  vi.stubGlobal('document', { baseURI: 'https://localhost/app/' })
  vi.stubGlobal('location', { origin: 'https://localhost' })
  await open({ url }).list(box)
  expect(fetch.mock.lastCall?.[0]).toBe(`${target}?comity-mailbox=1`)
  expect(fetch.mock.lastCall?.[1].headers).toBeUndefined()
})

test.each([
  'ftp://ann:sesame@localhost',
  'ann:sesame@localhost',
  'wss://ann:open/sesame@localhost',
  'ftp://localhost?key=sesame',
])('[X5] the address %j is refused without its secret', (url) => {
  expect(() => mailbox(url)).toThrow(/^where: .*localhost/)
  expect(() => mailbox(url)).not.toThrow('sesame')
})

test('[X5] a list names the copies that the page has, and takes those that come with its answer', async () => {
  const ids = ['1', '2'].map((digit) => digit.repeat(64))
  fetch.mockResolvedValueOnce(answer({ ids, copies: ids.map((one, i) => [one, i + 1]), bytes: 3 }, 'ABC'))
  const { copies } = (await open().listBeyond?.(box, [id])) ?? {}
  expect(sent('has')).toEqual([[id]])
  expect(ids.map((one) => new TextDecoder().decode(copies?.get(one)))).toEqual(['A', 'BC'])
  fetch.mockResolvedValueOnce(answer({ ids, copies: [7] as never }))
  await expect(open().listBeyond?.(box, [])).rejects.toMatchObject({ reason: 'unreachable' })
})

describe('[X5] a put', () => {
  test.each([
    ['answers a list', true],
    ['is down', false],
  ])("that fails without an answer names a proxy's limit only if the server %s", async (_, isUp) => {
    // A browser hides the 413 of another origin, since it has no header of CORS.
    fetch.mockImplementation(async (_, { body }) => {
      if (isUp && !(body instanceof Blob)) return answer({ ids: [], received: pieceBytesMin })
      throw new TypeError('Failed to fetch')
    })
    const failure = open()
      .put(box, id, new Uint8Array(2_000_000), [])
      .catch((error: unknown) => error)
    await vi.runAllTimersAsync()
    const error = await failure
    expect(error).toMatchObject({ reason: 'unreachable' })
    expect(String(error).includes('client_max_body_size')).toBe(isUp)
  })

  test('calls fetch at once, with keepalive while the quota of the page lasts', async () => {
    const storage = open({ token: async () => 't'.repeat(2_000) })
    await storage.list(box)
    const put = (): Promise<unknown> => storage.put(box, id, new Uint8Array(keepaliveMax), Array(32).fill(id))
    const both = [put(), put()]
    expect(fetch).toHaveBeenCalledTimes(3)
    await Promise.all(both)
    // As when the app's own beacons have the quota.
    fetch.mockRejectedValueOnce(new TypeError('Failed to fetch'))
    await put()
    expect(fetch.mock.calls.map(([, { keepalive }]) => keepalive)).toEqual([false, true, false, true, false])
  })

  test.each<[AnswerHead, unknown]>([
    [{ ids: [id] }, [id]],
    [{}, undefined],
    [{ ids: ['..'] }, undefined],
  ])('[X5] that is answered with %j resolves with %j', async (head, result) => {
    fetch.mockResolvedValue(answer(head))
    expect(await open().put(box, id, new Uint8Array(1), [])).toEqual(result)
  })

  test('sends a large piece as a Blob without a type, which would need a preflight', async () => {
    fetch.mockResolvedValueOnce(answer({ received: pieceBytesMin }))
    await open().put(box, id, new Uint8Array(100_000).fill(65), [])
    const body = fetch.mock.lastCall?.[1].body as Blob
    expect([body.type, (await body.text()).split('\n')[1]]).toEqual(['', 'A'.repeat(100_000 - pieceBytesMin)])
  })

  test("uploads nothing above the server's limit, until that is raised", async () => {
    const storage = open()
    for (const copyBytes of [9, 9, 10]) fetch.mockResolvedValueOnce(answer({ ids: [], copyBytes }))
    await storage.list(box)
    await expect(storage.put(box, id, new Uint8Array(10), [])).rejects.toMatchObject({ reason: 'too-large' })
    await storage.put(box, id, new Uint8Array(10), [])
    expect(sent('type')).toEqual(['list', 'list', 'list', 'put'])
  })
})

describe('[X5] the token', () => {
  test('is asked for once, and once more for each refusal', async () => {
    let tokens = 0
    const storage = open({ token: () => `t${++tokens}` })
    await Promise.all([storage.list(box), storage.list(box)])
    fetch.mockResolvedValueOnce(answer({ refused: 'unauthorized' }))
    await storage.list(box)
    fetch.mockImplementation(async () => answer({ refused: 'unauthorized' }))
    await expect(storage.list(box)).rejects.toMatchObject({ reason: 'denied' })
    expect(sent('token')).toEqual(['t1', 't1', 't1', 't2', 't2', 't3'])
  })

  test.each<[string, () => Promise<string>]>([
    ['has failed', () => JSON.parse('')],
    ['gave none', () => new Promise(() => {})],
  ])('is asked for again after its function %s', async (what, fault) => {
    const storage = open({ token: vi.fn(async () => 'token').mockImplementationOnce(fault) })
    const failure = storage.list(box).catch((error: unknown) => error)
    await vi.advanceTimersByTimeAsync(15_000)
    expect(await failure).toMatchObject({ reason: 'unreachable', message: expect.stringContaining(what) })
    expect(await storage.list(box)).toEqual([])
  })
})

test.each<[string, string, () => Response]>([
  ["a static host's page", 'no-mailbox', () => new Response('<html>')],
  ['a server of 0.10.0', 'no-mailbox', () => new Response('', { status: 426 })],
  ["a proxy's limit", 'too-large', () => new Response('', { status: 413 })],
  ['a proxy without its server', 'unreachable', () => new Response('', { status: 502 })],
  ['a full server', 'limit', () => answer({ refused: 'bytes' })],
  ['a busy server', 'unreachable', () => answer({ refused: 'transferBytes' })],
  ['a foreign origin', 'denied', () => answer({ refused: 'origin' })],
  ['a download that is cut short', 'unreachable', () => answer({ ids: [], bytes: 5 }, 'four')],
  ['a download that is too long', 'unreachable', () => answer({ ids: [], bytes: 3 }, 'four')],
  ['an answer without a head', 'unreachable', () => new Response('null\n', { headers })],
])('[X5] %s is %s', async (_, reason, respond) => {
  fetch.mockResolvedValue(respond())
  const message = expect.not.stringContaining('sesame')
  await expect(open().list(box)).rejects.toMatchObject({ name: 'MailboxError', reason, message })
  expect(vi.getTimerCount()).toBe(0)
})

test('[X5] a download reports its progress, and asks for the rest only after 15 s without a byte', async () => {
  fetch.mockImplementationOnce(async (_, { signal }) => {
    const start = (stream: ReadableStreamDefaultController): void => {
      for (const [index, piece] of ['{"bytes"', ':9}\nab', 'cd'].entries())
        setTimeout(() => stream.enqueue(new TextEncoder().encode(piece)), index * 14_000)
      signal?.addEventListener('abort', () => stream.error(signal.reason))
    }
    return new Response(new ReadableStream({ start }), { headers })
  })
  fetch.mockResolvedValueOnce(answer({ from: 4, bytes: 5 }, 'efghi'))
  const onProgress = vi.fn()
  const copy = open({ onProgress }).get(box, id)
  await vi.advanceTimersByTimeAsync(28_000 + 14_999)
  expect([onProgress.mock.calls.join(' '), sent('from')]).toEqual(['2,9 4,9', [0]])
  await vi.advanceTimersByTimeAsync(1_000)
  expect(sent('from')).toEqual([0, 4])
  expect(new TextDecoder().decode(await copy)).toBe('abcdefghi')
})
