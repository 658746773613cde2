/** Keepers, servers and peers of released builds beside those of this tree, as real processes and Node peers. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import type * as today from '../../src/node/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { keptMessage } from '../../src/signaling/rooms/kept-names.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { isThorough } from '../thorough.js'
import { buildRelease, isInHistory, previousRelease, type Release } from './builds.js'

const keeping = [previousRelease]
const patiently = { timeout: 60_000 }
const book = (room: today.Room): Promise<boolean> => room.store.compareAndSet('seat', { revision: 0 }, room.peerId)

async function load(release: Release): Promise<typeof today> {
  return import(/* @vite-ignore */ pathToFileURL(join(await buildRelease(release), 'node/index.js')).href)
}

/** Starts the release's program. Resolves with its first line, and with a function that stops it. */
async function run(release: Release, ...args: string[]): Promise<{ line: string; stop(): Promise<unknown> }> {
  const program = join(await buildRelease(release), 'command/bin.js')
  const child = spawn(process.execPath, [program, ...args], { env: {}, stdio: ['ignore', 'pipe', 'ignore'] })
  const exited = once(child, 'close')
  const end = (signal: NodeJS.Signals): Promise<unknown> => {
    child.kill(signal)
    return exited
  }
  onTestFinished(async () => void (await end('SIGKILL')))
  return { line: String(await once(child.stdout, 'data')).trim(), stop: () => end('SIGTERM') }
}

// Windows cannot stop a keeper by a signal.
describe.runIf(keeping.every(isInHistory) && process.platform !== 'win32')(
  '[M7] beside a released build',
  { timeout: 120_000 },
  () => {
    beforeAll(async () => {
      await buildRelease(previousRelease)
    }, 600_000)

    it.runIf(isThorough).each(keeping)(
      'a peer of %s waits while the keeper of that release is down',
      async (release) => {
        const old = await load(release)
        const server = await createSignalingServer({ port: 0, host: '127.0.0.1', limits: { roomLeftMs: 1 } })
        onTestFinished(() => server.close())
        const options = { signaling: server.url, webrtc: false, create: true }
        const directory = temporaryPath()
        const keep = () => run(release, 'keep', directory, '--signaling', server.url, '--room', 'hall')
        const keeper = await keep()
        const ann = await old.join('hall', options)
        await vi.waitFor(
          () => expect(ann.members.current.find(({ keeper }) => keeper)?.peerId).toBe(ann.leader),
          patiently,
        )
        expect(await book(ann)).toBe(true)
        await ann.leave()
        await keeper.stop()

        const onWaiting = vi.fn()
        const booked = old.join('hall', { ...options, onWaiting }).then((ben) => book(ben).finally(() => ben.leave()))
        const told = expect.objectContaining({
          reason: 'no-member',
          message: keptMessage,
        })
        const heard = vi.waitFor(() => expect(onWaiting).toHaveBeenCalledWith(told), patiently)
        expect(await Promise.race([booked.then(() => 'founded'), heard.then(() => 'waits')])).toBe('waits')
        await keep()
        expect(await booked).toBe(false)
      },
    )

    it.each(keeping)(
      "[M9, W7] a peer of %s has no vote with voters: 'keepers', whichever side founds",
      async (release) => {
        const old = await load(release)
        const keep = { directory: temporaryPath(), voters: 'keepers' } as const
        const server = await createSignalingServer({ port: 0, host: '127.0.0.1', keep })
        onTestFinished(() => server.close())
        await server.withRoom('of the server', () => {}, { create: true })
        for (const name of ['of the server', 'of the peer']) {
          const ann = await old.join(name, { signaling: server.url, webrtc: false, create: true })
          onTestFinished(() => ann.leave())
          expect(await book(ann)).toBe(true)
          await vi.waitFor(() => expect(ann.members.current.find(({ self }) => self)?.role).toBe('learner'), patiently)
        }
      },
    )
  },
)
