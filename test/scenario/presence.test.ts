import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { Story } from './story.js'

const abroad = { registrar: true }

/** The presence that the page of `viewer` sees, by the names of the tabs. */
function sight(tab: SimTab, tabs: readonly SimTab[]): Record<string, unknown> {
  const { current } = tab.page.room.presence
  return Object.fromEntries(
    tabs.flatMap((one) => (current.has(one.page.peerId) ? [[one.name, current.get(one.page.peerId)]] : [])),
  )
}

/**
 * Resolves when each of the viewers sees exactly these states. Returns the time that it took, ms.
 */
async function allSee(
  story: Story,
  viewers: readonly SimTab[],
  states: ReadonlyMap<SimTab, unknown>,
  tabs: readonly SimTab[],
  within = 2_000,
): Promise<number> {
  const since = story.now
  const expected = JSON.stringify(sorted([...states].map(([{ name }, state]) => [name, state])))
  await story.until(
    () => viewers.every((tab) => JSON.stringify(sorted(Object.entries(sight(tab, tabs)))) === expected),
    within,
    expected,
  )
  return story.now - since
}

function sorted(entries: readonly (readonly [string, unknown])[]): unknown {
  return [...entries].sort(([a], [b]) => (a < b ? -1 : 1))
}

function declareAll(tabs: readonly SimTab[], state: (i: number) => number): Map<SimTab, unknown> {
  for (const [i, tab] of tabs.entries()) tab.page.room.presence.declare(state(i))
  return new Map(tabs.map((tab, i) => [tab, state(i)]))
}

describe('presence', () => {
  it('works without a quorum, and shows that a crashed page is gone', async () => {
    const story = new Story('no quorum', abroad)
    const tabs = await story.open(1, 1, 1, 1, 1)
    const isVoting = () => story.hostOf(story.leaderOf(tabs)).host.status.configuration.voters.length === tabs.length
    await story.until(isVoting, 10_000, 'five voters')
    await allSee(
      story,
      tabs,
      declareAll(tabs, (i) => i),
      tabs,
    )
    const left = tabs.slice(0, 2)
    for (const tab of tabs.slice(2)) tab.crash()
    await story.until(() => left.every(({ page }) => page.room.status === 'no-quorum'), 20_000, 'no quorum')
    await allSee(
      story,
      left,
      declareAll(left, (i) => 10 + i),
      tabs,
      10_000,
    )
    expect(
      await allSee(
        story,
        left,
        declareAll(left, (i) => 20 + i),
        tabs,
      ),
    ).toBeLessThan(300)
  })

  it('of a page ends when it goes to the back/forward cache, and begins again when it returns', async () => {
    const story = new Story('cache', abroad)
    const tabs = await story.open(2, 1)
    const [aside, ...others] = tabs as [SimTab, SimTab, SimTab]
    const states = declareAll(tabs, (i) => i)
    await allSee(story, tabs, states, tabs)
    const { peerId } = aside.page
    aside.putAside()
    const isGone = () => others.every(({ page }) => !page.room.presence.current.has(peerId))
    await story.until(isGone, 500, 'gone at once')
    aside.comeBack()
    await allSee(story, tabs, states, tabs, 10_000)
  })

  it.runIf(isThorough)('wakes no idle room, and all members stay visible there', async () => {
    const story = new Story('idle', abroad)
    const tabs = await story.open(1, 1, 1, 1, 1, 1, 1, 1)
    const states = declareAll(tabs, (i) => i)
    await allSee(story, tabs, states, tabs)
    await story.pass(15_000)
    const [mover, viewer] = tabs as [SimTab, SimTab]
    let changes = 0
    for (const { page } of tabs) page.room.presence.subscribe(() => (changes += 1))
    await story.pass(60_000)
    expect(changes, 'Each subscription starts with the present map.').toBe(tabs.length)
    const framesOf = async () => (await story.settle(viewer.page.room.metrics())).framesSent
    const before = await framesOf()
    for (let i = 0; i < 20; i++) {
      mover.page.room.presence.declare(100 + i)
      await story.pass(500)
    }
    expect(viewer.page.room.presence.current.get(mover.page.peerId)).toBe(119)
    expect((await framesOf()) - before, 'frames in 10 s; an awake room sends hundreds').toBeLessThan(30)
  })
})
