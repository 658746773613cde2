/** Keepers, servers and peers of released builds beside those of this tree, as real processes and Node peers. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import * as today from '../../src/node/index.js'
import { createSignalingServer } from '../../src/signaling/index.js'
import { keptMessage } from '../../src/signaling/rooms/kept-names.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { buildRelease, isDue, isInHistory, oldestLive, type Release, releasesFrom } from './builds.js'

const keeping = releasesFrom(oldestLive).filter(isDue)
const refused = (['0.4.0', '0.8.0', '0.12.0'] as const).filter((release) => isDue(release) || release === '0.12.0')
const patiently = { timeout: 60_000 }
const book = (room: today.Room): Promise<boolean> => room.store.compareAndSet('seat', { revision: 0 }, room.peerId)

async function load(release: Release): Promise<typeof today> {
  return import(/* @vite-ignore */ pathToFileURL(join(await buildRelease(release), 'node/index.js')).href)
}

/** Starts a server. Resolves with a function that joins its one room with the given code. */
async function openHall(): Promise<(build: typeof today) => Promise<today.Room>> {
  const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
  onTestFinished(() => server.close())
  return async (build) => {
    const room = await build.join('hall', { signaling: server.url, webrtc: false, linger: 0, create: true })
    onTestFinished(() => room.leave())
    return room
  }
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
      for (const release of [...keeping, ...refused]) await buildRelease(release)
    }, 600_000)

    it.each(keeping)('a peer of %s waits while the keeper of that release is down', async (release) => {
      const old = await load(release)
      const server = await createSignalingServer({ port: 0, host: '127.0.0.1', limits: { roomLeftMs: 1 } })
      onTestFinished(() => server.close())
      const options = { signaling: server.url, webrtc: false }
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
    })

    it.each(keeping)(
      "[M9, W7] a peer of %s has no vote with voters: 'keepers', whichever side founds",
      async (release) => {
        const old = await load(release)
        const keep = { directory: temporaryPath(), voters: 'keepers' } as const
        const server = await createSignalingServer({ port: 0, host: '127.0.0.1', keep })
        onTestFinished(() => server.close())
        await server.withRoom('of the server', () => {}, { create: true })
        for (const name of ['of the server', 'of the peer']) {
          const ann = await old.join(name, { signaling: server.url, webrtc: false })
          onTestFinished(() => ann.leave())
          expect(await book(ann)).toBe(true)
          await vi.waitFor(() => expect(ann.members.current.find(({ self }) => self)?.role).toBe('learner'), patiently)
        }
      },
    )

    it.each(keeping)('[F5] a store takes its 4,097th key in a room that a peer of %s leads', async (release) => {
      const enter = await openHall()
      const ann = await enter(await load(release))
      const ben = await enter(today)
      const sets = Array.from({ length: 4_097 }, (_, i) => ({ set: `k${i}`, value: i }))
      while (sets.length > 0) await ben.store.transact({ then: sets.splice(0, 128) }, { merge: 'store' })
      expect([ben.leader, (await ann.store.entries()).length]).toEqual([ann.peerId, 4_097])
    })

    describe.each(refused)('[F5] beside a peer of %s', (release) => {
      it.each(['old', 'new'])(
        'the peer that joins the room of the %s one fails, and the room goes on',
        async (first) => {
          const [enter, old] = [await openHall(), await load(release)]
          const member = await enter(first === 'old' ? old : today)
          const told = once(member, 'error')
          await expect(enter(first === 'old' ? today : old)).rejects.toMatchObject({ name: 'IncompatiblePeerError' })
          expect(await told).toMatchObject([{ detail: { name: 'IncompatiblePeerError' } }])
          expect([await book(member), member.members.current.length]).toEqual([true, 1])
        },
      )
    })

    it.runIf(isDue('0.12.0'))(
      '[F5] a peer fails in a room that 0.12.0 leads, also beside a member of 0.15.0',
      async () => {
        const enter = await openHall()
        await enter(await load('0.12.0'))
        const member = await enter(await load('0.15.0'))
        await expect(enter(today)).rejects.toMatchObject({ name: 'IncompatiblePeerError' })
        expect(await book(member)).toBe(true)
      },
    )
  },
)
