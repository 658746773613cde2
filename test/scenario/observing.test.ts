/** What a user interface sees through `observe()`, `members` and `presence`. */
import { expect, it, vi } from 'vitest'
import { memberLister } from '../../src/client/members.js'
import type { Observable } from '../../src/index.js'
import { encodeValue } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { Story, withLease } from './story.js'

async function open(seed: string, snapshotEvery?: number) {
  const story = new Story(seed, { ...withLease(30_000, snapshotEvery), registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  return { story, a, b, c }
}

function record<T>(source: Observable<T>): T[] {
  const seen: T[] = []
  source.subscribe((value) => seen.push(value))
  return seen
}

it('never shows a held lock as free or a stored key as absent, also while the page joins', async () => {
  const { story, a, b, c } = await open('first value')
  await story.acquire(a, 'doc')
  await story.settle(a.page.room.store.set('k', 1))
  await story.pass(500)
  c.reload()
  const views = [b, c, story.sim.openTab(story.sim.createBrowser())].map(({ page: { room } }) => {
    expect(room.locks.observe('doc').isLoaded).toBe(false)
    return [record(room.locks.observe('doc')), record(room.store.observe('k')), record(room.store.observe('none'))]
  })
  await story.pass(5_000)
  for (const view of views) expect(view).toMatchObject([[{ holder: a.page.peerId }], [{ value: 1 }], [undefined]])
})

it('loads from the own copy without a quorum, also after a reload', async () => {
  const { story, a, b, c } = await open('own copy')
  await story.settle(a.page.room.store.set('k', 1))
  b.crash()
  c.crash()
  await story.until(() => a.page.room.status === 'no-quorum')
  const before = a.page.room.store.observe('k')
  await story.settle(before.loaded)
  expect(before.current?.value).toBe(1)
  a.reload()
  const key = a.page.room.store.observe('k')
  await story.settle(key.loaded)
  expect([key.current?.value, a.page.room.status]).toEqual([1, 'joining'])
  const absent = a.page.room.store.observe('none')
  await story.pass(500)
  expect(absent.isLoaded).toBe(false)
  await story.settle(absent.loaded)
})

it.runIf(isThorough)('ends a watch 5 s after its last subscriber, unless `current` is read without one', async () => {
  const { story, a } = await open('linger')
  const { store } = a.page.room
  const notify = vi.spyOn(a.page.connection, 'notify')
  const ended = () => notify.mock.calls.filter(([{ type }]) => type === 'unwatch').length
  const [dropped, polled] = [store.observe('dropped'), store.observe('polled')]
  const { loaded } = dropped
  await story.settle(loaded)
  // React reads before it subscribes.
  expect(dropped.current).toBeUndefined()
  for (const source of [dropped, polled]) source.subscribe(() => {})()
  expect(polled.current).toBeUndefined()
  await story.pass(4_900)
  expect(ended()).toBe(0)
  await story.pass(200)
  expect(ended()).toBe(1)
  await story.settle(Promise.all([store.set('dropped', 1), store.set('polled', 1)]))
  await story.pass(100)
  expect(polled.current?.value).toBe(1)
  const fresh = store.observe('dropped')
  expect(await story.settle(fresh.loaded.then(() => fresh.current?.value))).toBe(1)
  const seen = record(dropped)
  await story.pass(100)
  expect(seen).toMatchObject([{ value: 1 }])
  expect(dropped.loaded).toBe(loaded)
})

it('observeAll shows whole transactions, and keeps unchanged entries across a snapshot and a new worker', async () => {
  const { story, a, b, c } = await open('all', 20)
  const { store } = a.page.room
  await story.settle(Promise.all([store.set('d/kept', {}), store.set('d/old', 1), store.set('other', -1)]))
  await story.pass(500)
  const seen = record(c.page.room.store.observeAll('d/'))
  await story.pass(100)
  await story.settle(store.transact({ then: [{ delete: 'd/old' }, { set: 'd/a', value: 1 }] }))
  await story.pass(500)
  story.cutOff(c, [a, b])
  await story.pass(9_000)
  await story.settle(store.delete('d/a'))
  for (let i = 0; i < 100; i++) await story.settle(store.set('other', i))
  story.heal()
  await story.until(() => seen.length === 3, 30_000)
  c.putAside()
  c.comeBack()
  await story.pass(5_000)
  expect(seen.map((all) => [...all.keys()])).toEqual([['d/kept', 'd/old'], ['d/a', 'd/kept'], ['d/kept']])
  expect(new Set(seen.map((all) => all.get('d/kept'))).size).toBe(1)
})

it('observeAll gives a sorted Map for each change, and leaves the earlier ones as they were', async () => {
  const { story, a } = await open('sorted')
  const { store } = a.page.room
  const seen = record(store.observeAll(''))
  const expected: unknown[] = []
  for (const [i, key] of [...'mazbm9Z😀\uffffzab'].entries()) {
    await story.settle(store.transact({ then: [{ set: key, value: i }, { delete: i % 4 === 0 ? 'a' : 'none' }] }))
    expected.push((await story.settle(store.entries())).map(({ key, value, revision }) => [key, { value, revision }]))
  }
  expect(seen.slice(-expected.length).map((all) => [...structuredClone(all)])).toEqual(expected)
})

it.runIf(isThorough)('keeps `missing`, `settings`, members and their states while they are unchanged', async () => {
  const { story, a } = await open('same objects')
  const { room } = a.page
  const { missing, settings } = room
  await story.pass(2_000)
  expect(room.missing).toBe(missing)
  expect(room.settings).toBe(settings)
  const list = memberLister()
  const members = (rtt: number, name: string) =>
    list(
      a.page.members.map((one, i) => ({ ...one, rtt: i && rtt, state: encodeValue({ name }) })),
      room.peerId,
    )
  const first = members(1, 'Ann')
  expect(members(1, 'Ann')).toBe(first)
  const slower = members(2, 'Ann')
  expect(slower[0]).toBe(first[0])
  expect(slower[1]?.rtt).toBe(2)
  expect(slower[1]?.state).toBe(first[1]?.state)
  expect(members(2, 'Bob')[0]?.state).toEqual({ name: 'Bob' })
})

it('presence.update merges one level, and an equal state calls no subscriber', async () => {
  const { story, a, b } = await open('update')
  const { presence } = a.page.room
  presence.update({ name: 'Ann', at: { x: 1 } })
  presence.update({ at: { y: 2 } })
  await story.pass(500)
  const views = [record(presence), record(b.page.room.presence)]
  presence.subscribe(() => presence.update({ name: 'Ann' }))
  await story.pass(500)
  for (const seen of views) expect(seen).toEqual([new Map([[a.page.peerId, { name: 'Ann', at: { y: 2 } }]])])
  expect(() => presence.update([1])).toThrow('part: expected a plain object, got Array')
  b.page.room.presence.declare('typing')
  expect(() => b.page.room.presence.update({})).toThrow('the declared state: expected a plain object')
})

it('an exception in a turn fails the room as `internal`, with its stack, and rejects `loaded`', async () => {
  const { story, a } = await open('bug')
  const bug = new RangeError('a bug')
  // The simulator would end the run at such an exception.
  vi.spyOn(story.sim.world, 'convict').mockImplementation(() => {})
  const { loaded } = a.page.room.store.observe('k')
  story.hostOf(a).host.call({ type: 'metrics' }, ({ ok }) => {
    if (ok) throw bug
  })
  await expect(story.settle(loaded)).rejects.toMatchObject({ code: 'internal' })
  expect(a.page.room.error?.cause).toMatchObject({ name: 'RangeError', message: 'a bug', stack: bug.stack })
})
