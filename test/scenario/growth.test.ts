import { beforeAll, describe, expect, it } from 'vitest'
import { contactsMax } from '../../src/client/page/network/topology.js'
import { defaultSettings } from '../../src/machine/settings.js'
import { type Cost, ManyBrowsers, type Spread } from './many-browsers.js'
import { metricsOf } from './story.js'

/** Few voters and an early rest keep the rooms cheap to run. */
const voters = 3
const options = { settings: { ...defaultSettings, limits: { ...defaultSettings.limits, voters } }, idleAfter: 1_500 }
const sizes = [16, 32] as const
/** The most that twice the peers may cost. A cost of each pair would be four times as high. */
const linear = 2.6

interface Costs extends Record<'fill' | 'join' | 'lock' | 'idle' | 'failover', Cost> {
  readonly variable: Spread
  readonly presence: Spread
  readonly links: number
  /** The largest frame that an old learner gets when a peer joins, bytes. */
  readonly largestNews: number
  /** The peers that a voter names when it tells an old learner of its new link: the mean of all such items. */
  readonly linksNamed: number
}

async function costsOf(size: number): Promise<Costs> {
  const room = new ManyBrowsers(`growth ${size}`, options)
  const fill = await room.costOf(() => room.fill(size - 1))
  await room.rest()
  // The tabs opened at once, so the last one may be a voter.
  const { voters: voting } = metricsOf(room.leader)
  const learners = room.tabs.map(({ page }) => page.peerId).filter((peerId) => !voting.includes(peerId))
  let largestNews = 0
  const named: number[] = []
  const join = await room.watchFrames(
    ({ from, to, items }, bytes) => {
      if (!learners.includes(to)) return
      largestNews = Math.max(largestNews, bytes)
      if (!voting.includes(from)) return
      for (const item of items) {
        if (item.type === 'links') named.push(item.peerIds.length)
        if (item.type === 'linksChanged') named.push(item.added.length + item.removed.length)
      }
    },
    () => room.join(),
  )
  const linksNamed = named.reduce((sum, count) => sum + count, 0) / named.length
  const [lock, variable, presence] = [await room.lock(5), await room.spreadVariable(), await room.spreadPresence()]
  // Resting peers compare their variables every 10 s, so a shorter window would see only some of them do it.
  const idle = await room.costOf(() => room.story.pass(10_000))
  const { links, leader } = room
  room.tabs.splice(room.tabs.indexOf(leader), 1)
  leader.crash()
  const failover = await room.costOf(() => room.story.acquire(room.last, 'after').then(() => room.story.pass(4_000)))
  return { fill, join, lock, variable, presence, idle, failover, links, largestNews, linksNamed }
}

describe('a room with twice as many browsers', () => {
  let small: Costs
  let large: Costs
  beforeAll(async () => {
    small = await costsOf(sizes[0])
    large = await costsOf(sizes[1])
  }, 180_000)

  it('has links only to its voters', () => {
    expect([small.links, large.links]).toEqual(sizes.map((size) => voters * (size - voters) + voters))
  })

  it('links a newcomer with the voters and a few contacts, also when all come at once', () => {
    expect(large.join.linksOpened).toBeLessThanOrEqual(voters + contactsMax)
    expect(large.fill.linksOpened).toBeLessThanOrEqual(sizes[1] * (voters + contactsMax))
  })

  it('tells its members what a newcomer has changed, and not the whole lists', () => {
    expect(large.largestNews / small.largestNews).toBeLessThan(1.2)
    // The append of the join is longer than a whole list of links, and would hide one. A voter repeats its list now and then.
    expect(large.linksNamed).toBeLessThan(sizes[1] / 2)
    expect(large.join.bytes / small.join.bytes).toBeLessThan(linear)
  })

  it('sends about twice as much for a lock, and when it is idle', () => {
    expect(large.lock.leaderFrames / small.lock.leaderFrames).toBeLessThan(linear)
    expect(large.idle.frames / small.idle.frames).toBeLessThan(linear)
  })

  it.each(['variable', 'presence'] as const)('brings a %s to each peer once', (kind) => {
    expect([small[kind].frames, large[kind].frames]).toEqual(sizes.map((size) => size - 1))
  })

  it('opens no links between learners when its leader dies', () => {
    expect(large.failover.linksOpened).toBeLessThan(sizes[1])
  })
})

it('[F4] a newcomer to a crowd joins through a relay if it cannot connect to the leader', async () => {
  const room = new ManyBrowsers('behind NAT', options)
  await room.fill(sizes[0])
  await room.rest()
  const newcomer = room.knock()
  const { leader, story } = room
  story.sim.ether.estrange(newcomer.browser.id, leader.browser.id)
  await story.until(() => newcomer.page.room.status === 'ready', 10_000, 'the newcomer')
  const relayed = newcomer.page.members.filter(({ link }) => link === 'peer-relay')
  expect(relayed.map(({ peerId }) => peerId)).toContain(leader.page.peerId)
})
