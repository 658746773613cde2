import { writeFileSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { setTimeout as delay } from 'node:timers/promises'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { isFull, isThorough } from '../../test/thorough.js'
import { createSecret, join, type NodeJoinOptions, type Room, roomAddress } from '../node/index.js'
import { createSignalingServer, createToken, requireToken, type SignalingServerOptions } from '../signaling/index.js'
import { followSecrets } from './secrets-file.js'
import { Keepers } from './test-keeper.js'

let keepers: Keepers
beforeEach(() => {
  keepers = new Keepers()
})
afterEach(() => keepers.dispose())

async function serve(options: SignalingServerOptions = {}): Promise<string> {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', ...options })
  onTestFinished(() => server.close())
  return server.url
}

async function visit(name: string, options: NodeJoinOptions): Promise<Room> {
  const room = await join(name, { create: true, webrtc: false, onWaiting: () => {}, ...options })
  onTestFinished(() => room.leave())
  return room
}

function file(name: string, text: string): string {
  writeFileSync(joinPath(keepers.folder, name), text)
  return joinPath(keepers.folder, name)
}

const isKept = (room: Room) =>
  vi.waitFor(() => expect(room.members.current.find(({ keeper }) => keeper)?.peerId).toBe(room.leader), 60_000)

/** For tests that stop a command by a signal. Windows ends a process without telling it. */
const withSignals = it.skipIf(process.platform === 'win32')

withSignals('[M7] keeps an open and a private room behind tokens, and ends at SIGTERM', async () => {
  const [key, secret] = ['k'.repeat(32), await createSecret('the board')]
  const signaling = await serve({ authorize: requireToken(key) })
  const files = [
    '--token-key-file',
    file('key', key),
    '--secrets',
    file('secrets', `# ours\r\n${secret} the board\r\n`),
  ]
  const start = () =>
    keepers.run('keep', keepers.directory, '--signaling', signaling, '--room', 'minutes', 'the board', ...files)
  const token = () => createToken({ key, room: null, ttl: 600_000 })
  const visitBoth = () =>
    Promise.all([visit('minutes', { signaling, token }), visit('the board', { signaling, token, secret })])
  const keeper = await start()
  expect(keeper.line).toBe(`keeping 2 rooms in ${keepers.directory}`)
  for (const room of await visitBoth()) {
    await isKept(room)
    await room.store.set('title', room.name)
    await room.leave()
  }
  const second = await start()
  expect([await second.exited, second.errors()]).toEqual([
    1,
    expect.stringMatching(/^comity keep: .* is in use: .*\n$/),
  ])
  expect([await keeper.stop('SIGTERM'), keeper.errors()]).toEqual([0, ''])
  await start()
  for (const room of await visitBoth()) expect((await room.store.get('title'))?.value).toBe(room.name)
})

it.runIf(isThorough && process.platform !== 'win32')(
  '[M7] lets a silent voter go before it stops, so that it needs none after its restart',
  async () => {
    const signaling = await serve()
    const start = () => keepers.run('keep', keepers.directory, '--signaling', signaling, '--room', 'minutes')
    const keeper = await start()
    const room = await visit('minutes', { signaling, timing: { lease: 2_000 } })
    await isKept(room)
    await room.store.set('title', 'kept')
    await room.leave()
    const voter = await keepers.run('keep', `${keepers.directory} 2`, '--signaling', signaling, '--room', 'minutes')
    const watcher = await visit('minutes', { signaling, role: 'learner' })
    await vi.waitFor(
      () => expect(watcher.members.current.filter(({ role }) => role === 'voter')).toHaveLength(2),
      60_000,
    )
    await watcher.leave()
    await voter.stop('SIGKILL')
    expect(await keeper.stop('SIGTERM')).toBe(0)
    await start()
    expect((await (await visit('minutes', { signaling })).store.get('title'))?.value).toBe('kept')
  },
)

it.runIf(isThorough).each(['keep', 'signal'])(
  '[M9] comity %s --voters keepers takes the vote of a page',
  async (command) => {
    const flag = ['--voters', 'keepers']
    const signaling = command === 'keep' ? await serve() : (await keepers.signal(null, ...flag)).line
    if (command === 'keep')
      await keepers.run('keep', keepers.directory, '--signaling', signaling, ...flag, '--room', 'minutes')
    const room = await visit('minutes', { signaling })
    await vi.waitFor(() => expect(room.members.current.find(({ self }) => self)?.role).toBe('learner'), 60_000)
  },
)

const kills = isFull ? 100 : isThorough ? 15 : 3

it(`[M7] loses no acknowledged write in ${kills} kills`, { timeout: kills * 60_000 }, async () => {
  const signaling = await serve()
  const start = () => keepers.run('keep', keepers.directory, '--signaling', signaling, '--room', 'minutes')
  // The writer does not vote, so each acknowledgement rests on the keeper's disk alone.
  const options = { signaling, role: 'learner', limits: { snapshotEvery: 50 } } as const
  const acknowledged = new Map<string, number>()
  let count = 0
  for (let kill = 0; kill <= kills; kill++) {
    const keeper = await start()
    const room = await visit('minutes', options)
    await isKept(room)
    await vi.waitFor(() => expect(room.members.current.filter(({ role }) => role === 'voter')).toHaveLength(1), 60_000)
    const found = new Map((await room.store.entries('')).map(({ key, value }) => [key, Number(value)]))
    expect([...acknowledged].filter(([key, value]) => !((found.get(key) ?? 0) >= value))).toEqual([])
    if (kill === kills) break
    const write = async (lane: number) => {
      const [value, key] = [++count, `${kill} ${lane}`]
      await room.store.set(key, value)
      acknowledged.set(key, value)
    }
    const writers = [0, 1, 2, 3].map(async (lane) => {
      for (;;) await write(lane)
    })
    const ended = Promise.allSettled(writers)
    await write(4)
    await delay(Math.random() * 200)
    await keeper.stop('SIGKILL')
    await room.leave()
    await ended
  }
  expect(acknowledged.size).toBeGreaterThanOrEqual(kills)
})

it('names each mistake in one line', async () => {
  const rooms = ['--signaling', 'ws://127.0.0.1:1', '--room', 'minutes']
  const local = ['signal', '--port', '0', '--host', '127.0.0.1']
  const mistakes: [string[], string][] = [
    [['keep', keepers.directory, '--room', 'minutes'], '--signaling: expected'],
    [['keep', file('plain', ''), ...rooms], 'is a file'],
    [
      ['keep', keepers.directory, ...rooms, '--secrets', file('secrets', '\nhunter2 minutes')],
      '--secrets: line 2: expected',
    ],
    [['keep', keepers.directory, ...rooms, '--voters', '3'], '--voters: expected all or keepers'],
    [[...local, '--trust-proxy', '1', '--keep', keepers.directory], '--public'],
    [[...local, '--keep', file('plain', '')], 'is a file'],
  ]
  for (const [args, text] of mistakes) {
    const { exited, errors } = await keepers.run(...args)
    expect([await exited, errors().split('\n')]).toEqual([1, [expect.stringContaining(text), '']])
    expect(errors()).not.toContain('hunter2')
  }
})

it('reads a changed file of secrets again, and keeps the earlier ones if it is damaged', async () => {
  const [secret, warn] = [await createSecret('minutes'), vi.fn()]
  const address = await roomAddress('minutes', secret)
  const secretOf = await followSecrets(file('secrets', ''), warn)
  expect(await secretOf(address)).toBeNull()
  file('secrets', `${secret} minutes\n`)
  expect(await secretOf(address)).toEqual({ name: 'minutes', secret })
  file('secrets', 'half a line')
  expect([await secretOf(address), warn.mock.calls.length]).toEqual([{ name: 'minutes', secret }, 1])
})
