/** What a turn with values takes among two and three browsers. */
import { expect, it } from 'vitest'
import { distantRoom } from './distant-room.js'

const roundTrip = 250

it.each([2, 3])(
  'among %i voters that move at once, a follower has all values after one round trip',
  async (parties) => {
    const { story, leader, followers, tripsOf } = await distantRoom('turns', Array(parties - 1).fill(roundTrip))
    // The first turn also raises the machine's version.
    for (let value = 0; value < 3; value++) {
      const moves = [leader, ...followers].map(({ page }) =>
        page.room.barrier('turn', { parties, count: 'users' }).wait({ value }),
      )
      expect(await tripsOf(() => Promise.all(moves.slice(1)), roundTrip)).toBeLessThan(1.2)
      for (const { values } of await story.settle(Promise.all(moves)))
        expect([...values.values()]).toEqual(Array(parties).fill(value))
    }
  },
)
