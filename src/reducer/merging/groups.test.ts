/** `online` is the view of one group: what merges, pauses and deletions do with it. And the moment of an action. */

import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { type ReplicateOptions, replicate } from '../index.js'
import { apart, type Player, Table } from '../test-pages.js'

interface Party {
  online: string[]
  round: number
  answers: Record<string, true>[]
  isPaused: boolean
}
type Step = number | 'pause' | 'resume' | string[]

/** A number is an answer in that round. A round ends when all users that are online have answered. */
const party: ReplicateOptions<Party, Step> = {
  initial: { online: [], round: 0, answers: [], isPaused: false },
  online: (users) => users,
  reduce(state, step, { user }) {
    if (typeof step === 'string') return { ...state, isPaused: step === 'pause' }
    if (state.isPaused) throw new Error('the game is paused')
    const [answers, online] = [[...state.answers], Array.isArray(step) ? step : state.online]
    if (typeof step === 'number') answers[step] = { ...answers[step], [user]: true }
    let { round } = state
    while (answers[round] && online.every((player) => answers[round]?.[player])) round++
    return { ...state, online, round, answers: Array.from(answers, (given) => given ?? {}) }
  },
}
const four = ['ann', 'bob', 'cy', 'dee'] as const

async function playRounds(table: Table, players: readonly Player<Party, Step>[], count: number) {
  for (let i = 0; i < count; i++) {
    await table.run(Promise.all(players.map(({ game }) => game.dispatch(game.current.round))))
    await table.network.advance(500)
  }
}

describe('in a merge', () => {
  it.each(
    everyNth(
      [
        [0, 0],
        [3, 0],
        [1, 1],
        [2, 3],
      ],
      isThorough ? 1 : 4,
      2,
    ),
  )('phone %i, which has played on alone, leaves the others in their round after %i rounds', async (place, rounds) => {
    const table = new Table(apart)
    const others = [...(await table.seat(four, party))]
    await table.network.advance(7_000)
    await playRounds(table, others, 3 - rounds)
    const phone = others.splice(place, 1)
    table.network.partition(phone.map(({ room }) => room.user))
    await table.network.advance(8_000)
    await playRounds(table, others, rounds)
    await playRounds(table, phone, 4 + rounds)
    expect([others[0]?.game.current.round, phone[0]?.game.current.round]).toEqual([3, 7])
    await table.meet()
    for (const { game } of [...others, ...phone]) {
      expect([game.current.round, game.current.answers.length, game.dropped]).toEqual([3, 7, []])
      expect([...game.current.online].sort()).toEqual(four)
    }
  })

  it.runIf(isThorough)('sleepers that answer as they wake up do not take the others back', async () => {
    const table = new Table(apart)
    const [ann, bob, ...sleepers] = await table.seat([...four, 'eve'], party)
    await table.network.advance(7_000)
    table.network.partition(['ann', 'bob'])
    for (const { page } of sleepers) page.freeze(20_000)
    await table.network.advance(10_000)
    await playRounds(table, [ann, bob], 10)
    await table.network.advance(5_000)
    await table.run(Promise.all(sleepers.map(({ game }) => game.dispatch(0))))
    await table.meet()
    for (const { game } of [ann, ...sleepers]) expect(game.current.round).toBe(10)
  })

  it.runIf(isThorough).each([0, 3])(
    'three idle phones do not undo the rematch of two pages, from place %i on',
    async (place) => {
      const table = new Table(apart)
      const idle = [...(await table.seat([...four, 'eve'], party))]
      await playRounds(table, idle, 1)
      const two = idle.splice(place, 2)
      table.network.partition(two.map(({ room }) => room.user))
      await table.network.advance(8_000)
      await table.run(two[0]?.game.delete() ?? Promise.reject())
      await table.network.advance(1_000)
      await playRounds(table, two, 10)
      const { answers } = two[0]?.game.current ?? {}
      await table.meet()
      for (const { game, room } of [...idle, ...two]) {
        expect([game.current.round, game.current.answers, game.dropped]).toEqual([10, answers, []])
        expect([game.current.online.length, room.unmerged.current]).toEqual([5, []])
      }
    },
  )
})

describe('a change that reduce refuses', () => {
  it('is offered again after the next accepted action', async () => {
    const table = new Table()
    const [ann, , cy] = await table.seat(['ann', 'bob', 'cy'], party)
    await table.play(ann, ['pause'])
    cy.page.close()
    await table.open('dee', party)
    await table.network.advance(30_000)
    expect(ann.game.current.online).toEqual(['ann', 'bob', 'cy'])
    await table.play(ann, ['resume'])
    await table.network.advance(500)
    expect(ann.game.current.online).toEqual(['ann', 'bob', 'dee'])
  })

  it.each(everyNth([4_920, 4_960, 5_000, 5_040, 5_080], isThorough ? 1 : 5, 2))(
    'also if a pause overtakes it, %i ms after a close',
    async (ms) => {
      const table = new Table()
      const [ann, bob, cy] = await table.seat(['ann', 'bob', 'cy'], party)
      cy.page.close()
      await table.network.advance(ms)
      await table.play(bob, ['pause'])
      await table.play(bob, ['resume'])
      await table.network.advance(500)
      expect(ann.game.current.online).toEqual(['ann', 'bob'])
    },
  )
})

describe('after delete()', () => {
  it.each(everyNth(['runs the game', 'does not run it'], 2, 1))(
    'one action has all users in their order, if the leader %s',
    async (how) => {
      const table = new Table()
      const [first, ...players] = await table.seat(['zoe', 'dee', 'cy', 'bob'], party)
      if (how === 'does not run it') first.game.close()
      const [dee, cy, bob] = players
      // Dee's new page is the last member, and Bob is in the middle of a reload.
      dee.page.close()
      const again = await table.open('dee', party)
      await table.network.advance(3_000)
      bob.page.close()
      await table.network.advance(500)
      const { online } = cy.game.current
      for (const { heard } of [again, cy]) heard.length = 0
      await table.run(Promise.all([cy.game.delete(), cy.game.dispatch(0)]))
      await table.network.advance(1_000)
      expect([online, again.heard, cy.heard]).toEqual([['zoe', 'dee', 'cy', 'bob'], ...Array(2).fill([online, 0])])
      expect(again.game.current.round).toBe(0)
    },
  )
})

describe('madeAt', () => {
  const stamps: ReplicateOptions<Record<string, [number, number | undefined]>, string> = {
    initial: {},
    reduce: (state, name, { time, madeAt }) => ({ ...state, [name]: [time, madeAt] }),
  }

  it.runIf(isThorough)('stays in a merge, while time does not fall', async () => {
    const table = new Table(apart)
    const [ann, , cy] = await table.seat(['ann', 'bob', 'cy'], stamps)
    await table.play(ann, ['first'])
    table.network.partition(['cy'])
    await table.network.advance(5_000)
    await table.play(cy, ['quick'])
    const [moment] = cy.game.current['quick'] ?? []
    await table.network.advance(20_000)
    await table.play(ann, ['a', 'b'])
    await table.meet()
    expect(ann.game.current['quick']).toEqual([ann.game.current['b']?.[0], moment])
  })

  it.each(everyNth(['loaded', 'not loaded'], 2, 1))('stays through a reload of a page that had %s', async (how) => {
    const table = new Table()
    const [ann, , cy] = await table.seat(['ann', 'bob', 'cy'], stamps)
    await table.network.advance(20_000)
    const moment = ann.game.now()
    table.network.partition(['cy'])
    const game =
      how === 'loaded' ? cy.game : replicate(cy.room, 'game', { ...stamps, reduce: (...all) => stamps.reduce(...all) })
    game.dispatch('fold').catch(() => {})
    cy.page.close()
    await table.network.advance(41_000)
    await table.play(ann, ['later'])
    table.network.heal()
    await table.open('cy', stamps)
    await table.network.advance(1_000)
    const [time = 0, madeAt = 0] = ann.game.current['fold'] ?? []
    expect(time).toBeGreaterThan(moment + 40_000)
    expect(Math.abs(madeAt - moment)).toBeLessThan(1_000)
  })
})
