import { afterEach, expect, it, vi } from 'vitest'
import { relayPauseMs, relaySilenceMs } from '../client/dial-times.js'
import { type RoutedPacket, writePacket } from '../packet.js'
import { closeCodes } from '../protocol.js'
import { Bench, FakePlatform, Inbox, TestClient } from '../test-kit.js'

const bench = new Bench()
afterEach(() => bench.dispose())

const packetFor = (peerId: string, bytes = 16_000) => writePacket({ peerId, lane: 'bulk', body: new Uint8Array(bytes) })

async function enter(url: string, peerId: string, room = 'room') {
  const packets = new Inbox<RoutedPacket>()
  const client = bench.client([url], peerId, {
    room,
    relay: { routesChanged: () => {}, packet: (one) => packets.push(one) },
  })
  await client.take('up')
  return Object.assign(client, {
    packets,
    send: (to: string, body: Uint8Array) =>
      client.relay({ route: client.routes.get(to)?.[0] ?? '', peerId: to, lane: 'bulk', body }),
    next: () => packets.take((_): _ is RoutedPacket => true, 'a packet'),
  })
}

async function expectOtherRoomWorks(url: string): Promise<void> {
  const [carl, dora] = [await enter(url, 'carl', 'other'), await enter(url, 'dora', 'other')]
  dora.send('carl', Uint8Array.of(7))
  expect(await carl.next()).toMatchObject({ peerId: 'dora', body: Uint8Array.of(7) })
}

it('passes packets on in order, also above the rate of signals, and counts them', async () => {
  const { url } = await bench.server()
  const [ann, bob] = [await enter(url, 'änn'), await enter(url, 'bob')]
  for (let i = 0; i < 200; i++) bob.send('änn', Uint8Array.of(i))
  for (let i = 0; i < 200; i++)
    expect(await ann.next()).toMatchObject({ peerId: 'bob', lane: 'bulk', body: Uint8Array.of(i) })
  expect(await (await fetch(`${url.replace('ws', 'http')}/metrics`)).text()).toContain(
    'comity_signaling_relay_packets 200\n',
  )
})

it('sends no packet to another room, or to a peer that has not asked for them', async () => {
  const server = await bench.server()
  await enter(server.url, 'far', 'other')
  await bench.entered(server.url, 'room', 'plain')
  expect((await enter(server.url, 'ann')).routes.size).toBe(0)
  const bob = await bench.entered(server.url, 'room', 'bob', { relays: true })
  for (const to of ['far', 'plain']) bob.socket.send(packetFor(to))
  await bob.settle()
  expect(server.metrics()).toMatchObject({ relayPackets: 0, undeliverable: 2 })
})

it('a server with `relay: false` offers no route and takes no packet', async () => {
  const { url } = await bench.server({ relay: false })
  const bob = await bench.entered(url, 'room', 'bob', { relays: true })
  expect((await enter(url, 'ann')).routes.size).toBe(0)
  bob.socket.send(packetFor('ann'))
  expect(await bob.take('error')).toMatchObject({ code: 'malformed' })
})

it.each([[[]], [[9, 0, 1, 97, 1]], [[0, 0, 0, 1]], [[0, 255, 255, 97]]])('refuses the bytes %j', async (bytes) => {
  const bob = await bench.entered((await bench.server()).url, 'room', 'bob', { relays: true })
  bob.socket.send(Uint8Array.from(bytes))
  expect(await bob.take('error')).toMatchObject({ code: 'malformed', message: 'expected a packet' })
})

it('slows a sender above the quota, tells it once, and loses nothing', async () => {
  const { url } = await bench.server({ limits: { relayBytesBurst: 1_000, relayBytesPerSecond: 2_000_000 } })
  const [ann, bob] = [await enter(url, 'ann'), await enter(url, 'bob')]
  const began = performance.now()
  for (let i = 0; i < 60; i++) bob.send('ann', new Uint8Array(16_000))
  await expect.poll(() => ann.packets.all.length, { timeout: 10_000 }).toBe(60)
  // 480 ms at the quota, less what one read of the socket brings.
  expect(performance.now() - began).toBeGreaterThan(400)
  const failure = { code: 'limit-exceeded', details: { limit: 'relayBytes', value: 2_000_000 } }
  expect(bob.events.all).toMatchObject([{ type: 'up' }, { failure }])
})

it('refuses packets of a room that is far ahead of its quota, and other rooms go on', async () => {
  const { url } = await bench.server({ limits: { relayBytesBurst: 1_000, relayBytesPerSecond: 1 } })
  const [ann, bob] = [await enter(url, 'ann'), await enter(url, 'bob')]
  bob.send('ann', new Uint8Array(16_000))
  await ann.next()
  ann.send('bob', Uint8Array.of(1))
  expect((await ann.take('failed')).failure).toMatchObject({ details: { limit: 'relayBytes', value: 1 } })
  await bob.take('peer-left')
  expect(bob.packets.all).toEqual([])
  await expectOtherRoomWorks(url)
})

it('an address gets no new quota with a new socket in a new room', async () => {
  const { url } = await bench.server({ limits: { relayAddressBytesBurst: 1_000, relayAddressBytesPerSecond: 1 } })
  const first = await bench.entered(url, 'one', 'bob', { relays: true })
  first.socket.send(packetFor('ann'))
  await first.take('slowed')
  first.socket.terminate()
  const second = await bench.entered(url, 'two', 'bob', { relays: true })
  second.socket.send(packetFor('ann'))
  expect(await second.take('error')).toMatchObject({ code: 'relay-quota', message: expect.stringContaining('address') })
})

it('closes a reader that does not read, and keeps the sender and other rooms', async () => {
  const server = await bench.server()
  const ann = await bench.entered(server.url, 'room', 'ann', { relays: true })
  ann.socket.removeAllListeners('message').pause()
  const bob = await bench.entered(server.url, 'room', 'bob', { relays: true })
  // The kernel's buffers take some megabytes first.
  for (let megabytes = 0; megabytes < 50 && server.metrics().refused.slow === 0; megabytes++) {
    for (let i = 0; i < 64; i++) bob.socket.send(packetFor('ann'))
    await bob.settle()
  }
  expect(await bob.take('peer-left')).toMatchObject({ peerId: 'ann' })
  expect(server.metrics().refused.slow).toBe(1)
  await expectOtherRoomWorks(server.url)
})

const bob = { peerId: 'bob', browserId: 'b', relays: true }

function withClock(rttMs = 0) {
  const platform = new FakePlatform()
  const relay = { routesChanged: vi.fn(), packet: vi.fn() }
  const client = new TestClient(['ws://one'], 'ann', { ...platform, relay })
  const answer = (): void => {
    platform.last.open()
    platform.advance(rttMs)
    platform.last.receive({ type: 'entered', serverId: 's', peers: [bob], roomId: null })
  }
  client.connect()
  answer()
  return { platform, client, relay, answer, socket: platform.last }
}

it('a peer on a new socket has a new route, since packets may be lost', () => {
  const { client, socket, relay } = withClock()
  const before = client.routes.get('bob')
  socket.receive({ type: 'peer-entered', ...bob })
  expect(client.routes.get('bob')).not.toEqual(before)
  expect(relay.routesChanged).toHaveBeenCalledTimes(2)
})

it('pauses the relay after a refusal for the quota, while signaling goes on', () => {
  const { client, socket, platform, answer } = withClock()
  socket.receive({ type: 'error', code: 'relay-quota', message: 'too much', max: 1 })
  platform.advance(100)
  answer()
  expect([client.up, client.routes.size]).toEqual([true, 0])
  platform.advance(relayPauseMs)
  expect(client.routes.size).toBe(1)
})

it.each([
  [80, 1_000],
  [600, 1_800],
  [4_000, 12_000],
])('at a round trip of %i ms a probed socket is lost after %i ms', (rttMs, limitMs) => {
  const { client, socket, platform } = withClock(rttMs)
  client.kick()
  client.probe()
  platform.advance(limitMs - 1)
  client.probe()
  expect(client.up).toBe(true)
  platform.advance(1)
  expect(socket.closedWith).toBe(closeCodes.lost)
  expect(socket.sent).not.toContainEqual({ type: 'leave' })
})

it('probes a socket by itself when its packets stop', () => {
  const { socket, platform } = withClock()
  for (let i = 0; i < 2; i++) socket.receiveText(packetFor('bob').buffer)
  platform.advance(relaySilenceMs + 1_000)
  expect(socket.closedWith).toBe(closeCodes.lost)
})
