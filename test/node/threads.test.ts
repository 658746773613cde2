/** Node peers and keepers in worker threads. Each story has a process of its own, since a failure ends it by a signal. */
import { once } from 'node:events'
import process from 'node:process'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest'
import { buildProgram, type Program } from '../../src/command/test-program.js'
import { join } from '../../src/node/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'

let program: Program
beforeAll(async () => {
  program = await buildProgram(new URL('./threads.ts', import.meta.url))
})
afterEach(() => program.killAll())
afterAll(() => program.remove())

function start(story: string, options: object) {
  const { child, output } = program.run([story, JSON.stringify(options)])
  const ended = once(child, 'close').then(([code, signal]) => ({
    end: signal ?? code,
    said: output.stdout.split('\n').flatMap((line) => (line ? [JSON.parse(line)] : [])),
    stderr: output.stderr,
  }))
  return { child, ended }
}

async function withMember(): Promise<string> {
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0 })
  const room = await join('room', { signaling: server.url, directory: temporaryPath() })
  onTestFinished(() => room.leave().then(() => server.close()))
  return server.url
}

const refusal = { name: 'UnsupportedError', message: expect.stringContaining('worker thread') }

it('links the peers of worker threads by a relay, and that of the main thread directly', async () => {
  const { end, said, stderr } = await start('many', { signaling: await withMember() }).ended
  expect([end, stderr]).toEqual([0, ''])
  const relayed = expect.arrayContaining(['server-relay'])
  expect(said).toEqual([[relayed, relayed, relayed, ['webrtc']]])
})

it.each([{ webrtc: true }, { serverRelay: false }])('refuses %j in a worker thread, and names it', async (options) => {
  const { ended } = start('one', { signaling: await withMember(), ...options })
  expect(await ended).toMatchObject({ end: 0, said: [refusal] })
})

it('keeps a room from a worker thread by the relay, and says so', async () => {
  expect(await start('kept', { directory: temporaryPath() }).ended).toEqual({
    end: 0,
    said: [{ visits: 2, links: ['server-relay'] }],
    stderr: expect.stringMatching(/Warning: .*a keeper in a worker thread has no WebRTC/),
  })
})

it('refuses a keeper in a worker thread that no page could reach', async () => {
  const { ended } = start('kept', { directory: temporaryPath(), relay: false })
  expect(await ended).toMatchObject({ end: 0, said: [{ ...refusal, name: 'TypeError' }] })
})

// Windows has no SIGTERM that a process can handle.
it.skipIf(process.platform === 'win32')('gives a directory to one thread, until that thread has ended', async () => {
  const directory = temporaryPath()
  const { child, ended } = start('share', { directory })
  await Promise.race([once(child.stdout, 'data'), ended])
  // The thread that was refused must not have freed the directory for other processes.
  const intruder = join('room', { directory }).then((room) => room.leave())
  await expect(intruder).rejects.toMatchObject({ reason: 'blocked' })
  child.kill('SIGTERM')
  expect(await ended).toMatchObject({ end: 0, said: [{ name: 'StorageError', reason: 'blocked' }, []], stderr: '' })
})
