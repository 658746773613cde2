// @vitest-environment jsdom
import { createElement as h } from 'react'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { openRoom } from '../app/index.js'
import { serveGuests } from '../guests/index.js'
import { createSecret, editKey, type Room } from '../index.js'
import type { TestNetwork, TestPage } from '../testing/index.js'
import { createRepeatingNetwork } from '../testing/test-repeating.js'
import { RoomProvider, useBarrier, useEdit, useEntries, usePresence, useStore, useVariables } from './index.js'
import { eventually, render } from './test-render.js'

let network: TestNetwork
let page: TestPage
let own: Room
let other: Room

beforeEach(async () => {
  vi.spyOn(console, 'error')
  network = createRepeatingNetwork()
  page = network.page()
  other = await network.page().join('r', { user: 'Ann' })
  await network.page().join('r')
  own = await page.join('r', { user: 'Ben', onWaiting: () => {} })
  await network.settle()
})

afterEach(async () => {
  await network.close()
  expect(console.error).not.toHaveBeenCalled()
  vi.restoreAllMocks()
})

/** Renders a hook. `now` is its latest result. */
function mount<T>(use: () => T, room = own) {
  const results: T[] = []
  const Probe = () => void results.push(use())
  const node = () => h(RoomProvider, { room }, h(Probe))
  const view = render(node())
  const now = () => results.at(-1) as T
  const until = (part: object) => eventually(() => expect(now()).toMatchObject(part))
  return { results, now, until, again: () => view.show(node()), unmount: () => view.show(null) }
}

it('`useStore` and `useEntries` show a write in the next render, with one setter and one default', async () => {
  const hook = mount(() => {
    const [value, set, isLoaded] = useStore('count/a', { initial: { clicks: 0 } })
    return { value, set, isLoaded, all: useEntries('count/') }
  })
  const first = hook.now()
  expect(first).toMatchObject({ isLoaded: false, all: undefined })
  await hook.until({ isLoaded: true, all: new Map() })
  expect(hook.now().value).toBe(first.value)
  const writes = [
    first.set((now) => Object.assign(now, { clicks: 5 })),
    first.set(({ clicks }) => ({ clicks: clicks + 1 })),
  ]
  hook.again()
  expect(hook.now()).toEqual({
    value: { clicks: 6 },
    set: first.set,
    isLoaded: true,
    all: new Map([['count/a', { clicks: 6 }]]),
  })
  const [one, two] = await Promise.all(writes)
  expect(one?.revision).toBe(two?.revision)
  await other.store.delete('count/a')
  await hook.until({ value: { clicks: 0 } })
})

it('`useEdit` names the holder, keeps the draft, and edits again once the lock is free', async () => {
  const hook = mount(() => useEdit('title', { initial: '' }))
  await hook.until({ isLoaded: true, state: 'idle', holder: null })
  const { set, finish } = hook.now()
  const theirs = editKey<string>(other.store, 'title')
  theirs.update(() => 'of Ann')
  await eventually(() => expect(theirs.state).toBe('held'))
  set('of Ben')
  await hook.until({ value: 'of Ann', state: 'refused', holder: 'Ann', draft: 'of Ben' })
  set('ignored')
  hook.again()
  expect(hook.now()).toMatchObject({ value: 'of Ann', draft: 'of Ben', set, finish })
  await theirs.finish()
  await hook.until({ holder: null })
  set((text) => `${text} and Ben`)
  await hook.until({ state: 'held', holder: null, draft: 'of Ben' })
  expect(await finish()).toBe(true)
  await hook.until({ value: 'of Ann and Ben', state: 'finished', draft: undefined })
})

it('`useEdit` saves and frees its key at a change of key, at an unmount, and after it', async () => {
  let key = 'a'
  const hook = mount(() => useEdit(key, { initial: key }))
  const exclaim = () => hook.now().set((text) => `${text}!`)
  exclaim()
  key = 'b'
  hook.again()
  exclaim()
  hook.unmount()
  exclaim()
  await network.settle()
  expect((await other.store.entries()).map(({ value }) => value)).toEqual(['a!', 'b!!'])
  expect((await other.locks.query()).held).toEqual([])
})

it("`usePresence` has the other pages, and does not render for the page's own state", async () => {
  const hook = mount(() => usePresence<{ x: number }>())
  const renders = hook.results.length
  hook.now().update({ x: 1 })
  await eventually(() => expect(other.presence.current.get(own.peerId)).toEqual({ x: 1 }))
  expect(hook.results).toHaveLength(renders)
  other.presence.declare({ x: 2 })
  await hook.until({ others: new Map([[other.peerId, { x: 2 }]]) })
})

it.runIf(isThorough)('`useBarrier` waits without a time-out, and takes its place again after a sleep', async () => {
  const use = () => useBarrier<number>('vote', { parties: 2 })
  const [mine, theirs] = [mount(use), mount(use, other)]
  for (const hook of [mine, theirs]) await hook.until({ isDue: true, isLive: true })
  const { ready } = mine.now()
  void theirs.now().ready(3)
  await theirs.until({ isDue: false })
  page.freeze(40_000)
  await network.advance(35_000)
  await theirs.until({ parties: [{ user: 'Ann' }], error: null })
  await network.advance(6_000)
  await network.settle()
  await theirs.until({ parties: [{}, {}] })
  await mine.until({ isDue: true, ready })
  void ready(Symbol() as never)
  await mine.until({ error: expect.any(TypeError) })
  expect(Object.fromEntries((await ready(5)).values)).toEqual({ Ann: 3, Ben: 5 })
  await mine.until({ phase: 2, isDue: true, error: null })
})

it("`useBarrier` tells of its barrier's deletion, and takes a place in the new one", async () => {
  const use = () => useBarrier<number>('vote', { parties: 2 })
  const [mine, theirs] = [mount(use), mount(use, other)]
  for (const hook of [mine, theirs]) await hook.until({ isDue: true })
  void theirs.now().ready(3)
  await theirs.until({ isDue: false })
  const late = mount(use, await network.page().join('r', { user: 'Cy' }))
  await late.until({ parties: [{}, {}, { state: 'next' }] })
  await own.barrier('vote', { parties: 2 }).delete()
  await theirs.until({ error: { code: 'barrier-deleted' } })
  for (const hook of [mine, theirs, late]) await hook.until({ phase: 1, isDue: true, parties: [{}, {}, {}] })
})

it('a move by `useBarrier` outlasts its page in a room of `openRoom`', async () => {
  const secret = await createSecret('game')
  const pages = [network.page('ann'), network.page('ben')]
  const hooks = []
  for (const [i, one] of pages.entries()) {
    const installation = one.install()
    const room = await openRoom('game', { secret, user: `player ${i}`, bar: false })
    installation.dispose()
    const hook = mount(() => useBarrier<number>('vote', { parties: 2 }), room)
    await hook.until({ isDue: true })
    hooks.push(hook)
  }
  const [first, second] = hooks
  void first?.now().ready(3)
  await second?.until({ parties: expect.arrayContaining([expect.objectContaining({ state: 'arrived' })]) })
  pages[0]?.close()
  await network.advance(60_000)
  expect([...((await second?.now().ready(5))?.values.values() ?? [])]).toEqual([3, 5])
})

it('guests get no optimistic view', async () => {
  const room = await page.join('private', { secret: await createSecret('private') })
  const guests = serveGuests(room)
  expect(() => guests.share('one', room.store.observe('k', { optimistic: true }))).toThrow(/without `optimistic`/)
  expect(() => guests.share('all', room.store.observeAll('', { optimistic: true }))).toThrow(TypeError)
})

it.runIf(isThorough)('a loop of writes under useEntries fills no Map for each write', async () => {
  const { now, until } = mount(() => ({ size: useEntries('row/')?.size }))
  await until({ size: 0 })
  const set = vi.spyOn(Map.prototype, 'set')
  const writes = Array.from({ length: 200 }, (_, i) => own.store.set(`row/${i}`, i))
  const insertions = set.mock.calls.length
  set.mockRestore()
  expect(own.store.observeAll('row/', { optimistic: true }).current.size).toBe(200)
  await Promise.resolve()
  expect(now().size).toBe(200)
  await Promise.all(writes)
  expect(insertions / writes.length).toBeLessThan(20)
})

it('a spread view has `loaded` and `subscribe`', async () => {
  await other.store.set('k', 1)
  for (const view of [own.store.observe('k'), own.store.observeAll('k'), own.locks.observe('k')]) {
    const copy = { ...view }
    expect(copy).toMatchObject({ loaded: expect.any(Promise), subscribe: view.subscribe })
    await copy.loaded
    expect(view.isLoaded).toBe(true)
  }
})

it('`useVariables` follows a list, keeps it over renders with inline options, and changes its prefix', async () => {
  let prefix = 'tag/'
  await other.variable('tag/b').set([2])
  await network.settle()
  const conflict = () => ({ merge: (a: number[], b: number[]) => [...new Set([...a, ...b])].sort() })
  const hook = mount(() => useVariables<number[]>(prefix, { conflict: conflict() }))
  const shows = (items: object) => eventually(() => expect(hook.now()).toEqual(new Map(Object.entries(items))))
  expect(hook.now()).toBeUndefined()
  await shows({ b: [2] })
  const first = hook.now()
  hook.again()
  expect(hook.now()).toBe(first)
  await Promise.all([own.variable('tag/a').set([1]), other.variable('tag/a').set([3])])
  await shows({ a: [1, 3], b: [2] })
  expect([...(hook.now()?.keys() ?? [])]).toEqual(['a', 'b'])
  expect(hook.now()?.get('b')).toBe(first?.get('b'))
  await other.variable('tag/b').delete()
  await shows({ a: [1, 3] })
  prefix = 'empty/'
  hook.again()
  await shows({})
})
