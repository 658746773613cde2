import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isFull, isThorough } from '../thorough.js'
import { Story } from './story.js'

/** The time between two instants of a sweep, ms. CI takes a few of them. */
const step = isFull ? 10 : isThorough ? 50 : 260
const hour = 3_600_000

async function room(seed: string, browsers: number): Promise<{ story: Story; tabs: SimTab[] }> {
  const story = new Story(seed, { registrar: true })
  const tabs = await story.open(...Array<number>(browsers).fill(1))
  const voters = browsers === 4 ? 3 : browsers
  await story.until(() => votersOf(story).length === voters, 10_000, `${voters} voters`)
  return { story, tabs }
}

function votersOf(story: Story): string[] {
  return [...(story.sim.leader?.host.status.configuration.voters ?? [])].sort()
}

function idsOf(tabs: readonly SimTab[]): string[] {
  return tabs.map(({ page }) => page.peerId).sort()
}

function setRoles(story: Story, tabs: readonly SimTab[], role: 'voter' | 'learner'): Promise<string[]> {
  return story.settle(Promise.all(tabs.map(({ page }) => page.room.setRole(role))), 11_000)
}

/** Each laptop sleeps at the very moment at which its page hears that its vote is gone. */
async function watchAndSleep(story: Story, spectators: readonly SimTab[]): Promise<void> {
  const watch = async (tab: SimTab): Promise<void> => {
    expect(await tab.page.room.setRole('learner')).toBe('learner')
    tab.freeze(hour)
  }
  await story.settle(Promise.all(spectators.map(watch)))
}

/** Within 3 s, which is far less than the lease after which a leader would remove a silent voter. */
async function expectToGoOn(story: Story, players: readonly SimTab[]): Promise<void> {
  await story.settle(Promise.all(players.map(({ name, page }) => page.room.store.set(name, story.now))), 3_000)
}

/** All ways to choose two of five. */
const pairs = [0, 1, 2, 3].flatMap((a) => [1, 2, 3, 4].filter((b) => b > a).map((b) => [a, b] as const))

describe('[M4] two players and three spectators', () => {
  it('the players wait while spectators with a vote sleep', async () => {
    const { story, tabs } = await room('all vote', 5)
    for (const tab of tabs.slice(2)) tab.freeze(hour)
    await story.pass(60_000)
    expect(tabs.slice(0, 2).map(({ page }) => page.room.status)).toEqual(['no-quorum', 'no-quorum'])
  })

  it.each(everyNth(pairs, 5))(
    'peers %i and %i play on while the others sleep, and a spectator takes a seat',
    async (a, b) => {
      const { story, tabs } = await room(`players ${a} ${b}`, 5)
      const players = tabs.filter((_, i) => i === a || i === b)
      const spectators = tabs.filter((tab) => !players.includes(tab))
      await watchAndSleep(story, spectators)
      await expectToGoOn(story, players)
      await story.pass(60_000)
      await expectToGoOn(story, players)
      expect(votersOf(story)).toEqual(idsOf(players))

      for (const tab of spectators) tab.wake()
      await story.until(() => tabs.every(({ page }) => page.room.status === 'ready' && page.members.length === 5))
      await story.pass(10_000)
      expect(votersOf(story)).toEqual(idsOf(players))
      const seated = spectators.slice(0, 1)
      expect(await setRoles(story, seated, 'voter')).toEqual(['voter'])
      expect(votersOf(story)).toEqual(idsOf([...players, ...seated]))
    },
  )

  it('the call may come at each instant of the join of another browser', async () => {
    for (let at = 0; at <= 400; at += step) {
      const { story, tabs } = await room(`join of another ${at}`, 5)
      const newcomer = story.sim.openTab(story.sim.createBrowser())
      await story.pass(at)
      await watchAndSleep(story, tabs.slice(0, 3))
      await expectToGoOn(story, [...tabs.slice(3), newcomer])
    }
  })

  it.each(everyNth([1, 2], 2))('the call may come at each instant of the own join to %i players', async (count) => {
    for (let at = 0; at <= 600; at += step) {
      const { story, tabs } = await room(`own join ${count} ${at}`, count)
      const spectators = [0, 1, 2].map(() => story.sim.openTab(story.sim.createBrowser()))
      await story.pass(at)
      await watchAndSleep(story, spectators)
      await expectToGoOn(story, tabs)
      await story.pass(1_000)
      expect(votersOf(story), `at ${at} ms`).toEqual(idsOf(tabs))
    }
  })

  it('the call may come at each instant after the leader has closed', async () => {
    for (let at = 0; at <= 300; at += step) {
      const { story, tabs } = await room(`election ${at}`, 5)
      const leader = story.leaderOf(tabs)
      const others = tabs.filter((tab) => tab !== leader)
      leader.close()
      await story.pass(at)
      await watchAndSleep(story, others.slice(0, 2))
      await expectToGoOn(story, others.slice(2))
    }
  })
})

describe('[M4] setRole', () => {
  it('tells the only member at once that it still votes, and the next peer takes over', async () => {
    const { story, tabs } = await room('only member', 1)
    const asked = story.now
    expect(await setRoles(story, tabs, 'learner')).toEqual(['voter'])
    expect(story.now - asked).toBeLessThan(100)
    const next = await story.open(1)
    expect(votersOf(story)).toEqual(idsOf(next))
    expect(tabs[0]?.page.room.members.current.find(({ self }) => self)?.role).toBe('learner')
  })

  it.each(isThorough ? [2, 3, 5] : [2, 3])(
    'leaves one voter if all %i ask, and leadership stays with it',
    async (count) => {
      const { story, tabs } = await room(`all ask ${count}`, count)
      const roles = await setRoles(story, tabs, 'learner')
      const last = tabs.filter((_, i) => roles[i] === 'voter')
      expect(last).toHaveLength(1)
      const term = story.sim.leader?.host.status.term
      await story.pass(60_000)
      expect([votersOf(story), story.sim.leader?.host.status.term]).toEqual([idsOf(last), term])

      const seated = tabs.filter((tab) => !last.includes(tab)).slice(0, 1)
      expect(await setRoles(story, seated, 'voter')).toEqual(['voter'])
      await story.until(() => votersOf(story).join() === idsOf(seated).join())
    },
  )

  it('tells a fourth browser after 10 s that it is not chosen, and it votes when a seat is free', async () => {
    const { story, tabs } = await room('not chosen', 4)
    const fourth = tabs.filter(({ page }) => !votersOf(story).includes(page.peerId))
    expect(await setRoles(story, fourth, 'voter')).toEqual(['learner'])
    expect(await setRoles(story, tabs.slice(0, 1), 'learner')).toEqual(['learner'])
    await story.until(() => votersOf(story).join() === idsOf(tabs.slice(1)).join())
  })

  it('rejects without a quorum, and the choice takes effect when the quorum is back', async () => {
    const { story, tabs } = await room('no quorum', 3)
    const [alone, ...others] = tabs as [SimTab, ...SimTab[]]
    story.cutOff(alone, others)
    // The first call is made before the page knows that the quorum is lost.
    for (let call = 0; call < 2; call++)
      await expect(setRoles(story, [alone], 'learner')).rejects.toMatchObject({ name: 'NoQuorumError' })
    story.heal()
    await story.until(() => votersOf(story).join() === idsOf(others).join())
  })

  it('rejects after 10 s in a page that finds no room', async () => {
    const story = new Story('no room', { registrar: true })
    const browser = story.sim.createBrowser()
    browser.joinOptions = { create: false }
    await expect(setRoles(story, [story.sim.openTab(browser)], 'learner')).rejects.toMatchObject({ code: 'no-quorum' })
  })

  it('follows the last of several calls, and answers each', async () => {
    const { story, tabs } = await room('back and forth', 3)
    const { room: handle } = (tabs[1] as SimTab).page
    const calls = (['learner', 'voter', 'learner'] as const).map((role) => handle.setRole(role))
    const [first, , last] = await story.settle(Promise.all(calls), 2_000)
    expect([first, last]).toEqual(['learner', 'learner'])
    expect(votersOf(story)).not.toContain(handle.peerId)
  })

  it.each([0, 1])('holds after the back/forward cache, with the call at each instant of life %i', async (life) => {
    for (let at = 0; at <= 200; at += step) {
      const { story, tabs } = await room(`lives ${life} ${at}`, 3)
      const spectator = tabs[2] as SimTab
      const ask = async (): Promise<void> => {
        await story.pass(at)
        story.watch(spectator.page.room.setRole('learner'))
      }
      if (life === 0) await ask()
      spectator.putAside()
      await story.pass(2_000)
      spectator.comeBack()
      if (life === 1) await ask()
      await story.pass(8_000)
      expect(spectator.page.room.status).toBe('ready')
      expect(votersOf(story), `at ${at} ms`).toEqual(idsOf(tabs.slice(0, 2)))
    }
  })

  it('holds if it is called after the worker has started, and before the page can reach its host', async () => {
    const { story, tabs } = await room('starting host', 1)
    const spectator = story.sim.openTab(story.sim.createBrowser())
    await story.until(() => spectator.page.peerId !== '')
    expect(spectator.page.connection.attached).toBe(false)
    expect(await setRoles(story, [spectator], 'learner')).toEqual(['learner'])
    await story.pass(8_000)
    expect(votersOf(story)).toEqual(idsOf(tabs))
  })

  it('holds after a merge', async () => {
    const { story, tabs } = await room('merge', 3)
    const [spectator, ...players] = tabs as [SimTab, ...SimTab[]]
    await setRoles(story, [spectator], 'learner')
    const before = spectator.page.peerId
    story.cutOff(spectator, players)
    await story.until(() => spectator.page.room.status === 'no-quorum')
    await story.pass(15_000)
    await story.settle(spectator.page.room.recover({ acceptDataLoss: true }), 20_000)
    story.heal()
    await story.until(() => spectator.page.peerId !== before && spectator.page.room.status === 'ready', 60_000)
    await story.pass(10_000)
    expect(votersOf(story)).toEqual(idsOf(players))
  })
})
