/**
 * Which neighbours a peer pings, and when, while the room is awake. Pings to all neighbours each
 * second would keep a crowd busy, so peers that do not vote are pinged in turn.
 */
import type { PeerId } from '../../raft/entry.js'

/** Voters are pinged this often, ms. So are all neighbours of a small room. */
export const pingEvery = 1_000
/**
 * Without a leader, voters ping each other this often, ms. They soon have to know how long an
 * election takes over their links (M5).
 */
const pingEveryLeaderless = 200
/**
 * Most neighbours without a vote that are pinged in one round. Up to this number of them, a silent
 * one is noticed as quickly as in a room of two.
 */
const neighboursPerRound = 8

/** The number of rounds that it takes to ping this many neighbours once each. */
export function turnsOf(neighbours: number): number {
  return Math.max(1, Math.ceil(neighbours / neighboursPerRound))
}

/** The neighbours that are pinged in that round. */
export function inTurn<T>(neighbours: readonly T[], round: number): readonly T[] {
  const turns = turnsOf(neighbours.length)
  return neighbours.filter((_, i) => (i + round) % turns === 0)
}

export interface Pinging {
  readonly now: number
  readonly self: PeerId
  readonly neighbours: readonly PeerId[]
  readonly voters: readonly PeerId[]
  readonly isLed: boolean
}

export class Pings {
  #pingedAt = Number.NEGATIVE_INFINITY
  #electedAt = Number.NEGATIVE_INFINITY
  #round = 0

  /** Returns the neighbours to ping now. Call it regularly. `isRound`: a new round has begun. */
  due({ now, self, neighbours, voters, isLed }: Pinging): {
    readonly isRound: boolean
    readonly peerIds: readonly PeerId[]
  } {
    const isRound = now - this.#pingedAt >= pingEvery
    const isElecting = !isLed && voters.includes(self) && now - this.#electedAt >= pingEveryLeaderless
    if (!isRound && !isElecting) return { isRound, peerIds: [] }
    this.#electedAt = now
    const own = neighbours.filter((peerId) => voters.includes(peerId))
    if (!isRound) return { isRound, peerIds: own }
    this.#pingedAt = now
    this.#round += 1
    const others = neighbours.filter((peerId) => !voters.includes(peerId)).sort()
    return { isRound, peerIds: [...own, ...inTurn(others, this.#round)] }
  }
}

/** A congested link delivers once in a round trip. It may be silent for this many, which leaves room for a late burst. */
const silentTrips = 1.5

/** How long a working link with this round trip may be silent, ms. */
export function usualSilence(trip = 0): number {
  return Math.max(1.5 * pingEvery, silentTrips * trip)
}
