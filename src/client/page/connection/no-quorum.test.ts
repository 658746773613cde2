/**
 * `whenNoQuorum: 'reject'`: all calls that need a quorum, and what is known of their outcome when
 * it is lost.
 */
import { beforeEach, describe, expect, it } from 'vitest'
import { RoomCounter } from '../../counter.js'
import { RoomLeftError } from '../../errors.js'
import { RoomLocks } from '../../locks/locks.js'
import { RoomSemaphore } from '../../semaphore/semaphore.js'
import { RoomStore } from '../../store/store.js'
import { type CallName, quiet, TestClock, TestPort, testScope } from '../../test-port.js'
import type { WhenNoQuorum } from '../../wait.js'
import { RoomConnection } from './connection.js'

let clock: TestClock
let port: TestPort
let connection: RoomConnection

beforeEach(() => {
  port = new TestPort()
  clock = new TestClock()
  connection = new RoomConnection(clock)
  connection.attach(port)
})

function roomOf(whenNoQuorum: WhenNoQuorum) {
  const scope = testScope(connection, { whenNoQuorum })
  return {
    store: new RoomStore(scope),
    counter: new RoomCounter(scope, 'c'),
    semaphore: new RoomSemaphore(scope, 's', { permits: 1 }),
    locks: new RoomLocks(scope),
  }
}
type Room = ReturnType<typeof roomOf>

const become = (phase: 'ready' | 'no-quorum') => {
  const missing = phase === 'ready' ? [] : ['bob']
  port.tell({ type: 'status', status: { phase, raftLeader: null, term: 1, role: 'follower', missing } })
}
const rejection = (call: Promise<unknown>) =>
  call.then(
    () => 'it was answered',
    (error: unknown) => error,
  )

const reads: [CallName, (room: Room) => Promise<unknown>][] = [
  ['view', ({ store }) => store.get('k')],
  ['store.entries', ({ store }) => store.entries()],
  ['view', ({ counter }) => counter.get()],
  ['view', ({ semaphore }) => semaphore.available()],
  ['lock.query', ({ locks }) => locks.query()],
  ['lock.waitGraph', ({ locks }) => locks.waitGraph()],
]
const writes: [CallName, (room: Room) => Promise<unknown>][] = [
  ['store.set', ({ store }) => store.set('k', 1)],
  ['store.delete', ({ store }) => store.delete('k')],
  ['store.compareAndSet', ({ store }) => store.compareAndSet('k', { revision: 0 }, 1)],
  ['store.transact', ({ store }) => store.transact({})],
  ['counter.add', ({ counter }) => counter.add()],
  ['counter.compareAndSet', ({ counter }) => counter.compareAndSet(0, 1)],
  ['semaphore.resize', ({ semaphore }) => semaphore.resize(2)],
  ['lock.revoke', ({ locks }) => locks.revoke('a', { grace: 0 })],
]
const noQuorum = { name: 'NoQuorumError', code: 'no-quorum', missing: ['bob'] }
const unknown = { name: 'OutcomeUnknownError', code: 'outcome-unknown', retryable: false }

describe('calls with `reject`', () => {
  beforeEach(() => become('ready'))

  it.each([...reads, ...writes])('%s sends nothing without a quorum, and works again with one', async (type, run) => {
    const room = roomOf('reject')
    become('no-quorum')
    expect(await rejection(run(room))).toMatchObject(noQuorum)
    expect(port.calls(type)).toEqual([])
    become('ready')
    void run(room).catch(() => {})
    await quiet()
    expect(port.calls(type)).toHaveLength(1)
  })

  it.each(reads)('%s rejects when the quorum is lost', async (_type, run) => {
    const answer = rejection(run(roomOf('reject')))
    await quiet()
    become('no-quorum')
    expect(await answer).toMatchObject(noQuorum)
  })

  it.each(writes)('%s has an unknown outcome when the quorum is lost', async (_type, run) => {
    const answer = rejection(run(roomOf('reject')))
    await quiet()
    become('no-quorum')
    expect(await answer).toMatchObject(unknown)
  })

  it('revoke rejects even if it only waits for the holders', async () => {
    const answer = rejection(roomOf('reject').locks.revoke('a', { grace: 0 }))
    await quiet()
    await port.answer('lock.revoke', { type: 'lock.revoked', asked: [{ peerId: 'bob', token: 1 }] })
    become('no-quorum')
    expect(await answer).toMatchObject(unknown)
  })

  it('local reads work without a quorum', async () => {
    const { store } = roomOf('reject')
    become('no-quorum')
    const found = store.get('k', { consistency: 'local' })
    await quiet()
    await port.answer('view', null)
    expect(await found).toBeUndefined()
  })

  it('an answer that came before the loss counts', async () => {
    const sum = roomOf('reject').counter.add()
    await quiet()
    await port.answer('counter.add', { type: 'counter.added', value: 1 })
    become('no-quorum')
    expect(await sum).toBe(1)
  })
})

describe('calls with `reject` while the room is being joined', () => {
  const notFound = { name: 'NoQuorumError', code: 'no-quorum', missing: [], retryable: true }
  const all: [string, (room: Room) => Promise<unknown>][] = [
    ...reads,
    ...writes,
    ['lock.request', ({ locks }) => locks.acquire('a')],
    ['semaphore.acquire', ({ semaphore }) => semaphore.acquire()],
  ]

  it.each(all)('%s waits for a moment, and the next call rejects at once', async (_type, run) => {
    const room = roomOf('reject')
    const first = rejection(run(room))
    clock.pass(1_000)
    const second = rejection(run(room))
    clock.pass(500)
    expect(await Promise.all([first, second])).toMatchObject([notFound, notFound])
    const third = rejection(run(room))
    clock.pass(0)
    expect(await third).toMatchObject(notFound)
    expect(writes.flatMap(([type]) => port.calls(type))).toEqual([])
    expect(clock.timers).toBe(0)
  })

  it.each([...reads, ...writes])('%s is sent as soon as the room is found', async (type, run) => {
    void run(roomOf('reject')).catch(() => {})
    clock.pass(1_000)
    await quiet()
    expect(port.calls(type)).toEqual([])
    become('ready')
    await quiet()
    expect(port.calls(type)).toHaveLength(1)
    expect(clock.timers).toBe(0)
  })

  it('no call waits longer than the first one could', async () => {
    const answer = rejection(roomOf('reject').store.get('k'))
    connection.end(new RoomLeftError())
    expect(await answer).toMatchObject({ code: 'room-left' })
  })

  it('calls wait again after the room was joined and lost', async () => {
    const room = roomOf('reject')
    const first = rejection(room.store.get('k'))
    clock.pass(1_500)
    expect(await first).toMatchObject(notFound)
    connection.detach()
    connection.attach(port)
    void room.store.get('k').catch(() => {})
    clock.pass(1_000)
    become('ready')
    await quiet()
    expect(port.calls('view')).toHaveLength(1)
  })
})

describe('calls with `wait`', () => {
  it.each([...reads, ...writes])('%s is sent without a quorum too', async (type, run) => {
    become('no-quorum')
    void run(roomOf('wait')).catch(() => {})
    await quiet()
    expect(port.calls(type)).toHaveLength(1)
  })

  const reject = { whenNoQuorum: 'reject' } as const
  it.each<[CallName, (room: Room) => Promise<unknown>]>([
    ['view', ({ store }) => store.get('k', reject)],
    ['store.entries', ({ store }) => store.entries('', reject)],
    ['store.set', ({ store }) => store.set('k', 1, reject)],
    ['store.delete', ({ store }) => store.delete('k', reject)],
    ['store.transact', ({ store }) => store.transact({}, reject)],
    ['lock.revoke', ({ locks }) => locks.revoke('a', { grace: 0, ...reject })],
  ])('%s can have its own option', async (type, run) => {
    become('no-quorum')
    expect(await rejection(run(roomOf('wait')))).toMatchObject(noQuorum)
    expect(port.calls(type)).toEqual([])
  })
})
