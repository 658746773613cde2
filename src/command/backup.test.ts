import { once } from 'node:events'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Doc } from 'yjs'
import { isThorough } from '../../test/thorough.js'
import { decodeBackup, encodeBackup } from '../host/backup/format.js'
import { createSecret, join, roomAddress } from '../node/index.js'
import { encodeValue } from '../shared/value.js'
import { createSignalingServer, createToken, requireToken } from '../signaling/index.js'
import { temporaryPath } from '../storage/lmdb/test-directories.js'
import { ComityProvider } from '../yjs/index.js'
import { buildProgram, type Program } from './test-program.js'

let program: Program
beforeAll(async () => {
  program = await buildProgram()
})
afterAll(async () => {
  program.killAll()
  await program.remove()
})

async function run(args: readonly string[], environment: Record<string, string> = {}) {
  const { child, output } = program.run(args, environment)
  const [code] = await once(child, 'close')
  return { code, ...output }
}

it('copies a private room into an open one, at a server with tokens', async () => {
  const key = 'k'.repeat(32)
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, authorize: requireToken(key) })
  const [folder, secret] = [temporaryPath(), await createSecret('old')]
  const options = (room: string) => ({
    signaling: server.url,
    directory: joinPath(folder, 'rooms'),
    token: () => createToken({ key, room, ttl: 600_000 }),
  })
  const old = await join('old', { create: true, ...options(await roomAddress('old', secret)), secret })
  const next = await join('new', { create: true, ...options('new') })
  onTestFinished(() => Promise.all([old.leave(), next.leave()]).then(() => server.close()))
  await Promise.all([old.store.set('a', 1), old.store.set('b', 2), old.variable('v').set(3), next.store.set('b', 0)])
  const file = joinPath(folder, 'backup')
  const rest = [file, '--signaling', server.url]

  const exported = await run(['export', 'old', ...rest], { COMITY_SECRET: secret, COMITY_TOKEN_KEY: key })
  expect(exported).toEqual({ code: 0, stdout: `exported ${readFileSync(file).length} bytes\n`, stderr: '' })
  const imported = await run(['import', 'new', ...rest], { COMITY_TOKEN_KEY: key })
  expect(imported).toEqual({ code: 0, stdout: expect.stringMatching(/^imported 2, skipped 1 /), stderr: '' })
  await next.variable('v').loaded
  expect(next.variable('v').current).toBe(3)
  expect((await next.store.entries('')).map(({ value }) => value)).toEqual([1, 0])

  writeFileSync(file, encodeBackup({ ...decodeBackup(readFileSync(file)), documents: [['text', encodeValue([])]] }))
  const again = await run(['import', 'new', ...rest, '--overwrite'], { COMITY_TOKEN_KEY: key })
  expect(again).toEqual({ code: 1, stdout: 'imported 3\n', stderr: expect.stringContaining('left out 1 Yjs') })
  expect((await next.store.get('b'))?.value).toBe(2)
})

it.runIf(isThorough)('imports more than 4,096 keys', async () => {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  const folder = temporaryPath()
  const room = await join('hall', { signaling: server.url, directory: joinPath(folder, 'rooms') })
  onTestFinished(() => room.leave().then(() => server.close()))
  const file = joinPath(folder, 'backup')
  const keys = Array.from({ length: 4_097 }, (_, i) => [`${10_000 + i}`, encodeValue(i)] as const)
  writeFileSync(file, encodeBackup({ revision: 1, keys, counters: [], variables: [] }))
  const args = ['import', 'hall', file, '--signaling', server.url]
  expect(await run(args)).toEqual({ code: 0, stdout: 'imported 4097\n', stderr: '' })
})

it('copies the Yjs documents of a kept room', async () => {
  const folder = temporaryPath()
  const server = await createSignalingServer({
    host: '127.0.0.1',
    port: 0,
    keep: { directory: joinPath(folder, 'rooms') },
  })
  onTestFinished(() => server.close())
  const edit = async (name: string, text: string) => {
    const room = await join(name, { create: true, signaling: server.url, webrtc: false })
    const provider = new ComityProvider(room, 'notes', new Doc())
    await new Promise((resolve) => provider.once('synced', resolve))
    provider.doc.getText().insert(0, text)
    await room.leave()
    return provider.doc.getText().toString()
  }
  await edit('old', 'last night')
  await edit('new', '')
  const rest = [joinPath(folder, 'backup'), '--signaling', server.url]
  expect(await run(['export', 'old', ...rest])).toMatchObject({ code: 0, stderr: '' })
  expect(await run(['import', 'new', ...rest])).toEqual({ code: 0, stdout: 'imported 1\n', stderr: '' })
  expect(await edit('new', 'of ')).toBe('of last night')
}, 120_000)

it('founds no room, and leaves the earlier file when no member is online', async () => {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  onTestFinished(() => server.close())
  const folder = temporaryPath()
  const file = joinPath(folder, 'backup')
  writeFileSync(file, 'earlier')
  const { code, stderr } = await run(['export', 'room', file, '--signaling', server.url, '--seconds', '1'])
  expect([code, stderr]).toEqual([
    1,
    expect.stringMatching(/^comity export: gave up .* no member of it is online.*\n$/),
  ])
  expect([readdirSync(folder), readFileSync(file, 'utf8')]).toEqual([['backup'], 'earlier'])
})

it('answers each mistake with one line', async () => {
  const folder = temporaryPath()
  const empty = joinPath(folder, 'empty')
  writeFileSync(empty, '\n')
  // Each of these fails before it connects.
  const args = ['export', 'room', joinPath(folder, 'backup'), '--signaling', 'ws://127.0.0.1:1']
  const mistakes = [
    ['COMITY_SECRET is empty', run(args, { COMITY_SECRET: '' })],
    ['--secret-file: expected one line', run([...args, '--secret-file', empty])],
    ['not a secret of this room', run(args, { COMITY_SECRET: 'abc' })],
    ['signaling: expected a ws:', run([...args, '--signaling', 'nowhere'])],
    ['the export is cut off', run(['import', 'room', empty, ...args.slice(3)])],
    ['cannot be used: ENOENT', run(['import', ...args.slice(1)])],
  ] as const
  for (const [text, running] of mistakes)
    expect(await running).toEqual({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(new RegExp(`^.*${text}.*\\n$`)),
    })
})
