import { beforeEach, describe, expect, it } from 'vitest'
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { OutcomeUnknownError, RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { RoomStore } from './store.js'

let port: TestPort
let connection: RoomConnection
let scope: Scope
let store: RoomStore

beforeEach(() => {
  port = new TestPort()
  connection = new RoomConnection(new TestClock())
  connection.attach(port)
  scope = testScope(connection)
  store = new RoomStore(scope)
})

describe('compareAndSet', () => {
  it.each([true, false])(
    'sends the expected and the next value, and resolves with whether it was written: %s',
    async (swapped) => {
      const answer = store.compareAndSet('k', { revision: 7 }, { a: 1 })
      await quiet()
      expect(port.calls('store.compareAndSet')).toEqual([
        { type: 'store.compareAndSet', key: 'k', expected: { revision: 7 }, next: encodeValue({ a: 1 }) },
      ])
      await port.answer('store.compareAndSet', { type: 'store.compared', revision: 9, swapped })
      expect(await answer).toBe(swapped)
    },
  )

  it.each<[string, Value, Value]>([
    ['objects by what is in them', { a: 1, b: [2n] }, { b: [2n], a: 1 }],
    ['what was not a number', Number.NaN, 0 / 0],
    ['dates by their time', new Date(5), new Date(5)],
    ['bytes', Uint8Array.of(1, 2), new Uint8Array([0, 1, 2]).subarray(1)],
    ['undefined, which can be stored', undefined, undefined],
  ])('encodes the expected value as a stored one: %s', async (_what, stored, expected) => {
    void store.set('k', stored)
    void store.compareAndSet('k', { value: expected }, 1)
    await quiet()
    const [set] = port.calls('store.set')
    expect(port.calls('store.compareAndSet')).toMatchObject([{ expected: { value: set?.value } }])
    expect(set && decodeValue(set.value)).toEqual(expected)
  })

  it('reads the expectation once', async () => {
    let reads = 0
    const expected = {
      get revision() {
        reads += 1
        return reads
      },
    }
    void store.compareAndSet('k', expected, 1)
    await quiet()
    expect(port.calls('store.compareAndSet')).toMatchObject([{ expected: { revision: 1 } }])
  })

  it('rejects as `set` does if the outcome is unknown', async () => {
    const isUnknown = () =>
      expect(store.compareAndSet('k', { revision: 0 }, 1)).rejects.toBeInstanceOf(OutcomeUnknownError)
    const ended = isUnknown()
    await quiet()
    await port.refuse('store.compareAndSet', { code: 'outcome-unknown', message: 'session 3 ended' })
    await ended
    const aside = isUnknown()
    await quiet()
    connection.detach()
    await aside
  })

  it('rejects after the page has left the room, and sends nothing', async () => {
    scope.leave()
    await expect(store.compareAndSet('k', { revision: 0 }, 1)).rejects.toBeInstanceOf(RoomLeftError)
    expect(port.asked).toEqual([])
  })
})
