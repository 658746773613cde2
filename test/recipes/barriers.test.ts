import { expect, it, vi } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { withLease } from '../scenario/story.js'
import { blockOf, failing, failure, itRunsEveryBlock, RecipeStory, threeTabs } from './harness.js'

const page = 'docs/barriers.md'

/** A player of a game of three turns. Its orders are its name and the number of the turn. */
function sit(
  story: RecipeStory,
  tab: SimTab,
  player: string,
  think: (turn: number, signal: AbortSignal) => unknown = () => {},
) {
  const turns: string[] = []
  const plan = async (signal: AbortSignal) => {
    await think(turns.length + 1, signal)
    return player + (turns.length + 1)
  }
  const play = (orders: string[]) => turns.push(orders.join(' '))
  return story.start<string[]>(
    tab,
    blockOf(page, 'isOver()'),
    { player, plan, play, turns, isOver: () => turns.length >= 3 },
    'turns',
  )
}

const stuckIn = (stuck: number) => (turn: number, signal: AbortSignal) =>
  turn === stuck && new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
const wholeGame = ['a1 b1', 'a2 b2', 'a3 b3']

it('three tabs pass together, and an arrival ends with a reload or leave()', async () => {
  const story = new RecipeStory('start')
  const [a, b, c, d] = (await story.open(4)) as [SimTab, SimTab, SimTab, SimTab]
  const start = (tab: SimTab) => story.start(tab, blockOf(page, "'start'"), {}, '[party.phase, arrived.length, late]')
  start(a)
  const leaving = start(d)
  await story.pass(500)
  await story.reload(a)
  await story.leave(d)
  await expect(story.end(leaving)).rejects.toMatchObject({ name: 'RoomLeftError' })
  await story.pass(500)
  for (const started of [a, b, c].map(start)) expect(await story.end(started)).toEqual([2, 3, false])
})

it('a game goes on where it was when all players come back', async () => {
  const { story, a, b, c } = await threeTabs('game')
  const show = vi.fn()
  await story.run(c, blockOf(page, 'observe()'), { show })
  sit(story, a, 'a')
  sit(story, b, 'b', stuckIn(2))
  await story.pass(1_000)
  expect(show).toHaveBeenLastCalledWith(2, expect.arrayContaining([`${story.peerOf(b)}: due`]), expect.any(Number))
  await story.reload(a, b, c)
  for (const player of [sit(story, a, 'a'), sit(story, b, 'b')]) expect(await story.end(player)).toEqual(wholeGame)
})

it('a game waits beyond its time-out for a player that has left or failed', async () => {
  const { story, a, b, c } = await threeTabs('replacement')
  const [staying, leaving] = [sit(story, a, 'a'), sit(story, b, 'b', stuckIn(2))]
  await story.pass(1_000)
  await story.leave(b)
  await expect(story.end(leaving)).rejects.toMatchObject({ name: 'PartyLostError', reason: 'left' })
  await expect(story.end(sit(story, c, 'b', failing()))).rejects.toBe(failure)
  await story.pass(31_000)
  for (const player of [staying, sit(story, c, 'b')]) expect(await story.end(player)).toEqual(wholeGame)
})

it('a late player sees the turn that it missed, and plays on', async () => {
  const { story, a, b, c } = await threeTabs('late player')
  const slow = (tab: SimTab, first: number) => (turn: number) => tab.page.thread.sleep(turn === 1 ? first : 2_000)
  const players = [
    sit(story, a, 'a', slow(a, 500)),
    sit(story, b, 'b', slow(b, 500)),
    sit(story, c, 'c', slow(c, 31_000)),
  ]
  for (const player of players) expect(await story.end(player)).toEqual(['a1 b1', 'a2 b2 c2', 'a3 b3 c3'])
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
      blockOf(page, 'pipeline('),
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

it.each([
  [4, { phase: 1, late: false }],
  [3, { phase: 40, late: true }],
])('[S10] in machine version %i, a party that catches up by a snapshot hears %j', async (canApply, verdict) => {
  const story = new RecipeStory('snapshot', {
    ...withLease(60_000, 10),
    registrar: true,
    surgery: { abilities: () => ({ canApply }) },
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
  expect(await story.settle(arrival)).toMatchObject(verdict)
  if (!verdict.late) expect(await story.settle(own.arrive())).toMatchObject({ phase: 40, late: true })
  expect(own.phase).toBe(41)
})

itRunsEveryBlock(page)
