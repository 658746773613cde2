import { produce } from 'immer'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import type { JoinOptions } from '../../src/index.js'
import { type Replicated, replicate } from '../../src/reducer/index.js'
import { createNetwork, type TestNetwork } from '../../src/testing/index.js'
import { blockOf, evaluate, itRunsEveryBlock } from './harness.js'

const page = 'docs/reducer.md'
const block = (quote: string) => blockOf(page, quote)

type Race = Replicated<{ fields: Record<string, number> }, unknown>
type Quiz = { quiz: Replicated<unknown, string>; tick(): void }

let network: TestNetwork
beforeEach(() => {
  network = createNetwork()
})
afterEach(() => network.close())

const enter = (user: string, options?: JoinOptions) => network.page(user).join('room', { user, ...options })
async function race(user: string, options?: JoinOptions) {
  const [room, draw] = [await enter(user, options), vi.fn()]
  const game = await evaluate<Race>(block("'race', {"), { room, replicate, draw }, 'game')
  return { room, game, draw }
}

it('two players roll in turns, and see the same dice', async () => {
  const ada = await race('ada')
  const animate = vi.fn()
  await evaluate(block('onAction'), { game: ada.game, animate })
  await expect(ada.game.dispatch({ type: 'roll' })).rejects.toThrow('It is not your turn')
  const ben = await race('ben')
  await network.settle()
  const face = expect.toBeOneOf([1, 2, 3, 4, 5, 6])
  expect(ben.game.current).toEqual({ fields: { ada: face, ben: face }, last: 'ben' })
  expect(ada.draw).toHaveBeenLastCalledWith(ben.game.current)
  expect(animate.mock.calls).toEqual([['ben', ben.game.current.fields['ben']]])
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
  await ada.quiz.dispatch('ask')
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
  expect(ben.quiz.current).toEqual({ endsAt: null })
})

it('offers the state of a checkpoint that a merge has left out', async () => {
  const options = { partition: 'continue', onWaiting() {} } as const
  const pages = []
  for (const user of ['ada', 'ben', 'cy', 'dee', 'eve']) pages.push(await race(user, options))
  await network.settle()
  network.partition(['dee', 'eve'])
  const [ada, , , dee, eve] = pages
  const first = Promise.all([ada?.game.dispatch('roll'), dee?.game.dispatch('roll')])
  await network.advance(25_000)
  await first
  for (let turn = 0; turn < 70; turn++) {
    await network.advance(30)
    await (turn % 2 === 0 ? eve : dee)?.game.dispatch('roll')
  }
  network.heal()
  await network.settle()
  const offerToRestore = vi.fn()
  for (const { room, game } of pages) await evaluate(block('unmergedStates'), { room, game, offerToRestore })
  await network.settle()
  expect(offerToRestore.mock.calls[0]?.[0].fields.eve).toBeGreaterThan(25)
  expect(pages.flatMap(({ room }) => room.unmerged.current)).toEqual([])
})

itRunsEveryBlock(page)
