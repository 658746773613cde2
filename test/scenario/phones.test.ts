/** `continueAfter`: phones that stop without a word, the pages that stay awake, and the return of the sleepers. */
import { describe, expect, it } from 'vitest'
import type { Waiting } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { everyNth, isThorough } from '../thorough.js'
import { allInOne, lineageOf, lineagesOf, ready, set, storeOf, visit } from './apart.js'
import { Story } from './story.js'

const hurried = { partition: 'continue', continueAfter: 2_000 } as const
/** How long the sleepers are away, ms: more than two leases. */
const away = 22_000
/** The longest wait of an awake page, ms. A browser adds a second for its probe through signaling. */
const goesOnWithin = 3_500

type Options = NonNullable<Parameters<typeof visit>[1]>

/** Browsers with a vote each and the default lease. The leader comes first. */
async function party(seed: string, size: number, options: Options = hurried) {
  const story = new Story(seed, { registrar: true, topology: true })
  const tabs: SimTab[] = []
  for (let i = 0; i < size; i++) tabs.push(await ready(story, visit(story, options)))
  await story.until(() => story.sim.leader?.host.status.configuration.voters.length === size, 60_000)
  await story.pass(1_000)
  const leader = story.leaderOf(tabs)
  await set(story, leader, 'before', 'all')
  return { story, tabs: [leader, ...tabs.filter((tab) => tab !== leader)] as [SimTab, SimTab, ...SimTab[]] }
}

function split(tabs: readonly SimTab[], asleep: readonly number[]): { sleepers: SimTab[]; awake: SimTab[] } {
  return { sleepers: tabs.filter((_, i) => asleep.includes(i)), awake: tabs.filter((_, i) => !asleep.includes(i)) }
}

/** Writes as an app does that repeats a write whose outcome is unknown. */
async function insist(tab: SimTab, key: string): Promise<void> {
  const attempt = () => tab.page.room.store.set(key, 'written')
  await attempt().catch((error) => (error.code === 'outcome-unknown' ? attempt() : Promise.reject(error)))
}

const events = [
  ['three of five with the leader', 5, [0, 1, 2]],
  ['three of five without the leader', 5, [2, 3, 4]],
  ['all but the leader', 5, [1, 2, 3, 4]],
  ['all but a follower', 5, [0, 1, 2, 3]],
  ['the leader of two', 2, [0]],
  ['the follower of two', 2, [1]],
] as const
/** The time since the last write, ms: in the middle of it, and around and after the time when a room becomes idle. */
const instants = [0, 130, 5_020, 5_200, 12_700]

describe.each(events)('[N6] continueAfter: %s', (name, size, asleep) => {
  const turn = events.findIndex(([other]) => other === name)

  it.each(everyNth(instants, 5, turn))(
    'sleep %i ms after a write: one fork goes on, and the sleepers follow it',
    async (instant) => {
      const { story, tabs } = await party(`${name} ${instant}`, size)
      const { sleepers, awake } = split(tabs, asleep)
      await story.pass(instant)
      const stoppedAt = story.now
      for (const tab of sleepers) tab.freeze(away)
      await story.settle(Promise.all(awake.map(write)), goesOnWithin)
      expect(story.now - stoppedAt).toBeGreaterThan(hurried.continueAfter)
      const fork = lineagesOf(awake)
      expect([fork.size, lineageOf(awake[0] as SimTab)?.epoch]).toEqual([1, 1])
      // Each sleeper writes in the moment in which it wakes up, as an overdue timer does.
      const written = sleepers.map(
        (tab) => new Promise((resolve) => tab.page.thread.post(0, 'overdue', () => resolve(insist(tab, tab.name)))),
      )
      await story.pass(stoppedAt + away - story.now)
      await story.settle(Promise.all(written), 2_000)
      await allInOne(story, tabs)
      expect(lineagesOf(tabs)).toEqual(fork)
      expect(Object.keys(await storeOf(story, tabs[0])).sort()).toEqual(['before', ...tabs.map((t) => t.name)].sort())
      expect(tabs.flatMap(({ page }) => [...page.room.unmerged.current, ...page.warnings])).toEqual([])
    },
  )

  it.runIf(isThorough || turn % 2 === 0)(
    'are killed, and restart together: the others go on with no call waiting, and their fork stays',
    async () => {
      const { story, tabs } = await party(`${name} killed`, size)
      const { sleepers, awake } = split(tabs, asleep)
      await story.pass(20_000)
      for (const tab of sleepers) tab.crash()
      await story.pass(goesOnWithin)
      expect(awake.map((tab) => [tab.page.room.status, lineageOf(tab)?.epoch])).toEqual(awake.map(() => ['ready', 1]))
      const fork = lineagesOf(awake)
      await story.pass(away)
      for (const tab of sleepers) tab.reload()
      await story.settle(Promise.all(sleepers.map((tab) => insist(tab, tab.name))), 3_000)
      expect(lineagesOf(tabs)).toEqual(fork)
    },
  )
})

function write(tab: SimTab): Promise<unknown> {
  return tab.page.room.store.set(tab.name, 'written')
}

describe('[N6] continueAfter', () => {
  it.each(
    everyNth(
      Array.from({ length: 16 }, (_, i) => i * 200),
      10,
    ),
  )('lets a newcomer in that comes %i ms after the stop', async (delay) => {
    const { story, tabs } = await party(`newcomer ${delay}`, 5)
    const { sleepers, awake } = split(tabs, [0, 1, 2])
    for (const tab of sleepers) tab.freeze(away)
    await story.pass(delay)
    const all = [...awake, visit(story, hurried)]
    await story.settle(Promise.all(all.map((tab) => insist(tab, tab.name))), 5_000 - delay)
    expect(lineagesOf(all).size).toBe(1)
  })

  it.each(
    everyNth(
      Array.from({ length: 16 }, (_, i) => 1_000 + i * 150),
      6,
      1,
    ),
  )('loses no write if the sleep ends after %i ms', async (ms) => {
    const { story, tabs } = await party(`nap ${ms}`, 5)
    for (const tab of split(tabs, [0, 1, 2]).sleepers) tab.freeze(ms)
    const written = tabs.map(
      (tab) => new Promise((resolve) => tab.page.thread.post(0, 'write', () => resolve(insist(tab, tab.name)))),
    )
    await story.settle(Promise.all(written), ms + 4_000)
    await allInOne(story, tabs)
    if (ms < hurried.continueAfter) expect(lineageOf(tabs[0])?.epoch).toBe(0)
    expect(Object.keys(await storeOf(story, tabs[0])).sort()).toEqual(['before', ...tabs.map((t) => t.name)].sort())
  })

  it.each([8_000, 30_000])('waits for %i ms if it is told so', async (continueAfter) => {
    const { story, tabs } = await party('patient', 2, { ...hurried, continueAfter })
    const stoppedAt = story.now
    tabs[0].crash()
    await story.settle(write(tabs[1]), continueAfter + 1_000)
    expect(story.now - stoppedAt).toBeGreaterThan(continueAfter)
  })

  it('leaves a hidden page in its history until it is shown and has looked for 3 s', async () => {
    const { story, tabs } = await party('hidden', 2)
    tabs[1].look(false)
    await story.pass(100)
    tabs[0].crash()
    await story.pass(away)
    expect(lineageOf(tabs[1])?.epoch).toBe(0)
    tabs[1].look(true)
    await story.until(() => tabs[1].page.room.status === 'ready', 3_000 + 1_000)
  })

  it('brings learners into one fork when their only voter sleeps, and that voter follows them', async () => {
    const story = new Story('learners', { registrar: true, topology: true })
    const voter = await ready(story, visit(story, hurried))
    const learners: SimTab[] = []
    for (let i = 0; i < 3; i++) learners.push(await ready(story, visit(story, hurried)))
    await story.settle(Promise.all(learners.map((tab) => tab.page.room.setRole('learner'))))
    await story.pass(20_000)
    voter.freeze(away)
    const overdue = new Promise((resolve) => voter.page.thread.post(0, 'overdue', () => resolve(insist(voter, 'late'))))
    await story.settle(Promise.all(learners.map(write)), goesOnWithin)
    const fork = lineagesOf(learners)
    expect(fork.size).toBe(1)
    await story.settle(overdue, away)
    expect(lineagesOf([voter, ...learners])).toEqual(fork)
  })
})

describe('[N6] a hidden page that has run without a network', () => {
  async function pocket(seed: string, size: number, inPocket: readonly number[]) {
    const { story, tabs } = await party(seed, size)
    const { sleepers, awake } = split(tabs, inPocket)
    for (const tab of sleepers) tab.look(false)
    await story.pass(5_000)
    for (const tab of sleepers)
      story.cutOff(
        tab,
        tabs.filter((other) => other !== tab),
      )
    await story.pass(away)
    await story.settle(Promise.all(awake.map(write)))
    return { story, tabs, sleepers, awake }
  }

  it.each(
    everyNth(
      [
        ['the leader of three', 3, [0]],
        ['a follower of three', 3, [2]],
        ['three of five', 5, [0, 1, 2]],
      ],
      2,
    ),
  )('looks for the others when it is shown, and begins no history: %s', async (name, size, inPocket) => {
    const { story, tabs, sleepers, awake } = await pocket(`pocket ${name}`, size, inPocket)
    const history = lineagesOf(awake)
    for (const tab of sleepers) tab.look(true)
    const reads = sleepers.map((tab) => tab.page.room.store.get(awake[0]?.name ?? ''))
    await story.pass(1_500)
    story.heal()
    for (const read of await story.settle(Promise.all(reads))) expect(read?.value).toBe('written')
    await allInOne(story, tabs)
    expect(lineagesOf(tabs)).toEqual(history)
  })

  it('looks again when it comes online', async () => {
    const { story, tabs, awake } = await pocket('late network', 3, [1])
    tabs[1].look(true)
    const read = tabs[1].page.room.store.get(awake[0]?.name ?? '')
    await story.pass(2_500)
    tabs[1].page.connection.notify({ type: 'online' })
    await story.pass(2_000)
    story.heal()
    expect((await story.settle(read))?.value).toBe('written')
  })

  it('does not hold up a room that it has heard all the time, though a member is away', async () => {
    const { story, tabs } = await party('glance', 3)
    tabs[2]?.crash()
    tabs[0].look(false)
    await story.pass(1_000)
    tabs[0].look(true)
    await story.pass(10)
    await story.settle(write(tabs[0]), 500)
    expect(story.leaderOf(tabs)).toBe(tabs[0])
  })
})

describe('[N6] a page that has woken up', () => {
  it.each(everyNth([0, 1], 2))(
    'hardly waits in a room that has its majority, though a member is still away (%i)',
    async (which) => {
      const { story, tabs } = await party(`one sleeper ${which}`, 5)
      const [sleeper, absent] = [tabs[which], tabs[4]] as [SimTab, SimTab]
      absent.freeze(3 * away)
      sleeper.freeze(away)
      await story.pass(away)
      await story.settle(insist(sleeper, 'late'), 2_000)
      expect(lineageOf(sleeper)?.epoch).toBe(0)
    },
  )

  it('goes on with the old majority at once if all have slept', async () => {
    const { story, tabs } = await party('all asleep', 5)
    for (const tab of tabs) tab.freeze(away)
    await story.pass(away)
    await story.settle(Promise.all(tabs.map(write)), 1_000)
    expect(tabs.map((tab) => lineageOf(tab)?.epoch)).toEqual([0, 0, 0, 0, 0])
  })

  it.each([
    ['with its old majority', [3, 4], 0],
    ['in a fork', [2, 3, 4], 1],
  ])('says that it looks for the others, and goes on %s if they are gone', async (_how, gone, epoch) => {
    const heard: Waiting[] = []
    const { story, tabs } = await party('gone', 5, { ...hurried, onWaiting: (why) => void heard.push(why) })
    const { sleepers: killed, awake: left } = split(tabs, gone)
    for (const tab of left) tab.freeze(away)
    for (const tab of killed) tab.crash()
    await story.pass(away)
    const written = story.watch(Promise.all(left.map(write)))
    await story.pass(2_900)
    expect([written.at, heard.map(({ reason }) => reason)]).toEqual([null, left.map(() => 'loading')])
    await story.until(() => written.at !== null, 1_500)
    expect([written.error, lineagesOf(left).size, lineageOf(tabs[0])?.epoch]).toEqual([undefined, 1, epoch])
  })
})

describe('continueAfter in comity/testing', () => {
  it('goes on without frozen pages, which come back', async () => {
    await using network = createRepeatingNetwork()
    const [phone, laptop] = [network.page(), network.page()]
    const [asleep, awake] = [await phone.join('quiz', hurried), await laptop.join('quiz', hurried)]
    await network.settle()
    phone.freeze(away)
    await network.advance(goesOnWithin)
    expect(awake.status).toBe('ready')
    await awake.store.set('answer', 42)
    await network.advance(away)
    await network.settle()
    expect((await asleep.store.get('answer'))?.value).toBe(42)
  })

  it('counts the silence from its beginning, although slow links have made elections slow', async () => {
    await using network = createRepeatingNetwork({ latency: 200 })
    const [phone, laptop] = [network.page(), network.page()]
    await phone.join('quiz', hurried)
    const awake = await laptop.join('quiz', { ...hurried, onWaiting() {} })
    await network.advance(10_000)
    const statuses: string[] = []
    awake.addEventListener('statuschange', () => statuses.push(awake.status))
    phone.freeze(away)
    await network.advance(hurried.continueAfter)
    // The election time-out follows the drawn delays, and may be longer. No second wait may follow it.
    for (let ms = 0; ms < goesOnWithin * 2 && statuses.length === 0 && awake.leader !== null; ms += 50)
      await network.advance(50)
    await network.advance(goesOnWithin - hurried.continueAfter)
    expect(statuses).toEqual(['no-quorum', 'ready'])
  })

  it.each([
    [{ ...hurried, continueAfter: 1_999 }, RangeError, 'expected 2000 to 3600000, got 1999'],
    [{ ...hurried, continueAfter: Number.NaN }, RangeError, 'got NaN'],
    [{ ...hurried, continueAfter: Number.POSITIVE_INFINITY }, RangeError, 'got Infinity'],
    [{ ...hurried, continueAfter: '2000' as never }, TypeError, 'expected a number'],
    [{ continueAfter: 2_000 }, TypeError, "partition: 'continue'"],
    [{ continueAfter: 2_000, partition: 'pause' as const }, TypeError, "partition: 'continue'"],
  ])('refuses %o', async (options, type, text) => {
    await using network = createRepeatingNetwork()
    const joined = network.page().join('quiz', options)
    await expect(joined).rejects.toThrow(type)
    await expect(joined).rejects.toThrow(text)
  })

  it('refuses a second join of the page with another value', async () => {
    await using network = createRepeatingNetwork()
    const page = network.page()
    await page.join('quiz', hurried)
    await page.join('quiz')
    await expect(page.join('quiz', { ...hurried, continueAfter: 3_000 })).rejects.toMatchObject({
      option: 'continueAfter',
    })
  })
})
