/**
 * Notices that a ready room does not answer. Its status says so only after the election time-outs,
 * which stalls and slow links make many seconds long.
 */
import type { EntryPeer } from '../client/entry-peer.js'

/** A majority confirms a page each second (S4). The room has stalled after this long without that, ms. */
const stalledAfter = 2_500
/** A pause between two looks counts as this much at most, ms: the page was blocked, or the room was idle. */
const pauseMax = 1_000

/** Returns a look, which has to be taken each second. It is true while the page needs a room that has stalled. */
export function watchStalls(connection: EntryPeer['connection']): () => boolean {
  let heardAt = connection.leaseClock.heardAt
  /** Null if the page did not need the room at the last look. */
  let lookedAt: number | null = null
  let waited = 0
  return () => {
    const now = connection.clock.now().monotonic
    const isUnheard = connection.isWaiting && connection.leaseClock.heardAt === heardAt
    waited = isUnheard ? waited + Math.min(pauseMax, now - (lookedAt ?? now)) : 0
    heardAt = connection.leaseClock.heardAt
    lookedAt = connection.isWaiting ? now : null
    return waited >= stalledAfter
  }
}
