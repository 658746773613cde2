/** Saved actions of several users, rooms, games, versions and kinds of value in one browser. */
import { expect, it, onTestFinished, vi } from 'vitest'
import { SimTextStorage } from '../../simulation/doubles/text-storage.js'
import { type ReplicateOptions, replicate } from '../index.js'
import { list, Table } from '../test-pages.js'

const local = { until: 'local' } as const
const ignore = (): void => {}

/** Cy's browser has the game, and is cut off from the majority. */
async function cutOff<A>(rules: ReplicateOptions<A[], A>, first: A) {
  const table = new Table()
  const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], rules)
  await table.play(ada, [first])
  table.network.partition(['cy'])
  cy.page.close()
  await table.network.advance(500)

  /** A page of that browser dispatches, and closes. */
  async function save(actions: A[], { user = 'cy', version = 0 } = {}): Promise<void> {
    const page = table.network.page('cy')
    const room = await table.run(page.join('room', { user, onWaiting: ignore, ...local }))
    const game = replicate(room, 'game', { ...rules, version, onError: ignore })
    for (const action of actions) game.dispatch(action).catch(ignore)
    await table.network.advance(500)
    page.close()
    await table.network.advance(500)
  }
  return { table, ada, save }
}

it('[G2, G12] old rules leave a newer saved action for the next page with its rules', async () => {
  const { table, ada, save } = await cutOff(list, 'first')
  await save(['newer'], { version: 1 })
  table.network.heal()

  const old = await table.open('cy', list)
  expect(old.game.current).toEqual(['first'])
  await table.play(old, ['old'])
  expect([ada.game.confirmed, old.game.dropped]).toEqual([['first', 'old'], []])
  old.page.close()

  const next = await table.open('cy', { ...list, version: 1 })
  await table.meet()
  expect([next.game.confirmed, next.game.dropped]).toEqual([['first', 'old', 'newer'], []])
})

it('[G2, G12] an outdated page leaves a saved action for the page that can convert it', async () => {
  const { table, save } = await cutOff(list, 'first')
  await save(['old'])
  const rules = { ...list, version: 1, migrateAction: (word: string) => `${word}!` }
  const ada = await table.open('ada', rules)
  await table.play(ada, ['newer'])
  const outdated = await table.open('cy', list, local)
  await table.meet()
  expect(outdated.game.outdated).toBe(true)
  outdated.page.close()

  await table.open('cy', rules)
  await table.meet()
  expect(ada.game.confirmed).toEqual(['first', 'newer', 'old!'])
})

it('[G2] the actions of several pages and users go in with their own user, in their order', async () => {
  const { table, ada, save } = await cutOff(list, 'first')
  for (const round of [1, 2, 3]) for (const user of ['cy', 'dee']) await save([`${user} ${round}`], { user })
  table.network.heal()

  const wanted = ['first']
  for (const user of ['dee', 'cy']) {
    const { page } = await table.open('cy', list, { user })
    await table.meet()
    wanted.push(`${user} 1`, `${user} 2`, `${user} 3`)
    expect(ada.game.confirmed).toEqual(wanted)
    page.close()
  }
})

it('[G2] each kind of value is the same after a reload', async () => {
  const values = [
    0,
    -1.5,
    '',
    'zoë 🎲',
    false,
    null,
    2n ** 60n,
    [[]],
    { b: { a: 1 } },
    new Map([[1, 'a']]),
    new Set([255]),
  ]
  const rules: ReplicateOptions<unknown[], unknown> = { initial: [], reduce: (all, one) => [...all, one] }
  const { table, ada, save } = await cutOff(rules, 'first')
  await save(values)
  table.network.heal()
  await table.open('cy', rules)
  await table.meet()
  expect(ada.game.confirmed).toEqual(['first', ...values])
})

it('[G2] each saved action goes to its own room and game', async () => {
  // The simulator gives each room a storage of its own, and a browser has one for all.
  const shared = new SimTextStorage()
  const of = shared.of.bind(shared)
  const spy = vi.spyOn(SimTextStorage.prototype, 'of').mockImplementation(of)
  onTestFinished(() => spy.mockRestore())
  const table = new Table()
  async function openAll() {
    const page = table.network.page('cy')
    const games = []
    // Two of the names are equally long, and one begins with another.
    for (const roomName of ['hall', 'yard', 'hall 2']) {
      const room = await table.run(page.join(roomName, { user: 'cy' }))
      for (const name of ['game', 'game 2'])
        games.push({ word: `${name} in ${roomName}`, game: replicate(room, name, list) })
    }
    await table.network.settle()
    return { page, games }
  }
  const before = await openAll()
  for (const { game, word } of before.games) game.dispatch(word).catch(ignore)
  before.page.crash()

  for (const { game, word } of (await openAll()).games) expect([game.confirmed, game.dropped]).toEqual([[word], []])
})
