import { EventEmitter, once } from 'node:events'
import { expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import { type Guests, serveGuests } from '../../src/guests/index.js'
import {
  createSecret,
  forget,
  join,
  type NodeForgetOptions,
  type NodeJoinOptions,
  type Room,
  roomAddress,
  visit,
} from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/servers/node.md'

/** The real functions, with a server on loopback and a directory of this test. */
async function surroundings() {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  onTestFinished(() => server.close())
  const directory = temporaryPath()
  return {
    directory,
    async join(name: string, options: NodeJoinOptions) {
      const room = await join(name, { ...options, signaling: server.url, ...(options.directory && { directory }) })
      onTestFinished(() => room.leave())
      return room
    },
    forget: (name: string, options: NodeForgetOptions) => forget(name, { ...options, directory }),
  }
}

it('the report lasts in the directory until the room is forgotten', async () => {
  const given = await surroundings()
  const stored = async () => {
    const room = await join('minutes', { directory: given.directory })
    const reading = room.store.get('report')
    return (await reading.finally(() => room.leave()))?.value
  }
  await evaluate(blockOf(page, 'makeReport'), { ...given, makeReport: async () => 'agreed' })
  expect(await stored()).toBe('agreed')
  await evaluate(blockOf(page, 'acceptDataLoss'), given)
  expect(await stored()).toBeUndefined()
})

it('the bot needs its secret, sets a variable that a member saves, and leaves on SIGTERM', async () => {
  const given = await surroundings()
  const secret = await createSecret('minutes')
  const member = await given.join('minutes', { directory: './rooms', secret })
  const block = blockOf(page, 'SIGTERM')
  await expect(evaluate(block, { ...given, process: { env: {} } })).rejects.toThrow('empty string')
  const process = Object.assign(new EventEmitter(), { env: { COMITY_SECRET: secret } })
  const bot = await evaluate<Room>(block, { ...given, process }, 'room')
  process.emit('SIGTERM')
  await once(bot, 'statuschange')
  await member.variable('bot').loaded
  expect([bot.status, member.variable('bot').current]).toEqual(['left', 'online'])
})

it('[U9] a page gives its server the secret, which then serves guests without any page, also after its restart', async () => {
  type Served = { room: Room; guests: Guests }
  const patiently = { timeout: 60_000 }
  const rooms = new Map<string, { name: string; secret: string }>()
  const keep = { directory: temporaryPath(), secretOf: (address: string) => rooms.get(address) ?? null }
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0, keep })
  onTestFinished(() => server.close())
  const signaling = server.url
  const forNode = { join, serveGuests, ComityProvider, Doc, signaling, directory: temporaryPath() }
  const serveRoom = await evaluate<(name: string, secret: string) => Promise<Served>>(
    blockOf(page, 'function serveRoom'),
    forNode,
    'serveRoom',
  )
  const served: Promise<Served>[] = []
  const forBackend = {
    roomAddress,
    rooms,
    isLoggedIn: (request: Request) => request.headers.has('cookie'),
    serveRoom: (name: string, secret: string) => served[served.push(serveRoom(name, secret)) - 1],
  }
  const addRoom = await evaluate<(request: Request) => Promise<Response>>(
    blockOf(page, 'function addRoom'),
    forBackend,
    'addRoom',
  )
  const fetch = (path: string, init: RequestInit, headers: HeadersInit = { cookie: 'ann' }) =>
    addRoom(new Request(`http://127.0.0.1${path}`, { method: 'POST', ...init, headers }))
  const refused = [
    await fetch('/', {}, {}),
    await fetch('/', { body: 'no JSON' }),
    await fetch('/', { body: '{"name":"a","secret":"b"}' }),
  ]
  expect([refused.map(({ status }) => status), rooms.size]).toEqual([[401, 400, 400], 0])

  const asPage = (name: string, options: object) => createNodeRooms().join(name, { create: true, ...options })
  const forPage = { fetch, join: asPage, signaling }
  const { room, secret } = await evaluate<{ room: Room; secret: string }>(
    blockOf(page, "fetch('/api/rooms'"),
    forPage,
    '{ room, secret }',
  )
  const provider = new ComityProvider(room, 'text', new Doc())
  provider.doc.getText().insert(0, 'Agreed')
  const first = await (served[0] as Promise<Served>)
  await Promise.all([provider.flush(), room.variable('title').set('Minutes', { acks: 1 })])
  const ticket = await first.guests.invite()
  await room.leave()
  await first.room.leave()
  const second = await serveRoom('minutes', secret)
  onTestFinished(() => second.room.leave())

  const table = await visit(ticket, { signaling, onWaiting: () => {} })
  const { doc } = new GuestProvider(table, 'text', new Doc())
  await expect
    .poll(() => [table.observe('title').current, doc.getText().toString()], patiently)
    .toEqual(['Minutes', 'Agreed'])
  doc.destroy()
  table.leave()
})

it('[U9] a document that the keeper refuses is logged, and is no uncaught error of the serving process', async () => {
  const secret = await createSecret('minutes')
  const keep = {
    directory: temporaryPath(),
    secretOf: () => ({ name: 'minutes', secret }),
    limits: { documentBytes: 100 },
    log: () => {},
  }
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, keep })
  onTestFinished(() => server.close())
  const signaling = server.url
  const room = await createNodeRooms().join('minutes', { signaling, secret, webrtc: false, create: true })
  onTestFinished(() => room.leave())
  const logged: unknown[] = []
  const console = { error: (_name: string, error: unknown) => logged.push(error) }
  const given = { join, serveGuests, ComityProvider, Doc, signaling, directory: temporaryPath(), console, secret }
  const served = await evaluate<{ room: Room }>(
    blockOf(page, 'function serveRoom'),
    given,
    "serveRoom('minutes', secret)",
  )
  onTestFinished(() => served.room.leave())
  const provider = new ComityProvider(room, 'text', new Doc())
  provider.on('error', () => {})
  provider.doc.getText().insert(0, 'x'.repeat(200))
  await expect.poll(() => logged[0], { timeout: 60_000 }).toMatchObject({ limit: 'documentBytes' })
  provider.disconnect()
})

itRunsEveryBlock(page)
