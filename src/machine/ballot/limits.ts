import { durationMax } from '../settings.js'

/** Most ballots that are open in a room at once. */
export const ballotsMax = 128
/** Most prefixes on which the pages of a room vote. So a ballot has at most as many voters. */
export const respondersMax = 256
/** Longest time-out of a ballot, ms. */
export const ballotTimeMax = durationMax
/** Longest rationale of a vote, in UTF-16 code units. */
export const rationaleMax = 1024
/**
 * Most verdicts that the room remembers for its voters. A voter reads the verdict as soon as it
 * sees that the ballot has ended.
 */
export const verdictsMax = 64
/**
 * Most code units of the rationales in the remembered verdicts. They are part of each snapshot. The
 * newest verdict is kept whatever its size.
 */
export const verdictTextMax = 256 * 1024
/** The first machine version in which a ballot outlasts its proposer's session, and waits for no voter who has gone (S25). */
export const outlastsSince = 10
