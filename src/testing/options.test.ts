/** A call uses each option that it gets, or refuses it. Only a lock warns instead, as Web Locks ignore unknown options. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { Room } from '../index.js'
import { createNetwork, type TestNetwork } from './index.js'

let network: TestNetwork
let warnings: string[]

beforeEach(() => {
  network = createNetwork()
  warnings = []
  vi.spyOn(console, 'warn').mockImplementation((text) => warnings.push(text))
})
afterEach(async () => {
  await network.close()
  vi.restoreAllMocks()
})

it('compareAndSet() writes nothing under a lost lock', async () => {
  const { store, locks } = await network.page().join('r')
  const fence = await locks.acquire('x')
  expect(await store.compareAndSet('k', { revision: 0 }, 1, { fence })).toBe(true)
  expect(await store.compareAndSet('k', { revision: 0 }, 2, { fence })).toBe(false)
  expect(await store.compareAndSet('k', { value: 2 }, 3, { fence })).toBe(false)
  await fence.release()
  await expect(store.compareAndSet('k', { value: 1 }, 4, { fence })).rejects.toMatchObject({ code: 'stale-fence' })
  expect((await store.get('k'))?.value).toBe(1)
})

it('compareAndSet() takes ephemeral and whenNoQuorum', async () => {
  const ann = await network.page('ann').join('r', { onWaiting() {} })
  await network.page('ben').join('r', { onWaiting() {} })
  await ann.store.compareAndSet('k', { revision: 0 }, 1, { ephemeral: true })
  expect(await ann.store.entries()).toMatchObject([{ key: 'k', ephemeral: true }])
  await network.settle()
  network.partition(['ann'], ['ben'])
  await network.advance(5_000)
  const refused = ann.store.compareAndSet('k', { value: 1 }, 2, { whenNoQuorum: 'reject' })
  await expect(refused).rejects.toMatchObject({ code: 'no-quorum' })
})

it('{ lock }, or a lock in the place of the options, is a TypeError that names fence, and nothing is written', async () => {
  const room = await network.page().join('r')
  const { store, locks } = room
  await store.set('k', 0)
  const lock = await locks.acquire('x')
  const [counter, calendar, queue] = [room.counter('n'), room.calendar('c/'), room.queue('q/')]
  const { key } = await calendar.book({ start: 0, end: 1 })
  const before = await store.entries()
  for (const options of [{ lock }, lock, { name: lock.name, token: lock.token }] as never[]) {
    const writes = [
      store.set('k', 1, options),
      store.update('k', () => 1, options),
      store.delete('k', options),
      store.compareAndSet('k', { value: 0 }, 1, options),
      store.transact({ then: [{ delete: 'k' }] }, options),
      queue.push(1, options),
      calendar.book({ start: 1, end: 2 }, options),
      calendar.move(key, { start: 1, end: 2 }, options),
      Reflect.apply(calendar.cancel, calendar, [key, options]),
      Reflect.apply(counter.add, counter, [1, options]),
      Reflect.apply(counter.compareAndSet, counter, [0, 1, options]),
      room.variable('v').set(1, options),
    ]
    const reason = expect.objectContaining({ name: 'TypeError', message: expect.stringContaining('fence') })
    expect(await Promise.allSettled(writes)).toEqual(writes.map(() => ({ status: 'rejected', reason })))
  }
  expect([await store.entries(), await counter.get(), room.variable('v').current]).toEqual([before, 0, undefined])
})

it('a write without options takes an event or an index as a further argument', async () => {
  const counter = (await network.page().join('r')).counter('n')
  for (const more of [new Event('click'), 0, [1]]) await Reflect.apply(counter.add, counter, [1, more])
  expect(await counter.get()).toBe(3)
})

const signal = undefined as never
const waits = { signal, whenNoQuorum: 'wait' } as const
const writes = { ephemeral: true, whenNoQuorum: 'wait' } as const
const reads = { consistency: 'local', whenNoQuorum: 'wait' } as const
const asks = { ...waits, ifAvailable: false, timeout: 9_000, lease: 9_000, owner: 'me', priority: 1 }
const ofLock = {
  ...asks,
  mode: 'shared',
  steal: false,
  maxHold: 9_000,
  lockDelay: 1,
  scope: 'tree',
  attributes: 1,
} as const
const ofBarrier = { parties: 1, threshold: 1, timeout: 9_000, count: 'users' } as const
const stands = { ...waits, score: 1, lease: 1_000, attributes: 1 }
const takes = { ...waits, lease: 9_000, tries: 1, delay: 1 }
const nothing = () => {}
/** Each call with the options that it has, and `more`. */
const calls: Record<string, (room: Room, more: object) => unknown> = {
  request: (room, more) => room.locks.request('x', { ...ofLock, ...more }, nothing),
  requestAll: (room, more) => room.locks.requestAll(['x'], { ...ofLock, ...more }, nothing),
  acquire: (room, more) => room.locks.acquire('x', { ...ofLock, ...more }),
  upgrade: (room, more) =>
    room.locks.request('x', { mode: 'shared' }, (lock) => lock.upgrade({ signal, timeout: 900, ...more })),
  revoke: (room, more) => room.locks.revoke('x', { grace: 1, whenNoQuorum: 'wait', ...more }),
  get: (room, more) => room.store.get('k', { ...reads, ...more }),
  entries: (room, more) => room.store.entries('k', { ...reads, ...more }),
  set: (room, more) => room.store.set('k', 1, { ...writes, ...more }),
  update: (room, more) => room.store.update('k', () => 1, { ...writes, signal, ...more }),
  compareAndSet: (room, more) => room.store.compareAndSet('k', { revision: 0 }, 1, { ...writes, ...more }),
  delete: (room, more) => room.store.delete('k', { whenNoQuorum: 'wait', ...more }),
  transact: (room, more) => room.store.transact({}, { whenNoQuorum: 'wait', ...more }),
  transaction: (room, more) => room.store.transact({ compare: [], else: [], ...more }),
  operation: (room, more) => room.store.transact({ else: [{ set: 'k', value: 1, ephemeral: true, ...more }] }),
  comparison: (room, more) => room.store.transact({ compare: [{ key: 'k', is: '>', revision: 1, ...more }] }),
  watch: (room, more) => room.store.watch('k', { from: 0, signal, ...more }),
  barrier: (room, more) => room.barrier('b', { ...ofBarrier, ...more }),
  wait: (room, more) => room.barrier('b', ofBarrier).wait({ ...waits, value: 1, ...more }),
  join: (room, more) => room.barrier('b', ofBarrier).join({ ...waits, lease: 9_000, ...more }),
  arrive: async (room, more) => (await room.barrier('b', ofBarrier).join()).arrive({ ...waits, value: 1, ...more }),
  semaphore: (room, more) => room.semaphore('s', { permits: 9, ...more }),
  permit: (room, more) => room.semaphore('s', { permits: 9 }).acquire(1, { ...asks, ...more }),
  election: (room, more) => room.election('e', { stability: 1, ...more }),
  stand: (room, more) => room.election('e').stand({ ...stands, ...more }),
  lead: (room, more) => room.election('e').lead(() => new Promise(nothing), { ...stands, onError: nothing, ...more }),
  push: (room, more) => room.queue('q/').push(1, { ...writes, ...more }),
  take: (room, more) => room.queue('q/').take({ ...takes, ...more }),
  work: (room, more) => room.queue('q/').work(nothing, { ...takes, concurrency: 2, onError: nothing, ...more }),
  drained: (room, more) => room.queue('q/').drained({ ...waits, ...more }),
  propose: (room, more) =>
    room.ballots.propose('k', 1, { ...waits, accept: 1, parties: 1, count: 'users', timeout: 9, ...more }),
  calendar: (room, more) => room.calendar('c/', { capacity: 9, ...more }),
  book: (room, more) => room.calendar('c/').book({ start: 0, end: 1 }, { ...waits, ...more }),
  list: (room, more) => room.calendar('c/').list({}, { ...reads, ...more }),
  add: (room, more) => Reflect.apply(room.counter('n').add, room.counter('n'), [1, more]),
  variable: (room, more) => room.variable('v', { initial: 1, ...more }),
  variables: (room, more) => room.variables('v/', more),
  send: (room, more) => room.channel('c').send(1, { to: [], signal, ...more }),
  listen: (room, more) => room.channel('c').listen(nothing, { signal, ...more }),
  export: (room, more) => room.export({ consistency: 'local', ...more }),
  import: async (room, more) => room.import(await room.export(), { overwrite: true, ...more }),
}

const ofLocks = ['request', 'requestAll', 'acquire', 'upgrade', 'revoke']

it.each(ofLocks)('%s warns once of a misspelt option, and of no other', async (name) => {
  const room = await network.page().join('r')
  for (const more of [{}, { [`${name}Typo`]: 1 }, { [`${name}Typo`]: 1 }]) {
    Promise.resolve(calls[name]?.(room, more)).catch(nothing)
    await network.advance(200)
  }
  expect(warnings).toEqual([expect.stringMatching(`ignores .*\\.${name}Typo`)])
})

it.each(Object.entries(calls).filter(([name]) => !ofLocks.includes(name)))(
  '%s refuses a misspelt option, and no other',
  async (_, call) => {
    const room = await network.page().join('r')
    const errors: unknown[] = []
    const attempt = async (more: object) => call(room, more)
    for (const more of [{ typo: 1 }, {}]) {
      attempt(more).catch((error) => errors.push(error))
      await network.advance(200)
    }
    expect(errors.filter((error) => error instanceof TypeError).map(String)).toEqual([
      expect.stringMatching(/\.typo: .* has no such option/),
    ])
  },
)

it('recover() refuses an unknown option', async () => {
  const room = await network.page().join('r')
  const misspelt = { acceptDataLoss: true, creates: true } as const
  await expect(room.recover(misspelt)).rejects.toThrow(/^options\.creates: recover\(\) has no such option/)
})
