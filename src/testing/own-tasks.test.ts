/** A queue or a calendar whose prefix ends in a letter or a digit leaves the other keys that begin so. */
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { Room } from '../index.js'
import { createNetwork, type TestNetwork } from './index.js'

let network: TestNetwork
let room: Room

beforeEach(async () => {
  network = createNetwork()
  room = await network.page().join('r')
})
afterEach(() => network.close())

const values = async (): Promise<unknown[]> => (await room.store.entries()).map(({ value }) => value).sort()

/** The key that `push` of 0.15.0 makes. */
const olderKey = (n: number): string => `email${String(n).padStart(8, '0')}-0000-4000-8000-000000000000`

it('a queue takes, counts and deletes only its own tasks', async () => {
  await room.store.set('emailSettings', 'settings')
  const others = ['email2', 'emails', 'email/', 'email:']
  for (const prefix of others) await room.queue(prefix).push(prefix)
  const queue = room.queue('email')
  await queue.push('own')
  const view = queue.observe()
  await view.loaded
  expect(view.current).toEqual({ waiting: 1, delayed: 0, taken: [], resting: [] })

  for (const prefix of others) {
    const served: unknown[] = []
    void room.queue(prefix).work(({ value }) => served.push(value))
    await room.queue(prefix).drained()
    expect(served).toEqual([prefix])
  }
  await room.store.set('email/unread', 'task of email/')
  const served: unknown[] = []
  void queue.work(({ value }) => served.push(value))
  await queue.drained()
  await room.store.set('emailSignature', 'signature')
  await network.settle()
  expect([served, await values()]).toEqual([['own'], ['settings', 'signature']])
})

it('retry() leaves the dead-lettered task of another queue', async () => {
  const [queue, other] = [room.queue('email'), room.queue('emails')]
  const [, key] = [await queue.push(1), await other.push(2)]
  for (const one of [other, queue]) await (await one.take({ tries: 1 })).release()
  expect([await queue.retry(key), await queue.retry(), await other.retry(key)]).toEqual([0, 1, 1])
})

it('older and new tasks go by their age, and several workers get each once', async () => {
  const queue = room.queue<number>('email')
  for (let i = 0; i < 6; i++) await (i % 3 ? room.store.set(olderKey(9 - i), i) : queue.push(i))
  for (let i = 0; i < 6; i++) {
    const task = await queue.take()
    expect(task).toMatchObject({ value: i, tries: 1 })
    await task.done()
  }

  const served: number[] = []
  const tasks = Array.from({ length: 100 }, (_, i) => i)
  for (const one of [queue, (await network.page().join('r')).queue<number>('email')])
    void one.work(({ value, tries }) => served.push(value * tries), { concurrency: 5 })
  await Promise.all(tasks.map((i) => room.store.set(olderKey(i), i)))
  await queue.drained()
  expect(served.sort((a, b) => a - b)).toEqual(tasks)
})

it("a key that begins with an older task's key is no task", async () => {
  await room.store.set(`${olderKey(1)}/progress`, 'progress')
  await room.store.set(olderKey(1), 'task')
  const task = await room.queue('email').take()
  await task.done()
  expect([task.value, await values()]).toEqual(['task', ['progress']])
})

it('a waiting take() ends with its signal, and with leave()', async () => {
  const stop = new AbortController()
  const takes = Promise.allSettled([room.queue('email').take({ signal: stop.signal }), room.queue('email').take()])
  await network.settle()
  stop.abort('no')
  await room.leave()
  expect(await takes).toMatchObject([{ reason: 'no' }, { reason: { name: 'RoomLeftError' } }])
})

it('a calendar lists and blocks only its own bookings', async () => {
  const slot = { start: 0, end: 1 }
  await room.store.set('room1Settings', slot)
  const other = await room.calendar('room10').book(slot)
  const calendar = room.calendar('room1')
  const own = await calendar.book(slot)
  expect(await calendar.list()).toEqual([own])
  await expect(calendar.cancel(other.key)).rejects.toThrow(RangeError)
})
