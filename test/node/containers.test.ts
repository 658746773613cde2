/** Node peers in containers with one volume. Each has a namespace of process ids, in which it is process 1. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, beforeEach, expect, it } from 'vitest'
import { buildProgram, type Program } from '../../src/command/test-program.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'

const unshare = ['--user', '--map-root-user', '--pid', '--fork', '--kill-child']
const inUse = { code: 1, stderr: expect.stringMatching(/^.* is in use: stop the process.*\n$/) }

let program: Program
beforeAll(async () => {
  program = await buildProgram(new URL('./peer.ts', import.meta.url))
})
beforeEach(({ skip }) => {
  const { status, error, stderr } = spawnSync('unshare', [...unshare, 'true'])
  skip(status !== 0, `this machine refuses unshare --pid: ${error?.message ?? stderr}`)
})
afterEach(() => program.killAll())
afterAll(() => program.remove())

/** `outcome` is what the peer says once it has written, or how it has ended before that. */
function startContainer(directory: string) {
  const { child, output } = program.run(['stay', 'room', JSON.stringify({ directory })], {}, ['unshare', ...unshare])
  const closed = once(child, 'close').then(([code]) => ({ code, stderr: output.stderr }))
  const said = once(child.stdout, 'data').then(() => JSON.parse(output.stdout))
  const kill = async (): Promise<void> => {
    child.kill('SIGKILL')
    await closed
  }
  return { outcome: Promise.race([said, closed]), kill }
}

it('refuses the second container, and opens after kill -9 with the same process id', async () => {
  const directory = temporaryPath()
  const first = startContainer(directory)
  expect(await first.outcome).toEqual({ pid: 1, visits: 1 })
  const files = () => ({ names: readdirSync(directory), owner: readFileSync(join(directory, 'owner.mdb')) })
  const before = files()
  expect(await startContainer(directory).outcome).toEqual(inUse)
  // A refusal frees nothing for the next one.
  expect(await startContainer(directory).outcome).toEqual(inUse)
  expect(files()).toEqual(before)
  await first.kill()
  expect(await startContainer(directory).outcome).toEqual({ pid: 1, visits: 2 })
})

it('lets one of several containers in that start together, also after the kill of the last one', async () => {
  const directory = temporaryPath()
  for (const visits of [1, 2]) {
    const containers = Array.from({ length: 3 }, () => startContainer(directory))
    const outcomes = await Promise.all(containers.map(({ outcome }) => outcome))
    expect(outcomes.filter(({ pid }) => pid)).toEqual([{ pid: 1, visits }])
    expect(outcomes.filter(({ pid }) => !pid)).toEqual([inUse, inUse])
    await Promise.all(containers.map(({ kill }) => kill()))
  }
})
