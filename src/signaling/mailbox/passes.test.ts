/** What only Node's server does with passes. `test/cloudflare/passes.ts` has what holds in each runtime. */
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { httpStorage } from '../../mailbox/storage/http.js'
import { askForPass } from '../../mailbox/storage/pass.js'
import type { SignalingServerOptions } from '../server/server.js'
import { Bench, enterMessage } from '../test-kit.js'
import { DirectoryStore } from './directory.js'
import { nodeDisk } from './disk.js'
import { defaultMailboxLimits, type MailboxLimits } from './limits.js'
import { Passes } from './passes.js'
import { Quotas } from './quotas.js'
import { passBoxOf, prefixOf } from './store.js'
import { box, changePass, copyOf, MemoryStore, newFolder, privateRoom, put, sha256, start } from './test-mailbox.js'

const [room, otherRoom, pass] = [privateRoom('1'), privateRoom('2'), 'a'.repeat(32)]
const copy = copyOf('first')
const passBox = passBoxOf(prefixOf(room, sha256))
const roomBox = prefixOf(room, sha256) + box

const bench = new Bench()
afterEach(() => void vi.restoreAllMocks())
afterEach(() => bench.dispose())

async function open(directory = newFolder(), limits: MailboxLimits = {}, more: SignalingServerOptions = {}) {
  const server = await start({ ...more, mailbox: { directory, limits } })
  const { url } = server
  return {
    server,
    directory,
    ask: (token: string, at = room) => askForPass({ url, room: at, token }),
    change: (token: string, next: string | null, at = room) => changePass(url, at, token, next),
    boxes: (token: string) => httpStorage({ url, address: room, token: () => token }),
  }
}

function boxesIn(directory: string): string[] {
  return readdirSync(directory).filter((name) => /^[0-9a-f]{64}$/.test(name))
}

test.each<[string, SignalingServerOptions]>([
  ['a boolean', { revocable: 'yes' as never }],
  ['no authorize', { authorize: () => true }],
  ['no keep', { keep: { directory: 'unused' } }],
  ['no redis', { redis: { url: 'redis://127.0.0.1:1' } }],
  ['mailbox.directory', {}],
  ['mailbox.directory', { mailbox: { storage: new MemoryStore() } }],
])('revocable expects %s', async (expected, options) => {
  await expect(start({ revocable: true, ...options })).rejects.toThrow(`revocable: expected ${expected}`)
})

test('a server with authorize, and one without mailboxes, say that they have no passes', async () => {
  for (const options of [{}, { authorize: () => false, mailbox: { directory: newFolder() } }])
    expect(await askForPass({ url: (await start(options)).url, room, token: '' })).toBe('unsupported')
})

test('a copy of the directory has the pass only as a hash, and deleteMailbox leaves it', async () => {
  const { server, directory, change, boxes } = await open()
  await put(boxes(''), copy)
  await change('', pass)
  await server.deleteMailbox(room)
  expect([boxesIn(directory), server.metrics().mailboxBytes]).toEqual([[passBox], 2 * 4_096])
  const [file = ''] = readdirSync(join(directory, passBox))
  expect(file + readFileSync(join(directory, passBox, file), 'utf8')).not.toContain(pass)
  const backup = newFolder()
  cpSync(directory, backup, { recursive: true })
  const { ask } = await open(backup)
  expect([await ask(''), await ask(pass)]).toEqual(['replaced', 'fits'])
})

test('a full server lets members shut a room that it has, and a deletion frees its bytes and its line of usage', async () => {
  const before = await open()
  await put(before.boxes(''), copyOf('large', 100_000))
  await before.boxes('').put('c'.repeat(32), copy.id, copy.bytes, [])
  await before.server.close()
  const { server, directory, change } = await open(before.directory, { bytes: 1 })
  const usage = (): string => readFileSync(join(directory, 'usage.json'), 'utf8')
  expect(usage()).toContain(roomBox)
  await expect(change('', pass, otherRoom)).rejects.toMatchObject({ reason: 'limit', refusal: 'bytes' })
  expect([await change('', pass), await change(pass, null)]).toEqual(['fits', 'fits'])
  expect([boxesIn(directory), server.metrics().mailboxBytes]).toEqual([[passBox], 2 * 4_096])
  await expect.poll(usage).not.toContain(roomBox)
})

test('[X5] the next start finishes a deletion that has ended after its mark', async () => {
  vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const { server, directory, ask, change, boxes } = await open()
  await put(boxes(''), copy)
  vi.spyOn(nodeDisk, 'removeFolder').mockRejectedValueOnce(new Error('EIO'))
  await expect(change('', null)).rejects.toMatchObject({ reason: 'unreachable' })
  expect([await ask(''), boxesIn(directory)]).toEqual(['deleted', [roomBox, passBox]])
  await server.close()
  await open(directory)
  await expect.poll(() => boxesIn(directory)).toEqual([passBox])
})

test('a change whose disk fails after the new copy holds as a restart would find it', async () => {
  vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const { ask, change } = await open()
  await change('', pass)
  vi.spyOn(nodeDisk, 'flushFolder').mockRejectedValueOnce(new Error('EIO'))
  await expect(change(pass, null)).rejects.toMatchObject({ reason: 'unreachable' })
  expect(await ask(pass)).toBe('deleted')
})

test.each<[string, () => SignalingServerOptions]>([
  ['authorize', () => ({ authorize: (_, at) => at !== otherRoom })],
  ['keep', () => ({ keep: { directory: newFolder(), log() {} } })],
])('[X5] stored passes count beside %s', async (name, more) => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const before = await open()
  await put(before.boxes(''), copy)
  await before.change('', pass)
  await before.server.close()
  const { server, ask, change, boxes } = await open(before.directory, {}, more())
  expect([await ask(''), await change(pass, null)]).toEqual(['replaced', 'unsupported'])
  await expect(boxes('').list(box)).rejects.toMatchObject({ reason: 'denied' })
  expect(await boxes(pass).list(box)).toEqual([copy.id])
  const refused = [enterMessage(room, 'removed'), enterMessage(room, 'posing', { browserId: 'guest' })]
  if (name === 'authorize') refused.push(enterMessage(otherRoom, 'unknown'))
  for (const message of refused) {
    const client = await bench.raw(server.url)
    client.send(message)
    expect(await client.take('error')).toMatchObject({ code: 'unauthorized' })
  }
  await bench.entered(server.url, room, 'member', { token: pass })
  expect(warn.mock.calls.join().includes('only with its pass as the token')).toBe(name === 'authorize')
})

test.each([
  ['', pass],
  [pass, ''],
])('[X6] while the pass is unreadable, pages with the token "%s" meet, and none with another', async (first, other) => {
  const before = await open()
  await before.change('', pass)
  await before.server.close()
  const { server, ask } = await open(before.directory)
  const read = vi.spyOn(DirectoryStore.prototype, 'sizes').mockRejectedValue(new Error('EIO'))
  const early = await bench.entered(server.url, room, 'ada', { token: first })
  expect((await bench.entered(server.url, room, 'ben', { token: first })).answer.peers).toHaveLength(1)
  const late = await bench.raw(server.url)
  late.send(enterMessage(room, 'cy', { token: other }))
  expect(await late.take('error')).toMatchObject({ code: 'server-error' })

  read.mockRestore()
  const member = await bench.entered(server.url, room, 'dee', { token: pass })
  expect([member.answer.peers.length, await ask('')]).toEqual([first === pass ? 2 : 0, 'replaced'])
  if (first !== pass) expect(await early.take('error')).toMatchObject({ code: 'unauthorized' })
})

test("deleteMailbox and deleteRoom reject a private room's name, and name roomAddress", async () => {
  const { server, directory, boxes } = await open(newFolder(), {}, { keep: { directory: newFolder(), log() {} } })
  await put(boxes(''), copy)
  for (const call of ['deleteMailbox', 'deleteRoom'] as const)
    await expect(server[call]('club')).rejects.toThrow(/no open room of this name.*roomAddress/)
  expect(await boxes('').list(box)).toEqual([copy.id])
  await put(httpStorage({ url: server.url, address: 'club' }), copy)
  for (const address of ['club', 'club', room, room, otherRoom]) await server.deleteRoom(address)
  expect(boxesIn(directory)).toEqual([])
})

test('a pass outlasts the unused boxes of its room', async () => {
  const directory = newFolder()
  const store = new DirectoryStore(directory, { unusedMs: 1, onProblem: () => {} })
  for (const name of [passBox, roomBox]) await store.put(name, copy.id, copy.bytes, [])
  await expect.poll(() => store.sweep().then(() => boxesIn(directory))).toEqual([passBox])
})

test('the server reads a pass once, remembers no failure, and forgets the first of many rooms', async () => {
  const store = new MemoryStore()
  const passes = new Passes(store, new Quotas(store, defaultMailboxLimits), sha256, {
    mayChange: true,
    sendAway() {},
    erase() {},
  })
  const read = vi.spyOn(store, 'sizes').mockRejectedValueOnce(new Error('EIO'))
  await expect(passes.stateOf(room, '')).rejects.toThrow('EIO')
  for (const token of ['', pass]) expect(await passes.stateOf(room, token)).toBe('none')
  expect(read).toHaveBeenCalledTimes(2)
  for (let count = 0; count < 10_000; count++) await passes.stateOf(String(count).padStart(32, 'f'), '')
  read.mockClear()
  await passes.stateOf(room, '')
  expect(read).toHaveBeenCalledOnce()
})
