import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 5_000
const abroad = { ...withLease(lease), registrar: true }

/** Long enough for every tab to count as settled (M4). */
const settling = 6_000

function votersOf(story: Story): readonly string[] {
  return story.sim.leader?.host.status.configuration.voters ?? []
}

/** The leaders, one after the other. */
function watchLeaders(story: Story): string[] {
  const seen: string[] = []
  const look = () => {
    const peerId = story.sim.leader?.self.peerId
    if (peerId !== undefined && seen.at(-1) !== peerId) seen.push(peerId)
    story.sim.world.after(20, 'look who leads', look)
  }
  look()
  return seen
}

const handedOver = (story: Story) => story.sim.world.coverage.counts.get('host handed leadership to a better peer') ?? 0
const elections = (story: Story) => story.sim.world.coverage.counts.get('message preVote') ?? 0

function leads(story: Story, tab: SimTab): boolean {
  return story.sim.leader?.self.peerId === story.peerOf(tab)
}

/** A tab other than that one leads. */
function isFollowed(story: Story, tab: SimTab): boolean {
  return story.sim.leader !== null && !leads(story, tab)
}

function onPhones(tabs: readonly SimTab[]): void {
  for (const tab of tabs) {
    tab.browser.isPhone = true
    tab.look(true)
  }
}

async function room(seed: string, ...tabsOfBrowsers: readonly number[]) {
  const story = new Story(seed, abroad)
  const tabs = await story.open(...tabsOfBrowsers)
  await story.pass(settling)
  const leader = story.leaderOf(tabs)
  return { story, tabs, leader, others: tabs.filter((tab) => tab !== leader) }
}

describe('[S4] a leader that holds a lock, when the browser announces that it will freeze the page', () => {
  it.each([
    ['one of three browsers', [1, 1, 1]],
    ['one of two browsers', [1, 1]],
    ['one of three tabs', [3]],
  ] as const)('hands over at once: %s', async (_title, tabsOfBrowsers) => {
    const { story, leader, others } = await room(`freeze ${_title}`, ...tabsOfBrowsers)
    await story.acquire(leader, 'its own')
    const before = story.sim.leader?.host.status.term ?? 0
    const asked = elections(story)
    // The shortest possible warning: only one message has to leave in this time.
    leader.freezeAnnounced(20_000, 1)
    await story.until(() => isFollowed(story, leader), 400, 'another leader')
    expect(story.sim.leader?.host.status.term).toBe(before + 1)
    expect(elections(story)).toBe(asked)
    expect(handedOver(story)).toBe(1)
    const [other] = others
    if (!other) throw new Error('another tab')
    await story.settle(other.page.room.store.set('key', 'written meanwhile'), 2 * lease)
    await story.pass(25_000)
    expect((await story.settle(leader.page.room.store.get('key')))?.value).toBe('written meanwhile')
  })

  it.each([
    ['just after a commit, which one follower may lack', false, 150],
    ['with an entry that no follower has acknowledged, so that an election is needed', true, 1_000],
  ])('is followed in time %s', async (_title, isWriting, within) => {
    const times: number[] = []
    for (let seed = 1; seed <= (isThorough ? 6 : 2); seed++) {
      const { story, leader } = await room(`busy freeze ${seed}`, 1, 1, 1)
      await story.acquire(leader, 'its own')
      if (isWriting) story.watch(leader.page.room.store.set('key', 1))
      const since = story.now
      leader.freezeAnnounced(20_000, 1)
      await story.until(() => isFollowed(story, leader))
      times.push(story.now - since)
    }
    expect(Math.max(...times)).toBeLessThan(within)
  })

  it('is unsure of its lock in its first line after the freeze, and certain again or without it only after a quorum has answered', async () => {
    for (const [ms, outcome] of [
      [2_000, 'held'],
      [20_000, 'lost'],
    ] as const) {
      const { story, leader } = await room(`frozen holder ${ms}`, 1, 1, 1)
      const lock = await story.acquire(leader, 'doc')
      await story.pass(1_000)
      expect(lock.state).toBe('held')
      const states: string[] = []
      leader.freezeAnnounced(ms, 10)
      await story.pass(5)
      expect(lock.state).toBe('unsure')
      await story.pass(ms)
      leader.page.thread.post(0, 'look', () => states.push(lock.state))
      await story.until(() => lock.state !== 'unsure', 5_000, 'certainty')
      states.push(lock.state)
      expect(states).toEqual(['unsure', outcome])
    }
  })
})

describe('[M4] a leader on a phone whose screen is switched off', () => {
  it('hands over at once, stops voting, and votes again after it has been visible for 5 s', async () => {
    const { story, tabs, leader } = await room('pocket', 1, 1, 1, 1)
    onPhones([leader])
    await story.pass(1_000)
    const away = story.now
    leader.look(false)
    await story.until(() => isFollowed(story, leader), 300, 'another leader')
    await story.until(() => !votersOf(story).includes(story.peerOf(leader)), 1_000, 'its seat given up')
    await story.until(() => votersOf(story).length === 3, 1_000, 'another voter')
    expect(votersOf(story)).not.toContain(story.peerOf(leader))
    await story.pass(3_000)
    const [, back] = tabs.filter((tab) => tab !== leader && votersOf(story).includes(story.peerOf(tab)))
    if (!back) throw new Error('a voter')
    leader.look(true)
    back.close()
    const backAt = story.now
    await story.until(() => votersOf(story).includes(story.peerOf(leader)), 10_000, 'its vote')
    expect(story.now - backAt).toBeGreaterThan(5_000)
    expect(story.now - away).toBeGreaterThan(8_000)
  })

  it('hands over to the other one of two, by the promised vote or beside it (M2), and the other one continues alone', async () => {
    const { story, tabs, leader, others } = await room('pair in a pocket', 1, 1)
    const [other] = others
    if (!other) throw new Error('two tabs')
    expect(votersOf(story)).toHaveLength(2)
    onPhones([leader])
    await story.pass(100)
    leader.look(false)
    await story.until(() => leads(story, other), 300, 'the other one')
    await story.until(() => votersOf(story).join() === story.peerOf(other), 2_000, 'one voter')
    leader.look(true)
    await story.pass(7_000)
    expect(votersOf(story)).toHaveLength(2)
    expect(story.leaderOf(tabs)).toBe(other)
  })

  it('hands over to a visible tab of the same phone, and neither tab needs the other one while that one is frozen', async () => {
    const { story, tabs, leader, others } = await room('two tabs of a phone', 2)
    const [other] = others
    if (!other) throw new Error('two tabs')
    onPhones(tabs)
    other.look(false)
    await story.pass(settling)
    expect(votersOf(story)).toEqual([story.peerOf(leader)])
    leader.look(false)
    other.look(true)
    await story.until(() => leads(story, other), 10_000, 'the tab that is seen')
    await story.until(() => votersOf(story).join() === story.peerOf(other), 2_000, 'it alone')
  })
})

describe('[M4] leadership is stable', () => {
  it('a hidden window hands over to a visible one after 10 s, and after a minute as the leader', async () => {
    const { story, leader, others } = await room('hidden', 1, 1, 1)
    const leaders = watchLeaders(story)
    leader.look(false)
    await story.pass(45_000)
    expect(leaders).toHaveLength(1)
    await story.until(() => isFollowed(story, leader), 20_000, 'another leader')
    // All are hidden and shown one after the other: the latest change is no reason to hand over.
    for (const tab of others) tab.look(false)
    await story.pass(75_000)
    expect(leaders).toHaveLength(2)
    expect(votersOf(story)).toHaveLength(3)
  })

  it.each([
    ['windows', false, 2],
    ['phones', true, 24],
  ] as const)('%s that change their visibility for two minutes move it seldom', async (what, isPhone, most) => {
    const { story, tabs } = await room(`flickering ${what}`, 1, 1, 1)
    if (isPhone) onPhones(tabs)
    const leaders = watchLeaders(story)
    const prng = story.sim.world.prng.fork('flicker')
    for (let t = 0; t < 120; t++) {
      for (const tab of tabs) if (prng.chance(0.3)) tab.look(!tab.isVisible)
      await story.pass(1_000)
    }
    expect(leaders.length - 1).toBeLessThanOrEqual(most)
    expect(handedOver(story)).toBeLessThanOrEqual(most)
  })

  it('windows that change their visibility faster than every 10 s do not move it', async () => {
    const { story, tabs, leader } = await room('fast flicker', 1, 1, 1)
    const leaders = watchLeaders(story)
    for (let t = 0; t < 40; t++) {
      leader.look(t % 2 === 0)
      await story.pass(3_000)
    }
    expect(leaders).toEqual([story.peerOf(leader)])
    expect(story.leaderOf(tabs)).toBe(leader)
  })

  it('a distant leader hands over to a near one, once', async () => {
    const { story, tabs, leader, others } = await room('far', 1, 1, 1)
    const leaders = watchLeaders(story)
    // An idle room measures no round trips (M6). A short lease keeps it awake.
    await story.acquire(leader, 'in use', { lease: 4_000 })
    for (const other of others) story.sim.ether.slowDown(story.peerOf(leader), story.peerOf(other), 40)
    await story.pass(90_000)
    expect(story.leaderOf(tabs)).not.toBe(leader)
    await story.pass(70_000)
    expect(leaders).toHaveLength(2)
    expect(handedOver(story)).toBe(1)
  })
})

describe('[M3] [M4] a peer that returns', () => {
  it('after its removal joins as a learner, without an election or a new term, and votes later', async () => {
    const { story, tabs, others } = await room('asleep', 1, 1, 1, 1)
    const sleeper = others.find((tab) => votersOf(story).includes(story.peerOf(tab)))
    if (!sleeper) throw new Error('a voter that follows')
    const { term } = story.sim.leader?.host.status ?? { term: 0 }
    sleeper.freeze(20_000)
    await story.until(() => !votersOf(story).includes(story.peerOf(sleeper)), 15_000, 'its seat given away')
    expect(votersOf(story)).toHaveLength(3)
    const members = () => story.sim.leader?.host.status.configuration.learners ?? []
    await story.until(() => members().includes(story.peerOf(sleeper)), 20_000, 'a learner')
    expect(story.sim.leader?.host.status.term).toBe(term)
    expect(sleeper.page.worker?.record?.host.status.term).toBe(term)
    const leaving = tabs.find((tab) => tab !== story.leaderOf(tabs) && votersOf(story).includes(story.peerOf(tab)))
    leaving?.close()
    await story.until(() => votersOf(story).includes(story.peerOf(sleeper)), 10_000, 'its vote')
  })

  it("with `role: 'learner'` never votes, whichever peers lead or leave", async () => {
    const { story, leader, others } = await room('guest', 1, 1, 1)
    const browser = story.sim.createBrowser()
    browser.isLearnerOnly = true
    const guest = story.sim.openTab(browser)
    await story.until(() => guest.page.room.status === 'ready', 10_000, 'the guest')
    const learners = () => story.sim.leader?.host.status.configuration.learners ?? []
    await story.pass(settling)
    expect(learners()).toEqual([story.peerOf(guest)])
    // The next leader was never asked to admit it.
    leader.close()
    await story.until(() => isFollowed(story, leader), 2_000, 'another leader')
    await story.pass(settling)
    expect(learners()).toEqual([story.peerOf(guest)])
    expect([...votersOf(story)].sort()).toEqual(others.map((tab) => story.peerOf(tab)).sort())
  })

  it('[M3] two of five voters that fall silent together are removed one lease apart', async () => {
    const { story, tabs, others } = await room('five', 1, 1, 1, 1, 1)
    await story.until(() => votersOf(story).length === 5, 20_000, 'five voters')
    const silent = others.slice(0, 2)
    const sizes: { readonly size: number; readonly at: number }[] = []
    const look = () => {
      const size = votersOf(story).length
      if (sizes.at(-1)?.size !== size) sizes.push({ size, at: story.now })
      story.sim.world.after(1, 'look at the voters', look)
    }
    look()
    for (const tab of silent)
      story.cutOff(
        tab,
        tabs.filter((other) => other !== tab),
      )
    await story.until(() => votersOf(story).length === 3, 4 * lease, 'three voters')
    await story.pass(5)
    expect(sizes.map(({ size }) => size)).toEqual([5, 4, 3])
    const [, first, second] = sizes
    expect((second?.at ?? 0) - (first?.at ?? 0)).toBeGreaterThanOrEqual(lease)
    story.heal()
  })
})
