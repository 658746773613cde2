/** A call uses each option that it gets, or warns of it. */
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

it('a lock in the place of the options gets one warning that names fence', async () => {
  const { store, locks } = await network.page().join('r')
  const lock = await locks.acquire('x')
  for (const options of [lock, lock, { lock }]) await store.set('k', 1, options as never)
  expect(warnings).toEqual([
    expect.stringMatching(/store\.set\(\).*\{ fence: lock \}/),
    expect.stringMatching(/store\.set\(\) ignores options\.lock.*fence/),
  ])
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

it.each(Object.entries(calls))('%s warns once of a misspelt option, and of no other', async (name, call) => {
  const room = await network.page().join('r')
  for (const more of [{}, { [`${name}Typo`]: 1 }, { [`${name}Typo`]: 1 }]) {
    Promise.resolve(call(room, more)).catch(nothing)
    await network.advance(200)
  }
  expect(warnings).toEqual([expect.stringMatching(`ignores .*\\.${name}Typo`)])
})
