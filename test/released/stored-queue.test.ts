/** Queues whose prefixes end in a letter: what releases have stored (`record-queue.ts`), and a live page of the last. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { expect, it, onTestFinished, vi } from 'vitest'
import { importRelease } from '../../bench/release.js'
import type { join as joinInNode, NodeJoinOptions, Room } from '../../src/node/index.js'
import { createNodeRooms } from '../../src/node/rooms.js'
import { Trace } from '../../src/simulation/doubles/trace.js'
import { World } from '../../src/simulation/doubles/world.js'
import { temporaryPath } from '../../src/storage/lmdb/test-directories.js'
import { blockOf } from '../recipes/blocks.js'
import { evaluate } from '../recipes/harness.js'
import { everyNth } from '../thorough.js'
import { isInHistory, previousRelease } from './builds.js'
import { loadPeerCode, MixedRoom, type PeerCode, today } from './mixed-room.js'

/** The first has the keys `PREFIXID`, and the second `PREFIX~task:ID`. */
const recorded = ['0.15.0', '0.16.0']

const read = (release: string, name: string): Buffer =>
  gunzipSync(readFileSync(new URL(`queue-${release}/${name}`, import.meta.url)))

async function enter(options: NodeJoinOptions): Promise<Room> {
  const room = await createNodeRooms().join('office', options)
  onTestFinished(() => room.leave())
  return room
}

/** Works until the queue is drained. Resolves with the value and the try of each task. */
async function drain(room: Room, prefix: string): Promise<string[]> {
  const [queue, stop, served] = [room.queue(prefix), new AbortController(), [] as string[]]
  const working = queue.work(({ value, tries }) => served.push(`${value}, try ${tries}`), { signal: stop.signal })
  await queue.drained()
  stop.abort()
  await working
  return served
}

async function expectOthersUntouched(room: Room): Promise<void> {
  expect(await drain(room, 'email2')).toEqual(['of email2, try 1'])
  expect(await drain(room, 'emails')).toEqual(['of emails, try 1'])
  expect(await room.store.entries()).toMatchObject([{ key: 'emailSettings', value: { from: 'ann' } }])
}

it.each(recorded)(
  'a queue of %s serves its waiting, delayed, taken and dead tasks, and no other key',
  async (release) => {
    const directory = temporaryPath()
    writeFileSync(join(directory, 'rooms.mdb'), read(release, 'rooms.mdb.gz'), { mode: 0o600 })
    const room = await enter({ directory, create: false })
    const queue = room.queue('email')
    await queue.push('new')
    const view = queue.observe()
    await view.loaded
    expect([view.current.waiting + view.current.taken.length, view.current.resting.length]).toEqual([5, 1])

    const served = await drain(room, 'email')
    expect(served.filter((task) => /waiting|new/.test(task))).toEqual([
      'waiting 1, try 1',
      'waiting 2, try 1',
      'new, try 1',
    ])
    expect(served.filter((task) => !/waiting|new/.test(task)).sort()).toEqual(['delayed, try 2', 'taken, try 2'])
    expect(await queue.retry()).toBe(1)
    expect(await drain(room, 'email')).toEqual(['dead, try 1'])
    await expectOthersUntouched(room)
  },
)

it.each(recorded)('an imported queue of %s serves its tasks, and no other key', async (release) => {
  const room = await enter({ directory: temporaryPath(), create: true })
  await room.import(read(release, 'export.bin.gz'))
  const tasks = ['dead', 'delayed', 'taken', 'waiting 1', 'waiting 2']
  expect((await drain(room, 'email')).sort()).toEqual(tasks.map((task) => `${task}, try 1`))
  await expectOthersUntouched(room)
})

it.runIf(isInHistory('0.15.0'))(
  "the manual's sample moves the tasks that 0.15.0 has stored by `store.set`, and no other key",
  async () => {
    // That release warns of the prefix.
    using _warn = vi.spyOn(console, 'warn').mockImplementation(() => {})
    const older = await importRelease<{ join: typeof joinInNode }>('0.15.0', ['src/node/index.ts'])
    const directory = temporaryPath()
    const old = await older.join('office', { directory })
    await old.store.set('jobs7', 'dead')
    await (await old.queue('jobs').take({ tries: 1 })).release()
    await old.store.set('jobsByHand', 'by hand')
    await old.queue('jobs').push('pushed')
    await old.store.transact({ then: [{ set: 'jobs10', value: 'by a transaction' }] })
    await old.store.set('jobsSettings', { from: 'ann' })
    await old.leave()

    const room = await enter({ directory, create: false })
    const move = () => evaluate(blockOf('docs/guide/queues.md', 'taskKey'), { room })
    await Promise.all([move(), move()])
    await move()
    const tasks = ['pushed', 'dead', 'by hand', 'by a transaction']
    expect(await drain(room, 'jobs')).toEqual(tasks.map((task) => `${task}, try 1`))
    expect(await room.store.entries()).toMatchObject([{ key: 'jobsSettings', value: { from: 'ann' } }])
  },
  60_000,
)

it.runIf(isInHistory(previousRelease)).each(everyNth([previousRelease, 'today'], 2))(
  `a page of ${previousRelease} and one of today serve the tasks of each other, in a room that %s has founded`,
  async (founder) => {
    const world = new World('mixed queue', new Trace(null))
    const stage = new MixedRoom(world, 2)
    const settle = async <T>(call: Promise<T>): Promise<T> => {
      let isSettled = false
      void Promise.allSettled([call]).then(() => {
        isSettled = true
      })
      expect(await world.run(20_000, () => isSettled)).toBe(true)
      return call
    }
    const open = (code: PeerCode, user: string): Promise<Room> => settle(stage.open(code, user, user, {}).joined)
    const older = await loadPeerCode(previousRelease)
    const first = await open(founder === 'today' ? today : older, 'ann')
    const second = await open(founder === 'today' ? older : today, 'ben')
    const [room, oldRoom] = founder === 'today' ? [first, second] : [second, first]
    const [queue, old] = [room.queue<number>('email'), oldRoom.queue<number>('email')]

    for (const [taker, pusher] of [
      [queue, old],
      [old, queue],
    ] as const) {
      const taking = taker.take()
      await world.run(1_000)
      const key = await settle(pusher.push(0))
      const task = await settle(taking)
      expect(task.key).toBe(key)
      await settle(task.release({ after: 0 }))
      await settle((await settle(pusher.take())).done())
    }

    const served = { today: [] as number[], old: [] as number[] }
    const stop = new AbortController()
    const options = { concurrency: 3, signal: stop.signal }
    const working = [
      queue.work(({ value }) => served.today.push(value), options),
      old.work(({ value }) => served.old.push(value), options),
    ]
    const tasks = Array.from({ length: 40 }, (_, i) => i)
    await settle(Promise.all(tasks.map((i) => (i % 2 ? queue : old).push(i))))
    await settle(queue.drained())
    stop.abort()
    await settle(Promise.all(working))
    expect([...served.today, ...served.old].sort((a, b) => a - b)).toEqual(tasks)
    expect(Math.min(served.today.length, served.old.length)).toBeGreaterThan(0)
  },
  60_000,
)
