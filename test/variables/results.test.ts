/** Ordinary code with variables, in simulated tabs, and the results that its writer expects. */
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it, vi } from 'vitest'
import { ref, watch } from 'vue'
import { RoomLeftError } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { RecipeStory, threeTabs } from '../recipes/harness.js'
import { isThorough } from '../thorough.js'

const valuesOf = ({ page }: SimTab, name: string) => page.room.variable(name).versions.map(({ value }) => value)

/** Two browsers in which `x` has the versions 'b' and 'a'. */
async function inConflict(seed: string): Promise<{ story: RecipeStory; a: SimTab; b: SimTab }> {
  const story = new RecipeStory(seed, { registrar: true })
  story.joinOptions = {}
  const [a, b] = (await story.open(1, 1)) as [SimTab, SimTab]
  await story.settle(a.page.room.variable('x').set('a'))
  await story.until(() => valuesOf(b, 'x').length === 1)
  await story.settle(b.page.room.variable('x').set('b', { replaces: [] }))
  await story.until(() => valuesOf(a, 'x').length === 2)
  return { story, a, b }
}

it('a write after a reload replaces the saved value that the page has not read', async () => {
  const { story, a, b } = await threeTabs('unread')
  const names = ['draft', 'title', 'item/1']
  await story.settle(Promise.all(names.map((name) => a.page.room.variable(name).set('old'))))
  await story.reload(a)
  const { room } = a.page
  await story.settle(room.variable('draft').delete())
  await story.settle(room.variable('title').set('new'))
  await story.settle(room.variables('item/').get('1').delete())
  b.page.room.variables('')
  await story.pass(1_000)
  for (const tab of [a, b]) expect(names.map((name) => valuesOf(tab, name))).toEqual([[], ['new'], []])
})

it("Vue's deep watchers that write back come to rest in each tab, and send nothing of their own", async () => {
  const { story, a, b } = await threeTabs('vue')
  await story.settle(a.page.room.variable('list').set(['tea']))
  await story.pass(100)
  let calls = 0
  const states = [a, b].map(({ page }) => {
    const list = ref(page.room.variable<string[]>('list', { initial: [] })).value
    const state = ref<string[]>([])
    list.subscribe((value) => {
      if (++calls < 50) state.value = value
    })
    watch(state, (value) => story.watch(list.set(value)), { deep: true })
    return state
  })
  await story.pass(1_000)
  states[0]?.value.push('milk')
  await story.pass(1_000)
  for (const { value } of states) expect(value).toEqual(['tea', 'milk'])
  expect(calls).toBe(4)
  expect([...b.page.room.variable('list').clock.values()]).toEqual([2])
})

it('an equal value settles a conflict, is acknowledged, and calls no subscriber', async () => {
  const { story, a, b } = await inConflict('equal')
  const [x, list] = [a.page.room.variable('x'), ref(a.page.room.variables('')).value]
  const [ofVariable, ofList] = [vi.fn(), vi.fn()]
  x.subscribe(ofVariable)
  await story.settle(x.set('b'))
  list.subscribe(ofList)
  await story.until(() => valuesOf(b, 'x').length === 1 && list.isLoaded)
  const saved = await story.settle(Promise.all([x.set('b', { acks: 1 }), x.set('b', { acks: 'all' })]))
  for (const one of saved) expect(one).toEqual({ version: x.versions[0]?.version, acked: [story.peerOf(b)] })
  expect([ofVariable.mock.calls.length, ofList.mock.calls.length]).toEqual([1, 1])
})

it('4,000 sets of a task are one call of each subscriber, with the whole step', async () => {
  const { story, a, b } = await threeTabs('batch')
  const items = a.page.room.variables<number>('item/')
  const sizes: number[] = []
  for (const { page } of [a, b]) page.room.variables('item/').subscribe(({ size }) => sizes.push(size))
  items.get('0').subscribe(() => sizes.push(items.current.size))
  await story.pass(100)
  await story.settle(Promise.all(Array.from({ length: 4_000 }, (_, i) => items.get(`${i}`).set(i))))
  await story.pass(1_000)
  expect(sizes).toEqual([0, 0, 0, 4_000, 4_000, 4_000])
})

it('`replaces` covers the successors of its versions, and no other version of the page', async () => {
  const { story, a } = await inConflict('replaces')
  const { room } = a.page
  for (const name of ['x', 'empty']) {
    const replaces = room.variable(name).versions.slice(0, 1)
    for (let i = 1; i <= 5; i++) await story.settle(room.variable(name).set('hello'.slice(0, i), { replaces }))
  }
  expect([valuesOf(a, 'x'), valuesOf(a, 'empty')]).toEqual([['hello', 'a'], ['hello']])
  await expect(room.variable('y').set(1, { replaces: room.variable('x').versions })).rejects.toThrow(TypeError)
})

it("a caller's mutation changes neither `initial`, a version nor the next reading", async () => {
  const { story, a } = await threeTabs('mutation')
  const initial: string[] = []
  const list = a.page.room.variable('list', { initial })
  initial.push('later')
  list.current.push('milk')
  await story.settle(list.set(list.current))
  list.current.push('unsaved')
  expect([list.versions[0]?.value, a.page.room.variable('list').current]).toEqual([['milk'], ['milk']])
  await story.settle(list.set(['milk']))
  expect(list.current).toEqual(['milk'])
  for (const _ of ['with a value', 'without one']) {
    list.current.push('unsaved')
    await story.settle(list.delete())
    expect(list.current).toEqual([])
  }
})

it('each call carries `current` when a subscriber corrects the value', async () => {
  const { story, a } = await threeTabs('correction')
  const [volume, list] = [a.page.room.variable('volume', { initial: 0 }), a.page.room.variables<number>('max/')]
  const told: unknown[] = []
  volume.subscribe((value) => value > 100 && volume.set(100))
  volume.subscribe((value) => told.push(value))
  list.subscribe((all) => all.get('a') === 150 && list.get('a').set(100))
  list.subscribe((all) => told.push(all.get('a') ?? 0))
  await story.pass(100)
  await story.settle(Promise.all([volume.set(150), list.get('a').set(150)]))
  expect(told).toEqual([0, 0, 100, 100])
})

it('each listener hears of a standing conflict once, whenever it is added', async () => {
  const { story, a } = await inConflict('listeners')
  const x = a.page.room.variable('x', { conflict: 'reject' })
  const told: unknown[] = []
  const removed = () => told.push('removed')
  x.addEventListener('rejected', removed)
  x.removeEventListener('rejected', removed)
  for (const name of ['first', 'second']) {
    x.addEventListener('conflict', () => told.push('once'), { once: true })
    x.addEventListener('rejected', ({ detail }) => told.push([name, detail.value]))
    await story.pass(10)
  }
  expect(told).toEqual(['once', ['first', 'a'], ['second', 'a']])
})

it('equal options give one object with one `loaded`, whose subscribers never get a placeholder', async () => {
  const { story, a, b } = await threeTabs('identity')
  await story.settle(b.page.room.variable('x').set([1], { acks: 'all' }))
  const { room } = a.page
  const merge = (one: number[]) => one
  const open = (initial: number[], by = merge) => room.variable('x', { initial, conflict: { merge: by } })
  const told = vi.fn()
  open([]).subscribe(told)
  expect([open([]), open([2]), open([], (one) => one)].map((one) => one === open([]))).toEqual([true, false, false])
  expect(room.variables('').loaded).toBe(room.variables('', { conflict: 'last-writer-wins' }).loaded)
  expect(room.variables('').get('x')).toBe(room.variable('x'))
  expect(open([]).isLoaded).toBe(false)
  await story.settle(open([]).loaded)
  expect([open([]).isLoaded, told.mock.calls]).toEqual([true, [[[1]]]])
})

it('`synced` needs no other peer, and `loaded` and `synced` reject after `leave()`', async () => {
  const story = new RecipeStory('alone')
  story.joinOptions = {}
  const [a] = (await story.open(1)) as [SimTab]
  const { room } = a.page
  const { synced } = room.variables('item/')
  await story.settle(synced)
  expect(room.variables('item/').synced).toBe(synced)
  const waiting = [room.variable('x').loaded, room.variable('x').synced]
  await story.leave(a)
  for (const one of [...waiting, room.variable('y').synced]) await expect(one).rejects.toThrow(RoomLeftError)
})

it.runIf(isThorough)('a watch ends once its subscribers are gone and the app cannot read it any more', async () => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const { story, a, b } = await threeTabs('watches')
  const { room } = a.page
  const names = ['dropped', 'item/dropped', 'item/held', 'read']
  const setAll = (value: number) =>
    story.settle(Promise.all(names.map((name) => b.page.room.variable(name).set(value, { acks: 'all' }))))
  const stops = [room.variable('dropped'), room.variables('item/'), room.variable('read')].map((one) =>
    one.subscribe(() => {}),
  )
  await setAll(1)
  const held = room.variable('item/held')
  while (stops.length > 0) stops.pop()?.()
  expect(room.variable('read').current).toBe(1)
  await story.pass(5_100)
  for (let round = 0; round < 5; round++) {
    await setImmediate()
    collect()
  }
  await setAll(2)
  expect(held.current).toBe(2)
  expect(names.map((name) => room.variable(name).current)).toEqual([undefined, undefined, 2, 2])
  await story.settle(Promise.all(names.map((name) => room.variable(name).loaded)))
  expect(names.map((name) => room.variable(name).current)).toEqual([2, 2, 2, 2])
})
