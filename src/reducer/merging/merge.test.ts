import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { Room } from '../../index.js'
import { encodeContent } from '../game/action.js'
import { Game } from '../game/game.js'
import { Engine } from '../game/rules.js'
import type { ActionContext, replicate } from '../index.js'
import { apart, list, Table, words } from '../test-pages.js'
import { merge } from './merge.js'

const office = ['ada', 'ben', 'cy'] as const

/** Ada and Ben keep the majority, and Cy goes on alone. */
async function split<S, A>(rules: Parameters<typeof replicate<S, A>>[2], first: A[]) {
  const table = new Table(apart)
  const players = await table.seat(office, rules)
  await table.play(players[0], first)
  table.network.partition(['cy'])
  // With that write the history of the majority continues.
  await table.network.advance(5_000)
  await table.run(players[0].room.store.set('apart', 1))
  return { table, players }
}

describe('if one group has acted', () => {
  it.each(everyNth([0, 150, 300, 450, 600], 5, 1))(
    'its state is the result, also if the room writes and the page crashes %i ms into the merge',
    async (ms) => {
      const { table, players } = await split(list, words(20))
      const [ada, ben, cy] = players
      await table.play(cy, words(70, 'cy'), 35)
      for (const key of words(5, 'file')) await table.run(cy.room.store.set(key, new Uint8Array(60_000)))
      await table.play(cy, words(70, 'more'), 35)
      const expected = cy.game.current
      const states: string[][] = []
      ben.game.subscribe((state) => states.push(state))
      const reset = new Promise((resolve) => cy.room.addEventListener('reset', resolve))
      table.network.heal()
      await table.run(reset)
      await table.network.advance(ms)
      void ada.room.store.set('other', 1)
      cy.page.crash()
      const again = await table.open('cy', list)
      await table.meet()
      for (const { game, room } of [ada, ben, again])
        expect([game.current, room.unmerged.current]).toEqual([expected, []])
      expect(new Set(states.map(({ length }) => length))).toEqual(new Set([20, 160]))
      expect(ben.heard).toEqual(expected)
    },
  )

  it.runIf(isThorough)('the number of its actions has no bound, and its page never shows the older state', async () => {
    const sum = { initial: 0, reduce: (all: number, more: number) => all + more }
    const { table, players } = await split(sum, [1])
    await table.play(players[2], Array(3_000).fill(1), 1_000)
    const shown = new Set<number>()
    players[2].game.subscribe((state) => shown.add(state))
    await table.meet()
    expect(players.map(({ game }) => game.current)).toEqual([3_001, 3_001, 3_001])
    expect([...shown]).toEqual([3_001])
  })

  it.runIf(isThorough)(
    'a game that it has begun arrives, also after more deletions than a store remembers',
    async () => {
      const { table, players } = await split(list, [])
      const [ada, , cy] = players
      await table.play(cy, ['alone'])
      for (let i = 0; i < 9; i++) {
        const keys = words(128, `${i}/`)
        await table.run(cy.room.store.transact({ then: keys.map((set) => ({ set, value: 0 })) }))
        await table.run(cy.room.store.transact({ then: keys.map((key) => ({ delete: key })) }))
      }
      await table.meet()
      expect(ada.game.current).toEqual(['alone'])
    },
  )

  it.runIf(isThorough)('an action that it has refused stays refused', async () => {
    const seats = {
      initial: {} as Record<string, string>,
      reduce(state: Record<string, string>, seat: string, { user }: ActionContext) {
        if (state[seat]) throw new Error('taken')
        return { ...state, [seat]: user }
      },
    }
    const table = new Table(apart)
    const [ada, , , dee, eve] = await table.seat([...office, 'dee', 'eve'], seats)
    table.network.partition(['dee', 'eve'])
    await table.network.advance(6_000)
    const expected: Record<string, string> = {}
    for (const [i, seat] of words(12).entries()) {
      const rivals = i % 2 === 0 ? [dee, eve] : [eve, dee]
      await table.run(
        Promise.allSettled(
          rivals.map(({ game, room }) => game.dispatch(seat).then(() => (expected[seat] = room.user))),
        ),
      )
    }
    // The other group is the base, so each of these actions is applied again.
    await table.play(ada, words(30, 'ada'))
    await table.meet()
    expect(Object.keys(expected)).toHaveLength(12)
    expect(ada.game.current).toMatchObject(expected)
    expect([dee.game.dropped, eve.game.dropped]).toEqual([[], []])
  })
})

describe('if both have acted', () => {
  it.each(
    everyNth(
      [
        [300, 150],
        [150, 300],
      ],
      2,
      1,
    ),
  )('with %i and %i actions, those of the group with fewer follow', async (inRoom, alone) => {
    const { table, players } = await split(list, ['first'])
    const sides = [words(inRoom, 'ada'), words(alone, 'cy')] as const
    await table.play(players[0], sides[0], 75)
    await table.play(players[2], sides[1], 75)
    await table.meet()
    const expected = ['first', ...[...sides].sort((a, b) => b.length - a.length).flat()]
    for (const { game, heard, errors, room } of players) {
      expect([game.current, game.dropped, errors, room.unmerged.current]).toEqual([expected, [], [], []])
      expect([...heard].sort()).toEqual([...expected].sort())
    }
  })

  it.each(
    everyNth(
      [
        ['ada', 'cy'],
        ['cy', 'ada'],
      ],
      2,
    ),
  )(
    '[G6] the author of a refused action is told until it dismisses that: %s loses against %s',
    async (loser, winner) => {
      const { table, players } = await split(list, ['first'])
      const [lost, won] = loser === 'ada' ? [players[0], players[2]] : [players[2], players[0]]
      await table.play(lost, ['seat', 'kept'])
      await table.play(won, ['seat', `${winner}1`, `${winner}2`])
      await table.meet()
      expect(won.game.current).toEqual(['first', 'seat', `${winner}1`, `${winner}2`, 'kept'])
      expect([won.game.dropped, lost.errors]).toMatchObject([[], [{ reason: 'dropped' }]])
      lost.page.close()
      const [again, tab] = [await table.open(loser, list), await table.open(loser, list)]
      const entry = { id: expect.any(String), action: 'seat', reason: 'refused', message: 'seat is taken' }
      expect([again.game.dropped, tab.game.dropped]).toEqual([[entry], [entry]])
      const dismissed = again.game.dismiss(again.game.dropped.map(({ id }) => id))
      expect(again.game.dropped).toEqual([])
      await table.run(dismissed)
      await table.network.advance(1_000)
      expect([tab.game.dropped, (await table.open(loser, list)).game.dropped]).toEqual([[], []])
      expect([again.errors, tab.errors]).toEqual([[], []])
    },
  )

  it.runIf(isThorough)('[G6] each action keeps its dice', async () => {
    const dice = {
      initial: [] as number[],
      reduce: (all: number[], _: 0, { random }: ActionContext) => [...all, random()],
    }
    const { table, players } = await split(dice, [0])
    const [ada, , cy] = players
    await table.play(ada, [0, 0, 0])
    await table.play(cy, [0, 0])
    const expected = [...ada.game.current, ...cy.game.current.slice(1)]
    await table.meet()
    await table.play(cy, [0])
    expect(ada.game.current.slice(0, 6)).toEqual(expected)
    expect(new Set(ada.game.current).size).toBe(7)
  })

  it.runIf(isThorough).each(
    everyNth(
      [
        ['dee', 'eve'],
        ['eve', 'dee'],
      ],
      2,
    ),
  )('browsers of one group return one after the other: %s, then %s', async (first, second) => {
    const table = new Table(apart)
    const [ada, ben, , dee, eve] = await table.seat([...office, 'dee', 'eve'], list)
    table.network.partition(['dee', 'eve'])
    const all = words(70)
    await table.play(eve, all.slice(0, 30), 10)
    eve.page.close()
    await table.play(dee, all.slice(30), 10)
    dee.page.close()
    await table.play(ada, ['ada'])
    table.network.heal()
    for (const user of [first, second]) {
      await table.open(user, list)
      await table.meet()
    }
    expect(ben.game.current.filter((word) => word !== 'ada')).toEqual(all)
    expect([...ben.heard].sort()).toEqual([...all, 'ada'].sort())
  })

  it.runIf(isThorough)('a game that each group has begun by itself becomes one', async () => {
    const { table, players } = await split(list, [])
    await table.play(players[0], ['a'])
    await table.play(players[2], ['b', 'c'])
    await table.meet()
    await table.play(players[2], ['d'])
    await table.play(players[0], ['e'])
    for (const { game } of players) expect(game.current).toEqual(['b', 'c', 'a', 'd', 'e'])
  })

  it('[G6] a roll stays as it was, although its user has also rolled in the other group', () => {
    const engine = new Engine<number[], null>('game', {
      initial: [],
      reduce: (rolls, _, { random }) => [...rolls, random()],
    })
    const afterRoll = (author: string): Game<number[]> => {
      const game = Object.assign(new Game(engine), { ids: ['id'], point: { ...engine.initial, seed: 'seed' } })
      const bytes = encodeContent({ value: null })
      game.add(engine.step(game.point, { author, count: 0, user: 'ada', time: 0, version: 0, kind: 'app', bytes }))
      return game
    }
    const [room, ended] = [afterRoll('laptop'), afterRoll('phone')]
    expect(merge(engine, room, ended)?.point.state).toEqual([...room.point.state, ...ended.point.state])
  })

  it('they become one also if a saved action has reached both', () => {
    const engine = new Engine('game', list)
    const gameOf = (id: string, played: [author: string, word: string][]) => {
      const game = Object.assign(new Game(engine), { ids: [id] })
      for (const [author, value] of played) {
        const stamp = { author, count: game.authors.next(author), user: author, time: 0, version: 0 }
        game.add(engine.step(game.point, { ...stamp, kind: 'app', bytes: encodeContent({ value }) }))
      }
      return game
    }
    const here = gameOf('one', [
      ['ada', 'a'],
      ['ada', 'b'],
      ['cy', 'saved'],
    ])
    const there = gameOf('other', [
      ['cy', 'saved'],
      ['ben', 'c'],
    ])
    expect(merge(engine, here, there)?.point.state).toEqual(['a', 'b', 'saved', 'c'])
  })

  it('a game with a verdict is spent if the room has more actions than it could append', () => {
    const engine = new Engine('game', list)
    const actionOf = (author: string, count: number, value: string) =>
      ({ author, count, user: author, time: 0, version: 0, kind: 'app', bytes: encodeContent({ value }) }) as const
    const [here, there] = [0, 1].map(() => Object.assign(new Game(engine), { ids: ['one'] })) as Game<string[]>[]
    if (!here || !there) throw new Error('no games')
    const seat = actionOf('cy', 0, 'seat')
    there.drop(seat, 'refused', 'taken')
    for (const action of [seat, actionOf('ada', 0, 'a')]) here.add(engine.step(here.point, action))
    expect(merge(engine, here, there)?.point.state).toEqual(['a'])
    here.recent = []
    expect(merge(engine, here, there)).toBe(here)
  })

  it('[G1] an action that is dispatched during the merge follows the actions that its page has seen', async () => {
    const { table, players } = await split(list, ['first'])
    const [ada, , cy] = players
    await table.play(ada, ['a', 'b', 'c'])
    await table.play(cy, ['question'])
    cy.page.close()
    const again = await table.open('cy', list)
    const reset = new Promise((resolve) => again.room.addEventListener('reset', resolve))
    table.network.heal()
    await table.run(reset.then(() => again.game.dispatch('answer')))
    await table.meet()
    expect(ada.game.current).toEqual(['first', 'a', 'b', 'c', 'question', 'answer'])
  })

  it.runIf(isThorough)('[G5] the merge gets through while the room dispatches in each frame', async () => {
    const { table, players } = await split(list, ['first'])
    const [ada, ben, cy] = players
    await table.play(cy, ['cy'])
    table.network.heal()
    const calls: Promise<void>[] = []
    for (let frame = 0; frame < 400 && !ada.game.confirmed.includes('cy'); frame++) {
      calls.push(ada.game.dispatch(`a${frame}`), ben.game.dispatch(`b${frame}`))
      await table.network.advance(16)
    }
    expect(ada.game.confirmed).toContain('cy')
    await table.run(Promise.all(calls))
    await table.network.settle()
    for (const { game } of players) expect(game.current).toHaveLength(calls.length + 2)
  })

  it.runIf(isThorough)(
    'beyond 1,000 actions in both, the room keeps its state, and the other one is listed',
    async () => {
      const sum = { initial: 0, reduce: (all: number, more: number) => all + more }
      const { table, players } = await split(sum, [0])
      const [ada, , cy] = players
      await table.play(ada, Array(1_500).fill(1), 500)
      await table.play(cy, Array(1_500).fill(2), 500)
      await table.meet()
      const writes = cy.room.unmerged.current
      expect([cy.game.current, cy.game.unmergedStates(writes)]).toEqual([1_500, [3_000]])
      await table.play(cy, [1])
      await table.run(cy.room.dismiss(writes.map(({ id }) => id)))
      expect([ada.game.current, cy.room.unmerged.current]).toEqual([1_501, []])
    },
  )
})

describe('a game whose keys one group has deleted itself', () => {
  const erase = async (table: Table, { room }: { room: Room }) => {
    const keys = await table.run(room.store.entries('reducer/game/'))
    await table.run(room.store.transact({ then: keys.map(({ key }) => ({ delete: key })) }))
    await table.network.advance(100)
  }

  it('stays deleted if the other group has not acted, and a rematch takes its place', async () => {
    const { table, players } = await split(list, words(5))
    await erase(table, players[2])
    await table.play(players[2], ['rematch'])
    await table.meet()
    for (const { game } of players) expect(game.current).toEqual(['rematch'])
  })

  it('stays if the other group has acted, and the rematch is listed', async () => {
    const { table, players } = await split(list, ['first'])
    const [ada, , cy] = players
    await erase(table, cy)
    await table.play(cy, ['rematch'])
    await table.play(ada, ['second'])
    await table.meet()
    expect([cy.game.current, cy.game.unmergedStates(cy.room.unmerged.current)]).toEqual([
      ['first', 'second'],
      [['rematch']],
    ])
  })

  it('does not come back with the actions of the other group, which are listed', async () => {
    const { table, players } = await split(list, ['first'])
    const [ada, , cy] = players
    await table.play(cy, ['second'])
    await erase(table, ada)
    await table.meet()
    expect([cy.game.current, cy.game.unmergedStates(cy.room.unmerged.current)]).toEqual([[], [['first', 'second']]])
  })
})
