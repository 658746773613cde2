/** Node peers as processes: their end, their death, and directories that they cannot use. */
import { once } from 'node:events'
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join as joinPath } from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest'
import { buildProgram, type Program } from '../../src/command/test-program.js'
import { join, type NodeJoinOptions } from '../../src/node/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { isFull, isThorough } from '../thorough.js'

const entry = new URL('./peer.ts', import.meta.url)
let program: Program
beforeAll(async () => {
  program = await buildProgram(entry)
})
afterEach(() => program.killAll())
afterAll(() => program.remove())

function start(task: string, options: NodeJoinOptions, from = program) {
  const { child, output } = from.run([task, 'room', JSON.stringify(options)])
  const closed = once(child, 'close').then(([code]) => ({ code: code as number | null, ...output }))
  const begun = () =>
    Promise.race([once(child.stdout ?? child, 'data'), closed.then(({ stderr }) => Promise.reject(new Error(stderr)))])
  return { child, closed, begun }
}

async function withMember(): Promise<string> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  const room = await join('room', { signaling: server.url, directory: temporaryPath() })
  onTestFinished(() => room.leave().then(() => server.close()))
  return server.url
}

it('exits by itself after leave(), from a direct link and a directory', async () => {
  const options = { signaling: await withMember(), directory: temporaryPath(), serverRelay: false }
  expect(await start('visit', options).closed).toEqual({ code: 0, stdout: '{"links":["webrtc"]}\n', stderr: '' })
})

it.each([
  ['the last one opens it alone', false],
  ['a newcomer finds it at the keeper', true],
])('[M8] two peers leave one after the other, the first with an exit at once: %s', async (_, isKept) => {
  const keep = isKept ? { keep: { directory: temporaryPath(), log: () => {} } } : {}
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0, ...keep })
  onTestFinished(() => server.close())
  // No lease ends within the test, so the room has to go on without that.
  const options = { signaling: server.url, timing: { lease: 600_000 } }
  const first = start('leave', { ...options, directory: temporaryPath() })
  await first.begun()
  const directory = temporaryPath()
  const second = await join('room', { ...options, directory })
  const voters = async () => (await second.metrics()).voters.length
  await expect.poll(voters, { timeout: 60_000 }).toBe(isKept ? 3 : 2)
  await second.store.set('leave', true)
  expect((await first.closed).code).toBe(0)
  await second.leave()

  const next = await join('room', { ...options, ...(!isKept && { directory }), signal: AbortSignal.timeout(30_000) })
  onTestFinished(() => next.leave())
  await next.store.set('again', true)
  expect(await next.store.entries('')).toHaveLength(3)
})

it('works by the relay without the optional packages, and names the one that an option needs', async () => {
  const bare = await buildProgram(entry)
  onTestFinished(() => bare.remove())
  rmSync(joinPath(bare.folder, 'node_modules'))
  const signaling = await withMember()
  const all = [{ signaling }, { signaling, webrtc: true }, { directory: temporaryPath() }]
  const [relayed, direct, stored] = await Promise.all(all.map((options) => start('visit', options, bare).closed))
  expect(relayed).toEqual({ code: 0, stdout: '{"links":["server-relay"]}\n', stderr: '' })
  expect(direct).toMatchObject({ code: 1, stderr: expect.stringMatching(/^.*npm install node-datachannel`\n$/) })
  expect(stored).toMatchObject({ code: 1, stderr: expect.stringMatching(/^.*npm install lmdb`\n$/) })
})

it('ends on an uncaught error in the middle of its writes', async () => {
  const { code, stderr } = await start('throw', { directory: temporaryPath() }).closed
  expect([code, stderr]).toEqual([1, expect.stringContaining('the program has a bug')])
})

it('[S11] counts the try of a process that exits with a task, unless it has awaited leave()', async () => {
  const directory = temporaryPath()
  const room = await join('room', { directory })
  await room.store.set('jobs/1', 'work')
  await room.leave()
  const tries: number[] = []
  for (const task of ['leaveTask', 'leaveTask', 'dropTask', 'leaveTask'])
    tries.push(Number((await start(task, { directory }).closed).stdout))
  expect(tries).toEqual([1, 1, 1, 2])
})

const kills = isFull ? 100 : isThorough ? 20 : 5

it(`loses no acknowledged write in ${kills} kills at random moments`, { timeout: kills * 30_000 }, async () => {
  const directory = temporaryPath()
  const acknowledged = { key: 0, variable: 0 }
  for (let life = 0; life <= kills; life++) {
    const peer = start('write', { directory })
    // Every fourth life may die while it opens the directory and begins its incarnation.
    const isEarly = life % 4 === 1 && life < kills
    if (!isEarly) await peer.begun()
    await sleep(Math.random() * (isEarly ? 600 : 300))
    peer.child.kill('SIGKILL')
    const { stdout, stderr } = await peer.closed
    expect(stderr).toBe('')
    const [found = acknowledged, ...writes] = stdout.split('\n').flatMap((line) => (line ? JSON.parse(line) : []))
    expect(found.key, `the key in life ${life}`).toBeGreaterThanOrEqual(acknowledged.key)
    expect(found.variable, `the variable in life ${life}`).toBeGreaterThanOrEqual(acknowledged.variable)
    Object.assign(acknowledged, found, ...writes)
  }
  const room = await join('room', { directory })
  onTestFinished(() => room.leave())
  expect((await room.store.get<number[]>('count'))?.value[0]).toBeGreaterThanOrEqual(Math.max(1, acknowledged.key))
})

it('refuses a directory that another process has open, which goes on', async () => {
  const directory = temporaryPath()
  const room = await join('room', { directory })
  onTestFinished(() => room.leave())
  const { code, stderr } = await start('visit', { directory }).closed
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^.* is in use: stop the process.*\n$/)])
  expect(await room.counter('visits').add(1)).toBe(1)
})

const damages: Record<string, (file: string) => void> = {
  'is cut short': (file) => truncateSync(file, 3 * 4_096),
  'has no valid header': (file) => writeFileSync(file, 'not a database'),
  'has a wrong page': (file) => writeFileSync(file, readFileSync(file).fill(255, 2 * 4_096)),
  'wrong checksum': (file) =>
    writeFileSync(file, readFileSync(file, 'latin1').replaceAll('minutes', 'MINUTES'), 'latin1'),
}

it.each(Object.entries(damages))('names the damage in one line: %s', async (text, damage) => {
  const directory = temporaryPath()
  const room = await join('room', { directory })
  await room.store.set('title', 'minutes')
  await room.leave()
  if (process.platform !== 'win32')
    for (const name of readdirSync(directory)) expect(statSync(joinPath(directory, name)).mode & 0o077, name).toBe(0)
  damage(joinPath(directory, 'rooms.mdb'))
  const { code, stderr } = await start('visit', { directory }).closed
  expect([code, stderr]).toEqual([1, expect.stringMatching(new RegExp(`^.* is damaged .*${text}.*move it away.*\\n$`))])
})
