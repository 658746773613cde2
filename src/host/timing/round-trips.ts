import type { PeerId } from '../../raft/entry.js'

/** Smoothing of round trips and of their spread, as in TCP (RFC 6298). */
const gain = 1 / 8
const spreadGain = 1 / 4
/**
 * An answer that took longer than this, ms, came from a frozen peer and tells nothing about the
 * link. It is not waited for either.
 */
const sampleMax = 5_000

type Kind = 'beat' | 'ping'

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
  readonly #timed = new Map<PeerId, Map<Kind, { readonly key: number; readonly at: number }>>()
  readonly #estimates = new Map<PeerId, Estimate>()

  /** A message of that kind is sent. `key` grows with each. */
  sent(peerId: PeerId, kind: Kind, key: number, now: number): void {
    const timed = this.#timed.get(peerId) ?? new Map<Kind, { key: number; at: number }>()
    const before = timed.get(kind)
    // A smaller key belongs to another term, so the message that is being timed will never be
    // answered.
    if (before && key > before.key && now - before.at < sampleMax) return
    timed.set(kind, { key, at: now })
    this.#timed.set(peerId, timed)
  }

  /** The message with that key, or a later one, was answered. */
  answered(peerId: PeerId, kind: Kind, key: number, now: number): void {
    const timed = this.#timed.get(peerId)?.get(kind)
    if (!timed || key < timed.key) return
    this.#timed.get(peerId)?.delete(kind)
    if (now - timed.at < sampleMax) this.#learn(peerId, Math.max(0, now - timed.at))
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
  }

  /**
   * The election time-out that this link needs, ms: three typical round trips, and room for their
   * variation. Null until measured.
   */
  need(peerId: PeerId): number | null {
    const estimate = this.#estimates.get(peerId)
    return estimate ? 3 * estimate.smoothed + 4 * estimate.spread : null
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
