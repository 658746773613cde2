import { expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { blockOf, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = 'docs/guide/elections.md'
const leading = blockOf(manual, 'hardwareConcurrency')

it('the first page hosts until it reloads, and then the next one', async () => {
  const { story, a, b } = await threeTabs('no scores')
  const block = blockOf(manual, 'Standing by')
  const [first, second] = [vi.fn(), vi.fn()]
  story.start(a, block, { show: first })
  await story.until(() => first.mock.calls.length > 1)
  story.start(b, block, { show: second })
  await story.pass(500)
  expect([first.mock.lastCall, second.mock.lastCall]).toEqual([['This page hosts'], ['Standing by']])
  await story.reload(a)
  await story.pass(500)
  expect([first.mock.lastCall, second.mock.lastCall]).toEqual([['Standing by'], ['This page hosts']])
})

it('one page hosts at a time, through a handover, a cut, a reload and leave()', async () => {
  const story = new RecipeStory('hosts', { registrar: true })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const hosts = new Set<SimTab>()
  let most = 0
  const start = (tab: SimTab, hardwareConcurrency: number) => {
    const host = (signal: AbortSignal) => {
      most = Math.max(most, hosts.add(tab).size)
      signal.addEventListener('abort', () => hosts.delete(tab))
    }
    return story.start(tab, leading, { host, navigator: { hardwareConcurrency } })
  }
  const hosted = (tab: SimTab) => story.until(() => hosts.has(tab), 20_000)
  start(a, 4)
  await hosted(a)
  start(b, 8)
  await hosted(b)
  story.cutOff(b, [a, c])
  await hosted(a)
  story.heal()
  await hosted(b)
  await story.reload(b)
  await hosted(a)
  const last = start(b, 8)
  await hosted(b)
  await story.leave(b)
  await story.end(last)
  await hosted(a)
  await story.pass(500)
  expect(most).toBe(1)
})

it('a page whose callback fails lets another lead, and stands again after growing pauses', async () => {
  const { story, a, b } = await threeTabs('failing host')
  const [host, other] = [vi.fn(failing(2)), vi.fn()]
  story.start(a, leading, { host, navigator: { hardwareConcurrency: 8 } })
  story.start(b, leading, { host: other, navigator: { hardwareConcurrency: 1 } })
  await story.pass(2_800)
  expect(host).toHaveBeenCalledTimes(2)
  expect(other.mock.lastCall?.[0].aborted).toBe(false)
  await story.pass(2_000)
  expect(host.mock.calls).toMatchObject([[{ aborted: true }], [{ aborted: true }], [{ aborted: false }]])
  expect(story.logged).toEqual([[failure], [failure]])
})

it('lead() stands again with the latest score, and its signal ends the leadership', async () => {
  const { story, a, b } = await threeTabs('rescoring')
  const [first, second, stop] = [vi.fn(), vi.fn(), new AbortController()]
  story.watch(a.page.room.election('host').lead(first, { score: 9 }))
  await story.pass(500)
  const led = b.page.room.election('host').lead(second, { score: 5, signal: stop.signal })
  await story.settle(a.page.room.election('host').rescore(1))
  await story.pass(2_000)
  expect(second.mock.calls).toMatchObject([[{ state: 'held' }]])
  stop.abort()
  expect(second.mock.lastCall?.[0].signal.aborted).toBe(true)
  await story.settle(led)
  await story.until(() => first.mock.calls.length === 2)
  await expect(a.page.room.election('host').lead(first, { score: Number.NaN })).rejects.toThrow(RangeError)
})

it('the next leader sees the last write of a handover, and follows a reload or leave()', async () => {
  const { story, a, b, c } = await threeTabs('progress')
  const block = blockOf(manual, "'coordinator'")
  await story.run(a, block, { progress: () => 7 })
  const next = story.start(b, block, { progress: () => 8 })
  await story.pass(500)
  await story.settle(c.page.room.election('coordinator').anoint(story.peerOf(b)))
  await story.end(next)
  await story.leave(b)
  await story.run(a, block, { progress: () => 9 })
  expect(await story.settle(c.page.room.store.get('progress'))).toMatchObject({ value: 7 })
  await story.reload(a)
  expect(await story.run(c, block, {}, 'leadership.state')).toBe('held')
})

itRunsEveryBlock(manual)
