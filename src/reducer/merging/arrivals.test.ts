/** A user that `online` has seated in one group keeps that seat in a merge. */
import { expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { ReplicateOptions } from '../index.js'
import { apart, Table } from '../test-pages.js'

type Seats = Record<string, { points: number; card: number }>

/** Each user that is online has a seat with a card. An absent user loses it, with its points. */
function rulesFor(rivals: readonly string[]): ReplicateOptions<Seats, 'score' | string[]> {
  return {
    initial: {},
    online: (users) => users,
    reduce(seats, step, { user, random }) {
      if (step !== 'score') {
        if (rivals.filter((one) => step.includes(one)).length > 1) throw new Error('rivals share no table')
        return Object.fromEntries(step.map((one) => [one, seats[one] ?? { points: 0, card: random() }]))
      }
      const seat = seats[user]
      if (!seat) throw new Error('no seat')
      return { ...seats, [user]: { ...seat, points: seat.points + 1 } }
    },
  }
}

/** Dee goes on apart from three others. Eve joins her, and scores twice. */
async function split(rivals: readonly string[] = []) {
  const [table, rules] = [new Table(apart), rulesFor(rivals)]
  const [ann, , , dee] = await table.seat(['ann', 'bob', 'cy', 'dee'], rules)
  table.network.page('eve')
  table.network.partition(['dee', 'eve'])
  await table.network.advance(8_000)
  const eve = await table.open('eve', rules)
  await table.network.advance(1_000)
  await table.play(eve, ['score', 'score'])
  await table.play(ann, ['score'])
  return { table, ann, dee, eve }
}

it('a newcomer of the smaller group keeps her seat and her moves, and no user is removed', async () => {
  const { table, ann, eve } = await split()
  // If she returns before Dee, the leader seats her before the merge, with another card.
  const seats = { ...ann.game.current, eve: { points: 2 } }
  await table.meet()
  expect(eve.game.dropped).toEqual([])
  for (const { game, heard } of [ann, eve]) {
    expect(game.current).toMatchObject(seats)
    expect(heard.filter(Array.isArray).at(-1)).toHaveLength(5)
  }
})

it.runIf(isThorough)('a merge seats a newcomer with the dice of her arrival', async () => {
  const { table, ann, eve } = await split()
  const seat = eve.game.current['eve']
  const seated = new Promise((resolve) => ann.game.subscribe((seats) => seats['eve'] && resolve(seats['eve'])))
  table.network.heal()
  table.network.partition(['eve'])
  expect(await table.run(seated)).toEqual(seat)
})

it.runIf(isThorough)('a user whom the larger group has counted as gone keeps her moves', async () => {
  const { table, ann, dee } = await split()
  await table.play(dee, ['score'])
  await table.meet()
  expect(dee.game.dropped).toEqual([])
  expect(ann.game.current).toMatchObject({ ann: { points: 1 }, dee: { points: 1 }, eve: { points: 2 } })
})

it.runIf(isThorough)('a newcomer is told of her moves if reduce refuses her arrival', async () => {
  const { table, ann, dee, eve } = await split(['ann', 'eve'])
  await table.play(dee, ['score'])
  await table.meet()
  expect(eve.game.dropped).toMatchObject([{ message: 'no seat' }, { message: 'no seat' }])
  expect(Object.keys(ann.game.current)).toEqual(['ann', 'bob', 'cy', 'dee'])
})
