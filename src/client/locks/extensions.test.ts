/**
 * The extensions of Web Locks on the page's side: the commands sent to the host, and what the page
 * does with the answers.
 */
import { beforeEach, describe, expect, it } from 'vitest'
import type { LockRecord } from '../../contract/messages.js'
import type { Grant } from '../../machine/outcome.js'
import { RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { plainRecord, quiet, TestClock, TestPort, testScope } from '../test-port.js'
import type { Lock } from './lock.js'
import { type LockManager, RoomLocks } from './locks.js'
import type { LockOptions } from './options.js'

let clock: TestClock
let port: TestPort
let connection: RoomConnection
let scope: Scope
let locks: RoomLocks
/** The same object with the types that callers see. */
let manager: LockManager
/** The room's clock, if it runs as fast as the page's. */
let cluster: () => number

beforeEach(() => {
  clock = new TestClock()
  port = new TestPort()
  connection = new RoomConnection(clock)
  connection.attach(port)
  scope = testScope(connection)
  locks = new RoomLocks(scope)
  manager = locks
  const start = clock.monotonic
  cluster = () => 50_000 + clock.monotonic - start
})

const hear = () => port.hear(clock.now(), 1, cluster())
const asked = () => port.requests('lock.request').at(-1)?.handle ?? 0
const types = () => port.asked.map(({ call }) => call.type)

function outcome(promise: Promise<unknown>): { value: unknown } {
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

async function acquire(options: LockOptions = {}, grant: Partial<Grant> = {}): Promise<{ lock: Lock; handle: number }> {
  const acquiring = locks.acquire('a', options)
  await quiet()
  const handle = asked()
  hear()
  await port.settle('lock.request', { type: 'lock.granted', token: 7, since: cluster(), ...grant }, true)
  return { lock: await acquiring, handle }
}

/** Holds `a`, `b` and `c` together, in a callback that runs until `finish` is called. */
async function acquireAll(grant: Partial<Grant> = {}) {
  let finish: (value: unknown) => void = () => {}
  let held: Lock[] = []
  const request = outcome(
    manager.requestAll(['a', 'b', 'c'], (given) => {
      held = given
      return new Promise((resolve) => {
        finish = resolve
      })
    }),
  )
  await quiet()
  const handle = asked()
  hear()
  await port.settle('lock.request', { type: 'lock.granted', token: 7, since: 1, ...grant }, true)
  const [a, b, c] = held
  if (!a || !b || !c) throw new Error('not three locks')
  return { request, handle, a, b, c, held, finish: (value: unknown) => finish(value) }
}

describe('options', () => {
  it('a request without extensions is sent as the command that older members know', async () => {
    void locks.request('a', { timeout: 5_000, attributes: 'why', priority: 0, scope: 'exact', lockDelay: 0 }, () => {})
    void manager.requestAll(['a'], () => {})
    await quiet()
    expect(port.requests('lock.request').map(({ command }) => command.type)).toEqual(['lock.request', 'lock.request'])
  })

  it.each<[LockOptions, object]>([
    [{ maxHold: 500.9 }, { maxHold: 500 }],
    [{ owner: 'editor' }, { owner: 'editor' }],
    [{ owner: '' }, { owner: '' }],
    [{ priority: -3 }, { priority: -3 }],
    [{ priority: 1_000 }, { priority: 1_000 }],
    [{ scope: 'tree' }, { scope: 'tree' }],
    [{ lockDelay: 10_000 }, { lockDelay: 10_000 }],
    [{ lockDelay: 300, lease: 300 }, { lockDelay: 300 }],
  ])('%o', async (options, beyond) => {
    void locks.acquire('a', options)
    await quiet()
    const plain = { type: 'lock.acquire', owner: null, priority: 0, scope: 'exact', maxHold: null, lockDelay: 0 }
    expect(port.requests('lock.request')).toMatchObject([{ command: { names: ['a'], ...plain, ...beyond } }])
  })

  it('rejects with IncompatiblePeerError if an older member is in the room', async () => {
    const acquiring = outcome(locks.acquire('a', { owner: 'me' }))
    await quiet()
    await port.settle(
      'lock.request',
      { type: 'failed', failure: { code: 'incompatible-peer', message: 'an older member is in the room' } },
      false,
    )
    expect(acquiring.value).toMatchObject({ name: 'IncompatiblePeerError', code: 'incompatible-peer' })
  })

  it('rejects with DeadlockError, which has the cycle', async () => {
    const acquiring = outcome(locks.acquire('b', { owner: 'me' }))
    await quiet()
    const cycle = [{ peerId: 'p', owner: 'me', name: 'b' }]
    await port.settle(
      'lock.request',
      { type: 'failed', failure: { code: 'deadlock', message: 'p waits for itself', details: { cycle } } },
      false,
    )
    expect(acquiring.value).toMatchObject({
      name: 'DeadlockError',
      code: 'deadlock',
      cycle: [{ clientId: 'p', owner: 'me', name: 'b' }],
    })
  })
})

describe('[S7] a lock that ends at a fixed time of the room', () => {
  it('is held until the room may have reached that time, whatever the page has heard since', async () => {
    const { lock } = await acquire({ maxHold: 1_000 }, { endsAt: cluster() + 1_000 })
    const from = clock.monotonic
    // 980 ms: 20 ms less for coarse clocks. Clocks may differ by 1 % each, and drift by 2 %.
    expect(lock.deadline).toBeCloseTo(from + 980 / 1.03)
    clock.pass(951)
    expect(lock.state).toBe('held')
    clock.pass(1)
    expect(lock.state).toBe('unsure')
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ reason: 'expired' }))
    // An echo makes the lock certain again, but never beyond its end.
    hear()
    expect([lock.state, lock.deadline]).toEqual(['held', expect.closeTo(clock.monotonic + 28 / 1.03)])
    clock.pass(28)
    hear()
    expect([lock.state, lock.deadline]).toEqual(['unsure', clock.monotonic])
  })

  it('ends by the clock that shows more elapsed time (C2)', async () => {
    const { lock } = await acquire({ maxHold: 1_000 }, { endsAt: cluster() + 1_000 })
    clock.pass(10, 960)
    expect(lock.state).toBe('unsure')
    const { lock: other } = await acquire({ maxHold: 1_000 }, { endsAt: cluster() + 1_000 })
    clock.pass(960, 10)
    expect(other.state).toBe('unsure')
  })

  it.each([
    ['as fast', 1],
    ['one percent faster', 1.01],
    ['one percent slower', 0.99],
  ])('is never held when the cluster, %s, is there', async (_title, rate) => {
    const start = { page: clock.monotonic, cluster: cluster() }
    cluster = () => start.cluster + (clock.monotonic - start.page) * rate
    const { lock } = await acquire({ maxHold: 3_000 }, { endsAt: start.cluster + 3_000 })
    let last = 0
    for (let ms = 0; ms < 4_000; ms += 10) {
      clock.pass(10)
      if (ms < 500) hear()
      if (lock.state !== 'held') continue
      last = cluster()
      expect(last).toBeLessThan(start.cluster + 3_000)
    }
    expect(last).toBeGreaterThan(start.cluster + 2_700)
  })

  it('ends with its lease if that comes first', async () => {
    const { lock } = await acquire({ lease: 1_000, maxHold: 5_000 }, { endsAt: cluster() + 5_000 })
    expect(lock.deadline).toBe(clock.monotonic + 960)
    clock.pass(960)
    expect(lock.state).toBe('lost')
  })

  it('is held for most of a short maxHold, though its lease is long', async () => {
    const { lock } = await acquire({ maxHold: 100 }, { endsAt: cluster() + 100 })
    clock.pass(77)
    expect(lock.state).toBe('held')
    clock.pass(1)
    expect(lock.state).toBe('unsure')
  })

  it('is lost with the reason `expired` when the room has ended it', async () => {
    const { lock, handle } = await acquire({ maxHold: 100 }, { endsAt: cluster() + 100 })
    clock.pass(100)
    port.tell({ type: 'lost', handle, reason: 'expired' })
    expect([lock.state, lock.signal.reason]).toEqual(['lost', expect.objectContaining({ reason: 'expired' })])
  })
})

describe('a holder that is asked for its lock', () => {
  /** `grace`: the grace period that the page has to acknowledge, ms, or null. */
  const tell = (handle: number, endsAt: number, grace: number | null = null) =>
    port.tell({ type: 'lock.revoked', handle, name: 'a', endsAt, grace })

  it('[S7] hears of it with the grace period, holds the lock until its end, and loses it then', async () => {
    const { lock, handle } = await acquire()
    let acknowledged = -1
    lock.revoking.addEventListener('abort', () => {
      acknowledged = port.requests('lock.acknowledge').length
    })
    tell(handle, cluster() + 2_000, 2_000)
    // The page acknowledges after its listeners have run.
    expect(acknowledged).toBe(0)
    const command = { type: 'lock.acknowledge', name: 'a', grace: 2_000 }
    expect(port.requests('lock.acknowledge')).toMatchObject([{ of: handle, command }])
    expect(lock.revoking.reason).toMatchObject({ name: 'LockRevokedError', code: 'lock-revoked', grace: 1_980 })
    expect([lock.state, lock.signal.aborted]).toEqual(['held', false])
    expect(lock.deadline).toBeCloseTo(clock.monotonic + 1_980 / 1.03)
    clock.pass(1_950)
    expect(lock.state).toBe('unsure')
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ reason: 'revoked' }))
    port.tell({ type: 'lost', handle, reason: 'revoked' })
    expect([lock.state, lock.signal.reason]).toEqual(['lost', expect.objectContaining({ reason: 'revoked' })])
  })

  it('[S7] takes the last end that the room has sent, but never one after maxHold', async () => {
    const { lock, handle } = await acquire({ maxHold: 3_000 }, { endsAt: cluster() + 3_000 })
    tell(handle, cluster() + 5_000)
    expect(lock.deadline).toBeCloseTo(clock.monotonic + 2_980 / 1.03)
    tell(handle, cluster() + 1_000)
    expect(lock.deadline).toBeCloseTo(clock.monotonic + 980 / 1.03)
    tell(handle, cluster() + 1_200)
    expect(lock.deadline).toBeCloseTo(clock.monotonic + 1_180 / 1.03)
  })

  it('[S7] loses the lock as `expired` if maxHold ends before the grace period', async () => {
    const { lock, handle } = await acquire({ maxHold: 1_000 }, { endsAt: cluster() + 1_000 })
    tell(handle, cluster() + 5_000, 5_000)
    clock.pass(1_000)
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ reason: 'expired' }))
    port.tell({ type: 'lost', handle, reason: 'expired' })
    expect([lock.state, lock.signal.reason]).toEqual(['lost', expect.objectContaining({ reason: 'expired' })])
  })

  it('[S7] that was blocked has the whole grace period from the moment when it can hear', async () => {
    const { lock, handle } = await acquire()
    const leastEnd = cluster() + 500
    clock.pass(2_000)
    tell(handle, leastEnd, 500)
    expect(port.requests('lock.acknowledge')).toHaveLength(1)
    expect([lock.state, lock.revoking.aborted]).toEqual(['unsure', false])
    hear()
    tell(handle, cluster() + 500)
    expect(lock.revoking.reason).toMatchObject({ grace: 480 })
    expect(lock.state).toBe('held')
  })

  it('finds `revoking` aborted if it was asked before the grant was certain', async () => {
    const acquiring = locks.acquire('a')
    await quiet()
    const handle = asked()
    await port.settle('lock.request', { type: 'lock.granted', token: 7, since: 1 }, true)
    tell(handle, cluster() + 1_000)
    hear()
    const lock = await acquiring
    expect([lock.state, lock.revoking.aborted]).toEqual(['held', true])
  })

  it('hears nothing if it has released the lock already', async () => {
    const { lock, handle } = await acquire()
    void lock.release()
    tell(handle, cluster() + 1_000)
    expect(lock.revoking.aborted).toBe(false)
  })

  it('request() rejects with the error when the grace period is over', async () => {
    hear()
    const request = outcome(locks.request('a', () => new Promise(() => {})))
    await quiet()
    const handle = asked()
    await port.settle('lock.request', { type: 'lock.granted', token: 7, since: 1 }, true)
    port.tell({ type: 'lost', handle, reason: 'revoked' })
    await quiet()
    expect(request.value).toMatchObject({ name: 'LockLostError', reason: 'revoked' })
  })
})

describe('revoke', () => {
  const record = (changes: Partial<LockRecord>): LockRecord => ({
    ...plainRecord,
    ...{ name: 'a', mode: 'shared', peerId: 'bob', token: 7, since: 0, position: 0, attributes: null, handle: null },
    ...changes,
  })
  const show = (holders: LockRecord[]) => {
    const watch = port.notices.filter(({ type }) => type === 'watch').at(-1)
    if (watch?.type !== 'watch') throw new Error('nothing is watched')
    port.tell({ type: 'watched', id: watch.id, value: { type: 'lock', holders, waiters: [] } })
  }

  it('resolves when none of the asked holders has the lock any more', async () => {
    const revoking = outcome(locks.revoke('a', { grace: 500.5 }))
    expect(port.calls('lock.revoke')).toEqual([{ type: 'lock.revoke', name: 'a', grace: 500 }])
    const asked = ['bob', 'cid'].map((peerId) => ({ peerId, token: 7 }))
    await port.answer('lock.revoke', { type: 'lock.revoked', asked })
    show([record({ revoked: true }), record({ peerId: 'cid', revoked: true })])
    await quiet()
    show([record({ peerId: 'cid', revoked: true })])
    // An upgrade has a new token and is still the same hold.
    show([record({ peerId: 'cid', mode: 'exclusive', token: 9, revoked: true })])
    await quiet()
    expect(revoking.value).toBe('pending')
    show([record({ peerId: 'cid', token: 11 })])
    await quiet()
    expect(revoking.value).toBeUndefined()
    expect(port.notices.at(-1)?.type).toBe('unwatch')
  })

  it('resolves at once if the lock is free', async () => {
    const revoking = outcome(locks.revoke('a', { grace: 0 }))
    await port.answer('lock.revoke', { type: 'lock.revoked', asked: [] })
    expect([revoking.value, port.notices]).toEqual([undefined, []])
  })

  it.each<[string, () => void, object]>([
    ['leaving', () => scope.leave(), { name: 'RoomLeftError' }],
    ['the end', () => connection.end(new RoomLeftError()), { name: 'RoomLeftError' }],
  ])('rejects by %s', async (_title, end, error) => {
    const revoking = outcome(locks.revoke('a', { grace: 0 }))
    await port.answer('lock.revoke', { type: 'lock.revoked', asked: [{ peerId: 'bob', token: 7 }] })
    end()
    await quiet()
    expect(revoking.value).toMatchObject(error)
    await expect(locks.revoke('a', { grace: 0 })).rejects.toMatchObject(error)
  })
})

describe('upgrade and downgrade', () => {
  const shared = () => acquire({ mode: 'shared' })

  it('[T1] an upgraded lock is exclusive with a new token, and stays shared until then', async () => {
    const { lock, handle } = await shared()
    const upgrading = outcome(lock.upgrade())
    await quiet()
    expect(port.requests('lock.upgrade')).toMatchObject([{ of: handle, command: { type: 'lock.upgrade', name: 'a' } }])
    expect([lock.mode, lock.token, lock.state]).toEqual(['shared', 7, 'held'])
    await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 9, since: 2 }, false)
    expect([upgrading.value, lock.mode, lock.token, lock.state]).toEqual([undefined, 'exclusive', 9, 'held'])
    await lock.upgrade()
    expect(port.asked).toEqual([])
  })

  it('[S8] an upgrade resolves when it is certain', async () => {
    const { lock } = await acquire({ mode: 'shared', lease: 1_000 })
    const upgrading = outcome(lock.upgrade())
    await quiet()
    clock.block(1_000)
    await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 9, since: 2 }, false)
    expect([upgrading.value, lock.state]).toEqual(['pending', 'unsure'])
    hear()
    await quiet()
    expect([upgrading.value, lock.state]).toEqual([undefined, 'held'])
  })

  it('[T2] a downgraded lock is shared from the call on, and keeps its token', async () => {
    const { lock, handle } = await acquire()
    const downgrading = outcome(lock.downgrade())
    expect([lock.mode, lock.token]).toEqual(['shared', 7])
    expect(port.requests('lock.downgrade')).toMatchObject([{ of: handle, command: { name: 'a' } }])
    await quiet()
    expect(downgrading.value).toBe('pending')
    await port.settle('lock.downgrade', { type: 'lock.downgraded', token: 7 }, false)
    expect(downgrading.value).toBeUndefined()
    await lock.downgrade()
    expect([lock.token, port.asked]).toEqual([7, []])
  })

  it('a downgrade that the room refuses leaves the lock exclusive', async () => {
    const { lock } = await acquire()
    const downgrading = outcome(lock.downgrade())
    await quiet()
    await port.settle(
      'lock.downgrade',
      { type: 'failed', failure: { code: 'incompatible-peer', message: 'an older member' } },
      false,
    )
    expect([downgrading.value, lock.mode]).toEqual([
      expect.objectContaining({ code: 'incompatible-peer' }),
      'exclusive',
    ])
  })

  it('an upgrade that the room refuses leaves the lock shared', async () => {
    const { lock } = await shared()
    const upgrading = outcome(lock.upgrade())
    await quiet()
    const details = { cycle: [{ peerId: 'me', owner: null, name: 'a' }] }
    await port.settle(
      'lock.upgrade',
      { type: 'failed', failure: { code: 'deadlock', message: 'another upgrade waits', details } },
      false,
    )
    expect(upgrading.value).toMatchObject({ name: 'DeadlockError', cycle: [{ clientId: 'me' }] })
    expect([lock.mode, lock.state]).toEqual(['shared', 'held'])
  })

  it.each<[string, () => { options: object; end: () => void }, unknown]>([
    [
      'its signal',
      () => {
        const controller = new AbortController()
        return { options: { signal: controller.signal }, end: () => controller.abort('enough') }
      },
      'enough',
    ],
    [
      'its time-out',
      () => ({ options: { timeout: 500 }, end: () => clock.pass(500) }),
      expect.objectContaining({ code: 'lock-timeout' }),
    ],
  ])(
    '[S9] an upgrade that ends by %s is withdrawn, and the lock is shared even if it was granted meanwhile',
    async (_title, make, error) => {
      const { lock, handle } = await shared()
      const { options, end } = make()
      const upgrading = outcome(lock.upgrade(options))
      await quiet()
      end()
      await quiet()
      expect(upgrading.value).toEqual(error)
      expect(port.requests('lock.downgrade')).toMatchObject([{ of: handle, command: { name: 'a' } }])
      // The room had granted the upgrade, so the shared lock has the new token (T2).
      await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 9, since: 2 }, false)
      await port.settle('lock.downgrade', { type: 'lock.downgraded', token: 9 }, false)
      // The one timer is that of the lease.
      expect([lock.mode, lock.token, lock.state, clock.timers]).toEqual(['shared', 9, 'held', 1])
      const again = outcome(lock.upgrade())
      await quiet()
      await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 11, since: 3 }, false)
      expect([again.value, lock.mode, lock.token]).toEqual([undefined, 'exclusive', 11])
    },
  )

  it('[T2] an upgrade that was granted before its withdrawal leaves its token', async () => {
    const { lock } = await shared()
    const controller = new AbortController()
    void outcome(lock.upgrade({ signal: controller.signal }))
    await quiet()
    controller.abort()
    await port.settle('lock.upgrade', { type: 'failed', failure: { code: 'lock-lost', message: 'withdrawn' } }, false)
    await port.settle('lock.downgrade', { type: 'lock.downgraded', token: 9 }, false)
    expect([lock.mode, lock.token, lock.state]).toEqual(['shared', 9, 'held'])
  })

  it('an upgrade ends by its signal even if a listener stops the propagation of the abort event', async () => {
    const { lock } = await shared()
    const controller = new AbortController()
    controller.signal.addEventListener('abort', (event) => event.stopImmediatePropagation())
    const upgrading = outcome(lock.upgrade({ signal: controller.signal }))
    await quiet()
    controller.abort('enough')
    await quiet()
    expect(upgrading.value).toBe('enough')
  })

  it('a downgrade ends a waiting upgrade', async () => {
    const { lock } = await shared()
    const upgrading = outcome(lock.upgrade())
    const downgrading = outcome(lock.downgrade())
    await quiet()
    expect(upgrading.value).toMatchObject({ name: 'AbortError' })
    await port.settle('lock.upgrade', { type: 'failed', failure: { code: 'lock-lost', message: 'withdrawn' } }, false)
    await port.settle('lock.downgrade', { type: 'lock.downgraded', token: 7 }, false)
    expect([downgrading.value, lock.mode, lock.state]).toEqual([undefined, 'shared', 'held'])
  })

  it.each<[string, (lock: Lock, handle: number) => void, object]>([
    [
      'the loss of the lock',
      (_lock, handle) => port.tell({ type: 'lost', handle, reason: 'stolen' }),
      { name: 'LockLostError', reason: 'stolen' },
    ],
    ['its release', (lock) => void lock.release(), { name: 'InvalidStateError' }],
    ['the end of its host', () => connection.detach(), { name: 'LockLostError', reason: 'left' }],
  ])('an upgrade ends by %s', async (_title, end, error) => {
    const { lock, handle } = await shared()
    const upgrading = outcome(lock.upgrade({ timeout: 5_000 }))
    await quiet()
    end(lock, handle)
    await quiet()
    expect(upgrading.value).toMatchObject(error)
    expect(clock.timers).toBe(0)
    await expect(lock.upgrade()).rejects.toMatchObject(error)
    await expect(lock.downgrade()).rejects.toMatchObject(error)
  })

  it('an upgrade ends when the page leaves the room, and the lock is released', async () => {
    const { lock, handle } = await shared()
    const upgrading = outcome(lock.upgrade({ timeout: 5_000 }))
    await quiet()
    scope.leave()
    await quiet()
    expect(upgrading.value).toBeInstanceOf(RoomLeftError)
    expect([lock.state, clock.timers]).toEqual(['released', 0])
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
    // The answer of the room comes after the release and is ignored.
    await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 9, since: 2 }, false)
    expect([lock.state, lock.mode]).toEqual(['released', 'shared'])
    await expect(lock.upgrade()).rejects.toMatchObject({ name: 'InvalidStateError' })
  })

  it('refuses a second upgrade, wrong options and an aborted signal without asking the room', async () => {
    const { lock } = await shared()
    await expect(lock.upgrade({ timeout: -1 })).rejects.toThrow(RangeError)
    await expect(lock.upgrade({ signal: {} as never })).rejects.toThrow(TypeError)
    await expect(lock.upgrade(12 as never)).rejects.toThrow(TypeError)
    await expect(lock.upgrade({ signal: AbortSignal.abort('no') })).rejects.toBe('no')
    expect(port.requests('lock.upgrade')).toEqual([])
    void lock.upgrade()
    await quiet()
    await expect(lock.upgrade()).rejects.toMatchObject({ name: 'InvalidStateError' })
    expect(port.requests('lock.upgrade')).toHaveLength(1)
  })

  it('[R1] verify compares the present mode and token', async () => {
    const { lock, handle } = await shared()
    const record = (mode: LockRecord['mode'], token: number) => ({
      ...{ name: 'a', mode, peerId: 'me', token, since: 0, position: 0, attributes: null, handle },
      ...plainRecord,
    })
    const during = outcome(lock.verify())
    void lock.upgrade()
    await quiet()
    await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 9, since: 2 }, false)
    await port.answer('lock.holders', [record('exclusive', 9)])
    expect(during.value).toBeUndefined()
    const after = outcome(lock.verify())
    await quiet()
    await port.answer('lock.holders', [record('shared', 9)])
    expect(after.value).toMatchObject({ code: 'lock-lost' })
  })
})

describe('requestAll', () => {
  it('sends one request, and holds and releases all locks together', async () => {
    const { request, handle, held, finish } = await acquireAll()
    expect(held.map(({ name, token, state }) => [name, token, state])).toEqual([
      ['a', 7, 'held'],
      ['b', 7, 'held'],
      ['c', 7, 'held'],
    ])
    finish('done')
    await quiet()
    expect(request.value).toBe('done')
    expect(held.map(({ state }) => state)).toEqual(['released', 'released', 'released'])
    expect(port.asked.map(({ call }) => call)).toEqual([{ type: 'release', handle }])
  })

  it('a name that was re-entered keeps its token', async () => {
    const { a, b, c } = await acquireAll({ tokens: [{ name: 'b', token: 3 }] })
    expect([a.token, b.token, c.token]).toEqual([7, 3, 7])
  })

  it('a lock can be released alone, and the others follow at the end', async () => {
    const { handle, a, b, c, finish } = await acquireAll()
    const releasing = outcome(b.release())
    expect([a.state, b.state, c.state]).toEqual(['held', 'released', 'held'])
    await quiet()
    await port.answer('release', null)
    expect(releasing.value).toBeUndefined()
    finish('done')
    await quiet()
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
  })

  it('a release names its lock while others are held', async () => {
    const { handle, a, b, c } = await acquireAll()
    for (const lock of [b, a, c]) void lock.release()
    await quiet()
    expect(port.calls('release')).toEqual([
      { type: 'release', handle, name: 'b' },
      { type: 'release', handle, name: 'a' },
      { type: 'release', handle },
    ])
  })

  it('rejects at once if one lock is lost, and holds the others until the callback settles', async () => {
    const { request, handle, a, b, c, finish } = await acquireAll()
    port.tell({ type: 'lost', handle, name: 'b', reason: 'expired' })
    await quiet()
    expect(request.value).toMatchObject({ name: 'LockLostError', reason: 'expired' })
    expect([a.state, b.state, c.state]).toEqual(['held', 'lost', 'held'])
    finish('late')
    await quiet()
    expect([a.state, c.state]).toEqual(['released', 'released'])
    expect(port.calls('release')).toHaveLength(1)
  })

  it('rejects with AbortError if one lock is stolen', async () => {
    const { request, handle } = await acquireAll()
    port.tell({ type: 'lost', handle, name: 'c', reason: 'stolen' })
    await quiet()
    expect(request.value).toMatchObject({ name: 'AbortError' })
  })

  it('leaving the room ends the upgrades of all locks and releases them with one command', async () => {
    const { handle, a, b } = await acquireAll()
    for (const lock of [a, b]) {
      await Promise.all([
        lock.downgrade(),
        quiet().then(() => port.settle('lock.downgrade', { type: 'lock.downgraded', token: 7 }, false)),
      ])
    }
    const upgrading = [outcome(a.upgrade()), outcome(b.upgrade())]
    await quiet()
    scope.leave()
    await quiet()
    expect(upgrading.map(({ value }) => value)).toEqual([expect.any(RoomLeftError), expect.any(RoomLeftError)])
    expect(port.calls('release')).toEqual([{ type: 'release', handle }])
  })

  it('a lock can be upgraded alone', async () => {
    const { handle, b, c } = await acquireAll()
    await Promise.all([
      b.downgrade(),
      quiet().then(() => port.settle('lock.downgrade', { type: 'lock.downgraded', token: 7 }, false)),
    ])
    const upgrading = outcome(b.upgrade())
    await quiet()
    expect(port.requests('lock.upgrade')).toMatchObject([{ of: handle, command: { name: 'b' } }])
    await port.settle('lock.upgrade', { type: 'lock.upgraded', token: 9, since: 2 }, false)
    expect([upgrading.value, b.token, c.token]).toEqual([undefined, 9, 7])
  })

  it('calls back with null if ifAvailable is set and not all locks are free', async () => {
    const request = outcome(manager.requestAll(['a', 'b'], { ifAvailable: true }, (held) => `got ${held}`))
    await quiet()
    await port.settle('lock.request', { type: 'lock.unavailable' }, false)
    expect([request.value, port.asked]).toEqual(['got null', []])
  })

  it('requests all locks again if one is lost before all are certain', async () => {
    const request = outcome(manager.requestAll(['a', 'b'], (held) => held.map(({ token }) => token)))
    await quiet()
    const first = asked()
    await port.settle('lock.request', { type: 'lock.granted', token: 7, since: 1 }, true)
    port.tell({ type: 'lost', handle: first, name: 'b', reason: 'revoked' })
    expect(port.calls('release')).toEqual([{ type: 'release', handle: first }])
    const second = asked()
    expect(second).not.toBe(first)
    hear()
    await port.settle('lock.request', { type: 'lock.granted', token: 9, since: 1 }, true)
    await quiet()
    expect(request.value).toEqual([9, 9])
  })

  it('leaving the room releases all locks', async () => {
    const { held } = await acquireAll()
    scope.leave()
    await quiet()
    expect([held.map(({ state }) => state), types()]).toEqual([['released', 'released', 'released'], ['release']])
  })

  it('the end of the host loses all locks', async () => {
    const { request, held } = await acquireAll()
    connection.detach()
    await quiet()
    expect(held.map(({ state }) => state)).toEqual(['lost', 'lost', 'lost'])
    expect(request.value).toMatchObject({ reason: 'left' })
  })

  it('a reset lists the locks that are still held', async () => {
    const { a } = await acquireAll()
    void a.release()
    let lost: readonly string[] = []
    connection.listen({
      reset: ({ locks }) => {
        lost = locks
      },
    })
    port.tell({
      type: 'reset',
      reset: { cause: 'merged', store: [], deleted: [], counters: [], complete: true },
      successor: { roomId: 'r', tokenFloor: 0, shared: null },
    })
    expect(lost).toEqual(['b', 'c'])
  })
})

describe('re-entrant handles', () => {
  it('share a token and are released one by one', async () => {
    const { lock: outer, handle: first } = await acquire({ owner: 'me' })
    const { lock: inner, handle: second } = await acquire({ owner: 'me' })
    expect([outer.token, inner.token]).toEqual([7, 7])
    void inner.release()
    expect([outer.state, inner.state]).toEqual(['held', 'released'])
    expect(port.calls('release')).toEqual([{ type: 'release', handle: second }])
    void outer.release()
    expect(port.calls('release').at(-1)).toEqual({ type: 'release', handle: first })
  })

  it('are released at the end of their block', async () => {
    let inner: Lock
    {
      await using held = (await acquire({ owner: 'me' })).lock
      inner = held
      queueMicrotask(() => void port.answer('release', null))
    }
    expect(inner.state).toBe('released')
  })
})

describe('[S4] the reason of a loss that the page learns later', () => {
  const lose = (handle: number, reason: 'expired' | 'stolen' = 'expired') => port.tell({ type: 'lost', handle, reason })
  const condition = (frozen: boolean) => connection.setCondition({ visible: true, phone: false, frozen })

  it('is `frozen` after a freeze, from the first line on', async () => {
    const { lock, handle } = await acquire()
    condition(true)
    clock.pass(20_000)
    condition(false)
    expect(lock.state).toBe('unsure')
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ reason: 'frozen' }))
    lose(handle)
    expect(lock.signal.reason).toMatchObject({ reason: 'frozen' })
  })

  it('is `frozen` after the computer slept, which one of the two clocks shows', async () => {
    const { lock, handle } = await acquire()
    clock.pass(100, 20_000)
    expect(() => lock.assertHeld()).toThrow(expect.objectContaining({ reason: 'frozen' }))
    lose(handle)
    expect(lock.signal.reason).toMatchObject({ reason: 'frozen' })
  })

  it('is `expired` if the lock outlived an earlier freeze', async () => {
    const { lock, handle } = await acquire()
    condition(true)
    clock.pass(5_000)
    condition(false)
    hear()
    expect(lock.state).toBe('held')
    clock.pass(10_000)
    lose(handle)
    expect(lock.signal.reason).toMatchObject({ reason: 'expired' })
  })

  it('is `stolen` if the lock was stolen during a freeze', async () => {
    const { lock, handle } = await acquire()
    condition(true)
    condition(false)
    lose(handle, 'stolen')
    expect(lock.signal.reason).toMatchObject({ reason: 'stolen' })
  })
})

describe('queries', () => {
  it('query lists only the options that were set', async () => {
    const plain: LockRecord = {
      ...{ name: 'a', mode: 'shared', peerId: 'bob', token: 7, since: 3, position: 0, attributes: null, handle: null },
      ...plainRecord,
    }
    const changes: Partial<LockRecord> = { owner: 'me', scope: 'tree', priority: 2, endsAt: 9, upgrading: true }
    const query = locks.query()
    await port.answer('lock.query', { held: [plain, { ...plain, ...changes, revoked: true }], pending: [] })
    const info = { name: 'a', mode: 'shared', clientId: 'bob', user: 'u', token: 7, since: 3, attributes: undefined }
    expect((await query).held).toStrictEqual([info, { ...info, ...changes, revoked: true }])
  })

  it('waitGraph lists which requests wait for which others', async () => {
    const graph = locks.waitGraph()
    const wait = { owner: null, kind: 'upgrade', names: ['a'], mode: 'exclusive', position: 1 } as const
    const behind = [{ owner: 'me', name: 'a', state: 'held' } as const]
    await port.answer('lock.waitGraph', {
      waits: [{ ...wait, peerId: 'bob', handle: 3, behind: behind.map((one) => ({ ...one, peerId: 'cid' })) }],
    })
    expect(await graph).toEqual({
      waits: [{ ...wait, clientId: 'bob', mine: true, behind: behind.map((one) => ({ ...one, clientId: 'cid' })) }],
    })
    scope.leave()
    await expect(locks.waitGraph()).rejects.toThrow(RoomLeftError)
  })
})
