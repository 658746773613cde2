/** What only Node's server does with passes. `test/cloudflare/passes.ts` has what holds in each runtime. */
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { httpStorage } from '../../mailbox/storage/http.js'
import { askForPass } from '../../mailbox/storage/pass.js'
import type { SignalingServerOptions } from '../server/server.js'
import { DirectoryStore } from './directory.js'
import { nodeDisk } from './disk.js'
import { defaultMailboxLimits, type MailboxLimits } from './limits.js'
import { Passes } from './passes.js'
import { Quotas } from './quotas.js'
import { passBoxOf, prefixOf } from './store.js'
import { box, copyOf, MemoryStore, newFolder, put, sha256, start } from './test-mailbox.js'

const [room, otherRoom, pass] = ['1'.repeat(32), '2'.repeat(32), 'a'.repeat(32)]
const copy = copyOf('first')
const passBox = passBoxOf(prefixOf(room, sha256))
const roomBox = prefixOf(room, sha256) + box

afterEach(() => void vi.restoreAllMocks())

async function open(directory = newFolder(), limits: MailboxLimits = {}, revocable = true) {
  const server = await start({ revocable, mailbox: { directory, limits } })
  const { url } = server
  return {
    server,
    directory,
    ask: (token: string, at = room) => askForPass({ url, room: at, token }),
    change: (token: string, next: string | null, at = room) => askForPass({ url, room: at, token, next }),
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

test('a server without the option warns of the passes that it ignores, and keeps what pages then store', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const { server, directory, change } = await open()
  await change('', null)
  await server.close()
  expect(warn).not.toHaveBeenCalled()
  const without = await open(directory, {}, false)
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('the old links work again'))
  await put(without.boxes(''), copy)
  await without.server.close()
  expect(await (await open(directory, {}, false)).boxes('').list(box)).toEqual([copy.id])
})

test('a pass outlasts the unused boxes of its room', async () => {
  const directory = newFolder()
  const store = new DirectoryStore(directory, { unusedMs: 1, onProblem: () => {} })
  for (const name of [passBox, roomBox]) await store.put(name, copy.id, copy.bytes, [])
  await expect.poll(() => store.sweep().then(() => boxesIn(directory))).toEqual([passBox])
})

test('the server reads a pass once, remembers no failure, and forgets the first of many rooms', async () => {
  const store = new MemoryStore()
  const passes = new Passes(store, new Quotas(store, defaultMailboxLimits), sha256, { sendAway() {}, erase() {} })
  const read = vi.spyOn(store, 'sizes').mockRejectedValueOnce(new Error('EIO'))
  await expect(passes.stateOf(room, '')).rejects.toThrow('EIO')
  for (const token of ['', pass]) expect(await passes.stateOf(room, token)).toBe('none')
  expect(read).toHaveBeenCalledTimes(2)
  for (let count = 0; count < 10_000; count++) await passes.stateOf(String(count).padStart(32, 'f'), '')
  read.mockClear()
  await passes.stateOf(room, '')
  expect(read).toHaveBeenCalledOnce()
})
