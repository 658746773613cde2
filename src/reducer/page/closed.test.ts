/** What a page keeps of the games that it has closed. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { replicate } from '../index.js'
import { apart, list, Table, words } from '../test-pages.js'

interface Board {
  readonly moves: number
}

const reduce = ({ moves }: Board): Board => ({ moves: moves + 1 })

it.each([
  ['each has its own initial', false],
  ['the app keeps them, and they have one initial', true],
])('the states of deleted and closed games are freed if %s', async (_, isKept) => {
  setFlagsFromString('--expose-gc')
  const collect = runInNewContext('gc') as () => void
  const table = new Table()
  const { room } = await table.open('ada', list)
  const [states, kept]: [WeakRef<Board>[], unknown[]] = [[], []]
  const play = async (name: string): Promise<void> => {
    using game = replicate<Board, null>(room, name, { initial: { moves: isKept ? 0 : states.length }, reduce })
    states.push(new WeakRef(game.current))
    await table.run(game.dispatch(null))
    states.push(new WeakRef(game.confirmed))
    await table.run(game.delete())
    if (isKept) kept.push(game)
  }
  for (const name of words(10)) await play(name)
  await table.network.advance(20_000)
  const countLeft = (): number => {
    collect()
    return new Set(states.flatMap((state) => state.deref() ?? [])).size
  }
  // A weak reference holds its target until the task ends, and V8's compiler holds what it is optimizing.
  await expect.poll(countLeft, { timeout: 20_000 }).toBe(1)
  expect(kept).toHaveLength(isKept ? 10 : 0)
})

it('a game that was deleted and closed apart is deleted in the room too', async () => {
  const table = new Table(apart)
  const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], { ...list, initial: ['start'] })
  await table.play(ada, ['old'])
  table.network.partition(['cy'])
  await table.run(cy.game.delete())
  cy.game.close()
  await table.play(ada, ['late'])
  await table.meet()
  expect(ada.game.current).toEqual(['start'])
  expect(ada.errors).toMatchObject([{ reason: 'dropped' }])
})
