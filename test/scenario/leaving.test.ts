/** Goodbyes at busy times. `test/simulation/goodbyes.ts` has the sweeps, and `npm run sweep` runs them in full. */
import { describe, expect, it } from 'vitest'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { describeGoodbye, type Goodbye, goesOn, instantsOf, latencies } from '../simulation/goodbyes.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story } from './story.js'

async function gather(seed: string, browsers: number[], options: Partial<SimulationOptions> = {}) {
  const story = new Story(seed, { registrar: true, ...options })
  const tabs = await story.open(...browsers)
  const leader = story.leaderOf(tabs)
  return { story, leader, others: tabs.filter((tab) => tab !== leader) as [SimTab, SimTab] }
}

const write = (story: Story, tab: SimTab, within = 1_000) => story.settle(tab.page.room.store.set('key', 1), within)

const [latency] = latencies
const stories: Omit<Goodbye, 'latency'>[] = [
  { browsers: 2, keeper: false, who: 'leader', how: 'leave', during: 'join' },
  { browsers: 2, keeper: false, who: 'leader', how: 'close', during: 'join' },
  { browsers: 2, keeper: false, who: 'leader', how: 'close', during: 'transfer' },
  { browsers: 2, keeper: false, who: 'leader', how: 'close', during: 'its own leave' },
  { browsers: 2, keeper: true, who: 'all', how: 'leave', during: 'join' },
  { browsers: 3, keeper: false, who: 'all', how: 'leave', during: 'election' },
  { browsers: 3, keeper: false, who: 'follower', how: 'leave', during: 'crash' },
  { browsers: 4, keeper: false, who: 'all but one', how: 'leave', during: 'join' },
]

it.each(everyNth(stories, 8).map((goodbye) => [describeGoodbye(goodbye), goodbye] as const))(
  '[M2, M8] %s: the room goes on',
  async (_name, goodbye) => {
    const stuck = []
    for (const at of everyNth(
      instantsOf(latency).filter((_, i) => i % 11 === 1),
      3,
      stories.indexOf(goodbye),
    ))
      if (!(await goesOn({ ...goodbye, latency }, at))) stuck.push(at)
    expect(stuck).toEqual([])
  },
)

describe('[M8] leave()', () => {
  // A voter is silent once its disk has stood still for 3 s (F3). Before that it answers, but no vote of it is durable.
  it.each(everyNth([2_000, 3_000, 4_000, 6_000], 4, 1))(
    'stays through the elections after a crash, while the disk of the third voter stands still for %i ms',
    async (stallMs) => {
      for (let seed = 0; seed < (isThorough ? 4 : 1); seed++) {
        const { story, leader, others } = await gather(`long election ${seed}`, [1, 1, 1])
        const disks = [...others[1].browser.disks.values()]
        for (const { condition } of disks) condition.stallMs = stallMs
        leader.crash()
        await story.until(() => others[0].page.room.status === 'no-quorum')
        const left = others[0].page.room.leave()
        for (const { condition } of disks) condition.stallMs = 0
        await story.settle(left, 20_000)
        await write(story, others[1])
      }
    },
  )

  it('of two peers one after the other: the last one opens the room alone, and writes at once', async () => {
    const { story, leader, others } = await gather('in turn', [1, 1])
    for (const tab of [leader, others[0]]) await story.settle(tab.page.room.leave(), 500)
    others[0].reload()
    await write(story, others[0])
  })

  it.each(
    everyNth(
      [
        ['voter', 1],
        ['voter', 300],
        ['learner', 1],
        ['learner', 300],
      ],
      4,
      3,
    ),
  )('of a %s whose disk takes %i ms: its next visit reads its last write offline', async (role, stallMs) => {
    const { story, leader, others } = await gather('own write', [1, 1, 1, 1])
    const roleOf = ({ page }: SimTab) => leader.page.members.find(({ peerId }) => peerId === page.peerId)?.role
    const tab = others.find((one) => roleOf(one) === role) as SimTab
    for (const disk of tab.browser.disks.values()) disk.condition.stallMs = stallMs
    for (let i = 0; i <= 3; i++) await story.settle(tab.page.room.store.set('key', i))
    await story.settle(tab.page.room.leave(), 1_000)
    for (const other of [leader, ...others]) if (other !== tab) other.crash()
    tab.reload()
    expect(await story.settle(tab.page.room.store.get('key', { consistency: 'local' }))).toMatchObject({ value: 3 })
  })

  it.runIf(isThorough)('ends within its bound if its own disk stands still', async () => {
    const { story, leader, others } = await gather('own disk', [1, 1, 1])
    for (const disk of others[0].browser.disks.values()) disk.condition.stallMs = 60_000
    await story.settle(others[0].page.room.store.set('own', 1))
    // The bound of 4.8 s begins again with a new leader, which a few runs of a hundred have.
    await story.settle(others[0].page.room.leave(), 10_000)
    await write(story, leader)
  })

  it('shows the other pages one departure', async () => {
    const { story, leader, others } = await gather('members', [1, 1])
    const sizes: number[] = []
    others[0].page.room.members.subscribe(({ length }) => sizes.push(length))
    await story.settle(leader.page.room.leave())
    await story.pass(3_000)
    expect(sizes.filter((size, i) => size !== sizes[i - 1])).toEqual([2, 1])
  })

  it('lets the writes before it finish', async () => {
    const { story, others } = await gather('writes', [1, 1, 1])
    const { room } = others[0].page
    const writes = Array.from({ length: 300 }, (_, i) => room.store.set(`key ${i}`, i))
    await story.settle(Promise.all([...writes, room.leave()]))
    expect(await story.settle(others[1].page.room.store.entries(''))).toHaveLength(300)
  })

  it('twice gives one promise', async () => {
    const { story, leader, others } = await gather('twice', [1, 1])
    const first = leader.page.room.leave()
    expect(leader.page.room.leave()).toBe(first)
    await story.settle(first, 500)
    await write(story, others[0])
  })

  it('ends at once if the links to a majority are lost', async () => {
    const { story, leader, others } = await gather('no quorum', [1, 1, 1])
    for (const tab of [leader, others[1]]) tab.crash()
    await story.until(() => others[0].page.room.status === 'no-quorum')
    await story.until(() => story.hostOf(others[0]).network.links.size === 0)
    await story.settle(others[0].page.room.leave(), 10)
  })

  it('ends after about 5 s if a majority stays silent', async () => {
    const { story, leader, others } = await gather('silent', [1, 1, 1])
    story.cutOff(others[0], [leader, others[1]])
    await story.settle(others[0].page.room.leave(), 5_500)
  })

  it('of two peers whose links are silent for 3 s: the third goes on', async () => {
    const { story, leader, others } = await gather('short cut', [1, 1, 1])
    story.cutOff(others[0], [leader, others[1]])
    story.cutOff(others[1], [leader])
    const left = Promise.all(others.map((tab) => tab.page.room.leave()))
    await story.pass(3_000)
    story.heal()
    await story.settle(left)
    await write(story, leader)
  })

  it('ends within its bound if the only successor never gets the log', async () => {
    const story = new Story('no successor', { registrar: true })
    const [founder] = (await story.open(1)) as [SimTab]
    const newcomer = story.sim.openTab(story.sim.createBrowser())
    await story.until(() => newcomer.page.peerId !== '')
    for (const disk of newcomer.browser.disks.values()) disk.condition.writeMs = 60_000
    await story.until(() => founder.page.members.length === 2)
    await story.settle(founder.page.room.leave(), 6_000)
    founder.reload()
    await write(story, founder)
  })
})

it.runIf(isThorough)(
  '[M2] a third peer passes the vote on, when neither the link nor a server carries the goodbye',
  async () => {
    const { story, leader, others } = await gather('passed on', [2, 1])
    const voter = others.find((tab) => tab.browser !== leader.browser) as SimTab
    story.sim.registrar?.goDown()
    story.cutOff(leader, [voter])
    leader.close()
    await story.until(() => voter.page.room.leader === voter.page.peerId, 100, 'the vote')
  },
)
