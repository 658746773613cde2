import { durationMax } from '../settings.js'

/**
 * The tries of a task before it is dead-lettered: the default, and in machine version 3 the only
 * value. Without a limit a task that crashes its page would crash one page after the other.
 */
export const triesMax = 5
/** Most requests of a room that wait for a task. */
export const queueWaitsMax = 1024
/** Longest lease of a task, ms. */
export const taskLeaseMax = durationMax
/** The default delay after the first failed try, ms. With it five tries outlast an outage of 15 s. */
export const retryDelay = 1_000
/** A delay doubles up to this, ms, so that work resumes within minutes after a long outage. */
export const backoffMax = 300_000
/**
 * How long a retry waits for a busy page that has not failed it, ms. Most tasks are shorter, and a
 * page that keeps its task for hours delays the retry by no more.
 */
export const reservedFor = 10_000
/**
 * How long a page counts as busy between the end of a task and its next `take`, ms. That gap is one
 * round trip, which is shorter even on a slow line.
 */
export const betweenTasks = 1_000
