import type { PeerId } from '../../raft/entry.js'

/** Smoothing of round trips and of their spread, as in TCP (RFC 6298). */
const gain = 1 / 8
const spreadGain = 1 / 4
/**
 * An answer after a longer silence, ms, came from a frozen peer and tells nothing about the link. It is not waited
 * for either. A link that is only slow answers earlier messages meanwhile, and its samples count as this much at most.
 */
const sampleMax = 5_000

/** An answer is late after this long, ms. On a faster line the estimate adapts before a queue forms. */
export const lateAfter = 1_200
/** A peer that thaws answers all that has waited within this time, ms. */
const thawWithin = 200

type Kind = 'beat' | 'ping'

/** The times are ms. `heardAt`: the sending, or the last answer to an earlier message. */
interface Timed {
  readonly key: number
  readonly at: number
  heardAt: number
  /** When the peer was first heard while the answer was late, or after a silence of that length. */
  lateAt?: number
}

interface Estimate {
  smoothed: number
  spread: number
  /**
   * The last three samples. Their median counts, since a single late answer tells nothing about the
   * next one.
   */
  readonly recent: number[]
}

/**
 * Measures how long each peer takes to answer heartbeats and pings. One message of each kind is
 * timed at a time, so that a peer that thaws and answers a hundred at once gives one sample.
 */
export class RoundTrips {
  readonly #timed = new Map<PeerId, Map<Kind, Timed>>()
  readonly #estimates = new Map<PeerId, Estimate>()
  readonly #lags = new Map<PeerId, number>()
  readonly #heardAt = new Map<PeerId, number>()

  /** A message of that kind is sent. `key` grows with each. */
  sent(peerId: PeerId, kind: Kind, key: number, now: number): void {
    const timed = this.#timed.get(peerId) ?? new Map<Kind, Timed>()
    const before = timed.get(kind)
    // A smaller key belongs to another term, so the message that is being timed will never be
    // answered.
    if (before && key > before.key && now - before.heardAt < sampleMax) return
    timed.set(kind, { key, at: now, heardAt: now })
    this.#timed.set(peerId, timed)
  }

  /** A frame has come. */
  heard(peerId: PeerId, now: number): void {
    const ping = this.#timed.get(peerId)?.get('ping')
    if (ping && now - Math.min(ping.at, this.#heardAt.get(peerId) ?? now) >= lateAfter) ping.lateAt ??= now
    this.#heardAt.set(peerId, now)
  }

  /** A peer that still owes its late pong after `lateAt` has not just thawed. So its link is slow. */
  review(now: number): void {
    for (const [peerId, timed] of this.#timed) {
      const { at = now, lateAt = now } = timed.get('ping') ?? {}
      if (now - lateAt > thawWithin && now - at >= lateAfter)
        this.#lags.set(peerId, Math.min(sampleMax, Math.max(this.lag(peerId), now - at)))
    }
  }

  /** The message with that key, or a later one, was answered. */
  answered(peerId: PeerId, kind: Kind, key: number, now: number): void {
    const timed = this.#timed.get(peerId)?.get(kind)
    if (!timed) return
    const isThere = now - timed.heardAt < sampleMax
    if (isThere) timed.heardAt = now
    if (key < timed.key) return
    this.#timed.get(peerId)?.delete(kind)
    if (kind === 'ping' && now - timed.at < lateAfter) this.#lags.delete(peerId)
    if (isThere) this.#learn(peerId, Math.min(sampleMax, Math.max(0, now - timed.at)))
  }

  /**
   * A new link to that peer is up. The timed messages may be lost on the old one, and a later answer
   * would make the outage count as a round trip.
   */
  relinked(peerId: PeerId): void {
    this.#timed.delete(peerId)
  }

  /** The last link to that peer is gone. The next one may take another path. */
  forget(peerId: PeerId): void {
    this.#timed.delete(peerId)
    this.#estimates.delete(peerId)
    this.#lags.delete(peerId)
    this.#heardAt.delete(peerId)
  }

  /**
   * The election time-out that this link needs, ms: three typical round trips, and room for their
   * variation. Null until measured.
   */
  need(peerId: PeerId): number | null {
    const estimate = this.#estimates.get(peerId)
    return estimate ? Math.max(3 * estimate.smoothed + 4 * estimate.spread, 3 * this.lag(peerId)) : null
  }

  /** The round trip to that peer, ms, if it is above `lateAfter`. Otherwise 0. It is known before the first late answer. */
  lag(peerId: PeerId): number {
    return this.#lags.get(peerId) ?? 0
  }

  #learn(peerId: PeerId, raw: number): void {
    const known = this.#estimates.get(peerId)
    if (!known) {
      this.#estimates.set(peerId, { smoothed: raw, spread: raw / 2, recent: [raw] })
      return
    }
    known.recent.push(raw)
    if (known.recent.length > 3) known.recent.shift()
    const sample = median(known.recent)
    known.spread += (Math.abs(sample - known.smoothed) - known.spread) * spreadGain
    known.smoothed += (sample - known.smoothed) * gain
  }
}

/** Of two values the smaller one, since a single late answer may be an accident. */
function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[(sorted.length - 1) >> 1] ?? 0
}
