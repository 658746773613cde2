/** What programs do that follow the manual of release 0.4.0 or 0.5.0. */
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import type { PagePeer } from '../client/page/peer.js'
import { type Replicated, type ReplicateOptions, replicate } from './index.js'
import { apart, list, Table, words } from './test-pages.js'

describe('a refusal after a draw', () => {
  const sixes: ReplicateOptions<number, null> = {
    initial: 0,
    reduce(count, _, { random }) {
      const die = 1 + Math.floor(random() * 6)
      if (die < 6) throw new Error(`${die}`)
      return count + 1
    },
  }

  it('[G10] gives the next try other dice, and is not applied later', async () => {
    const table = new Table()
    const [ada, ben] = await table.seat(['ada', 'ben'], sixes)
    const results = await table.run(Promise.allSettled(words(120).map(() => ada.game.dispatch(null))))
    await table.network.settle()
    const faces = results.map((result) => (result.status === 'rejected' ? result.reason.message : '6'))
    expect(new Set(faces).size).toBe(6)
    const count = faces.filter((face) => face === '6').length
    expect([ben.game.current, ben.heard.length, ada.errors, ben.errors]).toEqual([count, count, [], []])
  })

  it('does so for a page that dispatches once, before it has loaded', async () => {
    const table = new Table()
    const { room } = await table.open('ada', list)
    const faces = new Set<string>()
    for (let i = 0; i < 12; i++) {
      using game = replicate(room, 'sixes', sixes)
      await table.run(game.dispatch(null)).catch(({ message }) => faces.add(message))
    }
    expect(faces.size).toBeGreaterThan(2)
  })
})

describe('a game that was played apart', () => {
  async function split<S, A>(rules: ReplicateOptions<S, A>, first: A) {
    const table = new Table(apart)
    const players = await table.seat(['ada', 'ben', 'cy'], rules)
    await table.play(players[0], [first])
    table.network.partition(['cy'])
    await table.network.advance(5_000)
    await table.run(players[0].room.store.set('apart', 1))
    return { table, players }
  }

  it('reaches the others after close()', async () => {
    const { table, players } = await split(list, 'first')
    const [ada, , cy] = players
    await table.play(cy, ['alone'])
    cy.game.close()
    await table.meet()
    await table.run(cy.room.unmerged.loaded)
    expect([ada.game.current, cy.room.unmerged.current, cy.heard]).toEqual([['first', 'alone'], [], ['first', 'alone']])
  })

  it('waits for its reducer after a reload. dismiss() clears the entry, and loses no action', async () => {
    const { table, players } = await split(list, 'first')
    const [ada, , cy] = players
    await table.play(cy, ['alone'])
    cy.page.close()
    table.network.heal()
    const room = await table.run(table.network.page('cy').join('room', { user: 'cy', ...apart }))
    await table.meet()
    await table.run(room.unmerged.loaded)
    expect(room.unmerged.current).toMatchObject([{ key: 'reducer/game/', reason: 'pending' }])
    await table.run(room.dismiss(room.unmerged.current.map(({ id }) => id)))
    expect(room.unmerged.current).toEqual([])
    replicate(room, 'game', list)
    await table.meet()
    expect([ada.game.current, room.unmerged.current]).toEqual([['first', 'alone'], []])
  })

  it.runIf(isThorough)(
    'is offered as soon as room.unmerged has loaded after a reload, if it cannot be merged',
    async () => {
      const sum = { initial: 0, reduce: (all: number, more: number) => all + more }
      const { table, players } = await split(sum, 0)
      await table.play(players[0], Array(1_100).fill(1), 550)
      await table.play(players[2], Array(1_100).fill(2), 550)
      await table.meet()
      players[2].page.close()
      const room = await table.run(table.network.page('cy').join('room', { user: 'cy', ...apart }))
      const game = replicate(room, 'game', sum)
      const offered = room.unmerged.loaded.then(async () => {
        const states = game.unmergedStates(room.unmerged.current)
        await room.dismiss(room.unmerged.current.map(({ id }) => id))
        return states
      })
      expect(await table.run(offered)).toEqual([2_200])
      await table.network.settle()
      expect(room.unmerged.current).toEqual([])
    },
  )
})

describe('a game whose keys are deleted one by one', () => {
  it.each(everyNth([0, 1, 2, 3], isThorough ? 1 : 4, 2))(
    'begins again, and a dispatch after %i deletions has a true answer',
    async (count) => {
      const table = new Table()
      const [ada, ben] = await table.seat(['ada', 'ben', 'cy'], list)
      await table.play(ada, ['old'])
      const keys = await table.run(ada.room.store.entries('reducer/game/'))
      expect(keys).toHaveLength(3)
      const remove = async (some: readonly { key: string }[]) => {
        for (const { key } of some) await table.run(ada.room.store.delete(key))
        await table.network.advance(100)
      }
      await remove(keys.slice(0, count))
      const done = ben.game.dispatch('new')
      await table.network.advance(200)
      await remove(keys.slice(count))
      await table.run(done)
      await table.play(ada, ['next'])
      // An action that was confirmed before the state was deleted goes with that state.
      expect([ben.game.current, ben.errors]).toEqual([count < 2 ? ['next'] : ['new', 'next'], []])
    },
  )

  it('begins again if its head is left', async () => {
    const table = new Table()
    const [ada, ben] = await table.seat(['ada', 'ben'], list)
    await table.play(ada, ['old'])
    await table.run(ada.room.store.delete('reducer/game/state/0'))
    await table.network.advance(100)
    await table.play(ben, ['new'])
    expect([ada.game.current, ada.errors, ben.errors]).toEqual([['new'], [], []])
  })
})

it.runIf(isThorough)('pending actions leave most of localStorage to the app, and all go in', async () => {
  const table = new Table()
  const sizes = { initial: 0, reduce: (all: number, text: string) => all + text.length }
  const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], sizes)
  const { platform } = Reflect.get(cy.room, Symbol.for('comity.peer')) as PagePeer
  const used = () => {
    const storage = platform.textStorage?.()
    return Array.from({ length: storage?.length ?? 0 }, (_, i) => storage?.getItem(storage.key(i) ?? '')).join('')
      .length
  }
  table.network.partition(['cy'])
  const games = [cy.game, replicate(cy.room, 'other', { ...sizes, onError() {} })]
  const calls = games.flatMap((game) => words(20).map(() => game.dispatch('x'.repeat(50_000))))
  await table.network.advance(100)
  expect(used()).toBeGreaterThan(900_000)
  expect(used()).toBeLessThanOrEqual((1024 + 80) * 1024)
  expect(cy.errors).toMatchObject([{ reason: 'unsaved', message: expect.stringContaining('1048576') }])
  await table.meet()
  await table.run(Promise.all(calls))
  table.network.partition(['cy'])
  cy.game.dispatch('x'.repeat(50_000)).catch(() => {})
  expect([ada.game.current, used() > 50_000]).toEqual([1_000_000, true])
})

it('the saved actions of an abandoned game leave space for those of another', async () => {
  const table = new Table()
  const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], list)
  table.network.partition(['cy'])
  const abandoned = replicate(cy.room, 'abandoned', { initial: 0, reduce: (all: number) => all + 1, onError() {} })
  for (const _ of words(90)) abandoned.dispatch('x'.repeat(10_000)).catch(() => {})
  cy.game.dispatch('y'.repeat(50_000)).catch(() => {})
  cy.page.crash()
  table.network.heal()
  await table.play(await table.open('cy', list), ['next'])
  expect(cy.errors).toEqual([])
  expect(ada.game.current).toHaveLength(2)
})

it.each<[string, (game: Replicated<string[], string>) => unknown]>([
  ['keeps it for later', () => {}],
  ['dispatches', (game) => game.dispatch(`w${game.current.length}`)],
  ['listens to actions', (game) => [game.current, game.onAction(() => {})]],
  ['reads the loaded state', (game) => [game.current, game.loaded.then(() => game.current)]],
])('a second call of replicate with rules from one factory is no fault if the app %s', async (_, use) => {
  const table = new Table()
  const { room, errors } = await table.open('ada', list)
  const rules = (): typeof list => ({
    initial: [],
    reduce: (all, word) => [...all, word],
    onError: (error) => errors.push(error),
  })
  const first = replicate(room, 'twice', rules())
  first.subscribe(() => {})
  await table.run(first.loaded)
  use(replicate(room, 'twice', rules()))
  await table.network.advance(3_000)
  expect(errors).toEqual([])
})
