import { beforeEach, describe, expect, it } from 'vitest'
import { encodeValue } from '../shared/value.js'
import { LimitExceededError, StaleFenceError, TaskLostError } from './errors.js'
import { RoomConnection } from './page/connection/connection.js'
import { RoomQueue, type Task } from './queue.js'
import type { Scope } from './scope.js'
import { quiet, TestClock, TestPort, testScope } from './test-port.js'

let port: TestPort
let scope: Scope
let queue: RoomQueue

beforeEach(() => {
  const clock = new TestClock()
  const connection = new RoomConnection(clock)
  port = new TestPort()
  connection.attach(port)
  port.hear(clock.now())
  scope = testScope(connection)
  queue = new RoomQueue(scope, 'jobs/')
})

async function take(): Promise<Task> {
  const taking = queue.take()
  await port.settle(
    'queue.take',
    { type: 'queue.taken', key: 'jobs/a', value: encodeValue(3), tries: 2, token: 7 },
    true,
  )
  await port.settle('queue.start', { type: 'queue.noted' }, false)
  return taking
}

it('push() sets a new key each time, with the options of a write', () => {
  const fence = { name: 'boss', token: 4 }
  void queue.push(1, { fence, ephemeral: true })
  void queue.push(1)
  const [first, second] = port.calls('store.set')
  expect(first).toMatchObject({ key: expect.stringMatching(/^jobs\/./), value: encodeValue(1), fence, ephemeral: true })
  expect(second?.key).not.toBe(first?.key)
})

it('the longest prefix leaves room for the rest of a key', () => {
  void new RoomQueue(scope, '/'.repeat(960)).push(1)
  expect(port.calls('store.set')).toHaveLength(1)
  expect(() => new RoomQueue(scope, 'x'.repeat(961))).toThrow(LimitExceededError)
})

it('wrong arguments are refused before anything is sent', async () => {
  expect(() => new RoomQueue(scope, 3)).toThrow(new TypeError('prefix: expected a string, got number'))
  expect(() => new RoomQueue(scope, '')).toThrow(new RangeError('prefix: expected a string that is not empty'))
  await expect(queue.push((() => {}) as never)).rejects.toThrow(TypeError)
  await expect(queue.push(new Uint8Array(70_000))).rejects.toThrow(LimitExceededError)
  await expect(queue.take({ lease: Number.NaN })).rejects.toThrow('options.lease: expected 150 to 86400000 ms, got NaN')
  await expect(queue.take({ signal: {} as never })).rejects.toThrow('options.signal: expected an AbortSignal')
  await expect(queue.take(3 as never)).rejects.toThrow('options: expected an object, got number')
  await expect(queue.take({ tries: 0 })).rejects.toThrow('options.tries: expected a whole number from 1')
  await expect(queue.work(null as never)).rejects.toThrow('handler: expected a function, got null')
  for (const name of ['concurrency', 'delay', 'tries', 'onError', 'signal'])
    await expect(queue.work(() => {}, { [name]: -1 })).rejects.toThrow(`options.${name}: expected`)
  await expect(queue.drained({ signal: AbortSignal.abort('no') })).rejects.toBe('no')
  await expect(queue.retry(null as never)).rejects.toThrow('key: expected a string, got null')
  expect([port.asked, port.requests('queue.take')]).toEqual([[], []])
})

it('take() is withdrawn by its signal', async () => {
  const controller = new AbortController()
  const taking = queue.take({ signal: controller.signal, lease: 500.5 })
  expect(port.requests('queue.take')[0]?.command).toEqual({ type: 'queue.take', prefix: 'jobs/', lease: 500 })
  controller.abort('enough')
  await expect(taking).rejects.toBe('enough')
  expect(port.calls('release')).toHaveLength(1)
})

it('take() asks again for a task that is lost before its start, and gives one back if it is aborted then', async () => {
  const controller = new AbortController()
  const taking = queue.take({ signal: controller.signal })
  const taken = { type: 'queue.taken', key: 'jobs/a', value: encodeValue(3), tries: 1, token: 7 } as const
  port.tell({ type: 'lost', handle: await port.settle('queue.take', taken, true), reason: 'revoked' })
  await quiet()
  const handle = await port.settle('queue.take', taken, true)
  controller.abort('enough')
  await expect(taking).rejects.toBe('enough')
  expect(port.calls('release')).toContainEqual({ type: 'release', handle })
  expect(port.requests('queue.fail')).toEqual([])
})

it('work() and drained() reject with the error of a room that fails', async () => {
  const calls = Promise.allSettled([queue.work(() => {}, { concurrency: 2 }), queue.drained()])
  scope.connection.fail({ code: 'storage', message: 'full' })
  expect(await calls).toMatchObject([{ reason: { code: 'storage' } }, { reason: { code: 'storage' } }])
})

describe('a task', () => {
  it('is deleted once under its own fence by done(), and its signal does not abort', async () => {
    const task = await take()
    expect(task).toMatchObject({ key: 'jobs/a', value: 3, tries: 2, state: 'held' })
    const both = Promise.all([task.done(), task.done()])
    expect(port.asked.map(({ call }) => call)).toMatchObject([
      { type: 'write', command: { type: 'store.delete', key: 'jobs/a', fence: { name: 'jobs/a', token: 7 } } },
      { type: 'release', handle: 1 },
    ])
    port.tell({ type: 'lost', handle: 1, reason: 'revoked' })
    await port.answer('store.delete', { type: 'store.deleted', existed: true, revision: 9 })
    await both
    expect([task.state, task.signal.aborted]).toEqual(['released', false])
  })

  it('aborts its signal when it is lost, and cannot be finished then', async () => {
    const task = await take()
    port.tell({ type: 'lost', handle: 1, reason: 'expired' })
    expect(task.signal.reason).toBeInstanceOf(TaskLostError)
    expect(task.signal.reason).toMatchObject({ code: 'lock-lost', reason: 'expired' })
    const refused = expect(task.done()).rejects.toThrow(StaleFenceError)
    await port.refuse('store.delete', { code: 'stale-fence', message: 'stale' })
    await refused
    expect(task.state).toBe('lost')
  })

  it('is given back, not deleted, at the end of its block', async () => {
    void (await take())[Symbol.asyncDispose]()
    expect(port.asked.map(({ call }) => call.type)).toEqual(['release'])
  })
})
