import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { findRedis, LocalRedis, noRedis } from '../../scripts/redis.js'
import { isThorough } from '../../test/thorough.js'
import { until } from '../keeper/test-serving.js'
import type { Room } from '../node/index.js'
import { createNodeRooms } from '../node/rooms.js'
import { createSignalingServer } from '../signaling/index.js'
import { readAccess } from './access.js'
import { Keepers } from './test-keeper.js'
import { buildProgram } from './test-program.js'

vi.setConfig({ testTimeout: 180_000, hookTimeout: 60_000 })

function createOperator(token: string) {
  const commands = new Keepers()
  onTestFinished(() => commands.dispose())
  const file = join(commands.folder, 'token')
  writeFileSync(file, `${token}\n`)
  const at = (url: string): string[] => ['--signaling', url, '--admission', 'server', '--token-file', file]
  return { commands, file, at }
}

async function joinAs(user: string, signaling: string): Promise<Room> {
  const options = { signaling, admission: 'server', token: () => user, onWaiting: () => {} } as const
  const room = await createNodeRooms().join('plans', { create: true, ...options })
  onTestFinished(() => room.leave())
  return room
}

const isLedByKeeper = ({ members, leader }: Room): boolean =>
  members.current.some(({ keeper, peerId }) => keeper && peerId === leader)

it('[W5, W6] keep, export and import work beside a removal, with Redis and two server processes', async (context) => {
  context.skip(findRedis() === null || process.platform === 'win32', noRedis)
  const redis = await LocalRedis.start()
  onTestFinished(() => redis.remove())
  const program = await buildProgram(new URL('./test-user-server.ts', import.meta.url))
  onTestFinished(() => {
    program.killAll()
    return program.remove()
  })
  const start = async () => {
    const server = program.run([redis.url, 'plans', 'bob', 'ann', 'operator'])
    await until(() => expect(server.output.stdout, server.output.stderr).toContain('\n'))
    return { ...server, url: server.output.stdout.trim() }
  }
  const [one, two] = await Promise.all([start(), start()])
  const { commands, file, at } = createOperator('operator')
  const backup = join(commands.folder, 'backup')
  await commands.run('keep', commands.directory, '--room', 'plans', '--voters', 'keepers', ...at(one.url))
  const bob = await joinAs('bob', one.url)
  await until(() => expect(isLedByKeeper(bob)).toBe(true))
  await bob.store.set('summary', 'by bob')
  await bob.locks.acquire('pen')

  two.child.kill('SIGUSR2')

  await until(() => expect(bob.error?.name).toBe('RemovedError'))
  expect((await commands.run('export', 'plans', backup, ...at(two.url))).line).toMatch(/^exported/)
  const ann = await joinAs('ann', two.url)
  await ann.locks.request('pen', () => ann.store.delete('summary'))
  expect((await commands.run('import', 'plans', backup, ...at(one.url))).line).toBe('imported 1')
  expect((await ann.store.get('summary'))?.value).toBe('by bob')

  const plain = await commands.run('export', 'plans', backup, '--signaling', two.url, '--token-file', file)
  expect([await plain.exited, plain.errors()]).toEqual([1, expect.stringContaining('--admission server')])
  writeFileSync(file, 'bob')
  const removed = await commands.run('export', 'plans', backup, ...at(two.url))
  expect([await removed.exited, removed.errors()]).toEqual([1, expect.stringMatching(/^.*has removed this user.*\n$/)])
})

it.runIf(isThorough)('a keeper whose token is refused says so, and starts again with the renewed one', async () => {
  const { commands, file, at } = createOperator('expired')
  const server = await createSignalingServer({
    host: '127.0.0.1',
    port: 0,
    stateFile: join(commands.folder, 'state'),
    authorize: ({ token }) => token !== 'expired',
    userOf: ({ token }) => token,
  })
  onTestFinished(() => server.close())
  const keeper = await commands.run('keep', commands.directory, '--room', 'plans', ...at(server.url))
  await until(() => expect(keeper.errors()).toContain('refused this token'))
  writeFileSync(file, 'renewed')
  const ann = await joinAs('ann', server.url)
  await until(() => expect(isLedByKeeper(ann)).toBe(true))
})

it('reads the token for each connection, and keeps the last one while the file is empty', () => {
  const { file } = createOperator('first')
  const { token } = readAccess({ 'token-file': file })('room')
  writeFileSync(file, '')
  expect(token?.()).toBe('first')
  writeFileSync(file, 'second')
  expect(token?.()).toBe('second')
})

it.each([
  [{ admission: 'yes' }, '--admission: expected any or server'],
  [{ admission: 'server', signaling: ['ws://a', 'ws://b'] }, 'expected one --signaling'],
  [{ 'token-file': 'a', 'token-key-file': 'b' }, 'exclude each other'],
  [{ 'token-file': 'no such file' }, '--token-file: ENOENT'],
])('refuses %j', (flags, sentence) => {
  expect(() => readAccess(flags)).toThrow(sentence)
})
