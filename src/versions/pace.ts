/** How often the pages of a room upload a version, and which of them does. */
import type { Room } from '../client/room.js'
import { compareStrings } from '../shared/codec.js'
import type { Entry } from './thin.js'

/** The mean speed at which versions are uploaded, bytes per ms: a few percent of a bad mobile line. */
const meanBytesPerMs = 0.5
/** The speed of one upload for which a turn is long enough, bytes per ms: 400 kbit/s. */
const lineBytesPerMs = 50
/** A turn without its upload, ms: the wait for a still room, a few requests, and the error of the server's `Date`. */
const turnMin = 4_000
/** The longest turn, ms, so that a round ends within two minutes. */
const turnMax = 15_000
/** The most turns of a round. Further members share them, since one typist among many readers must not wait long. */
const turnsMax = 8

/** A loss counts from this share of the content, as for a version's `isBeforeLoss`. */
const lossShare = 0.2
/** A loss of so many bytes counts in a room of any size: a paragraph. */
const lossMax = 500
/** The pause after an upload has not reached the server, ms: as the longest one of the mailbox. */
const unreachablePause = 30_000
/** The pause after a refused upload doubles so often: to an hour with the default of `every`. */
const doublingsMax = 5

/** True if a loss of `bytes` from a content of `size` bytes gets a version. */
export function isLarge(bytes: number, size: number): boolean {
  return bytes > 0 && bytes >= Math.min(size * lossShare, lossMax)
}

/** The ms until the next try to file a loss. `failures` have come before this one. */
export function retryAfter(error: unknown, every: number, failures: number): number {
  return Object(error).reason === 'unreachable' ? unreachablePause : every * 2 ** Math.min(failures, doublingsMax)
}

/** The least ms from the version `last` to the next one. */
export function pauseAfter(last: Entry | undefined, every: number): number {
  return Math.max(every, (last?.bytes ?? 0) / meanBytesPerMs)
}

/** The page's place among the members that it reaches, from 0, and their number. Linked pages agree on the order. */
function placeIn(room: Room<unknown, unknown>): { place: number; count: number } {
  const present = room.members.current.filter(({ connected }) => connected)
  const sorted = present.sort((a, b) => compareStrings(a.peerId, b.peerId))
  const place = sorted.findIndex(({ self }) => self)
  return place < 0 ? { place: 0, count: 1 } : { place, count: sorted.length }
}

/**
 * The ms until the page's next turn begins, and 0 for a page that is alone. Pages upload in turns, so that each finds
 * the version of the one before it. `now` is the server's time, ms since 1970.
 */
export function untilTurn(room: Room<unknown, unknown>, now: number, last: Entry | undefined, every: number): number {
  const { place, count } = placeIn(room)
  if (count === 1) return 0
  const turn = Math.min(Math.ceil(turnMin + (last?.bytes ?? 0) / lineBytesPerMs), turnMax, every)
  const round = turn * Math.min(count, turnsMax)
  return ((place % turnsMax) * turn - (now % round) + round) % round
}
