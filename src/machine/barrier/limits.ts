import { durationMax } from '../settings.js'

/** Longest name of a barrier, in UTF-16 code units. */
export const barrierNameMax = 1024
/** Most parties of one barrier at once, including those that wait for the next phase. */
export const partiesMax = 256
/**
 * The log stores a threshold as a whole number of 10,000ths. With fractions, 0.28 x 25 is
 * 7.000000000000001, which would round up to 8 parties.
 */
export const shareWhole = 10_000
/** Longest time-out of a phase, and longest lease of a party, ms. */
export const barrierTimeMax = durationMax
/** Most stages of a pipeline. */
export const stagesMax = 32
/** Longest name of a stage, in UTF-16 code units. */
export const stageNameMax = 256
/** Most barriers of a room that only expect stragglers: four times the usual limit of those in use. */
export const lingeringMax = 256
/** Most bytes of the encoded values of one phase: four of the largest. Each party gets them all in one answer. */
export const phaseBytesMax = 256 * 1024
/** The first machine version that drops no barrier to make room, and refuses a new call instead (`capacity.ts`). */
export const capacitySince = 10
/** Most barriers of a room, with those that no page has open: one for each day of eleven years. */
export const storedBarriersMax = 4096
/** The first machine version that deletes a barrier. */
export const deletedSince = 11
/** Most deleted barriers whose generations a room keeps: an app may delete all of a full room. */
export const deletedBarriersMax = storedBarriersMax
/** Most bytes of the values of the stored barriers: half of what a server takes as a room's copy by default. */
export const barrierBytesMax = 4 * 1024 * 1024
/**
 * Most barriers without a page that keep their earlier rounds: the usual limit of those in use. Below `capacitySince`,
 * a room forgets the other ones.
 */
export const rememberedMax = 64
/** Most bytes of the values of those barriers. They are in every snapshot, which a newcomer loads. */
export const rememberedBytesMax = 1024 * 1024
/** The first machine version that keeps the seats of a user who reloads. */
export const keptSince = 6
/** How long they are kept, ms: three times a phone's reload, and as long as a silent page is waited for by default. */
export const keptFor = 10_000
/** The first machine version with the option `lasting`. */
export const lastingSince = 8
/** The first machine version with lasting votes beside other arrivals, and with phases that outlive a change of `count`. */
export const mixedSince = 9
/** Most calls that one lasting vote remembers: far more than a user has tabs and reloads in a round. */
export const callsMax = 32
/** Most withdrawn calls that a round remembers: one for each of the most parties. */
export const withdrawnMax = partiesMax
/** So many of a lasting barrier's last rounds are kept, for calls and merges that come late: minutes of quick play. */
export const recentRounds = 16
/** Most kept rounds, with those that are the latest of a user. It bounds a snapshot when the players change. */
export const roundsMax = 64
/** Most bytes of the values of the kept rounds before the last: one of the largest. */
export const roundsBytesMax = 64 * 1024
