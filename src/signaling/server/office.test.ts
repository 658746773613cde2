/** With `identify`, many people behind one router. A cookie is a user and a space, and all clients are on loopback. */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { box, newFolder } from '../mailbox/test-mailbox.js'
import { writePacket } from '../packet.js'
import type { Identify } from '../public.js'
import { Bench, enterMessage } from '../test-kit.js'
import type { SignalingServerOptions } from './server.js'
import { accountAt, ask, enterAs } from './test-logins.js'

const bench = new Bench()
beforeEach(() => void vi.spyOn(process, 'emitWarning').mockImplementation(() => {}))
afterEach(async () => {
  vi.useRealTimers().restoreAllMocks()
  await bench.dispose()
})

/** 40 people with two tabs each. */
const tabs = Array.from({ length: 80 }, (_, tab) => `${tab % 40} acme`)

async function setUp(options: SignalingServerOptions = {}) {
  let gate: Promise<void> | undefined
  let onCall = (): void => {}
  const identify: Identify = async ({ headers }) => {
    const [user = '', space = null] = String(headers['cookie']).split(' ')
    onCall()
    await gate
    return { user, name: user, space }
  }
  const server = await bench.server({ identify, mailbox: { directory: newFolder() }, ...options })
  const accountOf = (cookie: string, room?: string) => accountAt(server.url, { cookie }, room)
  const enter = async (cookie: string, room?: string) =>
    enterAs(bench, server.url, { cookie }, await accountOf(cookie, room))
  /** A slow backend: the hook answers only when each of these calls waits for it or has ended. */
  async function atOnce<T>(calls: (() => Promise<T>)[]): Promise<T[]> {
    // On a busy machine the first call would exceed the hook's time.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    let awaited = calls.length
    gate = new Promise((open) => {
      onCall = () => void (--awaited === 0 && open())
    })
    return Promise.all(calls.map((call) => call().finally(onCall)))
  }
  return { server, accountOf, enter, atOnce }
}

const outcomeOf = ({ answer }: Awaited<ReturnType<typeof enterAs>>): unknown => answer['code'] ?? answer.type

it('80 tabs enter at once', async () => {
  const { server, accountOf, atOnce } = await setUp()
  const calls = []
  for (const cookie of tabs) {
    const account = await accountOf(cookie)
    calls.push(() => enterAs(bench, server.url, { cookie }, account))
  }
  expect((await atOnce(calls)).map(outcomeOf)).toEqual(tabs.map(() => 'entered'))
})

it('80 tabs each have two questions for their login and one for their box under way', async () => {
  const { server, accountOf, atOnce } = await setUp()
  const calls = []
  for (const cookie of tabs) {
    const { address, stamp } = await accountOf(cookie)
    const login = () => ask(server.url, { cookie }, { type: 'login', room: 'crm' })
    calls.push(login, login, () => ask(server.url, { cookie }, { type: 'list', room: address, box, token: stamp }))
  }
  expect((await atOnce(calls)).filter(({ refused }) => refused)).toEqual([])
})

it('80 tabs may each have four sockets that have sent nothing yet, and a flood loses its oldest', async () => {
  const { server } = await setUp()
  async function open() {
    const socket = connect(Number(new URL(server.url).port), '127.0.0.1').on('error', () => {})
    onTestFinished(() => void socket.destroy())
    await once(socket.resume(), 'connect')
    return socket
  }
  const sockets = []
  while (sockets.length < 4 * tabs.length) sockets.push(await open())
  // The server takes sockets in their order.
  await bench.raw(server.url)
  expect(sockets.filter(({ closed }) => closed).length).toBe(0)
  const cut = once(sockets[0] ?? expect.fail(), 'close')
  while (sockets.length <= 512) sockets.push(await open())
  await cut
})

it('80 tabs each get eight STUN answers within a second', async () => {
  const { server } = await setUp({ stun: { port: 0, host: '127.0.0.1' } })
  const socket = createSocket('udp4')
  onTestFinished(() => void socket.close())
  vi.spyOn(performance, 'now').mockReturnValue(performance.now())
  const request = Buffer.from('000100002112a442b7e7a701bc34d686fa87dfae', 'hex')
  for (let sent = 8; sent <= 8 * tabs.length; sent += 8) {
    for (let count = 0; count < 8; count++) socket.send(request, server.stunPort ?? 0, '127.0.0.1')
    await vi.waitUntil(() => server.metrics().stunAnswers + server.metrics().stunLimited === sent, {
      interval: 1,
      timeout: 30_000,
    })
  }
  expect(server.metrics().stunLimited).toBe(0)
})

it('an account at its limit hears that, keeps out no other account, and gets a freed place', async () => {
  const { server, enter } = await setUp({ limits: { connectionsPerAddress: 2 } })
  const [first] = [await enter('ann acme'), await enter('ann acme', 'chat')]
  expect((await enter('ann acme')).answer).toEqual({
    type: 'error',
    code: 'account-full',
    message: 'the account of this page has all of its 2 connections',
  })
  expect([await enter('ben acme'), await enter('ann other')].map(outcomeOf)).toEqual(['entered', 'entered'])
  await first.close()
  await expect.poll(() => server.metrics().connections, { timeout: 30_000 }).toBe(3)
  expect(outcomeOf(await enter('ann acme'))).toBe('entered')
})

it("an account's sockets count together from all addresses", async () => {
  const { server, accountOf } = await setUp({ trustProxy: 1, limits: { connectionsPerAddress: 1 } })
  const account = await accountOf('ann')
  const from = (address: string) => enterAs(bench, server.url, { cookie: 'ann', 'x-forwarded-for': address }, account)
  expect([await from('192.0.2.1'), await from('192.0.2.2')].map(outcomeOf)).toEqual(['entered', 'account-full'])
})

it('sockets without a login are bounded for their address, and those with one leave them their places', async () => {
  const { server, enter } = await setUp({ limits: { connectionsPerAddress: 2 } })
  for (const cookie of tabs.slice(0, 10)) expect(outcomeOf(await enter(cookie))).toBe('entered')
  for (let count = 0; count < 8; count++) await (await bench.raw(server.url)).settle()
  expect((await (await bench.raw(server.url)).closed).reason).toBe('address-full')
})

it('rooms count for each account', async () => {
  const { enter } = await setUp({ limits: { roomsPerAddress: 1 } })
  const pages = [await enter('ann', 'a'), await enter('ben', 'b'), await enter('ann', 'a'), await enter('ann', 'b')]
  expect(pages.map(outcomeOf)).toEqual(['entered', 'entered', 'entered', 'account-full'])
  expect(pages[3]?.answer['message']).toBe('the account of this page has all of its 1 rooms')
})

it('relayed bytes count for each account', async () => {
  const limits = { relayAddressBytesBurst: 1_500, relayAddressBytesPerSecond: 1 }
  const { server, accountOf } = await setUp({ limits })
  async function relay(cookie: string) {
    const [{ address, stamp }, client] = [await accountOf(cookie), await bench.raw(server.url, { cookie })]
    client.send(enterMessage(address, crypto.randomUUID(), { token: stamp, admission: true, relays: true }))
    await client.take('entered')
    const { undeliverable } = server.metrics()
    client.socket.send(writePacket({ peerId: 'nobody', lane: 'bulk', body: new Uint8Array(1_000) }))
    await expect.poll(() => server.metrics().undeliverable, { timeout: 30_000 }).toBe(undeliverable + 1)
    return client
  }
  await relay('ann')
  await relay('ben')
  expect(server.metrics().relaySlowed).toBe(0)
  expect((await (await relay('ann')).take('slowed')).message).toContain('for one account')
})
