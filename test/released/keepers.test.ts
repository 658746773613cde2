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
import { buildRelease, isDue, isInHistory, type Release, releasesFrom } from './builds.js'

const keeping = releasesFrom('0.3.0').filter(isDue)
const patiently = { timeout: 60_000 }
const book = (room: today.Room): Promise<boolean> => room.store.compareAndSet('seat', { revision: 0 }, room.peerId)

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
      for (const release of keeping) await buildRelease(release)
    }, 600_000)

    it.each(keeping)('a peer of %s waits while the keeper of that release is down', async (release) => {
      const entry = pathToFileURL(join(await buildRelease(release), 'node/index.js')).href
      const old: typeof today = await import(/* @vite-ignore */ entry)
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
        ...(release !== '0.3.0' && { message: keptMessage }),
      })
      const heard = vi.waitFor(() => expect(onWaiting).toHaveBeenCalledWith(told), patiently)
      expect(await Promise.race([booked.then(() => 'founded'), heard.then(() => 'waits')])).toBe('waits')
      await keep()
      expect(await booked).toBe(false)
    })

    it.each(keeping)(
      "[M9, W7] a peer of %s has no vote with voters: 'keepers', whichever side founds",
      async (release) => {
        const entry = pathToFileURL(join(await buildRelease(release), 'node/index.js')).href
        const old: typeof today = await import(/* @vite-ignore */ entry)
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

    it.runIf(isDue('0.9.0'))('[S12] peers of 0.9.0 count the votes of a player who has missed a round', async () => {
      const entry = pathToFileURL(join(await buildRelease('0.9.0'), 'node/index.js')).href
      const old: typeof today = await import(/* @vite-ignore */ entry)
      const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
      onTestFinished(() => server.close())
      const sit = async (build: typeof today, user: string) => {
        const room = await build.join('hall', { create: true, signaling: server.url, webrtc: false, linger: 0, user })
        onTestFinished(() => room.leave())
        const round = room.barrier('round', { parties: 1, count: 'users', timeout: 3_000 })
        await round.join()
        return { round, catchUp: () => room.store.get('anything') }
      }
      const [ann, cy] = [await sit(old, 'ann'), await sit(today, 'cy')]
      expect(await ann.round.wait({ value: 1 })).toMatchObject({ missing: ['cy'] })
      await cy.catchUp()
      for (const [value, first, second] of [
        [2, cy, ann],
        [3, ann, cy],
      ] as const) {
        const early = first.round.wait({ value })
        await first.catchUp()
        for (const { values } of await Promise.all([early, second.round.wait({ value })]))
          expect(Object.fromEntries(values)).toEqual({ ann: value, cy: value })
      }
    })

    it.runIf(isDue('0.8.0'))(
      '[F5] largeStore keeps 4,096 keys beside a peer and a keeper of 0.8.0, and tells that peer once it has more',
      async () => {
        const entry = pathToFileURL(join(await buildRelease('0.8.0'), 'node/index.js')).href
        const old: typeof today = await import(/* @vite-ignore */ entry)
        const server = await createSignalingServer({ port: 0, host: '127.0.0.1', settleMs: 0 })
        onTestFinished(() => server.close())
        const options = { signaling: server.url, webrtc: false, linger: 0 }
        const ann = await today.join('hall', { create: true, ...options, largeStore: true })
        onTestFinished(() => ann.leave())
        const ben = await old.join('hall', options)
        const sets = Array.from({ length: 4_096 }, (_, i) => ({ set: `k${i}`, value: i }))
        while (sets.length > 0) await ann.store.transact({ then: sets.splice(0, 128) })
        const full = { limit: 'storeKeys', value: 4_096 }
        for (const { store } of [ann, ben]) await expect(store.set('more', 1)).rejects.toMatchObject(full)
        const keeper = await run('0.8.0', 'keep', temporaryPath(), '--signaling', server.url, '--room', 'hall')
        await vi.waitFor(
          () => expect(ann.members.current.find(({ keeper }) => keeper)?.peerId).toBe(ann.leader),
          patiently,
        )
        await ben.store.delete('k0')
        await ann.store.set('last', 1)
        await ben.leave()
        await keeper.stop()
        await vi.waitFor(() => expect(ann.members.current).toHaveLength(1), patiently)

        await ann.store.set('more', 1)

        await expect(old.join('hall', options)).rejects.toMatchObject({ name: 'IncompatiblePeerError' })
      },
    )

    it.runIf(isDue('0.3.0'))(
      'a page hears that a keeper of 0.3.0 does not keep a room with `user`, and nothing for a kept room',
      async () => {
        const where = ['--host', '127.0.0.1', '--port', '0']
        const { line: signaling } = await run('0.3.0', 'signal', ...where, '--keep', temporaryPath())
        const errorsOf = async (name: string, more: { user?: string }): Promise<string[]> => {
          const room = await today.join(name, { create: true, signaling, webrtc: false, ...more })
          const errors: string[] = []
          room.addEventListener('error', ({ detail }) => errors.push(detail.message))
          await room.store.set('title', 'Minutes')
          await room.leave()
          return errors
        }
        const [unkept, kept] = await Promise.all([errorsOf('with a user', { user: 'ann' }), errorsOf('plain', {})])
        expect(unkept).toEqual([expect.stringMatching(/^a keeper does not keep this room: .*machine version 4/)])
        expect(kept).toEqual([])
      },
    )
  },
)
