import { produce } from 'immer'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import type { JoinOptions } from '../../src/index.js'
import { type Replicated, replicate } from '../../src/reducer/index.js'
import type { TestNetwork } from '../../src/testing/index.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { blockOf, evaluate, guideOptions, guideRoom, itRunsEveryBlock } from './harness.js'

const manual = ['docs/guide/reducer.md', 'docs/reference/reducer.md']
const block = (quote: string) => blockOf(manual, quote)

type Race = Replicated<{ positions: Record<string, number>; turn: number }, unknown>
type Quiz = { quiz: Replicated<unknown, unknown>; tick(): void }

let network: TestNetwork
beforeEach(() => {
  network = createRepeatingNetwork()
})
afterEach(() => network.close())

const enter = (user: string, options?: JoinOptions) =>
  network.page(user).join(guideRoom, { ...guideOptions, user, ...options })
async function race(user: string, options?: JoinOptions) {
  const [room, draw] = [await enter(user, options), vi.fn()]
  const { game, roll } = await evaluate<{ game: Race; roll(): Promise<void> }>(
    block('interface Race'),
    { join: () => room, replicate, draw },
    'await game.loaded, await button.onclick(), { game, roll: button.onclick }',
  )
  return { room, game, roll, draw }
}

it('two players roll in turns, and see the same dice', async () => {
  const ada = await race('ada')
  const animate = vi.fn()
  await evaluate(block('onAction'), { game: ada.game, animate })
  await expect(ada.game.dispatch({ turn: 1 })).rejects.toThrow('It is not your turn')
  const ben = await race('ben')
  await network.settle()
  const face = expect.toBeOneOf([1, 2, 3, 4, 5, 6])
  expect(ben.game.current).toEqual({ positions: { ada: face, ben: face }, turn: 2, last: 'ben' })
  expect(ada.draw).toHaveBeenLastCalledWith(ben.game.current)
  expect(animate.mock.calls).toEqual([['ben', ben.game.current.positions['ben']]])
})

it('the roll of an offline phone counts in no later turn', async () => {
  const [phone, ben] = [await race('ada'), await race('ben')]
  await network.settle()
  network.goOffline('ada')
  await network.advance(10_000)
  void phone.roll()
  const room = await network.page('laptop').join(guideRoom, { ...guideOptions, user: 'ada' })
  await evaluate(block('interface Race'), { join: () => room, replicate }, 'await game.loaded, await button.onclick()')
  await network.settle()
  await ben.roll()
  const before = ben.game.confirmed
  network.goOnline('ada')
  await network.advance(20_000)
  expect([phone.game.current, ben.game.current]).toEqual([before, before])
})

it('Immer makes the copies', async () => {
  const items = await evaluate(block('produce('), { room: await enter('ada'), replicate, produce }, 'list.confirmed')
  expect(items).toEqual([{ text: 'Buy milk', user: 'ada' }])
})

it('the time is up after 30 s, once, also for a page that came later', async () => {
  const showSeconds = vi.fn()
  const open = async (user: string) =>
    evaluate<Quiz>(block("'quiz'"), { room: await enter(user), replicate, showSeconds }, '{ quiz, tick }')
  const ada = await open('ada')
  await ada.quiz.dispatch({ type: 'ask', round: 0 })
  await network.advance(20_000)
  const ben = await open('ben')
  await ben.quiz.loaded
  ben.tick()
  expect(showSeconds).toHaveBeenLastCalledWith(expect.toBeOneOf([9, 10]))
  const heard = vi.fn()
  ada.quiz.onAction(heard)
  await network.advance(10_100)
  for (const { tick } of [ada, ben]) tick()
  await network.settle()
  expect(heard).toHaveBeenCalledOnce()
  expect(ben.quiz.current).toEqual({ round: 1, endsAt: null })
})

it('the turn passes on when its player has gone', async () => {
  type Turns = Replicated<{ turn: string }, unknown>
  const pages = ['ada', 'ben', 'cy'].map((user) => network.page(user))
  const games: Turns[] = []
  for (const tab of pages) {
    const room = await tab.join(guideRoom, { ...guideOptions, user: tab.browser })
    games.push(await evaluate<Turns>(block("'turns'"), { room, replicate }, 'turns'))
    await network.advance(1_000)
  }
  await games[0]?.dispatch({ type: 'pass', passes: 0 })
  await expect(games[0]?.dispatch({ type: 'pass', passes: 0 })).rejects.toThrow('That turn is over')
  expect(games[0]?.current).toEqual({ order: ['ada', 'ben', 'cy'], turn: 'ben', passes: 1 })
  pages[1]?.close()
  await network.advance(6_000)
  expect(games[2]?.current).toEqual({ order: ['ada', 'cy'], turn: 'cy', passes: 2 })
})

it('a new version migrates the race, and an older page is offered a reload', async () => {
  const ada = await race('ada')
  const [offerReload, room] = [vi.fn(), await enter('ben')]
  const game = await evaluate<Race>(block('version: 1'), { room, replicate, offerReload }, 'race')
  await game.dispatch({ type: 'joker' })
  expect([game.current, offerReload.mock.calls]).toEqual([{ ...ada.game.current, jokers: { ben: 1 } }, []])
  replicate(ada.room, 'race', { version: 2, initial: {}, reduce: (state) => state })
  await network.advance(1_000)
  expect(offerReload).toHaveBeenCalled()
})

it('a deleted race begins again', async () => {
  const { game } = await race('ada')
  await evaluate(block('game.delete()'), { game })
  expect(game.current).toEqual({ positions: {}, turn: 0, last: null })
})

describe('after a merge', () => {
  const options = { partition: 'continue', continueAfter: 2_000, mailbox: undefined, onWaiting() {} } as const

  /** Cy has rolled last, and then loses the others. */
  async function apart() {
    const [ada, ben, cy] = [await race('ada', options), await race('ben', options), await race('cy', options)]
    await network.settle()
    await ben.roll()
    await network.settle()
    network.partition(['cy'])
    await network.advance(5_000)
    return { ada, ben, cy }
  }

  async function meet() {
    network.heal()
    await network.advance(8_000)
    await network.settle()
  }

  it.each([false, true])(
    'a seat that the other group has given away is shown once (dismissal fails: %s)',
    async (fails) => {
      const showDropped = vi.fn()
      const sit = async (user: string) => {
        const given = { room: await enter(user, options), replicate, showDropped }
        return evaluate<Replicated<unknown, { seat: string }>>(block('showDropped'), given, 'await seats.loaded, seats')
      }
      const [ada, ben, cy] = [await sit('ada'), await sit('ben'), await sit('cy')]
      await ada.dispatch({ seat: '1' })
      await network.settle()
      network.partition(['cy'])
      await network.advance(5_000)
      for (const [game, seat] of [
        [cy, '2'],
        [ben, '2'],
        [ben, '3'],
      ] as const)
        await game.dispatch({ seat })
      // An outdated page cannot dismiss an entry, which then returns to its list.
      if (fails) vi.spyOn(cy, 'dismiss').mockRejectedValue(new Error('outdated'))
      await meet()
      await ada.dispatch({ seat: '4' })
      await network.settle()
      expect([showDropped.mock.calls, cy.dropped.length]).toEqual([[['Seat 2: That seat is taken']], fails ? 1 : 0])
    },
  )

  it('the state of a game that could not be merged is offered', async () => {
    const { ada, cy } = await apart()
    await cy.roll()
    const [state, offerToRestore] = [cy.game.current, vi.fn()]
    const keys = await ada.room.store.entries('reducer/race/')
    await ada.room.store.transact({ then: keys.map(({ key }) => ({ delete: key })) })
    await evaluate(block('unmergedStates'), { ...cy, offerToRestore })
    await meet()
    expect([offerToRestore.mock.calls, cy.room.unmerged.current]).toEqual([[[state]], []])
  })
})

itRunsEveryBlock(manual)
