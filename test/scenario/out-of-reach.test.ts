/**
 * Two rooms of one name whose leaders never connect: only a follower of one of them is linked with
 * the other room (N2).
 */
import { describe, expect, it } from 'vitest'
import type { Station } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { allInOne, get, lease, lineageOf, lineagesOf, resetsOf, set } from './apart.js'
import { Story, withLease } from './story.js'

type Founder = 'the first browser' | 'the second browser'

/**
 * Browser A has one tab. Browser B has two: the first one leads there and never connects to A. The
 * second one connects to A once `meet` is called. Both rooms have agreed on a write.
 */
async function foundedApart(name: string, elder: Founder, canConnect: boolean) {
  const story = new Story(name, withLease(lease))
  const { sim } = story
  sim.ether.signaling = () => false
  const open = async (browser = sim.createBrowser()): Promise<SimTab> => {
    const tab = sim.openTab(browser)
    await story.until(() => tab.page.room.status === 'ready', 10_000, `${tab.name} ready`)
    await story.pass(2_000)
    return tab
  }
  const early = elder === 'the first browser' ? await open() : null
  const leader = await open()
  const follower = await open(leader.browser)
  const alone = early ?? (await open())
  expect(story.hostOf(leader).host.status.role).toBe('leader')
  await set(story, alone, 'of', 'one')
  await set(story, leader, 'of', 'two')
  const isOf = (tab: SimTab, { thread }: Station) => thread.name.startsWith(tab.name)
  const meet = () => {
    sim.ether.signaling = (a, b) => {
      if (!isOf(leader, a) && !isOf(leader, b)) return true
      // Without a server, two pages can be introduced only by a peer that is linked with both.
      return canConnect && lineagesOf([alone, leader, follower]).size === 1
    }
  }
  return { story, alone, leader, follower, meet }
}

describe('[N2] two rooms of one name, where only a follower reaches the other room', () => {
  it.each([
    ['joined without a signaling server', 'the first browser', true],
    ['joined without a signaling server', 'the second browser', true],
    ['cannot connect to the other browser', 'the first browser', false],
    ['cannot connect to the other browser', 'the second browser', false],
  ] as const)('its leader %s: the room that %s founded continues', async (_why, elder, canConnect) => {
    const { story, alone, leader, follower, meet } = await foundedApart(`${elder} ${canConnect}`, elder, canConnect)
    const tabs = [alone, leader, follower]
    const locks = [await story.acquire(alone, 'x'), await story.acquire(follower, 'x')] as const
    const [stays, ends] = elder === 'the first browser' ? locks : [locks[1], locks[0]]
    const resets = tabs.map(resetsOf)
    meet()
    await allInOne(story, tabs)
    const winner = elder === 'the first browser' ? 'one' : 'two'
    for (const tab of tabs) expect(await get(story, tab, 'of')).toBe(winner)
    expect([stays.state, ends.state]).toEqual(['held', 'lost'])
    const heard = resets.map((of) => of.map(({ cause }) => cause))
    expect(heard).toEqual(winner === 'one' ? [[], ['merged'], ['merged']] : [['merged'], [], []])
    expect(lineageOf(alone)).toEqual(lineageOf(leader))
  })
})
