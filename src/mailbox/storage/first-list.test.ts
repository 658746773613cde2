import { createServer, type ServerResponse } from 'node:http'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { ahead } from '../../shared/ahead.js'
import { firstBytesMax } from '../../shared/mailbox.js'
import {
  box,
  changePass,
  copyOf,
  listen,
  newFolder,
  privateRoom,
  put,
  start,
} from '../../signaling/mailbox/test-mailbox.js'
import { headLine, mailboxContentType } from '../../signaling/mailbox-protocol.js'
import { Bench, enterMessage } from '../../signaling/test-kit.js'
import { targetOf } from './address.js'
import { brought, firstList } from './first-list.js'
import { httpStorage } from './http.js'

const bench = new Bench()
afterEach(async () => {
  brought.clear()
  vi.useRealTimers()
  vi.restoreAllMocks()
  await bench.dispose()
})

const address = privateRoom('a')
const [large, small] = [copyOf('large', 50_000), copyOf('small')]

async function filled(copies = [large, small]) {
  const { url } = await start({ mailbox: { directory: newFolder() }, revocable: true })
  const storage = httpStorage({ url, address })
  for (const copy of copies) await put(storage, copy)
  return { url, storage, list: (token?: string) => firstList({ url, address, box, token }) }
}

/** A server that begins its answer with the head for both copies. */
async function unfinished(): Promise<{ url: string; answer: Promise<ServerResponse> }> {
  let resolve = (_: ServerResponse): void => {}
  const answer = new Promise<ServerResponse>((given) => (resolve = given))
  const copies = [small, large].map(({ id, bytes }) => [id, bytes.length] as const)
  const head = headLine({ isUnkept: true, copies, bytes: small.bytes.length + large.bytes.length })
  const server = createServer((_, response) => {
    response
      .writeHead(200, { 'content-type': mailboxContentType })
      .write(Buffer.concat([Buffer.from(head), small.bytes]))
    resolve(response)
  })
  return { url: await listen(server), answer }
}

describe('[X16] a first list', () => {
  it('brings all copies, and the mailbox takes each once instead of loading it', async () => {
    const { storage, list } = await filled()
    expect([...((await list()) ?? [])]).toEqual([large, small].map(({ id, bytes }) => [id, bytes]))
    const requests = vi.spyOn(globalThis, 'fetch')
    expect(await storage.listBeyond?.(box, [])).toEqual({ ids: [large.id, small.id], copies: new Map() })
    for (const { id, bytes } of [large, small]) expect(await storage.get(box, id)).toEqual(bytes)
    expect([requests.mock.calls.length, brought.size]).toEqual([1, 0])
    expect(await storage.get(box, small.id)).toEqual(small.bytes)
    expect(requests).toHaveBeenCalledTimes(2)
  })

  it('is forgotten when the box has lost its copies', async () => {
    const { storage, list } = await filled([large])
    await list()
    await put(storage, small, large)
    await storage.list(box)
    expect([await storage.get(box, large.id), brought.size]).toEqual([undefined, 0])
  })

  it('shows nothing of a room that a keeper has', async () => {
    const { url, list } = await filled([small])
    expect(await list()).toBeDefined()
    const keeper = await bench.raw(url)
    keeper.send(enterMessage(address, 'keeper', { browserId: 'keeper-disk' }))
    await keeper.take('entered')
    keeper.send({ type: 'register', roomId: 'kept', existing: true })
    await keeper.take('registered')
    await keeper.close()
    expect(await list()).toBeUndefined()
  })

  it('shows nothing by a replaced link, or of a deleted room', async () => {
    const { url, list } = await filled([small])
    const pass = 'c'.repeat(32)
    await changePass(url, address, '', pass)
    expect([await list(), (await list(pass))?.size]).toEqual([undefined, 1])
    await changePass(url, address, pass, null)
    expect(await list(pass)).toBeUndefined()
  })

  it('brings nothing of an empty box, or above its limit', async () => {
    const { storage, list } = await filled([])
    expect(await list()).toBeUndefined()
    await put(storage, copyOf('most', firstBytesMax))
    expect((await list())?.size).toBe(1)
    await put(storage, small)
    expect(await list()).toBeUndefined()
  })

  it('brings nothing from a host that answers with a page, or from a bad address', async () => {
    const host = await listen(createServer((_, response) => response.end('<!doctype html>\n<title>App</title>')))
    const onAnswer = vi.fn()
    for (const url of [host, 'ftp://127.0.0.1'])
      expect(await firstList({ url, address, box, onAnswer })).toBeUndefined()
    expect(onAnswer).toHaveBeenCalledTimes(2)
  })

  it('lets the mailbox wait for a copy that is on its way, with its progress', async () => {
    const { url, answer } = await unfinished()
    const onProgress = vi.fn()
    await new Promise<void>((onAnswer) => void firstList({ url, address, box, onAnswer }))
    const copy = httpStorage({ url, address, onProgress }).get(box, large.id)
    ;(await answer).end(large.bytes)
    expect(await copy).toEqual(large.bytes)
    expect(onProgress).toHaveBeenLastCalledWith(50_005, 50_005)
  })

  it.each(['breaks', 'falls silent'])('keeps the whole copies of an answer that %s', async (how) => {
    const [{ url, answer }, { storage }] = [await unfinished(), await filled([large])]
    let onAnswer = (): void => {}
    const answered = new Promise<void>((resolve) => (onAnswer = resolve))
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const listed = firstList({ url, address, box, onAnswer })
    await answered
    if (how === 'breaks') (await answer).destroy()
    else await vi.advanceTimersByTimeAsync(15_000)
    expect(await listed).toBeUndefined()
    vi.useRealTimers()
    for (const { id, bytes } of [small, large]) expect(await storage.get(box, id)).toEqual(bytes)
  })

  it('lets the mailbox go on where the answer has ended', async () => {
    const [{ url, answer }, { storage }] = [await unfinished(), await filled([large])]
    const listed = firstList({ url, address, box })
    ;(await answer).end(large.bytes.subarray(0, 30_000))
    expect(await listed).toBeUndefined()
    await storage.list(box)
    const requests = vi.spyOn(globalThis, 'fetch')
    expect(await storage.get(box, large.id)).toEqual(large.bytes)
    expect(new TextDecoder().decode(requests.mock.calls[0]?.[1]?.body as Uint8Array)).toContain('"from":30000')
  })

  it("takes the answer to the page's script once, and only for the same request", async () => {
    const { url: server, list } = await filled([small])
    const { url } = targetOf(server)
    const body = headLine({ type: 'list', room: address, box, has: [], isFirst: true })
    const response = fetch(url, { method: 'POST', body })
    ahead().list = Promise.resolve({ url, body, response, stop: new AbortController() })
    const requests = vi.spyOn(globalThis, 'fetch')
    const counts: number[] = []
    for (const token of ['another', undefined, undefined]) {
      expect((await list(token))?.size).toBe(1)
      counts.push(requests.mock.calls.length)
    }
    expect(counts).toEqual([1, 1, 2])
  })
})
