import { afterEach, expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { blockOf, failing, failure, guideOptions, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const manual = 'docs/guide/ballots.md'
const twoPhases = blockOf(manual, "'schema'")
const voter = () => ({ prepare: vi.fn((value: number): unknown => value), commit: vi.fn(), discard: vi.fn() })

afterEach(() => void vi.unstubAllGlobals())

it('one voter is too few, and two accept a budget and reject a higher one, also after a reload', async () => {
  const story = Object.assign(new RecipeStory('budget'), { joinOptions: guideOptions })
  const [a, b, c] = (await story.open(1, 1, 1)) as [SimTab, SimTab, SimTab]
  const propose = (tab: typeof a) => story.run(tab, blockOf(manual, 'budget/'), {}, 'document.body.textContent')
  expect(await propose(a)).toContain('too few users')
  await propose(b)
  await story.reload(a)
  expect(await propose(a)).toBe('The budget is accepted. Votes: 2')
  expect(await story.settle(c.page.room.store.get('budget/may'))).toMatchObject({ value: 80 })
  expect(await story.settle(c.page.room.ballots.propose('budget/may', 101))).toMatchObject({ outcome: 'rejected' })
})

it('a prepared voter discards its draft when another fails, and commits after that one has reloaded', async () => {
  const reportError = vi.fn()
  vi.stubGlobal('reportError', reportError)
  const { story, a, b } = await threeTabs('two phases')
  const [first, second] = [voter(), voter()]
  await story.run(a, twoPhases, first)
  await story.run(b, twoPhases, { ...second, prepare: () => b.page.thread.sleep(200).then(failing()) })
  await story.until(() => first.discard.mock.calls.length === 1)
  expect(reportError.mock.calls).toEqual([[failure]])
  await story.reload(b)
  await story.run(b, twoPhases, second)
  await story.pass(500)
  expect([first.commit.mock.calls, second.commit.mock.calls]).toEqual([[[2], [2]], [[2]]])
})

it('a voter that leaves before the verdict neither commits nor discards, and says so', async () => {
  const { story, a, b } = await threeTabs('leaving voter')
  const first = voter()
  await story.run(a, twoPhases, first)
  const proposing = story.start(b, twoPhases, { ...voter(), prepare: () => b.page.thread.sleep(2_000) })
  await story.pass(1_000)
  await story.leave(a)
  await story.end(proposing)
  expect([first.prepare, first.commit, first.discard].map(({ mock }) => mock.calls.length)).toEqual([2, 1, 0])
  expect(story.logged).toMatchObject([['the change is still open', { name: 'RoomLeftError' }]])
})

itRunsEveryBlock(manual)
