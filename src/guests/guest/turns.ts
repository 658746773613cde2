/** How guests that no member serves take turns at a server, so that a member finds a free seat and socket there (U5). */
import type { Crowd, Place } from '../places/place.js'

/** So many pages may wait at a server. Those of two rooms fit into the 64 sockets that it allows one router. */
const crowdMax = 24
/** The bounds of the longest pause, ms: a part of a reload, and a wait that people bear when their member has come. */
const pauseMax = { least: 200, most: 10_000 } as const
/** The longest pause as a share of the wait so far. A reload is soon over, and a long wait must cost the server little. */
const waitShare = 1 / 4
/** So many pages beyond `crowdMax` make the longest pause as long as one entry. It grows with their square, so a few cost little. */
const excessUnit = 4
/** The most that those pages make of it, in times of an entry. A member then gets in among 250 guests of one router. */
const entriesMax = 12

/** The crowd for which a guest that is not served leaves its places, if there is one. */
export function crowdAt(places: readonly Place[]): Crowd | undefined {
  const crowded = places.filter(({ crowd }) => crowd && crowd.ahead >= crowdMax)
  // A server that has refused the guest is no reason to end the search at another place.
  return crowded.find(({ trouble }) => !trouble || crowded.length === places.length)?.crowd
}

/** The time until that guest comes back, ms. It has had no member for `waited` ms. `random` is from 0 to below 1. */
export function pauseAfter({ ahead, enteredIn }: Crowd, waited: number, random: number): number {
  // The pages beyond `crowdMax` take their turns too, and each has a socket for about as long as an entry takes.
  const forOthers = Math.min(entriesMax, ((ahead - crowdMax) / excessUnit) ** 2) * enteredIn
  const longest = Math.min(pauseMax.most, Math.max(pauseMax.least, waited * waitShare, forOthers))
  return longest * (0.3 + 0.7 * random)
}
