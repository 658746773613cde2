/** `statechange` events: each change of `state` is reported without polling. */
import { beforeEach, describe, expect, it } from 'vitest'
import type { Lock } from '../locks/lock.js'
import { RoomLocks } from '../locks/locks.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Permit } from '../semaphore/permit.js'
import { RoomSemaphore } from '../semaphore/semaphore.js'
import { plainRecord, quiet, TestClock, TestPort, testScope } from '../test-port.js'
import type { HoldEvents } from './hold.js'

const lease = 1_000
let clock: TestClock
let port: TestPort
let connection: RoomConnection
let locks: RoomLocks
let lock: Lock
let permit: Permit
let told: string[]

const hear = () => port.hear(clock.now())
const listen = (hold: HoldEvents, name = '') =>
  hold.addEventListener('statechange', ({ detail: { state } }) => told.push(name + state))

beforeEach(async () => {
  clock = new TestClock()
  port = new TestPort()
  connection = new RoomConnection(clock)
  connection.attach(port)
  const scope = testScope(connection, { lease })
  locks = new RoomLocks(scope)
  told = []
  hear()
  const acquiring = locks.acquire('a')
  const taking = new RoomSemaphore(scope, 's', { permits: 1 }).acquire()
  await quiet()
  await port.settle('lock.request', { type: 'lock.granted', token: 7, since: 1 }, true)
  await port.settle('semaphore.acquire', { type: 'semaphore.granted', token: 8, since: 1 }, true)
  lock = await acquiring
  permit = await taking
})

describe('statechange', () => {
  it('comes after a pause that is longer than the lease, and when an echo makes the hold certain again', () => {
    listen(lock, 'lock ')
    listen(permit, 'permit ')
    clock.pass(lock.deadline - clock.monotonic - 10)
    expect(told).toEqual([])
    clock.pass(3_000)
    expect(told).toEqual(['lock unsure', 'permit unsure'])
    hear()
    expect(told).toEqual(['lock unsure', 'permit unsure', 'lock held', 'permit held'])
  })

  it('does not come while the lease is renewed in time', () => {
    listen(lock)
    for (let i = 0; i < 10; i += 1) {
      clock.pass(lease / 2)
      hear()
    }
    expect(told).toEqual([])
  })

  it('comes after a sleep, which timers do not notice, with the first message of the worker', () => {
    listen(lock)
    clock.pass(0, 60_000)
    expect([lock.state, told]).toEqual(['unsure', []])
    port.tell({ type: 'ask' })
    expect(told).toEqual(['unsure'])
  })

  it('comes at the beginning and at the end of a freeze', () => {
    listen(lock)
    connection.setCondition({ visible: false, phone: false, frozen: true })
    expect(told).toEqual(['unsure'])
    connection.setCondition({ visible: true, phone: false, frozen: false })
    hear()
    expect(told).toEqual(['unsure', 'held'])
  })

  it('comes earlier for a lock that was asked back', () => {
    listen(lock)
    port.tell({ type: 'lock.revoked', handle: 1, name: 'a', endsAt: 200, grace: null })
    clock.pass(200)
    expect(told).toEqual(['unsure'])
  })

  it('comes for a loss and for a release, and never after it', async () => {
    listen(lock, 'lock ')
    listen(permit, 'permit ')
    void permit.release()
    port.tell({ type: 'lost', handle: 1, reason: 'stolen' })
    expect(told).toEqual(['permit released', 'lock lost'])
    clock.pass(lease)
    hear()
    expect(told).toHaveLength(2)
    expect(clock.timers).toBe(0)
  })

  it('needs a timer only while there are listeners', () => {
    const forLeases = clock.timers
    listen(lock)
    hear()
    hear()
    expect(clock.timers).toBe(forLeases + 1)
  })
})

describe('[S20] a lease that ends unconfirmed', () => {
  const run = (ms: number): void => {
    for (let i = 0; i < ms; i += 100) clock.pass(100)
  }

  it('loses the hold at its deadline, and gives it back', async () => {
    listen(lock)
    clock.pass(lock.deadline - clock.monotonic - 1)
    expect(lock.signal.aborted).toBe(false)
    clock.pass(1)
    expect([told, lock.signal.reason.reason, permit.signal.reason.reason]).toEqual([['lost'], 'expired', 'expired'])
    await quiet()
    expect([port.asked, clock.timers]).toMatchObject([
      [{ call: { type: 'release' } }, { call: { type: 'release' } }],
      0,
    ])
  })

  it.each([
    ['a sleep', 60_000, 60_000],
    ['a sleep that stops performance.now', 0, 60_000],
    ['a step of the wall clock', 0, 1_200],
  ])('leaves 5 s of running time after %s', (_, ms, wallMs) => {
    clock.pass(ms, wallMs)
    port.tell({ type: 'ask' })
    run(4_000)
    expect(lock.state).toBe('unsure')
    run(1_000)
    expect(lock.state).toBe('lost')
  })

  it('ends also in a page that pauses again and again', () => {
    for (let i = 0; i < 6; i++) clock.pass(60_000)
    expect(lock.state).toBe('lost')
  })
})

describe('lock observation', () => {
  const holder = { ...plainRecord, name: 'a', peerId: 'me', mode: 'exclusive', token: 7, since: 1 } as const
  const show = (handle: number | null) => {
    const value = {
      type: 'lock',
      holders: [{ ...holder, handle, position: 0, attributes: null }],
      waiters: [],
    } as const
    const id = port.notices.flatMap((notice) => (notice.type === 'watch' ? [notice.id] : [])).at(-1) ?? 0
    port.tell({ type: 'watched', id, value })
  }

  it('calls subscribers for each change of `mine`', async () => {
    const observed = locks.observe('a')
    const subscription = observed.subscribe(({ mine }) => told.push(mine))
    await quiet()
    show(1)
    clock.pass(3_000)
    hear()
    expect(told).toEqual(['held', 'unsure', 'held'])
    subscription.dispose()
    // The watch outlasts its subscriber by this long.
    clock.pass(5_000)
    hear()
    // The leases of the lock and the permit.
    expect(clock.timers).toBe(2)
  })

  it('shows `none` once the lock is released', () => {
    const observed = locks.observe('a')
    show(1)
    void lock.release()
    expect(observed.current.mine).toBe('none')
  })
})
