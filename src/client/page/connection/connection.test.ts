import { beforeEach, describe, expect, it } from 'vitest'
import { type ComityError, RoomLeftError } from '../../errors.js'
import { quiet, TestClock, TestPort } from '../../test-port.js'
import { RoomConnection } from './connection.js'
import { leaseMargin } from './lease-clock.js'

let clock: TestClock
let port: TestPort
let connection: RoomConnection

beforeEach(() => {
  clock = new TestClock()
  port = new TestPort()
  connection = new RoomConnection(clock)
})

const get = () => connection.call({ type: 'view', primitive: 'store', name: 'k', consistency: 'local' })
const code = (promise: Promise<unknown>) =>
  promise.then(
    () => 'resolved',
    (error: ComityError) => error.code,
  )

describe('[M2] a testament', () => {
  const testament = { type: 'testament', goodbyes: [] } as const

  it('is confirmed when the host asks, after the page has taken it over', () => {
    connection.attach(port)
    const taken: number[] = []
    connection.listen({ testament: ({ number }) => taken.push(number + 100 * port.notices.length) })
    port.onevent?.({ ...testament, number: 1, confirm: false })
    expect(port.notices).toEqual([])
    port.onevent?.({ ...testament, number: 2, confirm: true })
    expect(taken).toEqual([1, 2])
    expect(port.notices).toEqual([{ type: 'testament', number: 2 }])
  })

  it('is not confirmed if it comes after the goodbye of the page', () => {
    connection.attach(port)
    connection.detach()
    port.onevent?.({ ...testament, number: 2, confirm: true })
    expect(port.notices).toEqual([])
  })
})

describe('[S4][C2] certainty', () => {
  it('ends before the lease, by 2 % and 20 ms', () => {
    expect([leaseMargin(10_000), leaseMargin(150)]).toEqual([220, 23])
  })

  it('does not exist before the first echo', () => {
    connection.attach(port)
    expect([connection.leaseClock.isCertain(10_000), connection.leaseClock.deadline(10_000)]).toEqual([false, 0])
  })

  it('counts from when the page spoke, not from when it heard the echo', () => {
    connection.attach(port)
    const sentAt = clock.now()
    clock.pass(5_000)
    port.hear(sentAt)
    expect(connection.leaseClock.deadline(10_000)).toBe(sentAt.monotonic + 9_780)
    clock.pass(4_779)
    expect(connection.leaseClock.isCertain(10_000)).toBe(true)
    clock.pass(1)
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
  })

  it.each([
    ['the monotonic clock', 9_780, 0],
    ['the wall clock', 0, 9_780],
  ])('ends by %s alone', (_title, monotonic, wall) => {
    connection.attach(port)
    port.hear(clock.now())
    clock.pass(monotonic - Math.sign(monotonic), wall - Math.sign(wall))
    expect(connection.leaseClock.isCertain(10_000)).toBe(true)
    clock.pass(Math.sign(monotonic), Math.sign(wall))
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
  })

  it('does not come back when the wall clock is set back', () => {
    connection.attach(port)
    port.hear(clock.now())
    clock.pass(20_000, -1e9)
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
  })

  it('has its own end for each lease', () => {
    connection.attach(port)
    port.hear(clock.now())
    clock.pass(1_000)
    expect([connection.leaseClock.isCertain(1_000), connection.leaseClock.isCertain(10_000)]).toEqual([false, true])
  })

  it('ignores an echo that is older than the last one, but not one of a new session', () => {
    connection.attach(port)
    const early = clock.now()
    clock.pass(1_000)
    const late = clock.now()
    port.hear(late)
    port.hear(early)
    expect(connection.leaseClock.deadline(10_000)).toBe(late.monotonic + 9_780)
    port.hear(early, 2)
    expect(connection.leaseClock.deadline(10_000)).toBe(early.monotonic + 9_780)
  })

  it('the page answers at once when the host asks for its time', () => {
    connection.attach(port)
    port.tell({ type: 'ask' })
    expect(port.notices).toEqual([{ type: 'alive', sentAt: clock.now() }])
  })

  it('ends with the host', () => {
    connection.attach(port)
    port.hear(clock.now())
    connection.detach()
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
    connection.attach(new TestPort())
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
  })

  it('[S8] callbacks run when an echo makes the lease certain, and not for an echo that comes too late', () => {
    connection.attach(port)
    const log: string[] = []
    connection.whenCertain(10_000, () => log.push('long'))
    connection.whenCertain(200, () => log.push('short'))
    const sentAt = clock.now()
    clock.pass(180)
    port.hear(sentAt)
    expect(log).toEqual(['long'])
    port.hear(clock.now())
    expect(log).toEqual(['long', 'short'])
    connection.whenCertain(200, () => log.push('at once'))
    expect(log).toHaveLength(3)
  })
})

describe('[S4] a page that is frozen', () => {
  const seen = { visible: true, phone: false, frozen: false }
  const frozen = { visible: false, phone: false, frozen: true }

  it('is certain of nothing from then on', () => {
    connection.attach(port)
    connection.setCondition(seen)
    port.hear(clock.now())
    expect(connection.leaseClock.isCertain(10_000)).toBe(true)
    connection.setCondition(frozen)
    expect([connection.leaseClock.isCertain(10_000), connection.leaseClock.deadline(10_000)]).toEqual([false, 0])
    port.hear(clock.now())
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
  })

  it('accepts only echoes of what it said after the freeze', () => {
    connection.attach(port)
    connection.setCondition(seen)
    const before = clock.now()
    connection.setCondition(frozen)
    clock.pass(1_000)
    port.hear(before)
    connection.setCondition({ ...frozen, frozen: false })
    port.hear(before)
    expect(connection.leaseClock.isCertain(10_000)).toBe(false)
    expect(port.notices.at(-1)).toEqual({ type: 'alive', sentAt: clock.now() })
    port.hear(clock.now())
    expect(connection.leaseClock.isCertain(10_000)).toBe(true)
  })

  it('does not lose certainty if it is only hidden', () => {
    connection.attach(port)
    connection.setCondition(seen)
    port.hear(clock.now())
    connection.setCondition({ ...seen, visible: false })
    expect(connection.leaseClock.isCertain(10_000)).toBe(true)
  })
})

describe('[M4] the condition of the page', () => {
  it('is told to the host, and to each later one', () => {
    const condition = { visible: false, phone: true, frozen: false }
    connection.setCondition(condition)
    connection.attach(port)
    expect(port.notices).toEqual([{ type: 'condition', condition }])
    connection.setCondition({ ...condition, visible: true })
    expect(port.notices.at(-1)).toEqual({ type: 'condition', condition: { ...condition, visible: true } })
    connection.detach()
    const next = new TestPort()
    connection.attach(next)
    expect(next.notices).toEqual([{ type: 'condition', condition: { ...condition, visible: true } }])
  })
})

describe('calls', () => {
  it('resolve with the value, or reject with the error of the failure', async () => {
    connection.attach(port)
    const [first, second] = [get(), code(get())]
    await quiet()
    await port.answer('view', { value: Uint8Array.of(1), revision: 3 })
    await port.refuse('view', { code: 'storage', message: 'gone' })
    expect(await first).toEqual({ value: Uint8Array.of(1), revision: 3 })
    expect(await second).toBe('storage')
  })

  it('reach the host in their order', async () => {
    connection.attach(port)
    void get()
    void connection.call({ type: 'metrics' })
    void connection.call({ type: 'lock.query' })
    expect(port.asked.map(({ call }) => call.type)).toEqual(['view', 'metrics', 'lock.query'])
  })

  it('wait for a host, and reach it in their order', async () => {
    void get()
    void connection.call({ type: 'lock.query' })
    await quiet()
    connection.attach(port)
    await quiet()
    expect(port.asked.map(({ call }) => call.type)).toEqual(['view', 'lock.query'])
  })

  it('reject with RoomLeftError if the worker does not accept them', async () => {
    port.call = () => Promise.reject(new Error('terminated'))
    connection.attach(port)
    expect(await code(get())).toBe('room-left')
  })
})

describe('the back/forward cache', () => {
  it('writes without an answer reject with OutcomeUnknownError, and a late answer is ignored', async () => {
    connection.attach(port)
    const write = code(connection.call({ type: 'write', command: { type: 'store.delete', key: 'k', fence: null } }))
    await quiet()
    connection.detach()
    await port.answer('store.delete', { type: 'store.deleted', revision: 1, existed: true })
    expect(await write).toBe('outcome-unknown')
  })

  it('reads are sent again to the next host', async () => {
    connection.attach(port)
    const read = connection.call({ type: 'lock.query' })
    await quiet()
    connection.detach('reset')
    const next = new TestPort()
    connection.attach(next)
    await quiet()
    expect(next.asked.map(({ call }) => call.type)).toEqual(['lock.query'])
    await next.answer('lock.query', { held: [], pending: [] })
    expect(await read).toEqual({ held: [], pending: [] })
  })

  it('watches are sent to the next host', () => {
    const stop = connection.watch({ type: 'store', key: 'a' }, () => {})
    connection.watch({ type: 'lock', name: 'b' }, () => {})
    connection.attach(port)
    expect(port.notices.map((notice) => notice.type === 'watch' && notice.what)).toEqual([
      { type: 'store', key: 'a' },
      { type: 'lock', name: 'b' },
    ])
    stop()
    expect(port.notices.at(-1)).toMatchObject({ type: 'unwatch' })
    connection.detach()
    const next = new TestPort()
    connection.attach(next)
    expect(next.notices).toHaveLength(1)
  })

  it('events of the old host are ignored', () => {
    const statuses: string[] = []
    connection.listen({ status: ({ phase }) => statuses.push(phase) })
    connection.attach(port)
    const next = new TestPort()
    connection.detach()
    const tell = (from: TestPort, phase: 'ready' | 'joining') =>
      from.tell({ type: 'status', status: { phase, raftLeader: null, term: 1, role: 'follower', missing: [] } })
    tell(port, 'ready')
    connection.attach(next)
    tell(port, 'ready')
    tell(next, 'joining')
    expect(statuses).toEqual(['joining'])
  })
})

describe('the end', () => {
  it('closes the host, and waiting and later calls reject with the reason', async () => {
    connection.attach(port)
    const before = code(get())
    await quiet()
    connection.end(new RoomLeftError())
    connection.end(new RoomLeftError('again'))
    expect([await before, await code(get()), port.isClosed]).toEqual(['room-left', 'room-left', true])
    expect(connection.ended?.message).toBe('this page has left the room: call join() again to use it')
  })

  it('rejects calls that waited for a host', async () => {
    const waiting = code(get())
    await quiet()
    connection.end(new RoomLeftError())
    expect(await waiting).toBe('room-left')
  })

  it('follows the failure of a host, which is reported first', async () => {
    const log: string[] = []
    connection.listen({ failed: (failure) => log.push(`${failure.code} ${connection.ended === null}`) })
    connection.attach(port)
    const before = code(get())
    await quiet()
    port.tell({ type: 'failed', failure: { code: 'storage', message: 'the disk is full' } })
    expect([await before, connection.ended?.code, log]).toEqual(['storage', 'storage', ['storage true']])
  })
})
