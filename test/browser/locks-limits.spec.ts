/** Locks and permits together in real browsers: refusals, wrong arguments and limits. */
import type { Lock } from '../../src/index.js'
import { test as base, expect, type Tab } from './kit.js'

const test = base.extend<{ tabs: readonly [Tab, Tab] }>({
  tabs: async ({ share }, use) => {
    const [a, b] = await (await share('one browser')).openAll(2)
    if (!a || !b) throw new Error('two tabs')
    await use([a, b])
  },
})

test('wrong arguments are told what they are, before anything is sent', async ({ tabs: [a] }) => {
  const { told, held, pending } = await a.page.evaluate(async () => {
    const { room, outcome } = window.kit
    // What a page without types may say.
    const untyped =
      (object: object, method: string) =>
      (...given: unknown[]) =>
        (Reflect.get(object, method) as (...given: unknown[]) => unknown).apply(object, given)
    const of =
      (object: object) =>
      (method: string, ...given: unknown[]) =>
      () =>
        untyped(object, method)(...given)
    const [locks, store, ofRoom] = [of(room.locks), of(room.store), of(room)]
    const [pool, counter] = [of(room.semaphore('s', { permits: 2 })), of(room.counter('c'))]
    const none = () => {}
    const { signal } = new AbortController()
    const names = Array.from({ length: 65 }, (_, i) => `n${i}`)
    const calls: Record<string, (() => unknown)[]> = {
      TypeError: [
        locks('request'),
        locks('request', 'a'),
        locks('request', Symbol('s'), none),
        locks('request', 'a', 5, none),
        locks('request', 'a', {}, {}),
        locks('request', 'a', { mode: 'write' }, none),
        locks('request', 'a', { signal: {} }, none),
        locks('request', 'a', { timeout: '5' }, none),
        locks('acquire', 'a', { owner: 5 }),
        locks('acquire', 'a', { owner: '\ud800' }),
        locks('acquire', 'a', { priority: 1n }),
        locks('acquire', 'a', { scope: 'prefix' }),
        locks('acquire', 'a', { attributes: none }),
        locks('acquire', 'a', { whenNoQuorum: 'hope' }),
        locks('requestAll', 'ab', none),
        locks('requestAll', [], none),
        locks('requestAll', ['a', 'a'], none),
        locks('revoke', 'a'),
        store('set', 5, 1),
        store('set', 'k', none),
        store('set', 'k', 1, { fence: { name: 'a' } }),
        store('transact', { then: [{ set: 'k', value: 1 }, { delete: 'k' }] }),
        ofRoom('semaphore', 's'),
        ofRoom('counter', 5),
        counter('add', 1n),
      ],
      RangeError: [
        locks('request', 'a', { timeout: -1 }, none),
        locks('request', 'a', { timeout: Number.NaN }, none),
        locks('acquire', 'a', { lease: 1 }),
        locks('acquire', 'a', { maxHold: 0 }),
        locks('acquire', 'a', { lease: 1_000, lockDelay: 2_000 }),
        locks('acquire', 'a', { priority: 1.5 }),
        locks('acquire', 'a', { priority: 1_001 }),
        locks('revoke', 'a', { grace: -1 }),
        ofRoom('semaphore', 's', { permits: 0 }),
        pool('acquire', 0),
        pool('acquire', 1.5),
        pool('acquire', 1, { timeout: -1 }),
        pool('resize', 0),
        counter('add', 0.5),
      ],
      NotSupportedError: [
        locks('request', '-a', none),
        locks('request', 'a', { signal, steal: true }, none),
        locks('request', 'a', { signal, ifAvailable: true }, none),
        locks('request', 'a', { mode: 'shared', steal: true }, none),
        locks('acquire', 'a', { ifAvailable: true, steal: true }),
      ],
      'LimitExceededError lockName 1024': [locks('request', 'a'.repeat(10_000), none)],
      'LimitExceededError owner 256': [locks('acquire', 'a', { owner: 'o'.repeat(257) })],
      'LimitExceededError lockNames 64': [locks('requestAll', names, none)],
      'LimitExceededError valueBytes 65536': [
        locks('acquire', 'a', { attributes: 'a'.repeat(2 ** 16) }),
        store('set', 'k', 'a'.repeat(2 ** 16)),
      ],
      'LimitExceededError permits 2': [pool('acquire', 3)],
      ok: [locks('request', 'a', null, none), locks('request', 5, none)],
    }
    const told: string[][] = []
    for (const [expected, all] of Object.entries(calls))
      for (const call of all) {
        const result = await outcome(call)
        const { limit, value } = (result.ok ? {} : result.details) as { limit?: string; value?: number }
        const error = result.ok ? 'ok' : [result.name, limit, value].filter((part) => part !== undefined).join(' ')
        told.push([expected, error])
      }
    return { told, ...(await room.locks.query()) }
  })
  expect(told.map(([, error]) => error)).toEqual(told.map(([expected]) => expected))
  expect([held, pending]).toEqual([[], []])
})

test('names are those of the platform: empty, odd, and with a lone surrogate', async ({ tabs: [a, b] }) => {
  const names = [
    '',
    ' ',
    '__proto__',
    'a/',
    '/',
    '\u0000',
    '\ufeffa',
    '\ud800',
    '\ud801',
    '\udc00\ud800',
    'é'.normalize('NFD'),
    'é'.normalize('NFC'),
  ]
  const seen = await a.page.evaluate(async (names) => {
    const { locks, store } = window.kit.room
    const all = []
    for (const name of names) all.push(await locks.acquire(name, { ifAvailable: true }))
    const isAll = all.every((lock, i) => lock?.name === names[i])
    const { held } = await locks.query()
    const isNamed = held.every(({ name }, i) => name === names[i])
    for (const lock of all) if (lock) await store.set(`of ${lock.name}`, lock.name, { fence: lock })
    return { isAll, isNamed, count: held.length }
  }, names)
  expect(seen).toEqual({ isAll: true, isNamed: true, count: names.length })
  for (const name of names)
    expect(await b.acquire(name, { ifAvailable: true })).toMatchObject({ ok: true, value: null })
})

test('a callback that never settles holds the lock; release() in it, a loss and leave() end that', async ({
  tabs: [a, b],
}) => {
  const seen = await a.page.evaluate(async () => {
    const { room, comity, outcome } = window.kit
    const { locks } = room
    const never = new Promise<void>(() => {})
    const hold = async (name: string, via = locks) => {
      let done: Promise<unknown> = never
      const lock = await new Promise<Lock | null>((resolve) => {
        const callback = (lock: Lock | null) => {
          resolve(lock)
          return never
        }
        done = outcome(() => via.request(name, callback))
      })
      if (!lock) throw new Error('a lock')
      return { lock, done }
    }
    const stolen = await hold('stolen')
    await locks.request('stolen', { steal: true }, () => {})
    const robbed = await stolen.done
    const afterLoss = [
      stolen.lock.state,
      await outcome(() => stolen.lock.release()),
      await outcome(() => stolen.lock.verify()),
      await outcome(() => stolen.lock.assertHeld()),
      await outcome(() => stolen.lock.upgrade()),
      stolen.lock.signal.reason.reason,
    ]
    const released = await hold('released')
    await Promise.all([released.lock.release(), released.lock.release()])
    const afterRelease = [
      released.lock.state,
      released.lock.signal.aborted,
      await outcome(() => released.lock.release()),
      await outcome(() => released.lock.verify()),
      await outcome(() => released.lock.assertHeld()),
      await outcome(() => released.lock.downgrade()),
    ]
    const handle = await comity.join(room.name)
    const left = await hold('left', handle.locks)
    await handle.leave()
    return { robbed, afterLoss, afterRelease, left: left.lock.state, held: (await locks.query()).held.length }
  })
  const lost = { ok: false, name: 'LockLostError', code: 'lock-lost', details: { reason: 'stolen' } }
  const invalid = { ok: false, name: 'InvalidStateError' }
  expect(seen).toMatchObject({
    robbed: { ok: false, name: 'AbortError' },
    afterLoss: ['lost', { ok: true }, lost, lost, lost, 'stolen'],
    afterRelease: ['released', false, { ok: true }, invalid, invalid, invalid],
    ...{ left: 'released', held: 0 },
  })
  expect(await b.acquire('released', { ifAvailable: true })).toMatchObject({ value: expect.any(Number) })
})
