/**
 * Sends fewer heartbeats to a follower whose answers are late (M5). After a jump of the round trip, Chromium's data
 * channels carry under 1 KB a second. Heartbeats alone would fill that, also ahead of the one that tells of a longer time-out.
 */
import type { PeerId } from '../../raft/entry.js'
import type { MessageOf } from '../../raft/message.js'
import { lateAfter } from './round-trips.js'

/** The least time between two heartbeats to such a follower, ms: a tenth of the usual rate. */
const pacedEvery = 500
/** The least election time-out that those heartbeats name, ms. It covers the bursts of a link with a round trip of 3 s. */
const pacedTimeOut = 4_000

/** The times are ms of monotonic time. */
interface Follower {
  readonly term: number
  /** The round whose answer is awaited, or null, and when it was sent. */
  round: number | null
  askedAt: number
  sentAt: number
  /** When its last answer came, or the first heartbeat was sent. */
  heardAt: number
  /** How long the last awaited answer took, ms. */
  took: number
}

export class BeatPacer {
  readonly #followers = new Map<PeerId, Follower>()

  /** Returns the heartbeat to send, or null. */
  pace(beat: MessageOf<'heartbeat'>, now: number): MessageOf<'heartbeat'> | null {
    const { to, term, round } = beat
    const known = this.#followers.get(to)
    const follower =
      known?.term === term ? known : { term, round: null, askedAt: now, sentAt: now, heardAt: now, took: 0 }
    this.#followers.set(to, follower)
    const isAwaited = follower.round !== null
    if (!isAwaited) Object.assign(follower, { round, askedAt: now })
    const isLate = Math.max(follower.took, now - follower.askedAt) > Math.max(lateAfter, beat.electionTicks)
    if (isLate && isAwaited && now - follower.sentAt < pacedEvery) return null
    follower.sentAt = now
    // A frozen follower keeps the last time-out that it was sent. If it is removed meanwhile, it waits that long after its thaw.
    const isSlow = isLate && now - follower.heardAt < pacedTimeOut
    return isSlow ? { ...beat, electionTicks: Math.max(beat.electionTicks, pacedTimeOut) } : beat
  }

  replied({ from, round }: MessageOf<'heartbeatReply'>, now: number): void {
    const follower = this.#followers.get(from)
    if (!follower) return
    follower.heardAt = now
    if (round >= (follower.round ?? Number.POSITIVE_INFINITY))
      Object.assign(follower, { round: null, took: now - follower.askedAt })
  }

  /** A link to that peer has come or gone, and the awaited answer may be lost with it. */
  forget(peerId: PeerId): void {
    this.#followers.delete(peerId)
  }
}
