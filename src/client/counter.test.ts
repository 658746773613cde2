import { beforeEach, describe, expect, it } from 'vitest'
import { type Counter, RoomCounter } from './counter.js'
import { OutcomeUnknownError, RoomLeftError } from './errors.js'
import { RoomConnection } from './page/connection/connection.js'
import type { Scope } from './scope.js'
import { quiet, TestClock, TestPort, testScope } from './test-port.js'

let port: TestPort
let scope: Scope
let counter: Counter

beforeEach(() => {
  port = new TestPort()
  const connection = new RoomConnection(new TestClock())
  connection.attach(port)
  scope = testScope(connection)
  counter = new RoomCounter(scope, 'a')
})

describe('a counter', () => {
  it('adds 1 or the given number', async () => {
    const sums = [counter.add(), counter.add(-5)]
    await quiet()
    expect(port.calls('counter.add').map(({ name, by }) => [name, by])).toEqual([
      ['a', 1],
      ['a', -5],
    ])
    await port.answer('counter.add', { type: 'counter.added', value: 1 })
    await port.answer('counter.add', { type: 'counter.added', value: -4 })
    expect(await Promise.all(sums)).toEqual([1, -4])
  })

  it('rejects with a RangeError if the sum would not be a safe integer', async () => {
    const sum = expect(counter.add(1)).rejects.toThrow(RangeError)
    await quiet()
    await port.answer('counter.add', { type: 'counter.overflowed', value: Number.MAX_SAFE_INTEGER })
    await sum
  })

  it('can be read, and set after a comparison', async () => {
    const [value, swapped] = [counter.get(), counter.compareAndSet(-0, 7)]
    await quiet()
    expect(port.calls('counter.compareAndSet')).toEqual([
      { type: 'counter.compareAndSet', name: 'a', expected: 0, next: 7 },
    ])
    await port.answer('view', 3)
    await port.answer('counter.compareAndSet', { type: 'counter.compared', value: 3, swapped: false })
    expect([await value, await swapped]).toEqual([3, false])
  })

  it('rejects if the outcome is unknown, and after the page has left the room', async () => {
    const sum = expect(counter.add()).rejects.toBeInstanceOf(OutcomeUnknownError)
    await quiet()
    await port.refuse('counter.add', { code: 'outcome-unknown', message: 'session 3 ended' })
    await sum
    scope.leave()
    for (const call of [() => counter.add(), () => counter.get(), () => counter.compareAndSet(0, 1)])
      await expect(call()).rejects.toBeInstanceOf(RoomLeftError)
    expect(port.asked).toEqual([])
  })
})

describe('bad arguments', () => {
  const numbers: readonly unknown[] = ['1', null, 1n, {}, 0.5, Number.NaN, Number.POSITIVE_INFINITY, 2 ** 53]

  it.each(numbers)('refuses %s, which is not an integer', async (n) => {
    const kind = typeof n === 'number' ? RangeError : TypeError
    const calls: [string, Promise<unknown>][] = [
      ['n', counter.add(n as number)],
      ['expected', counter.compareAndSet(n as number, 0)],
      ['next', counter.compareAndSet(0, n as number)],
    ]
    for (const [argument, call] of calls) {
      const error = await call.catch((error: unknown) => error)
      expect(error).toBeInstanceOf(kind)
      expect(error).toMatchObject({ message: expect.stringMatching(new RegExp(`^${argument}: `)) })
    }
    expect(port.asked).toEqual([])
  })

  it.each([undefined, null, 12, {}])('refuses %s as a name', (name) => {
    expect(() => new RoomCounter(scope, name)).toThrow(TypeError)
  })

  it('refuses a name that is too long, and names the limit', () => {
    expect(() => new RoomCounter(scope, 'x'.repeat(10_000))).toThrow(
      expect.objectContaining({ code: 'limit-exceeded', limit: 'counterName', value: 1024 }),
    )
  })
})
