import { describe, expect, it, vi } from 'vitest'
import { RoomQueue } from '../../src/client/queue.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { scopeOf } from '../simulation/users/user-tools.js'
import { isThorough } from '../thorough.js'
import { blockOf, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = 'docs/guide/queues.md'
const batch = blockOf(manual, 'drained()')
const ownLoop = blockOf(manual, 'for (;;)')
const urls = Array.from({ length: 20 }, (_, i) => `/${i}`)
const jobs = (tab: SimTab) => tab.page.room.queue('jobs/')
const forEver = (_url: string, signal: AbortSignal) =>
  new Promise((_, reject) => signal.addEventListener('abort', reject))

async function expectAllDone(story: RecipeStory, tab: SimTab): Promise<void> {
  const show = vi.fn()
  await story.run(tab, batch, { urls, show })
  expect(show).toHaveBeenCalledWith(expect.arrayContaining(urls.map((value) => expect.objectContaining({ value }))), [])
}

describe.each([
  ['work()', blockOf(manual, 'queue.work('), undefined],
  ['a loop of take()', ownLoop, expect.objectContaining({ name: 'RoomLeftError' })],
])('%s', (name, block, end) => {
  it.runIf(isThorough || block !== ownLoop)('finishes all tasks through an outage of 3 s', async () => {
    const { story, a, b, c } = await threeTabs(`outage ${name}`)
    const until = story.now + 3_000
    const analyse = (url: string) => (story.now < until ? Promise.reject(failure) : url)
    for (const tab of [a, b]) story.start(tab, block, { analyse })
    await expectAllDone(story, c)
    expect(story.logged).toContainEqual([expect.stringContaining('try 2'), failure])
  })

  it('uses no try for a reload, and stops its work at leave()', async () => {
    const { story, a, b, c } = await threeTabs(`leaving ${name}`)
    const key = await story.settle(jobs(c).push({ url: '/slow' }))
    story.start(a, block, { analyse: forEver })
    await story.pass(500)
    const analyse = vi.fn(forEver)
    const second = story.start(b, block, { analyse })
    await story.reload(a)
    await story.until(() => analyse.mock.calls.some(([url]) => url === '/slow'))
    const view = jobs(c).observe()
    await story.settle(view.loaded)
    expect(view.current.taken).toContainEqual({ key, peerId: story.peerOf(b), user: b.page.room.user, tries: 1 })
    await story.leave(b)
    await story.until(() => second.at !== null)
    expect(second.error).toEqual(end)
    // Simulated peers have `linger: 0`, so the proof of a death can overtake release and goodbye (L2).
    expect(await story.settle(jobs(a).take())).toMatchObject({ key, tries: expect.toBeOneOf([1, 2]) })
  })
})

it.runIf(isThorough)('a handle with five take() calls uses no try when it leaves and its peer lingers', async () => {
  const { story, a, b } = await threeTabs('five takes')
  const scope = scopeOf(a.page)
  const takes = [1, 2, 3, 4, 5].map(() => new RoomQueue(scope, 'jobs/').take())
  await story.settle(Promise.all([jobs(b).push(1), Promise.race(takes)]))
  scope.leave()
  expect(await story.settle(jobs(b).take())).toMatchObject({ tries: 1 })
})

it.runIf(isThorough)('five pages that crash together use one try', async () => {
  const story = new RecipeStory('five crashes')
  const [last, ...workers] = (await story.open(6)) as [SimTab, ...SimTab[]]
  for (const tab of workers) story.start(tab, ownLoop, { analyse: forEver })
  await story.settle(jobs(last).push({ url: '/slow' }))
  await story.pass(500)
  for (const tab of workers) tab.crash()
  expect(await story.settle(jobs(last).take(), 30_000)).toMatchObject({ tries: 2 })
})

it.runIf(isThorough)('a page that fails every task dead-letters none while a slow page works', async () => {
  const { story, a, b, c } = await threeTabs('broken page')
  story.start(a, ownLoop, { analyse: failing() })
  story.start(b, ownLoop, { analyse: (url: string) => b.page.thread.sleep(1_500).then(() => url) })
  await expectAllDone(story, c)
})

it('a page that fails every task dead-letters none between two tasks of a quick page', async () => {
  const { story, a, b, c } = await threeTabs('quick page')
  story.watch(jobs(b).work(() => b.page.thread.sleep(20)))
  story.watch(jobs(a).work(failing(), { concurrency: 4, tries: 2, delay: 100, onError: () => {} }))
  await story.pass(500)
  await story.settle(Promise.all(urls.map((url) => jobs(c).push(url))))
  expect(await story.settle(jobs(c).drained())).toEqual({ resting: [] })
})

it('a task is dead-lettered after exactly `tries` runs, and drained() names it', async () => {
  const { story, a, b } = await threeTabs('dead letter')
  const onError = vi.fn()
  story.watch(jobs(a).work(failing(), { concurrency: 5, tries: 7, delay: 10, onError }))
  const [key, { resting }] = await story.settle(Promise.all([jobs(b).push(1), jobs(b).drained()]))
  expect(resting).toEqual([key])
  expect(onError.mock.calls.map(([, task]) => task.tries)).toEqual([1, 2, 3, 4, 5, 6, 7])
})

it('work() keeps to its concurrency, and its signal lets running handlers finish', async () => {
  const { story, a, b } = await threeTabs('stopping')
  const waiting = story.start(b, batch, { urls })
  const stop = new AbortController()
  const working = jobs(a).work(() => a.page.thread.sleep(3_000), { concurrency: 3, signal: stop.signal })
  await story.pass(2_000)
  stop.abort()
  await story.settle(working)
  expect(await story.settle(a.page.room.store.entries('jobs/'))).toHaveLength(17)
  await story.leave(b)
  await expect(story.end(waiting)).rejects.toMatchObject({ name: 'RoomLeftError' })
})

it('release({ after }) holds a task back, also through a reload of all pages', async () => {
  const { story, a, b, c } = await threeTabs('after')
  await story.settle(jobs(a).push(1))
  const since = story.now
  await story.settle((await story.settle(jobs(a).take())).release({ after: 5_000 }))
  await story.reload(a, b, c)
  expect(await story.settle(jobs(b).take())).toMatchObject({ tries: 2 })
  expect(story.now - since).toBeGreaterThan(4_900)
})

it('a transaction stores a result and deletes its task together, whenever the page ends', async () => {
  const { story, a, b, c } = await threeTabs('exactly once')
  const block = blockOf(manual, 'squares/')
  const queue = c.page.room.queue('squares/').observe()
  for (const end of [() => story.reload(a), () => story.leave(a)]) {
    story.start(a, block)
    await story.until(() => queue.current.taken.length > 0)
    await end()
    await story.until(() => queue.current.taken.length === 0)
    expect(await story.settle(c.page.room.store.entries(''))).toHaveLength(3)
  }
  await story.run(b, block)
  const keys = (await story.settle(c.page.room.store.entries(''))).map(({ key }) => key)
  expect(keys).toEqual(['results/squares/1', 'squares/2', 'squares/3'])
})

it('keys move into a queue once, also through a reload and on two pages beside a worker', async () => {
  const { story, a, b, c } = await threeTabs('moving keys')
  const [block, { store }] = [blockOf(manual, 'taskKey'), c.page.room]
  const numbers = Array.from({ length: 12 }, (_, i) => 12 - i)
  await story.settle(Promise.all([store.set('jobsSettings', 0), ...numbers.map((n) => store.set(`jobs${n}`, n))]))
  const [queue, served] = [c.page.room.queue<number>('jobs'), [] as number[]]
  story.watch(queue.work(({ value }) => served.push(value)))
  story.start(a, block)
  await story.until(() => served.length > 0)
  await story.reload(a)
  expect(served.length).toBeLessThan(numbers.length)
  for (const started of [a, b].map((tab) => story.start(tab, block))) await story.end(started)
  await story.settle(queue.drained())
  expect(served).toEqual(numbers)
  expect(await story.settle(store.entries(''))).toMatchObject([{ key: 'jobsSettings' }])
})

itRunsEveryBlock(manual)
