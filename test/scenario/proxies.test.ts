/** Values and handles inside the proxies of the real Immer and Vue. */
import { enableMapSet, produce } from 'immer'
import { expect, it } from 'vitest'
import { isProxy, reactive, readonly, ref } from 'vue'
import { createFence } from '../../src/index.js'
import { encodeValue } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from './story.js'

enableMapSet()
const sample = () => ({
  tags: new Set(['a']),
  rows: new Map([['x', { cells: new Set([{ at: new Date(5) }]), bytes: Uint8Array.of(1) }]]),
})

it("encodes the content of Vue's proxies", () => {
  for (const proxy of [reactive(sample()), readonly(reactive(sample())), ref(sample()).value])
    expect(encodeValue(proxy)).toEqual(encodeValue(sample()))
})

it('stores the content of a draft, which ends right after the call', async () => {
  const story = new Story('drafts')
  const [
    {
      page: { room },
    },
  ] = (await story.open(1)) as [SimTab]
  const calls: Promise<unknown>[] = []
  const next = produce(sample(), (draft) => {
    draft.tags.add('b')
    room.presence.update(draft)
    calls.push(
      room.store.set('set', draft),
      room.store.compareAndSet('swapped', { revision: 0 }, draft),
      room.store.transact({ then: [{ set: 'transacted', value: draft }] }),
      room.queue('jobs/').push(draft),
      room.variable('v').set(draft),
      room.locks.acquire('doc', { attributes: draft }),
    )
  })
  await story.settle(Promise.all(calls))
  const stored = (await story.settle(room.store.entries())).map(({ value }) => value)
  const { held } = await story.settle(room.locks.query())
  const others = [room.variable('v').current, room.presence.current.get(room.peerId), held[0]?.attributes]
  expect([...stored, ...others]).toEqual(Array(7).fill(next))
})

it('Vue puts no proxy around a handle', async () => {
  const story = new Story('handles')
  const [
    {
      page: { room },
    },
  ] = (await story.open(1)) as [SimTab]
  const { locks, store, presence, intents, ballots, members } = room
  const [semaphore, barrier] = [room.semaphore('s', { permits: 1 }), room.barrier('b', { parties: 1 })]
  const [election, queue] = [room.election('e'), room.queue('q/')]
  await story.settle(queue.push(1))
  const granted = await story.settle(
    Promise.all([
      locks.acquire('l'),
      semaphore.acquire(),
      barrier.join(),
      election.stand(),
      queue.take(),
      intents.announce({ resource: 'r', action: 'a' }),
      ballots.respond('k', () => ({ vote: 'accept' })),
    ]),
  )
  const handles = [
    room,
    locks,
    store,
    presence,
    intents,
    ballots,
    members,
    semaphore,
    barrier,
    election,
    queue,
    room.counter('c'),
    room.calendar('c/'),
    room.variable('v'),
    room.variables('v/'),
    locks.observe('l'),
    locks.watch()[Symbol.asyncIterator](),
    store.observeAll(''),
    store.watch(),
    createFence(),
    ...granted,
  ]
  const wrapped = handles.filter((handle) => isProxy(ref<unknown>(handle).value))
  expect(wrapped.map((handle) => handle.constructor.name)).toEqual([])
})

it("`subscribe` works without its object, as React's useSyncExternalStore calls it", async () => {
  const story = new Story('detached')
  const [{ page }] = (await story.open(1)) as [SimTab]
  const { members, presence, intents, unmerged, store, locks } = page.room
  const variables = [page.room.variable('v'), page.room.variables('v/')]
  const sources = [members, presence, intents, unmerged, store.observe('k'), locks.observe('l'), ...variables]
  const told = new Set<number>()
  for (const [i, { subscribe }] of sources.entries()) subscribe(() => told.add(i))
  await story.pass(500)
  expect(told.size).toBe(sources.length)
})
