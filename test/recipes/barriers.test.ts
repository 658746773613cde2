import { expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { withLease } from '../scenario/story.js'
import {
  blockOf,
  countPeople,
  evaluate,
  failing,
  failure,
  guideOptions,
  guideRoom,
  itRunsEveryBlock,
  RecipeStory,
  threeTabs,
} from './harness.js'

const manual = ['docs/guide/barriers.md', 'docs/reference/barriers.md']

/** Tabs of these users, each in a browser of its own. */
async function people<const T extends readonly string[]>(seed: string, ...users: T) {
  const story = new RecipeStory(seed, { ...withLease(10_000), registrar: true })
  const tabs: SimTab[] = []
  for (const user of users) {
    const browser = story.sim.createBrowser()
    browser.joinOptions = { ...story.joinOptions, user }
    const tab = story.sim.openTab(browser)
    await story.until(() => tab.page.room.status === 'ready')
    tabs.push(tab)
  }
  await story.pass(3_000)
  return { story, tabs: tabs as { [K in keyof T]: SimTab } }
}

it('a ready check waits for the second person, however long and however many tabs the first one has', async () => {
  const { story, tabs } = await people('ready', 'ada', 'ada', 'bob')
  const ready = (tab: SimTab) => story.start(tab, blockOf(manual, "'rematch'"), {}, 'arrived')
  const early = [ready(tabs[0]), ready(tabs[0]), ready(tabs[1])]
  await story.pass(40_000)
  for (const call of [ready(tabs[2]), ...early]) expect(await story.end(call)).toEqual(['ada', 'bob'])
})

it('an arrival ends with leave(), and stays over a reload', async () => {
  const { story, tabs } = await people('gone', 'ada', 'bob', 'dan')
  const [ada, bob, dan] = tabs
  const ready = (tab: SimTab) => story.start<string[]>(tab, blockOf(manual, "'rematch'"), {}, 'arrived')
  const leaving = ready(dan)
  await story.pass(500)
  await story.leave(dan)
  await expect(story.end(leaving)).rejects.toMatchObject({ name: 'RoomLeftError' })
  await story.pass(500)
  ready(ada)
  await story.pass(500)
  await story.reload(ada)
  expect(await story.end(ready(bob))).toEqual(['ada', 'bob'])
})

it('two people who are online in turn play a round, and neither sees the open move', async () => {
  await using network = createRepeatingNetwork()
  async function visit(user: string, value: string) {
    const [tab, showRound] = [network.page(user), vi.fn()]
    const room = await tab.join(guideRoom, { ...guideOptions, user })
    countPeople(room)
    const given = { room, showRound, showError: () => {} }
    const move = await evaluate<(value: string) => unknown>(blockOf(manual, "'duel'"), given, 'move')
    await network.advance(5_000)
    const before = showRound.mock.lastCall
    move(value)
    await network.advance(5_000)
    const seen = [before, showRound.mock.lastCall]
    tab.close()
    return seen
  }
  const result = new Map(Object.entries({ ada: 'Rock', bob: 'Paper' }))
  expect(await visit('ada', 'Rock')).toEqual([false, true].map((hasMoved) => [1, hasMoved, undefined]))
  expect(await visit('bob', 'Paper')).toEqual([
    [1, false, undefined],
    [2, false, result],
  ])
  expect(await visit('ada', 'Paper')).toEqual([false, true].map((hasMoved) => [2, hasMoved, result]))
})

it('a spectator sees each result and holds up no round, and neither does a player who has begun to watch', async () => {
  const { story, tabs } = await people('spectator', 'ada', 'bob', 'dan', 'eve')
  async function enter(tab: SimTab, isSpectator: boolean) {
    countPeople(tab.page.room)
    const showVotes = vi.fn()
    type Calls = { vote(value: string): Promise<unknown>; watchFromNowOn(): Promise<void> }
    const block = blockOf(manual, 'isSpectator')
    const calls = await story.run<Calls>(tab, block, { isSpectator, showVotes }, '{ vote, watchFromNowOn }')
    return { ...calls, shown: () => Object.fromEntries(showVotes.mock.lastCall?.[0] ?? []) }
  }
  const [ada, bob, dan] = [await enter(tabs[0], false), await enter(tabs[1], false), await enter(tabs[2], false)]
  const eve = await enter(tabs[3], true)
  for (const { vote } of [ada, bob]) story.watch(vote('Rome'))
  await story.pass(5_000)
  expect(eve.shown()).toEqual({})
  await story.settle(dan.watchFromNowOn())
  await story.pass(500)
  expect(eve.shown()).toEqual({ ada: 'Rome', bob: 'Rome' })
  for (const { vote } of [ada, bob]) story.watch(vote('Oslo'))
  await story.pass(500)
  for (const { shown } of [dan, eve]) expect(shown()).toEqual({ ada: 'Oslo', bob: 'Oslo' })
})

it('everyone who is here votes, from any tab, and a latecomer is offered the next round', async () => {
  const { story, tabs } = await people('poker', 'ada', 'ada', 'bob', 'eve', 'dan')
  const [ada, secondTab, bob, eve, dan] = tabs
  const sit = async (tab: SimTab) => {
    countPeople(tab.page.room)
    const showCards = vi.fn()
    const seated = story.start<(points: number) => Promise<unknown>>(
      tab,
      blockOf(manual, "'estimate'"),
      { showCards, showError: () => {} },
      'vote',
    )
    await story.pass(500)
    const vote = async (points: number) => {
      story.watch((await story.end(seated))(points))
      await story.pass(500)
    }
    return { vote, shown: () => showCards.mock.lastCall }
  }
  const [a, a2, b, e] = [await sit(ada), await sit(secondTab), await sit(bob), await sit(eve)]
  for (const person of [a, b]) await person.vote(3)
  const d = await sit(dan)
  expect([a2, d, e].map(({ shown }) => shown())).toEqual([false, false, true].map((canVote) => [canVote, undefined]))
  await e.vote(5)
  expect(d.shown()).toEqual([true, new Map(Object.entries({ ada: 3, bob: 3, eve: 5 }))])
  for (const person of [a2, b, e, d]) await person.vote(8)
  expect(a.shown()).toEqual([true, new Map(Object.entries({ ada: 8, bob: 8, eve: 8, dan: 8 }))])
})

it('a late worker gets the results of the step that it missed, and works on', async () => {
  const { story, a, b, c } = await threeTabs('late worker')
  const start = (tab: SimTab, id: number, first: number) => {
    const steps: string[] = []
    const work = async (phase: number) => {
      await tab.page.thread.sleep(phase === 1 ? first : 2_000)
      return 10 * phase + id
    }
    const combine = (values: number[], late: boolean) => steps.push(`${values.sort()}${late ? ' late' : ''}`)
    return story.start(
      tab,
      blockOf(manual, "'step'"),
      { work, combine, steps, isDone: () => steps.length >= 2 },
      'steps',
    )
  }
  const [one, other, slow] = [start(a, 1, 500), start(b, 2, 500), start(c, 3, 31_000)]
  for (const worker of [one, other]) expect(await story.end(worker)).toEqual(['11,12', '21,22,23'])
  expect(await story.end(slow)).toEqual(['11,12 late', '21,22,23'])
})

it('training averages only the results of one round, while a worker fails, lags, reloads and leaves', async () => {
  const story = new RecipeStory('training')
  const [odd, ...others] = (await story.open(4)) as [SimTab, ...SimTab[]]
  const average = (results: { value: number }[]) => results.reduce((sum, { value }) => sum + value, 0) / results.length
  const start = (tab: SimTab, work: () => unknown) => {
    const train = async (model = 0) => {
      await work()
      return model + 1
    }
    return story.start(
      tab,
      blockOf(manual, 'pipeline('),
      { train, average, isTrained: (model = 0) => model >= 12 },
      "(await store.get('model')).value",
    )
  }
  const workers = others.map((tab) => start(tab, () => tab.page.thread.sleep(500)))
  await expect(story.end(start(odd, failing()))).rejects.toBe(failure)
  start(odd, () => {})
  await story.pass(1_500)
  await story.reload(odd)
  const slow = start(odd, () => odd.page.thread.sleep(900))
  await story.pass(2_000)
  await story.leave(odd)
  await expect(story.end(slow)).rejects.toMatchObject({ name: 'RoomLeftError' })
  for (const worker of workers) expect(await story.end(worker)).toBe(12)
})

it('of three wait() with a threshold of 2 / 3, two pass and the third is told late', async () => {
  const { story, a, b, c } = await threeTabs('two of three')
  const wait = (tab: SimTab) => tab.page.room.barrier('start', { parties: 3, threshold: 2 / 3 }).wait()
  const [verdict] = await story.settle(Promise.all([wait(a), wait(b)]))
  expect(await story.settle(wait(c))).toEqual({ ...verdict, late: true })
})

it('[S10] a party that catches up by a snapshot hears the verdict on its own phase', async () => {
  const story = new RecipeStory('snapshot', {
    ...withLease(60_000, 10),
    registrar: true,
  })
  const tabs = await story.open(1, 1, 1)
  const away = tabs.find((tab) => tab !== story.leaderOf(tabs)) as SimTab
  const others = tabs.filter((tab) => tab !== away)
  const join = (tab: SimTab) => tab.page.room.barrier('round', { parties: 3, threshold: 2 / 3 }).join()
  const [own, ...parties] = await story.settle(Promise.all([join(away), ...others.map(join)]))
  const arrival = own.arrive()
  await story.pass(500)
  for (const other of others) story.sim.ether.block(story.peerOf(other), story.peerOf(away), true)
  story.cutOff(away, others)
  for (let phase = 1; phase <= 40; phase++) await story.settle(Promise.all(parties.map((party) => party.arrive())))
  // More entries than the log keeps for a follower that is behind.
  const { store } = story.leaderOf(others).page.room
  await story.settle(Promise.all(Array.from({ length: 200 }, (_, i) => store.set('filler', i))))
  story.heal()
  expect(await story.settle(arrival)).toMatchObject({ phase: 1, late: false })
  expect(await story.settle(own.arrive())).toMatchObject({ phase: 40, late: true })
  expect(own.phase).toBe(41)
})

itRunsEveryBlock(manual)
