/** The waits of a page on a topic (N7). Public services take only a few messages a minute, so one page speaks for its group. */

/** What the waits follow. */
export interface Pace {
  /** The time that a message takes from one page to another, ms. */
  readonly delay: number
  /** True if messages are repeated soon: the service loses some, or they cost nothing. */
  readonly isEager: boolean
}

/** The links of a page, as its worker has told them last. Each entry is a peer id. */
export interface Links {
  readonly linked: readonly string[]
  readonly leader: string | null
  /** The members that no link reaches. */
  readonly missing: readonly string[]
}

/**
 * A page that gets no answer looks this long for the room, ms: the turns of two members. That is longer than a claim,
 * so a page that comes after a claim hears the winner before it claims itself.
 */
const lookFor = 1_700
/** A founder waits this long for other claims, ms; and this long if it is eager, so that five of its claims go out. */
const claimFor = 1_000
const eagerClaimFor = 2_000
/** The turn of each member to answer a hello, ms: longer than a page takes to gather its candidates. */
const turnLasts = 900

export function lookTime({ delay }: Pace): number {
  return lookFor + 2 * delay
}

export function claimTime({ delay, isEager }: Pace): number {
  return (isEager ? eagerClaimFor : claimFor) + 2 * delay
}

/**
 * How long `self` leaves the word to the others of its group, ms. The leader speaks at once, since it admits a
 * newcomer, and the smallest id next. All others share the rest of a look, by `chance` from 0 to 1.
 */
export function turnOf(self: string, { linked, leader }: Links, { delay }: Pace, chance: number): number {
  const group = [self, ...linked].sort()
  const place = [...new Set([...group.filter((peerId) => peerId === leader), ...group])].indexOf(self)
  return (place < 2 ? place : 1.5 + chance / 2) * (turnLasts + delay)
}
