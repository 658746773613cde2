/**
 * All pages close, one after the other, so the last one keeps the only vote. The first returns and
 * forks. The others follow the fork, which ends when the last one returns (N3).
 */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { allInOne, lineageOf, lineagesOf, ready, resetsOf, set, storeOf, visit } from './apart.js'
import { Story } from './story.js'

type Options = NonNullable<Parameters<typeof visit>[1]>

/** The longest merge, ms: a claim is repeated after a second, and the page then connects as a new peer. */
const mergesWithin = 2_000

async function forked(seed: string, size: number, options: Options) {
  const story = new Story(seed, { registrar: true, topology: true })
  const tabs: SimTab[] = []
  for (let i = 0; i < size; i++) tabs.push(await ready(story, visit(story, options)))
  const voters = size < 5 ? 3 : 5
  await story.until(() => story.sim.leader?.host.status.configuration.voters.length === voters, 60_000)
  // The voters have to be agreed on. A leader that closes while it adds one leaves the others without a majority.
  await set(story, tabs[0] as SimTab, 'before', 'begun')
  await story.pass(500)
  for (const tab of tabs) {
    // A write that the fork will lack lets the old history win.
    if (tab === tabs.at(-1)) await set(story, tab, 'before', 'written')
    tab.close()
    await story.pass(1_000)
  }
  const first = await ready(story, visit(story, options, tabs[0]))
  await set(story, first, first.name, 'written')
  expect(lineageOf(first)?.epoch).toBe(1)
  const others = tabs.slice(1, -1).map((tab) => visit(story, options, tab))
  return { story, first, others, lastReturns: () => visit(story, options, tabs.at(-1)) }
}

/** Writes as an app does that repeats a write whose outcome is unknown. */
function write(tab: SimTab): Promise<unknown> {
  const attempt = () => tab.page.room.store.set(tab.name, 'written')
  return attempt().catch((error) => (error.code === 'outcome-unknown' ? write(tab) : Promise.reject(error)))
}

/** The pages are ready in the old history within one merge, and it has the write of each. */
async function expectOneMerge(story: Story, tabs: readonly SimTab[], writes: readonly Promise<unknown>[]) {
  const isBack = (tab: SimTab) => lineageOf(tab)?.epoch === 0 && tab.page.room.status === 'ready'
  await story.until(() => tabs.every(isBack), mergesWithin, 'all pages in the old history')
  await story.settle(Promise.all(writes), mergesWithin)
  const keys = ['before', ...tabs.map(({ name }) => name)]
  expect(lineagesOf(tabs).size).toBe(1)
  expect(Object.keys(await storeOf(story, tabs[0] as SimTab)).sort()).toEqual(keys.sort())
  expect(tabs.flatMap(({ page }) => page.room.unmerged.current)).toEqual([])
}

describe.each([
  // A peer that looks for the others follows a fork at once, and any other peer after 2 s.
  ['with continueAfter', { partition: 'continue', continueAfter: 2_000 }, 0],
  ['without continueAfter', { partition: 'continue' }, 2_000],
] as const)('[N3] a fork ends for the history that it has left, %s', (name, options, followsAfter) => {
  const step = isThorough ? 25 : 200
  const instants = Array.from({ length: 800 / step }, (_, i) => [3 + (i % 3), followsAfter + i * step] as const)

  it.each(everyNth(instants, 2))(
    'of %i pages the last returns %i ms after the others: none waits longer',
    async (size, delay) => {
      const { story, first, others, lastReturns } = await forked(`${name} ${delay}`, size, options)
      const writes = others.map(write)
      await story.pass(delay)
      const last = lastReturns()
      await expectOneMerge(story, [first, ...others, last], [...writes, write(last)])
    },
  )

  it('a page that has played in the fork goes back to the history that it had left', async () => {
    const { story, first, others, lastReturns } = await forked(`${name} played`, 3, options)
    await allInOne(story, [first, ...others])
    await story.settle(Promise.all(others.map(write)))
    await story.pass(3_000)
    const last = lastReturns()
    await expectOneMerge(story, [first, ...others, last], [write(last)])
  })

  it('a page that is on its way to the fork does not wait for it', async () => {
    const { story, first, others, lastReturns } = await forked(`${name} on its way`, 3, options)
    const [second] = others as [SimTab]
    const [resets, written] = [resetsOf(second), write(second)]
    await story.until(() => lineageOf(second)?.epoch === 0)
    await story.until(() => lineageOf(second) === null)
    story.sim.ether.signaling = (a, b) => ![a.browser, b.browser].includes(second.browser.id)
    const last = lastReturns()
    await allInOne(story, [first, last])
    expect(lineageOf(second)).toBeNull()
    story.sim.ether.signaling = () => true
    await expectOneMerge(story, [first, second, last], [written, write(last)])
    expect(resets.flatMap(({ lost }) => lost.store)).toEqual([])
  })
})
