import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 5_000
/** Long enough for every tab to count as settled (M4). */
const settling = 6_000

interface Room {
  readonly story: Story
  readonly voter: SimTab
  readonly other: SimTab
}

function votersOf(story: Story): readonly string[] {
  return story.sim.leader?.host.status.configuration.voters ?? []
}

async function twoTabs(seed: string): Promise<Room> {
  const story = new Story(seed, withLease(lease))
  const tabs = await story.open(2)
  await story.pass(settling)
  const voter = story.leaderOf(tabs)
  const other = tabs.find((tab) => tab !== voter)
  if (!other) throw new Error('two tabs')
  expect(votersOf(story)).toEqual([story.peerOf(voter)])
  return { story, voter, other }
}

/**
 * The other tab leads while the first one is frozen. The first one holds a lock, so it does not
 * leave. Both are there afterwards.
 */
async function goesOn({ story, voter, other }: Room, moment: number): Promise<void> {
  await story.acquire(voter, 'its own')
  voter.freezeAnnounced(60_000, moment)
  await story.until(() => story.sim.leader?.self.peerId === story.peerOf(other), 400, 'the other one leads')
  await story.settle(other.page.room.store.set('key', 'written meanwhile'), 400)
  expect(votersOf(story)).toEqual([story.peerOf(other)])
  await story.acquire(other, 'doc', { timeout: 2 * lease })
  await story.pass(60_000)
  expect((await story.settle(voter.page.room.store.get('key')))?.value).toBe('written meanwhile')
}

describe('[S4][M4][M2] two tabs of one browser, one of them a voter', () => {
  it.each(everyNth([1, 3, 10], 3))(
    'the voter is hidden and later frozen with %i ms of warning: the other one continues',
    async (moment) => {
      const room = await twoTabs(`hidden and frozen ${moment}`)
      room.voter.look(false)
      await room.story.until(() => votersOf(room.story).length === 2, 500, 'both vote')
      await room.story.pass(100)
      await goesOn(room, moment)
    },
  )

  it.each(everyNth([15, 20, 40], 3))(
    'the voter is frozen at once with %i ms of warning: it completes a change of voters in that time',
    async (moment) => {
      await goesOn(await twoTabs(`frozen at once ${moment}`), moment)
    },
  )

  it.runIf(isThorough)(
    'the voter is frozen when the other one has just opened: it hands over without waiting until that one has caught up',
    async () => {
      const story = new Story('frozen as soon as there are two', withLease(lease))
      const [voter] = await story.open(1)
      if (!voter) throw new Error('a tab')
      const other = story.sim.openTab(voter.browser)
      await story.until(() => other.page.room.status === 'ready', 1_000, 'two tabs')
      await goesOn({ story, voter, other }, 40)
    },
  )

  it.runIf(isThorough)(
    'on a phone with both tabs hidden, the frozen one leaves its vote to the other, which may be frozen next',
    async () => {
      const room = await twoTabs('both hidden on a phone')
      room.voter.browser.isPhone = true
      for (const tab of [room.voter, room.other]) tab.look(false)
      await room.story.pass(settling)
      await goesOn(room, 40)
    },
  )

  it('the voter is visible again: one vote is enough', async () => {
    const { story, voter } = await twoTabs('seen again')
    voter.look(false)
    await story.until(() => votersOf(story).length === 2, 500, 'both vote')
    voter.look(true)
    await story.until(() => votersOf(story).length === 1, 500, 'one votes')
    expect(votersOf(story)).toEqual([story.peerOf(voter)])
  })

  it('both vote, and each survives the death of the other (L2, L4)', async () => {
    for (const dies of ['voter', 'other'] as const) {
      const room = await twoTabs(`hidden, and the ${dies} dies`)
      const { story } = room
      room.voter.look(false)
      await story.until(() => votersOf(story).length === 2, 500, 'both vote')
      room[dies].crash()
      const survivor = dies === 'voter' ? room.other : room.voter
      await story.settle(survivor.page.room.store.set('key', 'kept'), 1_000)
    }
  })
})

describe('[L3][L4] a frozen page that holds no lock', () => {
  it('leaves as if it were closed and joins again later; when all tabs are frozen, the next tab has the data on the disk', async () => {
    const story = new Story('all frozen', withLease(600_000))
    const tabs = await story.open(3)
    const [first] = tabs
    if (!first) throw new Error('three tabs')
    await story.settle(first.page.room.store.set('key', 'agreed before'))
    for (const tab of tabs) tab.freezeAnnounced(60_000, 10)
    await story.pass(100)
    const next = story.sim.openTab(first.browser)
    await story.until(() => next.page.room.status === 'ready', 2_000, 'ready')
    expect((await story.settle(next.page.room.store.get('key')))?.value).toBe('agreed before')
    await story.settle(next.page.room.store.set('key', 'written meanwhile'))
    await story.pass(60_000)
    for (const tab of tabs)
      expect((await story.settle(tab.page.room.store.get('key')))?.value).toBe('written meanwhile')
  })

  it('stays while it holds a lock, and still has it after a short freeze', async () => {
    const story = new Story('holder frozen', withLease(lease))
    const [holder, other] = await story.open(2)
    if (!holder || !other) throw new Error('two tabs')
    const lock = await story.acquire(holder, 'doc')
    holder.freezeAnnounced(lease / 2, 10)
    await story.pass(lease / 2 + 1_000)
    expect(lock.state).toBe('held')
  })
})
