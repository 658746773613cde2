import { describe, expect, it } from 'vitest'
import { defaultTiming } from '../../src/machine/settings.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { metricsOf, Story, withLease } from './story.js'

/** Runs of each scenario, each with other delays. */
const runs = isThorough ? 5 : 1

function termOf(story: Story): number {
  return story.sim.leader?.host.status.term ?? 0
}

/** Frames that each peer sends in a second over all its links. */
async function framesPerSecond(story: Story, tabs: readonly SimTab[], seconds: number): Promise<number[]> {
  const before = tabs.map((tab) => metricsOf(tab).framesSent)
  await story.pass(seconds * 1_000)
  return tabs.map((tab, i) => (metricsOf(tab).framesSent - (before[i] ?? 0)) / seconds)
}

function isLed(story: Story, tabs: readonly SimTab[]): boolean {
  return tabs.some((tab) => tab.page.peerId === story.sim.leader?.self.peerId)
}

async function idleRoom(name: string, ...tabsOfBrowsers: readonly number[]) {
  const story = new Story(name, { registrar: true })
  const tabs = await story.open(...tabsOfBrowsers)
  await story.pass(15_000)
  const leader = story.leaderOf(tabs)
  return { story, tabs, leader, others: tabs.filter((tab) => tab !== leader) }
}

describe('[M6] an idle room', () => {
  it.each(everyNth([[[1, 1]], [[1, 1, 1]], [[3]], [[2, 2, 1]]], 2, 1))(
    'of %j tabs sends about two frames a second for each peer, and elects no new leader for minutes',
    async (tabsOfBrowsers) => {
      const { story, tabs } = await idleRoom(`idle ${tabsOfBrowsers}`, ...tabsOfBrowsers)
      const term = termOf(story)
      // Two for heartbeats, and a comparison of variables every 10 s.
      for (const frames of await framesPerSecond(story, tabs, 180)) expect(frames).toBeLessThanOrEqual(2.15)
      expect(termOf(story)).toBe(term)
      expect(tabs.map((tab) => tab.page.room.status)).toEqual(tabs.map(() => 'ready'))
      const connected = tabs.map((tab) => tab.page.members.filter(({ connected }) => connected).length)
      expect(new Set(connected).size, 'all see as many as before').toBe(1)
    },
  )

  it.each([
    ['a lock', (story: Story, tab: SimTab) => story.acquire(tab, 'doc')],
    [
      'a lock for less than a heartbeat of it',
      (story: Story, tab: SimTab) => story.acquire(tab, 'doc', { lease: 500 }),
    ],
    ['a write', (story: Story, tab: SimTab) => story.settle(tab.page.room.store.set('key', 1))],
    ['a linearizable read', (story: Story, tab: SimTab) => story.settle(tab.page.room.store.get('key'))],
  ])('wakes at the first request: %s takes as long as in an awake room', async (title, ask) => {
    const took = async (asleep: boolean, byLeader: boolean) => {
      const { story, leader, others } = await idleRoom(`${title} ${byLeader}`, 1, 1, 1)
      const tab = byLeader ? leader : others[0]
      if (!tab) throw new Error('three tabs')
      if (!asleep) await story.settle(tab.page.room.store.set('other', 1))
      const askedAt = story.now
      await ask(story, tab)
      return story.now - askedAt
    }
    for (const byLeader of [false, true])
      expect(await took(true, byLeader)).toBeLessThan((await took(false, byLeader)) + 60)
  })

  it('[S8] grants locks that are certain at once', async () => {
    const { story, tabs } = await idleRoom('certain', 1, 1, 1)
    const term = termOf(story)
    for (const [i, tab] of [...tabs, ...tabs].entries()) {
      await story.pass(15_000 + i * 170)
      const lock = await story.acquire(tab, 'doc')
      expect(lock.state).toBe('held')
      await story.settle(lock.release())
    }
    expect(termOf(story), 'nobody was elected for it').toBe(term)
  })

  it.each([[[1, 1, 1]], [[1, 1, 1, 1, 1]], [[2, 2, 1]]])(
    'of %j tabs notices within 1.25 leases and a round that its leader has died, without any request',
    async (shape) => {
      const { story, leader, others } = await idleRoom(`silent death ${shape}`, ...shape)
      story.cutOff(leader, others)
      // Two and a half heartbeat intervals, and as much again for the spread of time-outs. Each
      // further peer adds half a second to the interval.
      const beat = Math.min(Math.max(1_000, others.length * 500), defaultTiming.lease / 4)
      await story.until(() => isLed(story, others), 5 * beat + 500, 'another leader')
    },
  )

  it.each([
    ['is cut off', [1, 1, 1], (story: Story, leader: SimTab, others: SimTab[]) => story.cutOff(leader, others)],
    ['is cut off', [1, 1, 1, 1, 1], (story: Story, leader: SimTab, others: SimTab[]) => story.cutOff(leader, others)],
    ['crashes', [1, 1, 1, 1, 1], (_: Story, leader: SimTab) => leader.crash()],
    ['crashes, which its browser knows', [2, 2, 1], (_: Story, leader: SimTab) => leader.crash()],
    ['freezes', [1, 1, 1, 1, 1], (_: Story, leader: SimTab) => leader.freeze(60_000)],
  ])('notices the death at a request as soon as an awake room would: the leader %s in %j', async (how, shape, end) => {
    for (let run = 0; run < runs; run++) {
      const { story, leader, others } = await idleRoom(`probe ${run}`, ...shape)
      const asking = others[run % others.length]
      if (!asking) throw new Error('three tabs')
      // Heartbeats have just arrived: without a request the others would wait for seconds.
      await story.pass(run * 300)
      end(story, leader, others)
      const askedAt = story.now
      await story.settle(asking.page.room.store.set('key', 1))
      // The requesting peer waits for one awake time-out, and the voters for another one. Then
      // comes an election round, or two if the vote is split.
      expect(story.now - askedAt, `run ${run}, ${how}`).toBeLessThan(900)
    }
  })

  it('notices the death as soon when the request comes from a new tab', async () => {
    for (let run = 0; run < runs; run++) {
      const { story, leader, others } = await idleRoom(`newcomer ${run}`, 1, 1, 1, 1, 1)
      leader.freeze(60_000)
      await story.pass(300)
      const newcomer = story.sim.openTab(story.sim.createBrowser())
      const met = () => (newcomer.page.worker?.record?.network.links.size ?? 0) >= others.length
      await story.until(met, 5_000, 'its links')
      await story.until(() => newcomer.page.room.status === 'ready', 1_500, `the room, run ${run}`)
    }
  })

  it("notices the death when one follower's channel to the leader closes, though the other followers hear nothing and there is no request", async () => {
    for (let run = 0; run < (isThorough ? 3 : 1); run++) {
      const { story, leader, others } = await idleRoom(`one knows ${run}`, 1, 1, 1, 1, 1)
      const knows = others[run]
      if (!knows) throw new Error('five tabs')
      await story.pass(run * 300)
      leader.freeze(60_000)
      for (const link of story.hostOf(knows).network.links)
        if (link.to.peerId === leader.page.peerId) link.hear('remote', 1)
      // Without that the other followers would wait for two and a half heartbeat intervals of 2 s.
      await story.until(() => isLed(story, others), 900, `another leader, run ${run}`)
    }
  })

  it('keeps a living leader that one follower cannot reach', async () => {
    const { story, leader, others } = await idleRoom('one way is cut', 1, 1, 1)
    const [other] = others
    if (!other) throw new Error('three tabs')
    const term = termOf(story)
    story.sim.ether.block(other.page.peerId, leader.page.peerId, false)
    const written = story.watch(other.page.room.store.set('key', 1))
    await story.pass(3_000)
    expect(written.at).toBeNull()
    expect(termOf(story)).toBe(term)
    story.heal()
    await story.until(() => written.at !== null)
    expect(termOf(story)).toBe(term)
  })

  // At least one of the other followers is asked, whichever would lead next.
  it.each([0, 3])(
    'keeps a living leader when it and a follower do not hear each other: the followers that are asked keep following it (%i)',
    async (which) => {
      const { story, leader, others } = await idleRoom('one is cut off', 1, 1, 1, 1, 1)
      const other = others[which]
      if (!other) throw new Error('five tabs')
      expect(metricsOf(leader).voters).toHaveLength(5)
      const term = termOf(story)
      // The others could elect a new leader before the old one can answer.
      for (const tab of others) story.sim.ether.slowDown(tab.page.peerId, leader.page.peerId, 40)
      story.cutOff(other, [leader])
      const written = story.watch(other.page.room.store.set('key', 1))
      await story.pass(3_000)
      expect(written.at).toBeNull()
      expect(termOf(story)).toBe(term)
      story.heal()
      await story.until(() => written.at !== null)
      expect(termOf(story)).toBe(term)
    },
  )

  it.each([
    ['is closed', (tab: SimTab) => tab.close()],
    ['crashes', (tab: SimTab) => tab.crash()],
  ])('learns at once that its leader %s', async (title, end) => {
    const { story, leader, others } = await idleRoom(`leader ${title}`, 3)
    const endedAt = story.now
    end(leader)
    await story.until(
      () => others.some((tab) => tab.page.peerId === story.sim.leader?.self.peerId),
      3_000,
      'another leader',
    )
    expect(story.now - endedAt).toBeLessThan(600)
  })

  it('wakes when a follower is silent, since the leader has to deal with that', async () => {
    const { story, tabs, leader, others } = await idleRoom('silent follower', 1, 1, 1, 1)
    const [frozen] = others
    if (!frozen) throw new Error('four tabs')
    expect(termOf(story)).toBeGreaterThan(0)
    frozen.freeze(60_000)
    await story.until(() => metricsOf(leader).voters.includes(frozen.page.peerId) === false, 30_000, 'its removal')
    expect(tabs.filter((tab) => tab !== frozen).every((tab) => tab.page.room.status === 'ready')).toBe(true)
  })

  it.each(everyNth([600, 1_000, 2_000, 3_000], 3))(
    'keeps sessions with a lease of %i ms, as does an awake room',
    async (lease) => {
      const story = new Story('short lease', { registrar: true, ...withLease(lease) })
      const tabs = await story.open(1, 1)
      const sessions = tabs.map((tab) => metricsOf(tab).session)
      for (const tab of tabs) {
        await story.settle(tab.page.room.store.set(tab.name, 1))
        await story.pass(15_000)
      }
      expect(tabs.map((tab) => metricsOf(tab).session)).toEqual(sessions)
    },
  )
})
