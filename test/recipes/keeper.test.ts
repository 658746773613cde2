import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join as joinPath } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import * as Y from 'yjs'
import { createSecret, join, type NodeJoinOptions, type Room, roomAddress } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import {
  createSignalingServer,
  createToken,
  requireToken,
  type SignalingServer,
  type SignalingServerOptions,
} from '../../src/signaling/index.js'
import { ComityProvider } from '../../src/yjs/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const block = (quote: string) => blockOf('docs/keeper.md', quote)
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
  const room = await join('minutes', { webrtc: false, ...options })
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

it('a Node peer keeps a Yjs document over its own restart, for a newcomer', async () => {
  const folder = makeFolder()
  const { url: signaling } = await serve({ keep: { directory: joinPath(folder, 'rooms') } })
  const file = joinPath(folder, 'minutes.yjs')
  const keepDocument = async () => {
    const { existsSync, readFileSync, renameSync, writeFileSync } = fs
    const files = { existsSync, readFileSync, renameSync, writeFileSync, file }
    const yjs = { applyUpdate: Y.applyUpdate, Doc: Y.Doc, encodeStateAsUpdate: Y.encodeStateAsUpdate, ComityProvider }
    const given = { ...files, ...yjs, join: createNodeRooms().join, signaling }
    const room = await evaluate<Room>(block('renameSync'), given, 'room')
    onTestFinished(() => room.leave())
    return room
  }
  const edit = async () => {
    const [room, doc] = [await visit({ signaling }), new Y.Doc()]
    new ComityProvider(room, 'minutes', doc)
    return { room, text: doc.getText('text') }
  }
  const first = await keepDocument()
  const ann = await edit()
  ann.text.insert(0, 'last night')
  await vi.waitFor(() => expect(fs.readFileSync(file, 'latin1')).toContain('last night'), patiently)
  await ann.room.leave()
  await first.leave()
  await keepDocument()
  const cat = await edit()
  await vi.waitFor(() => expect(cat.text.toString()).toBe('last night'), patiently)
})

itRunsEveryBlock('docs/keeper.md')
