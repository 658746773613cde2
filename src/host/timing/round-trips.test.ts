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

/** Bob has answered in 50 ms, and was pinged again at 1,000. */
function pinged(): RoundTrips {
  const trips = new RoundTrips()
  trips.sent('bob', 'ping', 0, 0)
  trips.answered('bob', 'ping', 0, 50)
  trips.sent('bob', 'ping', 1_000, 1_000)
  return trips
}

it('[M5] knows a slow link before its first late answer, and until a prompt one', () => {
  const trips = pinged()
  trips.heard('bob', 2_500)
  trips.review(3_000)
  expect([trips.lag('bob'), trips.need('bob')]).toEqual([2_000, 6_000])
  trips.answered('bob', 'ping', 1_000, 4_000)
  expect(trips.lag('bob')).toBe(2_000)
  trips.sent('bob', 'ping', 4_000, 4_000)
  trips.answered('bob', 'ping', 4_000, 4_050)
  expect(trips.need('bob')).toBeLessThan(300)
})

it('[M5] knows a slow link by one burst after a silence, also if the pong is not late yet', () => {
  const trips = pinged()
  for (const now of [100, 1_600]) trips.heard('bob', now)
  trips.review(2_000)
  expect(trips.lag('bob')).toBe(0)
  trips.review(2_500)
  expect(trips.lag('bob')).toBe(1_500)
})

it('[M5] does not take a peer that thaws for a slow link', () => {
  const trips = pinged()
  trips.review(3_990)
  for (const now of [4_000, 4_010, 4_020]) trips.heard('bob', now)
  trips.review(4_020)
  trips.answered('bob', 'ping', 1_000, 4_020)
  trips.review(5_000)
  expect(trips.lag('bob')).toBe(0)
  expect(trips.need('bob')).toBeLessThan(300)
})
