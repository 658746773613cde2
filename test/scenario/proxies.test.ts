/** Values and handles inside the proxies of the real Immer and Vue. */
import { enableMapSet, produce } from 'immer'
// @ts-expect-error: what compiled components call has no types
import { proxy } from 'svelte/internal/client'
import { expect, it, onTestFinished } from 'vitest'
import { isProxy, reactive, readonly, ref } from 'vue'
import { Awareness } from 'y-protocols/awareness'
import { Doc } from 'yjs'
import { type Change, createFence } from '../../src/index.js'
import { join } from '../../src/node/index.js'
import { encodeValue } from '../../src/shared/value.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { ComityProvider } from '../../src/yjs/index.js'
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

type Wrap = <T extends object>(value: T) => T
const wraps: [string, Wrap][] = [
  ['ref', (value) => ref(value).value as never],
  ['readonly', (value) => readonly(reactive(value)) as never],
  ["Svelte's $state", proxy],
]

it.each(wraps)('`replaces` takes versions from %s', async (_name, wrap) => {
  const story = new Story('versions')
  const [{ page }] = (await story.open(1)) as [SimTab]
  const [title, other] = [page.room.variable('title'), page.room.variable('other')]
  await story.settle(title.set({ text: 'first' }))
  const replaces = wrap(title.versions)
  await story.settle(title.set({ text: 'second' }, { replaces }))
  expect(title.versions.map(({ value }) => value)).toEqual([{ text: 'second' }])
  await expect(other.set(1, { replaces })).rejects.toThrow("options.replaces[0]: expected one of the variable's")
  await expect(title.set(1, { replaces: [{}] as never })).rejects.toThrow('options.replaces[0]: expected one of')
})

// A Node peer passes its calls through `structuredClone`, which refuses a proxy, as `postMessage` does.
it.each(wraps)('each argument that is an object or a list may come from %s', async (_name, wrap) => {
  const options = { state: { name: 'Ann' }, timing: { heartbeat: 50 }, iceServers: [{ urls: ['stun:127.0.0.1'] }] }
  const room = await join('proxies', wrap({ ...options, create: true, signaling: [], limits: { voters: 3 } }))
  onTestFinished(() => room.leave())
  const { locks, store } = room
  const lock = await locks.acquire('doc', wrap({ attributes: { by: ['Ann'] }, signal: new AbortController().signal }))
  const fence = { name: lock.name, token: lock.token }
  await store.set('a', 1, wrap({ fence }))
  await store.set('b', [1], wrap({ fence: lock }))
  expect(await store.compareAndSet('b', wrap({ value: [1] }), 2)).toBe(true)
  const ops = { compare: [{ key: 'a', value: 1 }], then: [{ delete: 'a', fence }] }
  const { succeeded, revision } = await store.transact(wrap(ops))
  expect(succeeded).toBe(true)
  const changes = store.watch('', wrap({ from: revision }))
  await store.set('c', 3)
  const { value: change } = await changes.next()
  const resumed = store.watch('', wrap({ from: (change as Change).position }))
  await store.set('d', 4)
  expect((await resumed.next()).done).toBe(false)
  expect(await locks.requestAll(wrap(['x', 'y']), (held) => held.length)).toBe(2)
  expect(await room.pipeline('p', wrap(['one']), wrap({ parties: 1 })).wait()).toMatchObject({ stage: 'one' })
  const calendar = room.calendar('c/', wrap({ capacity: 1 }))
  const { key } = await calendar.book(wrap({ start: 0, end: 1, attributes: { by: 'Ann' } }))
  await calendar.move(key, wrap({ start: 1, end: 2 }))
  expect(await calendar.free(wrap({ from: 0, until: 2, duration: 1 }))).toEqual([{ start: 0, end: 1 }])
  await room.election('e').stand(wrap({ attributes: { by: 'Ann' } }))
  await room.intents.announce(wrap({ resource: 'r', action: 'a' }))
  await room.ballots.respond('k', () => wrap({ vote: 'accept' as const }))
  expect(await room.ballots.propose('k', wrap({ n: 1 }), wrap({ fence }))).toMatchObject({ outcome: 'accepted' })
  const sent = await wrap(room.channel('c')).send(wrap({ n: 1 }), wrap({ to: ['absent'] }))
  expect(sent.unknown).toEqual(['absent'])
  const list = room.variable('v', wrap({ initial: [0], conflict: { merge: (a: number[]) => a } }))
  await list.set(wrap([1]), wrap({ replaces: list.versions }))
  await room.dismiss(wrap(['none']))
  expect(await room.import(wrap(await room.export()), wrap({ overwrite: true }))).toBeDefined()
})

it("a provider takes an awareness from Vue's `reactive`, if it is of its document", async () => {
  const story = new Story('awareness')
  const [first, second] = (await story.open(2)) as [SimTab, SimTab]
  const doc = new Doc()
  const options = reactive({ awareness: new Awareness(doc) }) as { awareness: Awareness }
  const own = new ComityProvider(first.page.room, 'text', doc, options)
  const other = new ComityProvider(second.page.room, 'text', new Doc())
  onTestFinished(() => {
    for (const one of [own, other, options.awareness]) one.destroy()
  })
  options.awareness.setLocalState({ name: 'Ann' })
  await story.pass(2_000)
  expect(other.awareness.getStates().get(doc.clientID)).toEqual({ name: 'Ann' })
  expect(() => new ComityProvider(first.page.room, 'other', new Doc(), options)).toThrow('of this document')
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
