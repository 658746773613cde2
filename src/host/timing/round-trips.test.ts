import { expect, it } from 'vitest'
import { RoundTrips } from './round-trips.js'

it('[M5] does not count the time until a new link as a round trip', () => {
  const [moved, steady] = [new RoundTrips(), new RoundTrips()]
  moved.sent('bob', 'ping', 0, 0)
  moved.relinked('bob')
  for (const trips of [moved, steady]) {
    trips.sent('bob', 'ping', 3_000, 3_000)
    trips.answered('bob', 'ping', 3_000, 3_080)
  }
  expect(moved.need('bob')).toBe(steady.need('bob'))
})
