/** Guests and members in Node, through real servers and transports. */

import { setMaxListeners } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { freePort } from '../../scripts/port.js'
import { ObservableValue } from '../../src/client/observable.js'
import { guestAddress, type ServeOptions, serveGuests } from '../../src/guests/index.js'
import type { ComityError } from '../../src/index.js'
import { createSecret, type NodeJoinOptions, type NodeVisitOptions, roomAddress, visit } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import {
  createSignalingServer,
  createToken,
  requireToken,
  type SignalingServerOptions,
} from '../../src/signaling/index.js'
import { Bus } from '../../src/signaling/transport/test-bus.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { isThorough } from '../thorough.js'

const patiently = { timeout: 60_000, interval: 20 }

async function startServer(options: Partial<SignalingServerOptions> = {}) {
  const server = await createSignalingServer({ port: await freePort(), host: '127.0.0.1', settleMs: 0, ...options })
  onTestFinished(() => server.close())
  return server
}

async function serve(secret: string, joining: NodeJoinOptions, options: ServeOptions = {}) {
  const room = await createNodeRooms().join('hall', { create: true, secret, ...joining })
  onTestFinished(() => room.leave())
  const errors: ComityError[] = []
  const title = new ObservableValue('first')
  const start = () => {
    const guests = serveGuests(room, { onError: (error) => errors.push(error), ...options })
    guests.share('title', title)
    return guests
  }
  return { room, start, guests: start(), errors, title }
}

async function enter(ticket: string, options: NodeVisitOptions) {
  const table = await visit(ticket, { onWaiting: () => {}, ...options })
  onTestFinished(() => table.leave())
  await table.observe('title').loaded
  return table
}

it('[U5] a server with tokens needs one for the guest address, and says so to both sides', async () => {
  const key = 'k'.repeat(32)
  const { url: signaling } = await startServer({ authorize: requireToken(key) })
  const secret = await createSecret('hall')
  const tokenFor = (room: string) => () => createToken({ key, room, ttl: 600_000 })
  const forRoom = tokenFor(await roomAddress('hall', secret))
  const address = await guestAddress({ name: 'hall', secret })
  const { room, guests, errors, title } = await serve(secret, { signaling, token: forRoom, webrtc: false })
  const ticket = await guests.invite()
  const refused = { name: 'RoomAuthError', message: expect.stringContaining('guestAddress()') }

  await expect.poll(() => errors, patiently).toMatchObject([refused])
  await expect(visit(ticket, { signaling })).rejects.toMatchObject(refused)
  guests.close()
  serveGuests(room, { token: tokenFor(address) }).share('title', title)

  expect(await guestAddress(ticket)).toBe(address)
  expect(address).not.toBe(await roomAddress('hall', secret))
  expect((await enter(ticket, { signaling, token: tokenFor(address), webrtc: false })).observe('title').current).toBe(
    'first',
  )
})

it('[U5] a server that keeps rooms does not take the address of guests for one', async () => {
  const secret = await createSecret('hall')
  const [address, lines] = [await roomAddress('hall', secret), [] as string[]]
  const secretOf = (asked: string) => (asked === address ? { name: 'hall', secret } : null)
  const server = await startServer({ keep: { directory: temporaryPath(), secretOf, log: (line) => lines.push(line) } })
  const { guests } = await serve(secret, { signaling: server.url, webrtc: false })

  await enter(await guests.invite(), { signaling: server.url, webrtc: false })

  expect([lines, server.metrics().keptDeclined]).toEqual([[], 0])
})

it('[U5] more guests than a server has seats all get in, since a direct link frees a seat', async () => {
  const server = await startServer({ limits: { peersPerRoom: 4 } })
  const { guests } = await serve(await createSecret('hall'), { signaling: server.url, webrtc: true })
  const ticket = await guests.invite()

  const tables = await Promise.all(
    Array.from({ length: 12 }, () => enter(ticket, { signaling: server.url, webrtc: true })),
  )

  expect(tables.map(({ status }) => status)).toEqual(Array(12).fill('ready'))
  expect(server.metrics().refused['room-full']).toBeGreaterThan(0)
  // The member has two sockets. On a busy machine one guest's WebRTC can fail, and that guest stays on the relay.
  await expect.poll(() => server.metrics().peers, patiently).toBeLessThanOrEqual(3)
})

it.runIf(isThorough)('[U5] guests that wait for a member leave it a seat at the server', async () => {
  const server = await startServer({ limits: { peersPerRoom: 32 } })
  const { guests, start } = await serve(await createSecret('hall'), { signaling: server.url, webrtc: false })
  const ticket = await guests.invite()
  guests.close()
  const stop = new AbortController()
  setMaxListeners(100, stop.signal)
  onTestFinished(() => stop.abort())
  const waits = new Set<number>()
  const visits = Array.from({ length: 40 }, (_, i) =>
    enter(ticket, { signaling: server.url, webrtc: false, signal: stop.signal, onWaiting: () => waits.add(i) }),
  )
  await expect.poll(() => waits.size, patiently).toBe(40)

  start()

  expect((await Promise.any(visits)).status).toBe('ready')
})

it.runIf(isThorough)(
  '[U5] a relayed guest goes on after a restart of the server, and a first visit waits for it',
  async () => {
    const first = await startServer()
    const signaling = first.url
    const { guests, title } = await serve(await createSecret('hall'), { signaling, webrtc: false })
    const ticket = await guests.invite()
    const table = await enter(ticket, { signaling, webrtc: false })

    await first.close()
    const waits: string[] = []
    const late = enter(ticket, { signaling, webrtc: false, onWaiting: ({ reason }) => waits.push(reason) })
    await expect.poll(() => waits, patiently).toEqual(['signaling'])
    await expect.poll(() => table.waiting?.reason, patiently).toBe('signaling')
    title.set('second')
    await startServer({ port: Number(new URL(signaling).port) })

    await expect.poll(() => table.observe('title').current, patiently).toBe('second')
    expect((await late).observe('title').current).toBe('second')
  },
)

it('[U5] guests meet their member over a transport that loses a fifth, and send nothing there once linked', async () => {
  const prng = new Prng('lossy')
  const bus = new Bus({ loss: 0.2, random: () => prng.fraction() })
  const { url } = await startServer()
  const { guests, title } = await serve(
    await createSecret('hall'),
    { signaling: url, webrtc: true },
    { signaling: bus },
  )
  const ticket = await guests.invite()

  const tables = await Promise.all([0, 1, 2].map(() => enter(ticket, { signaling: bus, webrtc: true })))
  title.set('second')

  for (const table of tables) await expect.poll(() => table.observe('title').current, patiently).toBe('second')
  expect(bus.subscriptions).toBe(1)
  expect(
    bus.published.filter(({ topic, message }) => !/^[a-z0-9-]+$/.test(topic) || !/^[ -~]+$/.test(message)),
  ).toEqual([])
})
