/**
 * The election time-out and heartbeat of this peer (M5). They follow the round trips that it
 * measures, and its own stalls. The room's own times are the minimum. All times grow by the same
 * factor, so that they stay in proportion.
 */
import type { Timing } from '../../machine/command.js'
import { votersOf } from '../../raft/configuration.js'
import type { Configuration, PeerId } from '../../raft/entry.js'
import type { RaftTiming } from '../../raft/options.js'
import { quorumValue } from '../../raft/quorum.js'

/**
 * The minimum election time-out never grows beyond this, ms, or the room would notice a death too
 * late.
 */
const patienceMax = 5_000
/** The time-out grows when this many times as much is needed. */
const growsAt = 1.2
/**
 * It shrinks when a time this many times shorter has been enough for this long, ms. So it does not
 * change back and forth.
 */
const shrinksAt = 1.5
const shrinksAfter = 3_000

/** Stalls are remembered for this long, ms. */
const stallsCountFor = 10_000
/**
 * The minimum election time-out, in stalls of the length that it has to cover. When the leader
 * stalls, a third of the time-out may have passed since its last heartbeat, and the next one takes
 * a while to arrive.
 */
const patienceOverStall = 2

/**
 * How long this peer stalls at times because its machine is busy. A single stall may be an
 * accident, so the second longest counts.
 */
export class Stalls {
  #recent: { readonly at: number; readonly lasted: number }[] = []

  note(lasted: number, now: number): void {
    this.#recent = this.#recent.filter(({ at }) => now - at < stallsCountFor)
    this.#recent.push({ at: now, lasted })
  }

  /** The election time-out that covers these stalls, ms. */
  need(now: number): number {
    const lasted = this.#recent.filter(({ at }) => now - at < stallsCountFor).map((stall) => stall.lasted)
    return patienceOverStall * (lasted.sort((a, b) => b - a)[1] ?? 0)
  }
}

export class TimeOuts {
  readonly #self: PeerId
  /** The election time-out that the link to a peer needs, ms; null if unknown. */
  readonly #need: (peerId: PeerId) => number | null
  readonly stalls = new Stalls()
  /** The factor by which the times are longer than the room's own. */
  #factor = 1
  #shrinkingSince: number | null = null

  constructor(self: PeerId, need: (peerId: PeerId) => number | null) {
    this.#self = self
    this.#need = need
  }

  /** The times that this peer needs now for its own links and stalls. A newcomer knows no voter but its `leader`. */
  timing(floor: Timing, configuration: Configuration, now: number, leader: PeerId | null = null): RaftTiming {
    const isNewcomer = configuration.voters.length === 0 && leader !== null
    const links = isNewcomer ? (this.#need(leader) ?? 0) : this.#needed(configuration)
    const needed = Math.max(links, this.stalls.need(now))
    this.#follow(Math.max(1, Math.min(patienceMax, needed) / floor.electionMin), now)
    return scaled(floor, this.#factor)
  }

  #follow(wanted: number, now: number): void {
    if (wanted * shrinksAt > this.#factor && wanted > 1) this.#shrinkingSince = null
    else this.#shrinkingSince ??= now
    if (wanted >= this.#factor * growsAt) this.#factor = wanted
    else if (this.#shrinkingSince !== null && now - this.#shrinkingSince >= shrinksAfter) this.#factor = wanted
  }

  /**
   * The election time-out that the links to the nearest quorum need, ms. A slow minority does not
   * count: it has a longer time-out itself, while the others keep their heartbeats and notice its
   * death as soon as before.
   */
  #needed(configuration: Configuration): number {
    const known = votersOf(configuration).flatMap((peerId) => this.#need(peerId) ?? [])
    const unknown = Math.max(0, ...known)
    const needs = (peerId: PeerId) => (peerId === this.#self ? 0 : (this.#need(peerId) ?? unknown))
    // With negative values, the quorum value is the shortest time within which a quorum has
    // answered.
    return configuration.voters.length === 0 ? unknown : -quorumValue(configuration, (peerId) => -needs(peerId))
  }
}

/** Whole ticks, in the proportions of the room's own times. */
export function scaled(floor: Timing, factor: number): RaftTiming {
  return {
    electionTicks: Math.round(floor.electionMin * factor),
    electionTicksMax: Math.round(floor.electionMax * factor),
    heartbeatTicks: Math.round(floor.heartbeat * factor),
    preVoteTicks: Math.round(floor.preVote * factor),
  }
}
