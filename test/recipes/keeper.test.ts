import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Doc } from 'yjs'
import {
  createSecret,
  join,
  type NodeJoinOptions,
  type Room,
  roomAddress,
  visit as visitAsGuest,
} from '../../src/node/index.js'
import {
  createSignalingServer,
  createToken,
  requireToken,
  type SignalingServer,
  type SignalingServerOptions,
} from '../../src/signaling/index.js'
import { GuestProvider } from '../../src/yjs/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const manual = ['docs/servers/keeper.md', 'docs/servers/backend.md']
const block = (quote: string) => blockOf(manual, quote)
const patiently = { timeout: 60_000 }

function makeFolder(): string {
  const folder = fs.mkdtempSync(joinPath(tmpdir(), 'comity-'))
  onTestFinished(() => fs.rmSync(folder, { recursive: true }))
  return folder
}

async function serve(options: SignalingServerOptions): Promise<SignalingServer> {
  const server = await createSignalingServer({ ...options, port: 0, host: '127.0.0.1' })
  onTestFinished(() => server.close(), 60_000)
  return server
}

async function visit(options: NodeJoinOptions): Promise<Room> {
  const room = await join('minutes', { create: true, webrtc: false, ...options })
  onTestFinished(() => room.leave())
  return room
}

it('the server keeps a private room, and its page sees that', async () => {
  const [key, secret] = ['k'.repeat(32), await createSecret('minutes')]
  const address = await roomAddress('minutes', secret)
  const findPrivateRoom = async (asked: string) => (asked === address ? { name: 'minutes', secret } : null)
  const given = { createSignalingServer: serve, requireToken, key, directory: makeFolder(), findPrivateRoom }
  const { url } = await evaluate<SignalingServer>(block('findPrivateRoom'), given, 'server')
  const room = await visit({ signaling: url, secret, token: () => createToken({ key, room: address, ttl: 600_000 }) })
  await vi.waitFor(async () => expect(await evaluate(block('isKept'), { room }, 'isKept')).toBe(true), patiently)
})

it('[W1] the backend makes a link that shows the room after its page has left', async () => {
  const secret = await createSecret('minutes')
  const secretOf = () => ({ name: 'minutes', secret })
  const given = { createSignalingServer: serve, authorize: () => true, directory: makeFolder(), secretOf }
  const server = await evaluate<SignalingServer>(block('async serve'), given, 'server')
  const room = await visit({ signaling: server.url, secret })
  await room.variable('title').set('Minutes', { acks: 1 })
  await room.leave()
  const address = await roomAddress('minutes', secret)
  const ticket = await evaluate<string>(block('isShared'), { server, address }, 'ticket')
  const guest = await visitAsGuest(ticket, { signaling: server.url, webrtc: false })
  onTestFinished(() => guest.leave())
  const { doc } = new GuestProvider(guest, 'text', new Doc())
  await expect.poll(() => doc.getMap('status').get('isShared'), patiently).toBe(true)
  await expect.poll(() => guest.observe('title').current, patiently).toBe('Minutes')
  doc.destroy()
})

it('[W7] the backend creates a room, and a page finds it', async () => {
  const server = await serve({ keep: { directory: makeFolder(), voters: 'keepers' } })
  await evaluate(block('create: true'), { server, address: 'minutes' })
  const room = await visit({ signaling: server.url, create: false })
  expect([(await room.store.get('title'))?.value, room.settings.timing.lease]).toEqual(['Minutes', 20_000])
})

itRunsEveryBlock(manual)
