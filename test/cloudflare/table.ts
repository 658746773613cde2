/** What signaling and mailboxes promise their clients, in each runtime. */
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { afterEach, expect, it, onTestFinished } from 'vitest'
import type { ServerObjectOptions } from '../../src/cloudflare/index.js'
import { Box } from '../../src/mailbox/copies/box.js'
import { keysOf } from '../../src/mailbox/copies/seal.js'
import { noCache } from '../../src/mailbox/storage/cache.js'
import { httpStorage } from '../../src/mailbox/storage/http.js'
import type { MailboxStorage } from '../../src/shared/mailbox.js'
import { systemClock } from '../../src/shared/system-clock.js'
import { box, type Copy, copyOf, put, sha256 } from '../../src/signaling/mailbox/test-mailbox.js'
import { headLine, mailboxQuery } from '../../src/signaling/mailbox-protocol.js'
import { writePacket } from '../../src/signaling/packet.js'
import { type Refusal, refusals } from '../../src/signaling/protocol.js'
import { pingFrame } from '../../src/signaling/stream-frame.js'
import { Bench, enterMessage, type RawClient } from '../../src/signaling/test-kit.js'
import { everyNth } from '../thorough.js'
import { startProxy } from './proxy.js'

/** Starts a server that ends with the test. After `restart` it has the same URL and disk, and the `changed` options. */
export type Start = (
  options?: ServerObjectOptions,
) => Promise<{ url: string; restart(changed?: Pick<ServerObjectOptions, 'revocable'>): Promise<void> }>

/** The default of the limit `copyBytes`. */
export const largest: number = 8 * 2 ** 20

export const storageAt = (url: string, address = 'room'): MailboxStorage => httpStorage({ url, address })
export const mailboxUrl = (url: string): string => `${url.replace('ws', 'http')}?${mailboxQuery}`

export function randomCopy(length: number): Copy {
  const bytes = randomBytes(length)
  return { id: sha256(bytes), bytes }
}

/** Declares the table's tests. */
export function itServes(start: Start): void {
  const bench = new Bench()
  afterEach(() => bench.dispose())
  itSignals(start, bench)
  itCutsOnlyTheCulprit(start, bench)
  itKeepsCopies(start)
}

async function expectRefusal(client: RawClient, reason: Refusal): Promise<void> {
  expect((await client.closed).code).toBe(refusals[reason])
  expect(await client.take('error')).toMatchObject({ code: reason })
}

function itSignals(start: Start, bench: Bench): void {
  it('introduces the peers of one room, and tells them of a goodbye and of a broken socket', async () => {
    const { url } = await start()
    const ada = await bench.entered(url, 'room', 'ada')
    const ben = await bench.entered(url, 'room', 'ben')
    const cy = await bench.entered(url, 'room', 'cy')
    // Compression takes about 200 KB for each socket, and a small frame could expand to megabytes.
    expect(ada.socket.extensions).toBe('')
    expect(ben.answer.peers).toMatchObject([{ peerId: 'ada' }])
    expect((await bench.entered(url, 'other', 'dan')).answer.peers).toEqual([])
    ben.send({ type: 'signal', to: 'ada', data: 'größer 🎲' })
    expect(await ada.take('signal')).toMatchObject({ from: 'ben', data: 'größer 🎲' })
    ben.socket.close(1000)
    expect(await ada.take('peer-left')).toMatchObject({ peerId: 'ben' })
    cy.socket.terminate()
    expect(await ada.take('peer-left')).toMatchObject({ peerId: 'cy', isCut: true })
    expect((await bench.entered(url, 'room', 'ada')).answer.cut).toMatchObject([{ peerId: 'cy' }])
    await expectRefusal(ada, 'replaced')
  })

  it('lets the first id of a room win, also after a restart', async () => {
    const { url, restart } = await start()
    for (const roomId of ['first', 'second', 'third']) {
      if (roomId === 'third') await restart()
      const peer = await bench.entered(url, 'room', roomId)
      peer.send({ type: 'register', roomId, existing: false })
      expect(await peer.take('registered')).toMatchObject({ roomId: 'first' })
    }
  })

  it('says after a restart that a room may lack peers, until they are back', async () => {
    const { url, restart } = await start()
    await bench.entered(url, 'room', 'ada')
    await restart()
    expect((await bench.entered(url, 'room', 'ben')).answer.unsureMs).toBeGreaterThan(0)
    await bench.entered(url, 'room', 'ada')
    expect((await bench.entered(url, 'room', 'cy')).answer.unsureMs).toBeUndefined()
  })

  it('[X2] says after an outage of its proxy that the room of a lone holder may lack peers', async () => {
    const { url } = await start()
    const witness = await bench.entered(url, 'other', 'witness')
    const proxy = await startProxy(url)
    await bench.entered(proxy.url, 'room', 'holder')
    await bench.entered(proxy.url, 'other', 'stranger')
    await bench.entered(proxy.url, 'other', 'friend')
    proxy.cut()
    await Promise.all([witness.take('peer-left'), witness.take('peer-left')])
    expect((await bench.entered(proxy.url, 'room', 'newcomer')).answer.unsureMs).toBeGreaterThan(0)
    await bench.entered(proxy.url, 'room', 'holder')
    expect((await bench.entered(proxy.url, 'room', 'later')).answer.unsureMs).toBeUndefined()
  })

  it('serves two rooms on one socket, through several of its pings', async () => {
    const { url } = await start({ limits: { pingMs: 500, enterMs: 1_600 } })
    const { socket } = await bench.raw(url)
    const frames: string[] = []
    socket.removeAllListeners('message').on('message', (data) => frames.push(String(data)))
    socket.send(JSON.stringify(enterMessage('one', 'ada', { shares: true })))
    await expectRefusal(await bench.raw(url), 'idle')
    socket.send(`1${JSON.stringify(enterMessage('two', 'ada'))}`)
    while (frames.length < 3) await once(socket, 'message')
    expect(frames.map((frame) => frame.split(',')[0])).toEqual([
      '{"type":"shared"',
      '{"type":"entered"',
      '1{"type":"entered"',
    ])
  })

  it('relays more than it buffers, and slows a room at its quota', async () => {
    const { url } = await start({ limits: { relayBytesBurst: 1_000, relayBytesPerSecond: 5_000_000 } })
    const ada = await bench.entered(url, 'room', 'ada', { relays: true })
    const { socket } = await bench.entered(url, 'room', 'ben', { relays: true })
    socket.removeAllListeners('message')
    for (let count = 0; count < 30; count++) {
      const packet = { lane: 'bulk', body: randomBytes(60_000) } as const
      ada.socket.send(writePacket({ ...packet, peerId: 'ben' }))
      const [frame] = await once(socket, 'message')
      expect(sha256(frame)).toBe(sha256(writePacket({ ...packet, peerId: 'ada' })))
      socket.send(JSON.stringify({ type: 'signal', to: 'ada', data: 'got it' }))
      await ada.take('signal')
    }
    expect(await ada.take('slowed')).toMatchObject({ max: 5_000_000 })
  })

  it('refuses the sockets and the mailbox requests of a foreign origin, and lets its page read why', async () => {
    const { url } = await start({ origins: ['https://*.example.org'] })
    await (await bench.raw(url, { origin: 'https://ada.example.org' })).settle()
    const headers = { origin: 'https://example.com' }
    await expectRefusal(await bench.raw(url, headers), 'origin')
    const answer = await fetch(mailboxUrl(url), {
      method: 'POST',
      headers,
      body: headLine({ type: 'list', room: 'room', box }),
    })
    expect(answer.headers.get('access-control-allow-origin')).toBe(headers.origin)
    expect(await answer.json()).toMatchObject({ refused: 'origin' })
  })

  it('limits the sockets of one network address', async () => {
    const { url } = await start({ limits: { connectionsPerAddress: 1 } })
    const from = (address: string) => bench.raw(url, { 'cf-connecting-ip': address, 'x-forwarded-for': address })
    await (await from('2001:db8::1')).settle()
    await expectRefusal(await from('2001:db8::2'), 'address-full')
    await (await from('2001:db8:1::1')).settle()
  })
}

function itCutsOnlyTheCulprit(start: Start, bench: Bench): void {
  const faults: [Refusal, string, (string | Buffer)[]][] = [
    ['malformed', 'text that is no JSON', ['{']],
    ['malformed', 'bytes before it has entered', [Buffer.of(1)]],
    ['too-large', 'a large frame', ['x'.repeat(70_000)]],
    ['too-large', 'a huge frame', ['x'.repeat(200_000)]],
    ['rate', 'without a pause', Array(2_000).fill(pingFrame)],
  ]
  it.each(everyNth(faults, 2))(
    'closes as %s a client that sends %s, and other rooms go on',
    async (reason, _, frames) => {
      const { url } = await start()
      const bystander = await bench.entered(url, 'other', 'ada')
      const { socket, closed } = await bench.raw(url)
      for (const frame of frames) socket.send(frame)
      expect((await closed).code).toBe(refusals[reason])
      await bystander.settle()
    },
  )

  it('cuts a client that stops reading, and its room goes on', async () => {
    const { url } = await start({ limits: { messagesBurst: 10_000 } })
    const ada = await bench.entered(url, 'room', 'ada', { relays: true })
    const ben = await bench.entered(url, 'room', 'ben', { relays: true })
    ben.socket.removeAllListeners('message').pause()
    const packet = writePacket({ peerId: 'ben', lane: 'bulk', body: randomBytes(60_000) })
    for (let count = 0; count < 500 && !ada.inbox.all.some(({ type }) => type === 'peer-left'); count++) {
      ada.socket.send(packet)
      await ada.settle()
    }
    expect(await ada.take('peer-left')).toMatchObject({ peerId: 'ben' })
    await ada.settle()
  })
}

function itKeepsCopies(start: Start): void {
  const [one, two, three] = [copyOf('one'), copyOf('two'), copyOf('three')]

  it('replaces only the named copies, keeps the boxes of rooms apart, and has them after a restart', async () => {
    const { url, restart } = await start()
    const storage = storageAt(url)
    expect(await storage.list(box)).toEqual([])
    for (const copy of [one, two, two]) await put(storage, copy)
    await put(storage, three, one, three, copyOf('gone'))
    await put(storageAt(url, 'other'), one, two)
    await restart()
    await expect
      .poll(async () => (await storage.list(box)).sort(), { timeout: 10_000 })
      .toEqual([two.id, three.id].sort())
    for (const { id, bytes } of [two, three]) expect(await storage.get(box, id)).toEqual(bytes)
    expect(await storage.get(box, one.id)).toBeUndefined()
  })

  it('[X5] lists copies in the order of arrival, in the answer of a put and after a restart', async () => {
    const { url, restart } = await start()
    const storage = storageAt(url)
    const [a, b, c, d] = [one, two, three, copyOf('four')].sort((x, y) => (x.id < y.id ? 1 : -1)) as [
      Copy,
      Copy,
      Copy,
      Copy,
    ]
    for (const copy of [a, b]) await put(storage, copy)
    expect(await put(storage, c)).toEqual([a.id, b.id, c.id])
    expect(await put(storage, a)).toEqual([a.id, b.id, c.id])
    expect(await put(storage, d, b)).toEqual([a.id, c.id, d.id])
    expect(await put(storage, b)).toEqual([a.id, c.id, d.id, b.id])
    await restart()
    await expect.poll(() => storage.list(box), { timeout: 10_000 }).toEqual([a.id, c.id, d.id, b.id])
  })

  it('limits the boxes of a room, also after a restart, and spares those that exist and other rooms', async () => {
    const { url, restart } = await start()
    const storage = storageAt(url)
    await put(storage, one)
    const begin = (digit: string): Promise<string> =>
      storage.put(digit.repeat(32), one.id, one.bytes, []).then(() => 'stored', String)
    const refusal = expect.stringContaining('roomBoxes=2')
    expect((await Promise.all(['1', '2', '3'].map(begin))).sort()).toEqual([refusal, refusal, 'stored'])
    await restart()
    await expect.poll(() => begin('4'), { timeout: 10_000 }).toEqual(refusal)
    expect(await put(storage, two)).toEqual([one.id, two.id])
    expect(await put(storageAt(url, 'other'), one)).toEqual([one.id])
  })

  it('stores a copy of 8 MiB, and refuses one more byte and a torn copy by name', async () => {
    const storage = storageAt((await start()).url)
    const copy = randomCopy(largest)
    await put(storage, copy)
    await expect(put(storage, randomCopy(largest + 1), copy)).rejects.toThrow('copyBytes=8388608')
    await expect(put(storage, { ...one, id: two.id }, copy)).rejects.toMatchObject({ reason: 'damaged' })
    expect(sha256((await storage.get(box, copy.id)) ?? '')).toBe(copy.id)
  })

  it('[X11] takes a room above copyBytes in parts, and a small change, and has both after a restart', async () => {
    const { url, restart } = await start({ mailbox: { limits: { copyBytes: 100_000 } } })
    async function open(): Promise<Box> {
      let limit = Number.POSITIVE_INFINITY
      const onLimit = (bytes: number): void => {
        limit = bytes
      }
      const storage = httpStorage({ url, address: 'room', onLimit })
      const ground = { storage, cache: noCache, listsAtOnce: true, copyBytes: () => limit }
      const opened = new Box({ ...ground, outside: (work) => work }, keysOf('room'), systemClock, () => {}, true)
      await opened.read()
      return opened
    }
    const writer = await open()
    let letter = Buffer.alloc(0)
    const sizes: number[] = []
    for (const added of [250_000, 10, 10, 10]) {
      letter = Buffer.concat([letter, randomBytes(added)])
      const had = writer.sound.map(({ id }) => id)
      const copy = await writer.seal({ stamp: '', letter, documents: [] }, { had })
      await writer.read((await writer.put(copy, had)).listed)
      expect(await writer.confirm(copy, () => writer.read())).toBe(true)
      sizes.push(copy.bytes.length)
    }
    await restart()
    const reader = await open()
    expect(reader.sound.map(({ content }) => letter.equals(content.letter))).toEqual([true])
    // Three parts, their change, and the last two small ones.
    expect([reader.listed, Math.max(...sizes) < 1_000]).toEqual([6, true])
  })

  it('keeps what it has when it is full, and has room again after a copy shrinks', async () => {
    const storage = storageAt((await start({ mailbox: { limits: { bytes: 5_000_000, copies: 2 } } })).url)
    const [first, second] = [randomCopy(4_000_000), randomCopy(4_000_000)]
    await put(storage, first)
    await expect(put(storage, second)).rejects.toThrow('bytes=5000000')
    await put(storage, one, first)
    await put(storage, second)
    await expect(put(storage, two)).rejects.toThrow('copies=2')
    expect(await storage.get(box, one.id)).toEqual(one.bytes)
  })

  const transfers = [
    ['an upload', 'stalls'],
    ['an upload', 'breaks off'],
    ['a download', 'stalls'],
    ['a download', 'breaks off'],
  ]
  it.each(everyNth(transfers, 3))('frees the memory of %s that %s', async (transfer, fault) => {
    const stalledMs = fault === 'stalls' ? 500 : 60_000
    const { url } = await start({ mailbox: { limits: { transferBytes: 1, stalledMs } } })
    const { id, bytes } = randomCopy(largest)
    const storage = storageAt(url)
    const call = request(mailboxUrl(url), { method: 'POST' }).on('error', () => {})
    onTestFinished(() => void call.destroy())
    const answered = new Promise<IncomingMessage>((resolve) => call.on('response', resolve))
    if (transfer === 'a download') {
      await put(storage, { id, bytes })
      call.end(headLine({ type: 'get', room: 'room', box, id }))
      await answered
    } else {
      call.write(headLine({ type: 'put', room: 'room', box, id, bytes: largest, replaces: [] }))
      await new Promise((resolve) => call.write(bytes.subarray(0, -1), resolve))
      if (fault === 'stalls') expect(String(await once(await answered, 'data'))).toContain('stalledMs')
    }
    if (fault === 'breaks off') call.destroy()
    await expect.poll(() => put(storage, one).then(() => 'stored', String), { timeout: 20_000 }).toBe('stored')
    expect((await storage.list(box)).includes(id)).toBe(transfer === 'a download')
  })
}
