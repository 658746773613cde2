import { beforeEach, describe, expect, it } from 'vitest'
import type { Outcome } from '../../machine/outcome.js'
import { LimitExceededError, NoQuorumError, PermitLostError, PermitTimeoutError, RoomLeftError } from '../errors.js'
import type { Timelines } from '../holds/metrics.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import type { Permit } from './permit.js'
import { type AcquireOptions, RoomSemaphore, type Semaphore } from './semaphore.js'

let clock: TestClock
let port: TestPort
let connection: RoomConnection
let scope: Scope
let semaphore: Semaphore

const measured: unknown[] = []
const timeline: Timelines['permits'] = {
  waited: ({ name, count, id }, from, to) => measured.push(['wait', name, count, id, to - from]),
  held: ({ name, count, id }, from, to) => measured.push(['hold', name, count, id, to - from]),
}

beforeEach(() => {
  clock = new TestClock()
  port = new TestPort()
  measured.length = 0
  connection = new RoomConnection(clock, { locks: null, permits: timeline })
  connection.attach(port)
  scope = testScope(connection)
  semaphore = new RoomSemaphore(scope, 'a', { permits: 3 })
})

const granted = { type: 'semaphore.granted', token: 7, since: 1 } as const
const hear = () => port.hear(clock.now())
/** The commands of the requests that have no answer yet. */
const asked = () => port.requests('semaphore.acquire').map(({ command }) => command)
/** Answers the oldest request, and returns its handle. */
const queue = () => port.queue('semaphore.acquire')
const settle = (outcome: Outcome = granted) => port.settle('semaphore.acquire', outcome, outcome.type === granted.type)
const refuse = () => settle({ type: 'semaphore.unavailable' })
/** Grants a request that has waited. */
const grant = (handle: number, token = 7) =>
  port.tell({ type: 'answered', handle, outcome: { ...granted, token }, isHeld: true })
const lose = (handle: number) => port.tell({ type: 'lost', handle, reason: 'expired' })

function watch(promise: Promise<unknown>): { value: unknown } {
  const seen: { value: unknown } = { value: 'pending' }
  promise.then(
    (value) => {
      seen.value = value
    },
    (error: unknown) => {
      seen.value = error
    },
  )
  return seen
}

async function acquire(count = 1, options: AcquireOptions = {}): Promise<{ permit: Permit; handle: number }> {
  const acquiring = semaphore.acquire(count, options)
  await quiet()
  hear()
  const handle = await settle()
  return { permit: await acquiring, handle }
}

describe('from request to release', () => {
  it('sends a request, waits, delivers the permit and releases it once', async () => {
    hear()
    const acquiring = watch(semaphore.acquire(2, { priority: 5, owner: 'me', lease: 500.9 }))
    await quiet()
    expect(asked()).toEqual([
      {
        type: 'semaphore.acquire',
        ...{ name: 'a', permits: 3, count: 2, ifAvailable: false, lease: 500, priority: 5, owner: 'me' },
      },
    ])
    const handle = queue()
    expect(acquiring.value).toBe('pending')
    grant(handle)
    await quiet()
    const permit = acquiring.value as Permit
    expect(permit).toMatchObject({ name: 'a', count: 2, id: 7, state: 'held' })
    expect(permit.deadline).toBe(clock.monotonic + 500 - 30)
    const release = permit.release()
    expect([permit.state, permit.release()]).toEqual(['released', release])
    await quiet()
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
    await port.answer('release', null)
    await release
    expect(permit.signal.aborted).toBe(false)
  })

  it('asks for one permit by default, with the lease of the room', async () => {
    void semaphore.acquire()
    await quiet()
    expect(asked()).toMatchObject([{ count: 1, lease: 10_000, priority: 0, owner: null }])
  })

  it('resolves with null if not enough permits are free', async () => {
    const acquiring = semaphore.acquire(undefined, { ifAvailable: true })
    await quiet()
    expect(asked()).toMatchObject([{ ifAvailable: true }])
    await refuse()
    expect(await acquiring).toBeNull()
  })

  it('releases the permit at the end of an `await using` block', async () => {
    const { permit } = await acquire()
    void permit[Symbol.asyncDispose]()
    expect(permit.state).toBe('released')
  })

  it('[S8] delivers the permit when the session is certain', async () => {
    const acquiring = watch(semaphore.acquire())
    await quiet()
    await settle()
    expect(acquiring.value).toBe('pending')
    hear()
    await quiet()
    expect(acquiring.value).toMatchObject({ state: 'held' })
  })
})

describe('a wait', () => {
  it('ends with the reason of its signal, and leaves the queue', async () => {
    const reason = { my: 'reason' }
    const controller = new AbortController()
    const acquiring = watch(semaphore.acquire(1, { signal: controller.signal }))
    await quiet()
    const handle = queue()
    controller.abort(reason)
    await quiet()
    expect(acquiring.value).toBe(reason)
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
    await expect(semaphore.acquire(1, { signal: AbortSignal.abort(reason) })).rejects.toBe(reason)
    expect(asked()).toEqual([])
  })

  it('ends by its signal even if a listener stops the propagation of the abort event', async () => {
    const controller = new AbortController()
    controller.signal.addEventListener('abort', (event) => event.stopImmediatePropagation())
    const acquiring = watch(semaphore.acquire(1, { signal: controller.signal }))
    await quiet()
    controller.abort('enough')
    await quiet()
    expect(acquiring.value).toBe('enough')
  })

  it('ends after its time-out, also without a leader, and leaves no timer', async () => {
    const acquiring = watch(semaphore.acquire(1, { timeout: 300 }))
    await quiet()
    clock.pass(299)
    await quiet()
    expect(acquiring.value).toBe('pending')
    clock.pass(1)
    await quiet()
    expect(acquiring.value).toBeInstanceOf(PermitTimeoutError)
    expect(acquiring.value).toMatchObject({ code: 'lock-timeout', retryable: true })
    await refuse()
    const { permit } = await acquire(1, { timeout: 300 })
    void permit.release()
    expect(clock.timers).toBe(0)
  })

  it('ends without a quorum if `whenNoQuorum` is `reject`', async () => {
    const acquiring = watch(semaphore.acquire(1, { whenNoQuorum: 'reject' }))
    port.tell({
      type: 'status',
      status: { phase: 'no-quorum', raftLeader: null, term: 1, role: 'follower', missing: ['bob'] },
    })
    await quiet()
    expect(acquiring.value).toBeInstanceOf(NoQuorumError)
  })

  it('ends if a resize makes the request too large', async () => {
    const acquiring = watch(semaphore.acquire(3))
    await quiet()
    const handle = queue()
    const details = { limit: 'permits', value: 2 }
    const failure = { code: 'limit-exceeded', message: 'too many', details } as const
    port.tell({ type: 'answered', handle, outcome: { type: 'failed', failure }, isHeld: false })
    await quiet()
    expect(acquiring.value).toBeInstanceOf(LimitExceededError)
    expect(acquiring.value).toMatchObject(details)
  })

  it('continues with the next host, and a grant of the old one is void', async () => {
    hear()
    const acquiring = watch(semaphore.acquire())
    await quiet()
    connection.detach()
    const next = new TestPort()
    connection.attach(next)
    await quiet()
    await settle()
    expect(acquiring.value).toBe('pending')
    next.hear(clock.now(), 2)
    await next.settle('semaphore.acquire', { ...granted, token: 9 }, true)
    expect(acquiring.value).toMatchObject({ id: 9, state: 'held' })
  })
})

describe('permits that are lost before the page is certain of them', () => {
  const taken = async () => {
    const acquiring = watch(semaphore.acquire())
    await quiet()
    lose(await settle())
    await quiet()
    queue()
    return acquiring
  }

  it('are requested again, and only once from the next host', async () => {
    const acquiring = await taken()
    connection.detach()
    port = new TestPort()
    connection.attach(port)
    await quiet()
    expect(asked()).toHaveLength(1)
    hear()
    await settle({ ...granted, token: 9 })
    expect(acquiring.value).toMatchObject({ id: 9, state: 'held' })
  })

  it('do not count as held: a peer that releases what it holds does not ask for them again', async () => {
    await taken()
    connection.loseHolds()
    await quiet()
    expect(asked()).toEqual([])
  })
})

describe('a permit', () => {
  it('[S4] is `unsure` as soon as its lease may have run out, at a read', async () => {
    const { permit } = await acquire(1, { lease: 1_000 })
    clock.pass(959)
    expect(permit.state).toBe('held')
    clock.block(1)
    expect(permit.state).toBe('unsure')
    hear()
    expect(permit.state).toBe('held')
  })

  it('that is lost gives the reason', async () => {
    const { permit, handle } = await acquire()
    lose(handle)
    expect([permit.state, permit.signal.aborted]).toEqual(['lost', true])
    expect(permit.signal.reason).toBeInstanceOf(PermitLostError)
    expect(permit.signal.reason).toMatchObject({ code: 'lock-lost', reason: 'expired' })
    await permit.release()
    expect(port.calls('release')).toEqual([])
  })

  it('is lost when the page goes into the back/forward cache, and is not listed in a reset', async () => {
    const { permit } = await acquire()
    const resets: unknown[] = []
    connection.listen({ reset: ({ locks }) => resets.push(locks) })
    port.tell({
      type: 'reset',
      reset: { cause: 'merged', store: [], deleted: [], counters: [], complete: true },
      successor: { roomId: 'r', tokenFloor: 0, shared: null },
    })
    connection.detach('reset')
    expect([permit.state, resets]).toEqual(['lost', [[]]])
    expect(permit.signal.reason).toMatchObject({ reason: 'reset' })
  })

  it('is released when the page leaves the room, and waiting and later requests reject', async () => {
    const { permit } = await acquire()
    const waiting = watch(semaphore.acquire())
    await quiet()
    scope.leave()
    await quiet()
    expect([permit.state, waiting.value]).toEqual(['released', expect.any(RoomLeftError)])
    const calls = port.asked.length
    for (const call of [() => semaphore.acquire(), () => semaphore.available(), () => semaphore.resize(2)])
      await expect(call()).rejects.toBeInstanceOf(RoomLeftError)
    expect(port.asked).toHaveLength(calls)
  })
})

it('reports the free permits: all of them for an unused semaphore', async () => {
  const [first, second] = [semaphore.available(), semaphore.available()]
  await quiet()
  await port.answer('view', { size: 5, free: 4 })
  await port.answer('view', null)
  expect(await Promise.all([first, second])).toEqual([4, 3])
})

it('sends a resize with the size that the semaphore would have without it', async () => {
  const resized = semaphore.resize(5)
  await quiet()
  expect(port.calls('semaphore.resize')).toEqual([{ type: 'semaphore.resize', name: 'a', permits: 3, to: 5 }])
  await port.answer('semaphore.resize', { type: 'semaphore.resized' })
  expect(await resized).toBeUndefined()
})

describe('bad arguments', () => {
  const thrown = (run: () => unknown): unknown => {
    try {
      return run()
    } catch (error) {
      return error
    }
  }

  it.each<[string, string, unknown, unknown]>([
    ['TypeError', 'options.permits', 'a', undefined],
    ['TypeError', 'options', 'a', null],
    ['TypeError', 'options', 'a', 3],
    ['TypeError', 'options', 'a', []],
    ['TypeError', 'options.permits', 'a', {}],
    ['TypeError', 'options.permits', 'a', { permits: '3' }],
    ['TypeError', 'options.permits', 'a', { permits: 3n }],
    ['RangeError', 'options.permits', 'a', { permits: 0 }],
    ['RangeError', 'options.permits', 'a', { permits: -1 }],
    ['RangeError', 'options.permits', 'a', { permits: 1.5 }],
    ['RangeError', 'options.permits', 'a', { permits: Number.NaN }],
    ['RangeError', 'options.permits', 'a', { permits: Number.POSITIVE_INFINITY }],
    ['RangeError', 'options.permits', 'a', { permits: 1_000_001 }],
    ['TypeError', 'name', undefined, { permits: 1 }],
    ['TypeError', 'name', 12, { permits: 1 }],
    ['TypeError', 'name', Symbol('s'), { permits: 1 }],
    ['LimitExceededError', 'name', 'x'.repeat(10_000), { permits: 1 }],
  ])('%s %s for a semaphore', (name, argument, ...given) => {
    const error = thrown(() => new RoomSemaphore(scope, ...given)) as Error
    expect([error.name, error.message.split(':')[0]]).toEqual([name, argument])
  })

  it.each<[string, string, unknown, unknown?]>([
    ['TypeError', 'count', '1'],
    ['TypeError', 'count', null],
    ['TypeError', 'count', {}],
    ['RangeError', 'count', 0],
    ['RangeError', 'count', -1],
    ['RangeError', 'count', 0.5],
    ['RangeError', 'count', Number.NaN],
    ['RangeError', 'count', 1_000_001],
    ['TypeError', 'options', 1, null],
    ['TypeError', 'options', 1, 5_000],
    ['TypeError', 'options', 1, []],
    ['TypeError', 'options.timeout', 1, { timeout: '5' }],
    ['RangeError', 'options.timeout', 1, { timeout: -1 }],
    ['RangeError', 'options.timeout', 1, { timeout: Number.NaN }],
    ['RangeError', 'options.timeout', 1, { timeout: 2 ** 31 }],
    ['TypeError', 'options.signal', 1, { signal: null }],
    ['TypeError', 'options.signal', 1, { signal: { aborted: false } }],
    ['TypeError', 'options.lease', 1, { lease: 5n }],
    ['RangeError', 'options.lease', 1, { lease: 149 }],
    ['RangeError', 'options.lease', 1, { lease: 24 * 3_600_000 + 1 }],
    ['TypeError', 'options.priority', 1, { priority: 'high' }],
    ['TypeError', 'options.priority', 1, { priority: null }],
    ['RangeError', 'options.priority', 1, { priority: 0.5 }],
    ['RangeError', 'options.priority', 1, { priority: 1_001 }],
    ['TypeError', 'options.owner', 1, { owner: 12 }],
    ['TypeError', 'options.owner', 1, { owner: 'a\ud800' }],
    ['LimitExceededError', 'options.owner', 1, { owner: 'x'.repeat(257) }],
    ['TypeError', 'options.whenNoQuorum', 1, { whenNoQuorum: 'throw' }],
  ])('%s %s for a request', async (name, argument, count, options) => {
    const error = await semaphore.acquire(count as number, options as object).catch((error: unknown) => error)
    expect([(error as Error).name, (error as Error).message.split(':')[0]]).toEqual([name, argument])
    expect(asked()).toEqual([])
  })

  it.each([undefined, null, '3', 0, -1, 1.5, Number.NaN, 1_000_001])('refuses a wrong size: %s', async (size) => {
    await expect(semaphore.resize(size as number)).rejects.toThrow(/^permits: expected/)
    expect(port.asked).toEqual([])
  })

  it('accepts a lone surrogate in a name', async () => {
    void new RoomSemaphore(scope, '\ud800', { permits: 1 }).acquire()
    await quiet()
    expect(asked()).toMatchObject([{ name: '\ud800' }])
  })
})

it('counts waits, holds and their ends', async () => {
  const numbers = () => connection.permitMeter.snapshot()
  const { permit, handle } = await acquire()
  clock.pass(30)
  lose(handle)
  expect(permit.state).toBe('lost')
  const acquiring = semaphore.acquire()
  await quiet()
  const later = queue()
  clock.pass(20)
  hear()
  grant(later)
  void (await acquiring).release()
  const refused = watch(semaphore.acquire(1, { timeout: 50 }))
  await quiet()
  queue()
  clock.pass(50)
  const unavailable = watch(semaphore.acquire(1, { ifAvailable: true }))
  await quiet()
  await refuse()
  const stuck = watch(semaphore.acquire(1, { owner: 'me' }))
  await quiet()
  await settle({ type: 'failed', failure: { code: 'deadlock', message: 'a circle' } })
  const resized = watch(semaphore.resize(1))
  await quiet()
  await port.refuse('semaphore.resize', { code: 'deadlock', message: 'a circle' })
  await quiet()
  expect([refused.value, unavailable.value, stuck.value, resized.value]).toEqual([
    expect.any(PermitTimeoutError),
    null,
    expect.objectContaining({ code: 'deadlock' }),
    expect.objectContaining({ code: 'deadlock' }),
  ])
  const { total, names } = numbers()
  expect(total).toMatchObject({
    ...{ contentions: 3, expiries: 1, deadlocks: 2, timeouts: 1, steals: 0, revocations: 0 },
    ...{ wait: { count: 2, sum: 20 }, hold: { count: 2, sum: 30 } },
  })
  expect(names).toEqual({ a: total })
  expect(connection.meter.snapshot().total.wait.count).toBe(0)
})

it('reports each wait and each hold to the timeline, and nothing for requests that were not granted', async () => {
  const { handle } = await acquire(2)
  clock.pass(30)
  lose(handle)
  const acquiring = semaphore.acquire()
  await quiet()
  const later = queue()
  clock.pass(20)
  hear()
  grant(later, 9)
  const permit = await acquiring
  clock.pass(10)
  void permit.release()
  const refused = watch(semaphore.acquire(1, { ifAvailable: true }))
  await quiet()
  await refuse()
  expect(refused.value).toBeNull()
  expect(measured).toEqual([
    ['wait', 'a', 2, 7, 0],
    ['hold', 'a', 2, 7, 30],
    ['wait', 'a', 1, 9, 20],
    ['hold', 'a', 1, 9, 10],
  ])
})
