import { expect, it, onTestFinished, vi } from 'vitest'
import type { WatchPosition } from '../../src/index.js'
import { planTrip } from '../../src/mailbox/test-trip.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import {
  blockOf,
  evaluate,
  failing,
  failure,
  guideOptions,
  guideRoom,
  itRunsEveryBlock,
  threeTabs,
  uncaughtErrors,
} from './harness.js'

const manual = ['docs/guide/store.md', 'docs/reference/store.md']
const block = (quote: string) => blockOf(manual, quote)

it('reads sorted entries after a reload, and rejects after leave()', async () => {
  const { story, a, b, c } = await threeTabs('reading')
  for (const n of [2, 1]) await story.settle(a.page.room.store.set(`doc/${n}`, n))
  await story.reload(a, b, c)
  const show = vi.fn()
  expect(await story.run(b, block('const stale'), { show }, '[found.value, stale.value]')).toEqual([1, 1])
  expect(show.mock.calls).toEqual([
    ['doc/1', 1],
    ['doc/2', 2],
  ])
  await story.leave(b)
  await expect(story.run(b, block('const stale'), { show })).rejects.toMatchObject({ code: 'room-left' })
})

it('pages that add to the score at once lose no point, and each shows the sum', async () => {
  const { story, a, b, c } = await threeTabs('score')
  const click = (tab: typeof a) => story.start<Element>(tab, block('Score:'), {}, 'await button.onclick(), button')
  const clicks = [a, b, c].map(click)
  for (const one of clicks) await story.end(one)
  await story.pass(500)
  for (const { value } of clicks) expect(value?.textContent).toBe('Score: 3')
  await story.reload(a)
  const button = await story.end(click(a))
  await story.pass(500)
  expect(button.textContent).toBe('Score: 4')
})

it('of two people who grab the box at once, one moves it, and the other is asked nothing', async () => {
  const { story, a, b } = await threeTabs('box')
  type Drag = { grab(): void; move(place: object): void; drop(): Promise<boolean> }
  const open = async (tab: typeof a) => {
    const show = vi.fn()
    return { show, ...(await story.run<Drag>(tab, block('editKey'), { show }, '{ grab, move, drop }')) }
  }
  const people = [await open(a), await open(b)]
  await story.settle(a.page.room.store.set('box', { x: 0, y: 0 }))
  await story.pass(500)
  for (const { grab } of people) grab()
  for (let x = 1; x <= 20; x++) {
    for (const [y, { move }] of people.entries()) move({ x, y })
    await story.pass(16)
  }
  const saved = await story.settle(Promise.all(people.map(({ drop }) => drop())))
  await story.pass(500)
  expect([...saved].sort()).toEqual([false, true])
  for (const { show } of people) expect(show).toHaveBeenLastCalledWith({ x: 20, y: saved.indexOf(true) })
  for (const { page } of [a, b]) expect(page.room.unmerged.current).toEqual([])
})

it('of an offline and an online person, only one buys the last item', async () => {
  const { network, enter, done } = await planTrip()
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  const buy = ({ room }: typeof ann) => evaluate(block('function buy'), { room }, 'await buy()')
  await ann.set('stock', 1)
  await ann.saved()
  network.goOffline('ann')
  await network.advance(5_000)
  const offline = buy(ann)
  expect(await done(buy(ben))).toBe(true)
  await ben.saved()
  network.goOnline('ann')
  expect([await done(offline), await ann.store(), ann.room.unmerged.current]).toEqual([false, { stock: 0 }, []])
})

it('each write takes effect, and the seat is taken once', async () => {
  const { story, a, b } = await threeTabs('writing')
  const values: unknown[] = []
  story.watch(
    (async () => {
      for await (const { value } of b.page.room.store.watch()) values.push(value)
    })(),
  )
  await story.run(a, block('seat/1'), { next: 'first' })
  await story.reload(a)
  await story.run(a, block('seat/1'), { next: 'second' })
  await story.pass(500)
  const plans = { title: 'Plans', tags: new Set(['new']) }
  expect(values).toEqual([plans, 'first', 'Ann', undefined, plans, 'second', undefined])
})

it('the fenced write is stored, but not after the lock was stolen', async () => {
  const { story, a, b } = await threeTabs('fenced')
  await story.run(a, block('await edit()'), { edit: async () => 'in time' })
  const edit = () => b.page.room.locks.acquire('doc/1', { steal: true }).then(() => 'too late')
  await expect(story.run(a, block('await edit()'), { edit })).rejects.toMatchObject({ name: 'AbortError' })
  await story.pass(500)
  expect(await story.settle(b.page.room.store.get('doc/1'))).toMatchObject({ value: 'in time' })
})

it.each(['reload', 'leave'] as const)('the ephemeral key ends with a %s', async (ending) => {
  const { story, a, b } = await threeTabs('ephemeral')
  await story.run(a, block('here/ann'), {})
  expect(await story.settle(b.page.room.store.entries())).toMatchObject([{ key: 'here/ann', ephemeral: true }])
  await story[ending](a)
  await story.pass(500)
  expect(await story.settle(b.page.room.store.entries())).toEqual([])
})

it('an ephemeral key comes back after each sleep of its page, and ends with leave()', async () => {
  const network = createRepeatingNetwork()
  onTestFinished(network.close)
  const other = await network.page().join(guideRoom, guideOptions)
  const page = network.page()
  const room = await page.join(guideRoom, { ...guideOptions, role: 'learner' })
  const online = other.store.observe('online/ann')
  const seen: unknown[] = []
  online.subscribe((found) => seen.push(Boolean(found)))
  await online.loaded
  const loop = evaluate(block('online/ann'), { room })
  await vi.waitUntil(() => online.current, 60_000)
  for (const ms of [30_000, 15_000]) {
    page.freeze(ms)
    await network.advance(ms + 5_000)
  }
  await Promise.all([room.leave(), loop, network.advance(3_000)])
  expect(seen).toEqual([false, true, false, true, false, true, false])
})

it('the transfer loses no deposit that came after its reads', async () => {
  const { story, a, b } = await threeTabs('transfer')
  const { store } = b.page.room
  const start = { 'account/ann': 10, 'account/bob': 10, state: 'open', offer: true, audit: true }
  await story.settle(store.transact({ then: Object.entries(start).map(([set, value]) => ({ set, value })) }))
  const read = async () => {
    const [ann, bob] = await story.settle(store.entries('account/'))
    return { ann, bob }
  }
  const before = await read()
  await story.settle(store.set('account/bob', 110))
  expect(await story.run(a, block('transact'), before, 'succeeded')).toBe(false)
  expect(story.logged).toMatchObject([
    ['account/ann', { value: 10 }],
    ['account/bob', { value: 110 }],
  ])
  expect(await story.run(a, block('transact'), await read(), 'succeeded')).toBe(true)
  await story.reload(a)
  expect(await story.run(a, block('transact'), await read(), 'succeeded')).toBe(false)
  expect(await read()).toMatchObject({ ann: { value: 5 }, bob: { value: 115 } })
})

it('the watch mirrors old and new keys through a reload and a failed save, and ends with leave()', async () => {
  const { story, a, b } = await threeTabs('watching')
  const { store } = a.page.room
  let saved: { documents: object; position?: WatchPosition } = { documents: {} }
  const keep = (documents: Map<string, unknown>, position: WatchPosition) => {
    saved = { documents: Object.fromEntries(documents), position }
  }
  const start = (save: typeof keep) =>
    story.start(b, block('savedPosition'), {
      documents: new Map(Object.entries(saved.documents)),
      savedPosition: saved.position,
      save,
    })
  await story.settle(Promise.all([store.set('doc/1', 1), store.set('doc/2', 2)]))
  start(keep)
  await story.pass(500)
  expect(saved.documents).toEqual({ 'doc/1': 1, 'doc/2': 2 })
  await story.reload(b)
  await story.settle(store.transact({ then: [{ delete: 'doc/1' }, { set: 'doc/3', value: 3 }] }))
  await expect(story.end(start(failing()))).rejects.toBe(failure)
  const started = start(keep)
  await story.pass(500)
  await story.leave(b)
  await story.end(started)
  expect(saved.documents).toEqual({ 'doc/2': 2, 'doc/3': 3 })
})

it('shows stored keys first after a reload, goes on after a failing view, and shows nothing after leave()', async () => {
  const { story, a, b } = await threeTabs('showing')
  const { store } = a.page.room
  await story.settle(Promise.all([store.set('title', 'Minutes'), store.set('doc/2', '')]))
  b.reload()
  const [showTitle, showList, errors] = [vi.fn(), vi.fn(failing(1)), uncaughtErrors()]
  await story.run(b, block('showList'), { showTitle, showList })
  await story.settle(b.page.room.ready)
  await story.settle(store.set('doc/1', ''))
  await story.pass(500)
  await story.leave(b)
  await story.settle(store.set('title', 'Later'))
  expect(showTitle.mock.calls).toEqual([['Minutes']])
  expect(showList.mock.calls).toEqual([[['doc/2']], [['doc/1', 'doc/2']]])
  expect(errors).toEqual([failure])
})

itRunsEveryBlock(manual)
