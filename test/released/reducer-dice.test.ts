/** Pages of releases that count the draws of refused actions differently, in one game with today's. */
import { describe, expect, it } from 'vitest'
import { type Replicated, type Rules, replicate } from '../../src/reducer/index.js'
import { Table } from '../../src/reducer/test-pages.js'
import { isThorough } from '../thorough.js'
import { isInHistory } from './builds.js'
import { loadReleasedReducer } from './reducer.js'

type Dice = Record<string, number>

/** Refuses every other draw. */
const lucky: Rules<Dice, string> = {
  initial: {},
  reduce(dice, id, { random }) {
    const die = random()
    if (die < 0.5 && id !== 'sure') throw new Error('too low')
    return { ...dice, [id]: die }
  },
}

async function enter(table: Table, user: string, release?: '0.5.0' | '0.6.0', rules = lucky) {
  const code = release ? (await loadReleasedReducer(release)).replicate : replicate
  const room = await table.run(table.network.page(user).join('room', { user }))
  const faults: unknown[] = []
  const game = code(room, 'game', { ...rules, onError: (error) => faults.push(Reflect.get(error, 'reason')) })
  await table.run(game.loaded)
  return { game, faults }
}

/** The pages dispatch in turn, `gap` ms apart. Resolves with the confirmed actions. */
async function race(table: Table, pages: readonly { game: Replicated<Dice, string> }[], gap: number) {
  const confirmed: string[] = []
  for (let round = 0; round < 15; round++)
    for (const [place, { game }] of pages.entries()) {
      const id = `${place}/${round}`
      game.dispatch(id).then(
        () => confirmed.push(id),
        () => {},
      )
      await table.network.advance(gap)
    }
  await table.network.advance(8_000)
  return confirmed
}

describe.runIf(isInHistory('0.5.0'))('if reduce refuses some draws', () => {
  const gaps = isThorough ? [0, 3, 7, 10, 15, 20, 30, 50] : [3, 15]

  it.each(gaps)('pages of 0.5.0 are told, and no confirmed action is lost: %i ms apart', async (gap) => {
    const table = new Table()
    const old = [await enter(table, 'ada', '0.5.0'), await enter(table, 'ben', '0.5.0')]
    const today = await enter(table, 'cy')
    const confirmed = await race(table, [...old, today], gap)
    expect(confirmed.length).toBeGreaterThan(0)
    expect(Object.keys(today.game.confirmed)).toEqual(expect.arrayContaining(confirmed))
    expect(today.faults).toEqual([])
    for (const { game, faults } of old) {
      expect(faults).toEqual(['unreadable'])
      await expect(game.dispatch('sure')).rejects.toMatchObject({ reason: 'unreadable' })
    }
  })

  it.each(gaps)('pages of 0.6.0 play on: %i ms apart', async (gap) => {
    const table = new Table()
    const pages = [await enter(table, 'ada', '0.6.0'), await enter(table, 'ben', '0.6.0'), await enter(table, 'cy')]
    const confirmed = await race(table, pages, gap)
    expect(new Set(confirmed.map((id) => id[0])).size).toBe(3)
    for (const { game, faults } of pages) {
      expect(Object.keys(game.confirmed).sort()).toEqual(confirmed.sort())
      expect(game.pending).toBe(0)
      expect(faults).toEqual([])
    }
  })

  it('a page of 0.5.0 plays along until such a refusal, and in the game after a deletion', async () => {
    const table = new Table()
    const [old, today] = [await enter(table, 'ada', '0.5.0'), await enter(table, 'cy')]
    for (const page of [today, old]) await table.play(page, ['sure'])
    expect(old.faults).toEqual([])
    await race(table, [today], 0)
    await table.run(today.game.delete())
    for (const page of [today, old]) await table.play(page, ['sure'])
    expect(old.game.confirmed).toEqual(today.game.confirmed)
  })

  it.each(['0.5.0', '0.6.0'] as const)("a page of %s is told of dice: 'secret-no-reroll'", async (release) => {
    const table = new Table()
    const old = await enter(table, 'ada', release, { ...lucky, dice: 'secret' })
    await table.play(old, ['sure'])
    const today = await enter(table, 'cy', undefined, { ...lucky, dice: 'secret-no-reroll' })
    await table.network.advance(1_000)
    expect(today.game.confirmed).toEqual(old.game.confirmed)
    expect(old.faults).toEqual(['unreadable'])
    await expect(old.game.dispatch('sure')).rejects.toMatchObject({ reason: 'unreadable' })
  })
})
