/** Rooms that share a socket, at a real server. */
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { WebSocket } from 'ws'
import { SocketPool } from '../client/socket-pool.js'
import { type RoutedPacket, writePacket } from '../packet.js'
import { closeCodes } from '../protocol.js'
import { writeControl, writeStreamFrame } from '../stream-frame.js'
import { Bench, enterMessage, Inbox, type TestClient } from '../test-kit.js'

const bench = new Bench()
afterEach(() => bench.dispose())
const eventually = (check: () => void): Promise<void> => vi.waitFor(check, { timeout: 10_000, interval: 10 })
const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `room ${index}`)

/** The rooms of one page. `headers` are read at each dial. */
function createPage(url: string, peerId: string, headers: Record<string, string> = {}) {
  const sockets: WebSocket[] = []
  const pool = new SocketPool((to) => sockets[sockets.push(new WebSocket(to, { headers })) - 1] as WebSocket)
  const start = (room: string) => {
    const packets = new Inbox<RoutedPacket>()
    const relay = { routesChanged: () => {}, packet: (packet: RoutedPacket) => packets.push(packet) }
    const client = bench.client([url], peerId, { room, relay, createSocket: (to) => pool.open(to) })
    const send = (to: string, body: Uint8Array): void =>
      client.relay({ route: client.routes.get(to)?.[0] ?? '', peerId: to, lane: 'bulk', body })
    return Object.assign(client, { packets, send })
  }
  const join = async (room: string) => {
    const client = start(room)
    await client.take('up')
    return client
  }
  return { sockets, start, join }
}

/** A client that writes the frames of streams itself. Stream 0 is in the room `first`. */
async function openRaw(url: string) {
  const { socket, closed } = await bench.raw(url)
  const texts = new Inbox<string>()
  socket.removeAllListeners('message').on('message', (data) => texts.push(String(data)))
  const send = (stream: number, message: object): void => socket.send(writeStreamFrame(stream, JSON.stringify(message)))
  const take = (start: string) => texts.take((text): text is string => text.startsWith(start), start)
  send(0, enterMessage('first', 'raw', { shares: true }))
  await take('{"type":"entered"')
  return { socket, closed, send, take }
}

/** The room has never been down, and a signal of a newcomer reaches it. */
async function expectUntouched(url: string, room: string, client: TestClient): Promise<void> {
  const other = await bench.entered(url, room, 'newcomer')
  other.send({ type: 'signal', to: 'ann', data: room })
  expect(await client.take('signal')).toMatchObject({ data: room })
  expect(client.events.all.filter(({ type }) => type === 'down')).toEqual([])
  await other.close()
}

it('20 rooms use one socket, at once or one after the other, and it closes with the last', async () => {
  const server = await bench.server({ limits: { connectionsPerAddress: 2 } })
  const [ann, bob] = [createPage(server.url, 'ann'), createPage(server.url, 'bob')]
  const ofAnn = await Promise.all(names(20).map(ann.join))
  const ofBob = []
  for (const room of names(20)) ofBob.push(await bob.join(room))
  expect([ann.sockets.length, bob.sockets.length]).toEqual([1, 1])
  expect(server.metrics()).toMatchObject({ connections: 2, rooms: 20, peers: 40 })
  for (const [index, client] of ofBob.entries()) {
    client.signal('ann', `to ${index}`)
    client.send('ann', Uint8Array.of(index))
  }
  for (const [index, client] of ofAnn.entries()) {
    expect(await client.take('signal')).toMatchObject({ from: 'bob', data: `to ${index}` })
    await eventually(() => expect(client.packets.all).toMatchObject([{ peerId: 'bob', body: Uint8Array.of(index) }]))
  }
  for (const client of ofAnn) client.close()
  await eventually(() => expect(server.metrics()).toMatchObject({ connections: 1, peers: 20 }))
})

it('a room that is refused, full or replaced does not touch the others, also as the first', async () => {
  const server = await bench.server({ limits: { peersPerRoom: 2 }, authorize: (_request, room) => room !== 'locked' })
  for (const peerId of ['x', 'y']) await bench.entered(server.url, 'full', peerId)
  const page = createPage(server.url, 'ann')
  const [locked, full] = [page.start('locked'), page.start('full')]
  const [kept, replaced] = await Promise.all([page.join('kept'), page.join('replaced')])
  await bench.entered(server.url, 'replaced', 'ann')
  await replaced.take('down')
  expect((await locked.take('failed')).failure.code).toBe('room-auth')
  expect((await full.take('failed')).failure.message).toContain('room-full')
  await expectUntouched(server.url, 'kept', kept)
  expect(page.sockets).toHaveLength(1)
})

it.each([
  ['stream', closeCodes.normal, null],
  ['stream', closeCodes.lost, 'id'],
  ['socket', closeCodes.normal, null],
  ['socket', closeCodes.lost, 'id'],
])("[N1] after its %s has closed with %i, a room's id is %s", async (what, code, roomId) => {
  const { url } = await bench.server({ limits: { roomLeftMs: 1 } })
  const raw = await openRaw(url)
  raw.send(1, enterMessage('room', 'raw'))
  raw.send(1, { type: 'register', roomId: 'id', existing: false })
  await raw.take('1{"type":"registered"')
  const bob = await bench.entered(url, 'room', 'bob')
  if (what === 'socket') raw.socket.close(code)
  else raw.socket.send(writeStreamFrame(1, writeControl({ type: 'close', code, reason: '' })))
  await bob.take('peer-left')
  if (roomId === null) await bob.take('forgotten')
  expect((await bench.entered(url, 'room', 'carl')).answer.roomId).toBe(roomId)
})

describe('a hook that reads headers gets those of the present', () => {
  it.each([
    ['for every room', true],
    ['only for a later room', false],
  ])('%s', async (_title, readsAlways) => {
    const { url } = await bench.server({
      authorize: (request, room) => (!readsAlways && room === 'open') || request.headers['cookie'] === room,
    })
    const headers = { cookie: 'open' }
    const page = createPage(url, 'ann', headers)
    const open = await page.join('open')
    headers.cookie = 'private'
    await page.join('private')
    expect([page.sockets.length, open.events.all.length]).toEqual([2, 1])
  })
})

describe('limits', () => {
  it('a page with more rooms than a socket takes opens another, and a client that does not is refused', async () => {
    const server = await bench.server({ limits: { roomsPerSocket: 2 } })
    const page = createPage(server.url, 'ann')
    await Promise.all(names(5).map(page.join))
    expect([page.sockets.length, server.metrics().refused['socket-full']]).toEqual([3, 0])
    const raw = await openRaw(server.url)
    for (const stream of [1, 2]) raw.send(stream, enterMessage(`raw ${stream}`, 'raw'))
    await raw.take('1{"type":"entered"')
    await raw.take('2{"type":"error","code":"socket-full"')
  })

  it('counts the different rooms of an address, and frees those that are left', async () => {
    const { url } = await bench.server({ limits: { roomsPerAddress: 2 } })
    const [ann, bob] = [createPage(url, 'ann'), createPage(url, 'bob')]
    const [first] = await Promise.all(names(2).map(ann.join))
    const third = bob.start('third')
    await bob.join('room 1')
    expect((await third.take('failed')).failure.message).toMatch(/address-full: .* 2 rooms/)
    first?.close()
    await third.take('up')
  })

  it('tells every room that waits for a socket why the server has turned it away', async () => {
    const { url } = await bench.server({ origins: ['https://example.org'] })
    const page = createPage(url, 'ann', { origin: 'https://other.example' })
    for (const room of names(3).map(page.start)) {
      expect((await room.take('failed')).failure.details).toMatchObject({ servers: [{ refusal: 'origin' }] })
    }
  })

  it('refuses only the room that is above its rate', async () => {
    const { url } = await bench.server({ limits: { messagesPerSecond: 1, messagesBurst: 5 } })
    const raw = await openRaw(url)
    raw.send(1, enterMessage('room', 'raw'))
    for (let count = 0; count < 20; count++) raw.send(1, { type: 'ping' })
    await raw.take('1{"type":"error","code":"rate"')
    raw.send(0, { type: 'register', roomId: 'id', existing: false })
    await raw.take('{"type":"registered"')
  })

  it('slows an address whose streams together are above the rate of its connections', async () => {
    const limits = { connectionsPerAddress: 1, messagesPerSecond: 100, messagesBurst: 10 }
    const raw = await openRaw((await bench.server({ limits })).url)
    const start = performance.now()
    for (let stream = 1; stream <= 30; stream++) raw.send(stream, { type: 'ping' })
    await raw.take('30{"type":"pong"')
    raw.send(0, { type: 'ping' })
    await raw.take('{"type":"pong"')
    // 20 frames above the burst, at 10 ms each. A slow machine only takes longer.
    expect(performance.now() - start).toBeGreaterThan(190)
  })

  it('closes a socket without rooms, and cuts one that answers no ping', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'setTimeout', 'clearTimeout'] })
    onTestFinished(() => void vi.useRealTimers())
    const server = await bench.server({ limits: { enterMs: 1_000, pingMs: 2_000 } })
    // The second replaces the first in its only room.
    const [empty, frozen] = [await openRaw(server.url), await openRaw(server.url)]
    frozen.socket.pause()
    vi.advanceTimersByTime(1_000)
    expect((await empty.closed).reason).toBe('idle')
    vi.advanceTimersByTime(3_000)
    vi.useRealTimers()
    await eventually(() => expect(server.metrics()).toMatchObject({ connections: 0, peers: 0 }))
  })
})

describe("one room's relayed bulk", () => {
  it('waits for its quota in order, while the other rooms go on', async () => {
    const { url } = await bench.server({ limits: { relayBytesBurst: 1_000, relayBytesPerSecond: 10_000 } })
    const [ann, bob] = [createPage(url, 'ann'), createPage(url, 'bob')]
    const [bulk, calm] = await Promise.all([ann.join('bulk'), ann.join('calm')])
    const [sink, other] = await Promise.all([bob.join('bulk'), bob.join('calm')])
    await Promise.all([bulk.take('peer-entered'), calm.take('peer-entered')])
    for (const size of [25_000, 1, 2]) bulk.send('bob', new Uint8Array(size))
    await bulk.take('failed')
    calm.signal('bob', 'meanwhile')
    await other.take('signal')
    expect(sink.packets.all).toHaveLength(1)
    await eventually(() => expect(sink.packets.all.map(({ body }) => body.length)).toEqual([25_000, 1, 2]))
  })

  it('is refused alone when it is far above its quota', async () => {
    const limits = { relayBytesBurst: 1_000, relayBytesPerSecond: 10_000, bufferedBytes: 100_000 }
    const server = await bench.server({ limits })
    await createPage(server.url, 'bob').join('bulk')
    const ann = createPage(server.url, 'ann')
    const [bulk, calm] = await Promise.all([ann.join('bulk'), ann.join('calm')])
    for (let count = 0; count < 30; count++) bulk.send('bob', new Uint8Array(16_000))
    await bulk.take('down')
    expect(server.metrics().refused['relay-quota']).toBe(1)
    await expectUntouched(server.url, 'calm', calm)
  })

  it('is closed alone when the page does not read it', async () => {
    const server = await bench.server()
    const ann = createPage(server.url, 'ann')
    const [bulk, calm] = await Promise.all([ann.join('bulk'), ann.join('calm')])
    const bob = await bench.entered(server.url, 'bulk', 'bob', { relays: true })
    ann.sockets[0]?.pause()
    const packet = writePacket({ peerId: 'ann', lane: 'bulk', body: new Uint8Array(60_000) })
    for (let sent = 0; sent < 800 && server.metrics().refused.slow === 0; sent += 20) {
      for (let count = 0; count < 20; count++) bob.socket.send(packet)
      await bob.settle()
    }
    expect(server.metrics().refused.slow).toBe(1)
    ann.sockets[0]?.resume()
    await bulk.take('down')
    await expectUntouched(server.url, 'calm', calm)
  })
})
