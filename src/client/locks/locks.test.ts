import { beforeEach, describe, expect, it } from 'vitest'
import type { LockRecord } from '../../contract/messages.js'
import { RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { plainRecord, quiet, TestClock, TestPort, testScope } from '../test-port.js'
import type { Lock } from './lock.js'
import { RoomLocks } from './locks.js'
import type { LockObservation } from './observation.js'

let clock: TestClock
let port: TestPort
let connection: RoomConnection
let scope: Scope
let locks: RoomLocks

beforeEach(() => {
  clock = new TestClock()
  port = new TestPort()
  connection = new RoomConnection(clock)
  connection.attach(port)
  scope = testScope(connection)
  locks = new RoomLocks(scope)
})

const granted = { type: 'lock.granted', token: 7, since: 1 } as const
const hear = () => port.hear(clock.now())
/** The handle of the oldest request that has no answer yet. */
const asked = () => port.requests('lock.request')[0]?.handle ?? 0
const grant = (handle: number, token = 7) =>
  port.tell({ type: 'answered', handle, outcome: { type: 'lock.granted', token, since: 1 }, isHeld: true })
const lose = (handle: number, reason: 'expired' | 'stolen' | 'left' = 'expired') =>
  port.tell({ type: 'lost', handle, reason })

/** The present outcome of a promise, without waiting for it. */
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

/** Acquires a lock, with all answers of the host. */
async function acquire(name = 'a', options = {}): Promise<{ lock: Lock; handle: number }> {
  const acquiring = locks.acquire(name, options)
  await quiet()
  const handle = asked()
  hear()
  await port.settle('lock.request', granted, true)
  const lock = await acquiring
  return { lock, handle }
}

describe('from request to release', () => {
  it('sends the request, waits, calls back and releases the lock', async () => {
    const log: string[] = []
    hear()
    const request = watch(
      locks.request('a', { mode: 'shared' }, async (lock: Lock | null) => {
        log.push(`${lock?.name} ${lock?.mode} ${lock?.token} ${lock?.state}`)
        await quiet()
        return 'result'
      }),
    )
    await quiet()
    const options = { mode: 'shared', ifAvailable: false, steal: false, lease: 10_000, attributes: null }
    expect(port.requests('lock.request')).toMatchObject([{ command: { type: 'lock.request', name: 'a', ...options } }])
    const handle = port.queue('lock.request')
    expect(log).toEqual([])
    grant(handle)
    expect(log).toEqual(['a shared 7 held'])
    await quiet()
    await quiet()
    expect(request.value).toBe('result')
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
  })

  it('resolves once the release is sent, so that the next request comes after it', async () => {
    hear()
    const request = locks.request('a', () => {}).then(() => locks.request('a', { ifAvailable: true }, () => {}))
    void request.catch(() => {})
    await quiet()
    await port.settle('lock.request', granted, true)
    expect([port.calls('release').length, port.requests('lock.request').length]).toEqual([1, 1])
  })

  it('[S8] a granted lock is delivered when the session is certain', async () => {
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    await port.settle('lock.request', granted, true)
    expect(acquiring.value).toBe('pending')
    hear()
    await quiet()
    expect(acquiring.value).toMatchObject({ state: 'held', token: 7 })
  })

  it('[S8] an echo that is too old for the lease does not make the lock certain', async () => {
    const acquiring = watch(locks.acquire('a', { lease: 200 }))
    await quiet()
    await port.settle('lock.request', granted, true)
    const sentAt = clock.now()
    clock.pass(180)
    port.hear(sentAt)
    await quiet()
    expect(acquiring.value).toBe('pending')
    hear()
    await quiet()
    expect(acquiring.value).toMatchObject({ state: 'held' })
  })

  it('calls back with null if ifAvailable is set and the lock is taken', async () => {
    const [request, acquiring] = [
      watch(locks.request('a', { ifAvailable: true }, (lock: Lock | null) => `got ${lock}`)),
      watch(locks.acquire('a', { ifAvailable: true })),
    ]
    await quiet()
    await port.settle('lock.request', { type: 'lock.unavailable' }, false)
    await port.settle('lock.request', { type: 'lock.unavailable' }, false)
    expect([request.value, acquiring.value]).toEqual(['got null', null])
    expect(port.asked).toEqual([])
  })

  it('rejects with the error that the room answers', async () => {
    const request = watch(locks.request('a', () => {}))
    await quiet()
    await port.settle(
      'lock.request',
      {
        type: 'failed',
        failure: {
          code: 'limit-exceeded',
          message: 'full',
          details: { limit: 'locks', value: 256 },
        },
      },
      false,
    )
    expect(request.value).toMatchObject({ name: 'LimitExceededError', limit: 'locks', value: 256, retryable: true })
  })
})

describe('a request that is queued again after a restart of the host', () => {
  it('rejects if the queue is full, and ignores later grants', async () => {
    const request = watch(locks.request('a', () => {}))
    await quiet()
    const handle = port.queue('lock.request')
    const failure = { code: 'limit-exceeded', message: 'full', details: { limit: 'lockQueue', value: 8 } } as const
    port.tell({ type: 'answered', handle, outcome: { type: 'failed', failure }, isHeld: false })
    await quiet()
    expect(request.value).toMatchObject({ name: 'LimitExceededError', code: 'limit-exceeded', limit: 'lockQueue' })
    grant(handle)
    expect(port.calls('release')).toEqual([])
  })
})

describe('[S4] state', () => {
  it('is `held` while the lease certainly runs, then `unsure` in a blocked page, and `held` again with the next echo', async () => {
    const { lock } = await acquire('a', { lease: 1_000 })
    const from = clock.monotonic
    expect([lock.state, lock.deadline]).toEqual(['held', from + 960])
    clock.pass(959)
    expect(lock.state).toBe('held')
    clock.block(1)
    expect(lock.state).toBe('unsure')
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ code: 'lock-lost', reason: 'expired' }))
    expect(lock.signal.aborted).toBe(false)
    hear()
    expect([lock.state, lock.deadline]).toEqual(['held', clock.monotonic + 960])
  })

  it('is `released` from the call of release() on', async () => {
    const { lock } = await acquire()
    const releasing = watch(lock.release())
    expect(lock.state).toBe('released')
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ name: 'InvalidStateError' }))
    await quiet()
    expect(releasing.value).toBe('pending')
    await port.answer('release', null)
    expect(releasing.value).toBeUndefined()
    await lock.release()
    expect([port.asked, lock.signal.aborted]).toEqual([[], false])
  })

  it('stays `released` whatever happens later', async () => {
    const { lock, handle } = await acquire()
    void lock.release()
    lose(handle)
    connection.detach()
    connection.end(new RoomLeftError())
    expect([lock.state, lock.signal.aborted]).toEqual(['released', false])
  })

  it('a release resolves if the session or the host has ended', async () => {
    const { lock } = await acquire()
    const releasing = lock.release()
    await quiet()
    await port.refuse('release', { code: 'outcome-unknown', message: 'ended' })
    await expect(releasing).resolves.toBeUndefined()
    const { lock: other } = await acquire('b')
    const leaving = other.release()
    await quiet()
    connection.end(new RoomLeftError())
    await expect(leaving).resolves.toBeUndefined()
  })
})

describe('a lock that is lost', () => {
  it.each(['expired', 'stolen', 'left'] as const)('(%s) aborts its signal once, with the error', async (reason) => {
    const { lock, handle } = await acquire()
    let aborts = 0
    lock.signal.addEventListener('abort', () => {
      aborts += 1
    })
    lose(handle, reason)
    lose(handle, reason)
    expect(lock.state).toBe('lost')
    expect(lock.signal.reason).toMatchObject({ name: 'LockLostError', code: 'lock-lost', reason })
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ reason }))
    await expect(lock.verify()).rejects.toMatchObject({ reason })
    await lock.release()
    expect([aborts, port.asked]).toEqual([1, []])
  })

  it.each([
    ['expired', { name: 'LockLostError', reason: 'expired' }],
    ['stolen', { name: 'AbortError' }],
  ] as const)(
    '(%s) makes its request reject at once, and ignores the later result of the callback',
    async (reason, error) => {
      hear()
      let finish: (value: unknown) => void = () => {}
      const request = watch(
        locks.request('a', () => {
          return new Promise((resolve) => {
            finish = resolve
          })
        }),
      )
      await quiet()
      const handle = asked()
      await port.settle('lock.request', granted, true)
      lose(handle, reason)
      await quiet()
      expect(request.value).toMatchObject(error)
      finish('late')
      await quiet()
      expect([request.value, port.asked]).toEqual([expect.objectContaining(error), []])
    },
  )

  it('has the right state in the abort handler', async () => {
    const { lock, handle } = await acquire()
    const states: string[] = []
    lock.signal.addEventListener('abort', () => states.push(lock.state))
    lose(handle)
    expect(states).toEqual(['lost'])
  })
})

describe('a lock that is lost before the page is certain of it', () => {
  it('is requested again under a new handle if it expired', async () => {
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    const first = asked()
    await port.settle('lock.request', granted, true)
    lose(first)
    await quiet()
    const second = asked()
    expect(second).not.toBe(first)
    port.queue('lock.request')
    grant(second, 9)
    hear()
    await quiet()
    expect(acquiring.value).toMatchObject({ token: 9, state: 'held' })
    lose(second)
    expect(acquiring.value).toMatchObject({ state: 'lost' })
  })

  it('rejects with AbortError if it was stolen, and steals nothing back', async () => {
    const request = watch(locks.request('a', { steal: true }, () => 'called'))
    await quiet()
    lose(await port.settle('lock.request', granted, true), 'stolen')
    hear()
    await quiet()
    expect([request.value, port.asked]).toEqual([expect.objectContaining({ name: 'AbortError' }), []])
  })
})

describe('[S9] a wait that ends early', () => {
  const bySignal = new AbortController()

  it.each<[string, object, () => void, object]>([
    ['its time-out', { timeout: 500 }, () => clock.pass(500), { name: 'LockTimeoutError', code: 'lock-timeout' }],
    [
      'its signal',
      { signal: bySignal.signal },
      () => bySignal.abort(new RangeError('mine')),
      { name: 'RangeError', message: 'mine' },
    ],
    ['leaving', {}, () => scope.leave(), { name: 'RoomLeftError' }],
    ['the end', {}, () => connection.end(new RoomLeftError()), { name: 'RoomLeftError' }],
  ])('by %s: rejects at once, and withdraws the request or releases the lock', async (title, options, end, error) => {
    const request = watch(locks.request('a', options, () => 'called'))
    await quiet()
    const handle = asked()
    port.queue('lock.request')
    end()
    grant(handle)
    hear()
    await quiet()
    expect(request.value).toMatchObject(error)
    if (title !== 'the end') expect(port.calls('release')).toEqual([{ type: 'release', handle }])
  })

  it('a grant that is not certain yet can time out too, and is released', async () => {
    const acquiring = watch(locks.acquire('a', { timeout: 500 }))
    await quiet()
    const handle = asked()
    await port.settle('lock.request', granted, true)
    clock.pass(500)
    hear()
    await quiet()
    expect(acquiring.value).toMatchObject({ code: 'lock-timeout' })
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
  })

  it('time-outs and signals work without a host', async () => {
    connection.detach()
    const request = watch(locks.request('a', { timeout: 500 }, () => {}))
    await quiet()
    clock.pass(500)
    await quiet()
    expect(request.value).toMatchObject({ code: 'lock-timeout' })
    const next = new TestPort()
    connection.attach(next)
    await quiet()
    expect(next.asked).toEqual([])
  })

  it('signal and time-out do nothing after the grant', async () => {
    const controller = new AbortController()
    const { lock } = await acquire('a', { signal: controller.signal, timeout: 500 })
    controller.abort('too late')
    clock.pass(500)
    await quiet()
    // The one timer is that of the lease.
    expect([lock.state, clock.timers, port.asked]).toEqual(['held', 1, []])
  })

  it('leaving the room releases what is held', async () => {
    const { lock, handle } = await acquire()
    scope.leave()
    expect([lock.state, lock.signal.aborted]).toEqual(['released', true])
    await quiet()
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
    await expect(locks.acquire('b')).rejects.toThrow(RoomLeftError)
    await expect(locks.query()).rejects.toThrow(RoomLeftError)
  })
})

describe('whenNoQuorum', () => {
  const status = (phase: 'ready' | 'no-quorum', missing: string[] = []) =>
    port.tell({ type: 'status', status: { phase, raftLeader: null, term: 1, role: 'follower', missing } })

  it('`wait`: waits without a quorum', async () => {
    status('no-quorum', ['bob'])
    const request = watch(locks.request('a', () => {}))
    await quiet()
    expect(request.value).toBe('pending')
  })

  it.each(['before', 'after'])(
    '`reject`: rejects and names the missing peers if the quorum is lost %s the call',
    async (when) => {
      if (when === 'before') status('no-quorum', ['bob'])
      const request = watch(locks.request('a', { whenNoQuorum: 'reject' }, () => {}))
      await quiet()
      if (when === 'after') status('no-quorum', ['bob'])
      await quiet()
      expect(request.value).toMatchObject({ name: 'NoQuorumError', code: 'no-quorum', missing: ['bob'] })
      expect(port.calls('release')).toHaveLength(1)
    },
  )

  it('`reject`: a lock that is already held stays', async () => {
    const { lock } = await acquire('a', { whenNoQuorum: 'reject' })
    status('no-quorum', ['bob'])
    await quiet()
    expect(lock.state).toBe('held')
  })

  it('the default is the option of the room', async () => {
    locks = new RoomLocks(testScope(connection, { whenNoQuorum: 'reject' }))
    status('no-quorum')
    await expect(locks.request('a', () => {})).rejects.toMatchObject({ code: 'no-quorum' })
  })
})

describe('the back/forward cache', () => {
  async function putAside(): Promise<TestPort> {
    connection.detach()
    await quiet()
    const next = new TestPort()
    connection.attach(next)
    await quiet()
    port = next
    return next
  }

  it('loses what is held, at once', async () => {
    const { lock } = await acquire()
    connection.detach()
    expect([lock.state, lock.signal.reason.reason]).toEqual(['lost', 'left'])
  })

  it('waiting requests are sent to the next host, once', async () => {
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    port.queue('lock.request')
    await putAside()
    expect(port.requests('lock.request')).toHaveLength(1)
    hear()
    await port.settle('lock.request', { ...granted, token: 9 }, true)
    expect(acquiring.value).toMatchObject({ token: 9, state: 'held' })
  })

  it('requests without an answer are sent again too', async () => {
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    await putAside()
    expect([port.requests('lock.request').length, acquiring.value]).toEqual([1, 'pending'])
    hear()
    await port.settle('lock.request', granted, true)
    expect(acquiring.value).toMatchObject({ state: 'held' })
  })

  it('requests are sent again even if the next host starts in the same task', async () => {
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    connection.detach()
    port = new TestPort()
    connection.attach(port)
    await quiet()
    expect([port.requests('lock.request').length, acquiring.value]).toEqual([1, 'pending'])
  })

  it('grants that were not certain yet are requested again, and the old grant is void', async () => {
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    await port.settle('lock.request', granted, true)
    await putAside()
    expect(port.requests('lock.request')).toHaveLength(1)
    hear()
    await quiet()
    expect(acquiring.value).toBe('pending')
    await port.settle('lock.request', { ...granted, token: 9 }, true)
    expect(acquiring.value).toMatchObject({ token: 9 })
  })

  it('a request that is made without a host is sent to the next one, once', async () => {
    connection.detach()
    const acquiring = watch(locks.acquire('a'))
    await quiet()
    const next = new TestPort()
    connection.attach(next)
    await quiet()
    expect([next.requests('lock.request').length, acquiring.value]).toEqual([1, 'pending'])
  })

  it('a request that was cancelled without a host is not sent', async () => {
    const controller = new AbortController()
    const acquiring = watch(locks.acquire('a', { signal: controller.signal }))
    await quiet()
    connection.detach()
    controller.abort('enough')
    const next = new TestPort()
    connection.attach(next)
    await quiet()
    expect([next.asked, acquiring.value]).toEqual([[], 'enough'])
  })
})

describe('[R1] verify', () => {
  const record = (changes: Partial<LockRecord>): LockRecord => ({
    ...plainRecord,
    ...{ name: 'a', mode: 'exclusive', peerId: 'me', token: 7, since: 0, position: 0, attributes: null, handle: 1 },
    ...changes,
  })

  it.each<[string, Partial<LockRecord>, boolean]>([
    ['it is mine', {}, true],
    ['another token', { token: 8 }, false],
    ['another request', { handle: 2 }, false],
    ['another page', { handle: null }, false],
  ])('%s', async (_title, changes, holds) => {
    const { lock } = await acquire()
    const verified = watch(lock.verify())
    await quiet()
    await port.answer('lock.holders', [record(changes)])
    expect(verified.value).toEqual(holds ? undefined : expect.objectContaining({ code: 'lock-lost' }))
  })

  it('rejects with InvalidStateError if the lock is released during the call', async () => {
    const { lock } = await acquire()
    const verified = watch(lock.verify())
    await quiet()
    void lock.release()
    await port.answer('lock.holders', [])
    expect(verified.value).toMatchObject({ name: 'InvalidStateError' })
  })

  it('rejects with the reason if the lock is lost during the call', async () => {
    const { lock, handle } = await acquire()
    const verified = watch(lock.verify())
    await quiet()
    port.tell({ type: 'lost', handle, reason: 'stolen' })
    await port.answer('lock.holders', [])
    expect(verified.value).toMatchObject({ code: 'lock-lost', reason: 'stolen' })
  })
})

describe('observe', () => {
  const tell = (holders: Partial<LockRecord>[], waiters: Partial<LockRecord>[] = []) => {
    const record = (changes: Partial<LockRecord>, position: number): LockRecord => ({
      ...plainRecord,
      ...{ name: 'a', mode: 'exclusive', peerId: 'bob', token: 0, since: 0, position, attributes: null, handle: null },
      ...changes,
    })
    const notice = port.notices.find((one) => one.type === 'watch')
    port.tell({
      type: 'watched',
      id: notice?.type === 'watch' ? notice.id : 0,
      value: {
        type: 'lock',
        holders: holders.map((one) => record(one, 0)),
        waiters: waiters.map((one, i) => record(one, i + 1)),
      },
    })
  }

  it('shows a free lock first, then its holders and waiters', () => {
    const observed = locks.observe('a')
    const free: LockObservation = {
      holder: null,
      user: null,
      mode: null,
      waiters: [],
      mine: 'none',
      attributes: undefined,
    }
    expect(observed.current).toEqual(free)
    tell([{ mode: 'shared' }, { peerId: 'cid', mode: 'shared' }], [{ peerId: 'dan' }, { handle: 5, peerId: 'me' }])
    expect(observed.current).toMatchObject({ holder: 'bob', mode: 'shared', waiters: ['dan', 'me'], mine: 'waiting' })
    tell([])
    expect(observed.current).toEqual(free)
  })

  it('is exclusive if one of the holds is: an owner can hold a lock in both modes', () => {
    const observed = locks.observe('a')
    tell([{ mode: 'shared' }, { mode: 'exclusive' }])
    expect(observed.current.mode).toBe('exclusive')
  })

  it('[S4] `mine` is `held` while the lock is certain, computed at each read, else `unsure`', async () => {
    const observed = locks.observe('a')
    void locks.acquire('a', { lease: 1_000 })
    const handle = asked()
    tell([{ handle, peerId: 'me' }])
    expect(observed.current.mine).toBe('waiting')
    grant(handle)
    expect(observed.current.mine).toBe('unsure')
    hear()
    await quiet()
    expect(observed.current.mine).toBe('held')
    // The lease of this lock is much shorter than that of the room.
    clock.block(1_000)
    expect(observed.current.mine).toBe('unsure')
    hear()
    expect(observed.current.mine).toBe('held')
  })

  it('is one object for each name, and ends when the page leaves the room', async () => {
    const observed = locks.observe('a')
    expect(locks.observe('a')).toBe(observed)
    scope.leave()
    expect(port.notices.at(-1)?.type).toBe('unwatch')
    const seen: unknown[] = []
    for await (const { mine } of observed) seen.push(mine)
    for await (const { mine } of locks.observe('b')) seen.push(mine)
    expect(seen).toEqual([])
    await expect(observed.loaded).rejects.toMatchObject({ code: 'room-left' })
  })
})
