/** A deleted game stays deleted. */

import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { writesOf } from '../../client/entry-peer.js'
import { replicate } from '../index.js'
import { apart, list, Table, words } from '../test-pages.js'
import { readList } from './deleted.js'

const deleted = (...actions: string[]) =>
  actions.map((action) => ({ action, reason: 'refused', message: expect.stringContaining('deleted') }))

/** Ada and Ben keep the majority, and Cy goes on alone. */
async function split() {
  const table = new Table(apart)
  const players = await table.seat(['ada', 'ben', 'cy'], list)
  await table.play(players[2], ['first'])
  table.network.partition(['cy'])
  await table.network.advance(5_000)
  await table.run(players[0].room.store.set('apart', 1))
  return { table, players }
}

describe.each([
  ['the room', 0, 2],
  ['the group whose history ends', 2, 0],
] as const)('if %s has deleted the game', (_, deleting, playing) => {
  it.each(everyNth<[string[]]>([[['rematch']], [[]]], 2, deleting === 0 ? 1 : 0))(
    'the other group is told of its actions, and the game is %j',
    async (rematch) => {
      const { table, players } = await split()
      await table.play(players[deleting], ['seen'])
      await table.run(players[deleting].game.delete())
      await table.play(players[deleting], rematch)
      await table.play(players[playing], words(3))
      await table.meet()
      for (const { game, room } of players) expect([game.current, room.unmerged.current]).toEqual([rematch, []])
      expect([players[playing].game.dropped, players[deleting].game.dropped]).toMatchObject([deleted(...words(3)), []])
      await table.play(players[playing], ['w0'])
      expect(players[1].game.current).toEqual([...rematch, 'w0'])
    },
  )

  it('[G9] an import brings it back, and the actions of the other group count', async () => {
    const { table, players } = await split()
    const { room, game } = players[deleting]
    await table.network.advance(1_000)
    const backup = await table.run(room.export())
    await table.run(game.delete())
    await table.run(room.import(backup))
    await table.play(players[playing], ['second'])
    await table.meet()
    for (const { game } of players) expect([game.current, game.dropped]).toEqual([['first', 'second'], []])
  })
})

it.runIf(isThorough)('the rematches of two groups become one', async () => {
  const { table, players } = await split()
  for (const { game } of [players[0], players[2]]) await table.run(game.delete())
  await table.play(players[0], ['a', 'b'])
  await table.play(players[2], ['c'])
  await table.meet()
  for (const { game, room } of players) expect([game.current, room.unmerged.current]).toEqual([['a', 'b', 'c'], []])
})

it.runIf(isThorough).each([
  ['dee', 'eve'],
  ['eve', 'dee'],
])('late browsers add nothing to a rematch, and each action is listed once: %s, then %s', async (first, second) => {
  const table = new Table(apart)
  const [ada, , , dee, eve] = await table.seat(['ada', 'ben', 'cy', 'dee', 'eve'], list)
  table.network.partition(['dee', 'eve'])
  await table.play(dee, ['old 1', 'old 2'])
  eve.page.close()
  await table.play(dee, ['old 3'])
  dee.page.close()
  // This browser brings the game into the room, which then deletes it.
  await table.play(ada, ['own'])
  table.network.heal()
  const early = await table.open(first, list)
  await table.meet()
  await table.run(ada.game.delete())
  await table.play(ada, ['rematch'])
  const late = await table.open(second, list)
  await table.meet()
  expect(ada.game.current).toEqual(['rematch'])
  expect([early.game.dropped, late.game.dropped]).toMatchObject([[], second === 'dee' ? deleted('old 3') : []])
  expect(late.room.unmerged.current).toEqual([])
})

it.runIf(isThorough).each(['ada', 'cy'])(
  'a deleted game does not return inside another one, if %s has more pages with it',
  async (larger) => {
    const table = new Table(apart)
    const [ada, , cy, dee, eve] = await table.seat(['ada', 'ben', 'cy', 'dee', 'eve', 'fay', 'gus'], list)
    const [withAda, withCy] = larger === 'ada' ? [['ben', 'fay', 'gus'], []] : [[], ['ben', 'fay', 'gus']]
    const split = async (...groups: string[][]) => {
      table.network.partition(...groups)
      await table.network.advance(8_000)
    }
    await split(['dee', 'eve'])
    await table.play(ada, ['kept'])
    await table.play(dee, ['old'])
    // Cy and Dee make one game of the two, while Eve deletes hers and then meets Ada.
    await split(['cy', 'dee', ...withCy], ['eve'])
    await table.run(eve.game.delete())
    await table.play(cy, ['late'])
    await split(['cy', 'dee', ...withCy], ['ada', 'eve', ...withAda])
    await table.meet()
    // If the room has only the joined game, the deletion ends all of it.
    const state = larger === 'ada' ? ['kept'] : []
    for (const { game } of [ada, cy, dee, eve]) expect(game.current).toEqual(state)
    expect([ada.game.dropped, cy.game.dropped]).toMatchObject([
      larger === 'ada' ? [] : deleted('kept'),
      deleted('late'),
    ])
  },
)

it.each(everyNth([0, 60, 120, 180, 240, 300], isThorough ? 1 : 6, 2))(
  'a crash %i ms into the merge does not bring the game back',
  async (ms) => {
    const { table, players } = await split()
    const [ada, , cy] = players
    await table.run(cy.game.delete())
    await table.play(cy, ['rematch'])
    await table.play(ada, ['second'])
    const reset = new Promise((resolve) => cy.room.addEventListener('reset', resolve))
    table.network.heal()
    await table.run(reset)
    await table.network.advance(200 + ms)
    cy.page.crash()
    await table.open('cy', list)
    await table.meet()
    expect([ada.game.current, ada.game.dropped]).toMatchObject([['rematch'], deleted('second')])
  },
)

it.runIf(isThorough)('a deletion reaches the room through a page that runs only another game', async () => {
  const table = new Table(apart)
  const [ada, , , dee, eve] = await table.seat(['ada', 'ben', 'cy', 'dee', 'eve'], list)
  table.network.partition(['dee', 'eve'])
  await table.play(eve, ['old'])
  eve.page.close()
  await table.run(dee.game.delete())
  dee.page.close()
  await table.run(ada.room.store.set('apart', 1))
  table.network.heal()
  replicate(await table.run(table.network.page('dee').join('room', { user: 'dee', ...apart })), 'other', list)
  await table.meet()
  const late = await table.open('eve', list)
  await table.meet()
  expect([ada.game.current, late.game.current, late.game.dropped]).toEqual([[], [], []])
})

it('calls after delete() wait for it, and keep their order', async () => {
  const table = new Table()
  const [ada, ben] = await table.seat(['ada', 'ben'], list)
  await table.play(ada, ['x'])
  const { game } = ada
  const calls = [game.delete(), game.dispatch('x'), game.delete(), game.dispatch('y'), game.dispatch('x')]
  expect(game.pending).toBe(3)
  await table.run(Promise.all(calls))
  await table.network.settle()
  expect([ben.game.current, ben.heard, game.pending]).toEqual([['y', 'x'], ['x', 'x', 'y', 'x'], 0])
})

it('a dispatch that waits for a deletion is rejected with it', async () => {
  const table = new Table()
  const [, , { game, room }] = await table.seat(['ada', 'ben', 'cy'], list)
  await table.play({ game }, ['x'])
  table.network.partition(['cy'])
  const results = Promise.allSettled([game.delete(), game.dispatch('y')])
  await table.network.advance(100)
  void room.leave()
  expect(await table.run(results)).toMatchObject(Array(2).fill({ reason: { code: 'room-left' } }))
})

it.runIf(isThorough)('the list of deleted games is one key, whose size has a bound', async () => {
  const table = new Table()
  const { room } = await table.open('ada', list)
  for (const name of words(100, 'a long name '.repeat(8))) {
    using game = replicate(room, name, list)
    await table.run(Promise.all([game.dispatch('x'), game.delete()]))
  }
  const entries = await table.run(room.store.entries('reducer/'))
  expect(entries.map(({ key }) => key)).toEqual(['reducer/%deleted/state/0'])
  const text = JSON.stringify(entries[0]?.value)
  expect([text.includes('name 99'), text.includes('name 0')]).toEqual([true, false])
})

it.runIf(isThorough)(
  '[G9] 40 games that a page deletes at once take one transaction each, and are all listed',
  async () => {
    const table = new Table()
    const [, { room }] = await table.seat(['ada', 'ben'], list)
    const games = words(40).map((name) => replicate(room, name, list))
    await table.run(Promise.all(games.map((game) => game.dispatch('move'))))
    // A checkpoint is a transaction too.
    await table.network.settle()
    const transact = vi.spyOn(writesOf(room).store, 'transact')

    await table.run(Promise.all(games.map((game) => game.delete())))

    expect(transact.mock.calls.length).toBe(40)
    expect(await table.run(room.store.entries('reducer/w'))).toEqual([])
    expect((await table.run(readList(room.store))).deletions.map(({ name }) => name).sort()).toEqual(words(40).sort())
  },
)

it('an import does not name the list of deleted games in `skipped`', async () => {
  const table = new Table()
  const { room, game } = await table.open('ada', list)
  await table.play({ game }, ['x'])
  for (let round = 0; round < 2; round++) {
    const backup = await table.run(room.export())
    await table.run(game.delete())
    expect((await table.run(room.import(backup))).skipped).toEqual([])
    await table.network.settle()
    expect(game.current).toEqual(['x'])
  }
})
