import type { Round } from '../../shared/round.js'
import type { SessionId } from '../command.js'
import type { Deadline } from '../deadline.js'

/** The barriers that have parties, expect stragglers, are remembered or were deleted, by name. */
export type Barriers = Map<string, Barrier>

export interface BarrierOptions {
  /** The number of parties that a phase needs at least. */
  readonly parties: number
  /**
   * The threshold: with this many 10,000ths of the parties a phase passes at once. Null: it waits
   * for all parties.
   */
  readonly share: number | null
  /** How long a phase waits after its first arrival, ms. Null: without an end. */
  readonly timeout: number | null
  /** Set if all parties of one user count as one. Needs machine version 5. */
  readonly count?: 'users'
  /** Set if arrivals belong to their users, and stay until the phase ends (`lasting.ts`). Needs machine version 8. */
  lasting?: true
  /** The names of a pipeline's phases, repeated round after round. Empty for a plain barrier. */
  readonly stages: readonly string[]
}

export interface Barrier extends BarrierOptions {
  readonly name: string
  /** How often a barrier of this name was deleted (`deleted.ts`). Absent for 0. */
  readonly generation?: number
  /** The number of the open phase, from 1. */
  phase: number
  /** The fencing token of the open phase. A write under an older one is refused. */
  token: number
  /**
   * The most parties that the open phase has had at once. The threshold is a share of this number.
   * If it shrank with the parties, a phase would pass by itself as they die.
   */
  size: number
  /** In the order in which the parties joined. */
  seats: Seat[]
  /** The verdict on the phase before the open one; null in the first phase. */
  last: Verdict | null
  /**
   * Older verdicts that have counted a party which has not arrived since, each with the token of
   * the phase after it. This and the next field came with machine version 4.
   */
  earlier?: readonly (Verdict & { readonly token: number })[]
  stragglers?: Stragglers
  /** The ids of the calls that were taken back in the open phase. Set with `lasting`, and from the first lasting vote on. */
  withdrawn?: readonly string[]
  /** Beside `withdrawn`: some of the rounds that have passed, the latest first. Read them with `keptRounds`. */
  rounds?: readonly RoundRecord[]
}

/** A round of a lasting barrier. It has no seed while it is open. */
export interface RoundRecord extends Verdict, Round {
  /** For each user in `arrived`, the ids of the calls of that vote. An arrival that was no lasting vote has none. */
  readonly calls: readonly (readonly string[])[]
  readonly withdrawn: readonly string[]
}

/** The peers without which a threshold has passed a phase, before they called `wait()`. */
export interface Stragglers extends Deadline {
  readonly verdict: Verdict
  /** How many there are. They are expected until the deadline. */
  readonly count: number
  /** The peers or users that have come since, and got the verdict. */
  readonly told: string[]
}

export interface Verdict {
  readonly phase: number
  /** Peer ids, or users if the barrier counts them. */
  readonly arrived: readonly string[]
  readonly missing: readonly string[]
  /** What pages derive the seed from. Below machine version 5 they use the token of the next phase. */
  readonly seed?: number
  /** The encoded values, by the names in `arrived`. Absent if there were none, and null once they are gone. */
  readonly values?: readonly { readonly name: string; readonly value: Uint8Array }[] | null
}

/**
 * `next`: joins with the next phase. `due`: the open phase waits for this party. `arrived`: it
 * waits for the others. `absent`: it missed a verdict, and no phase waits for it until it arrives
 * again.
 */
export type SeatState = 'next' | 'due' | 'arrived' | 'absent'

export interface Seat {
  /** 0 if the seat is `kept`. */
  readonly session: SessionId
  /** The number of the command with which the party joined. */
  readonly request: number
  /** How long the party outlives a silent page, ms; 0 for a party that waits only once. */
  readonly lease: number
  /** The party arrives as soon as it is in a phase, and leaves after the verdict. */
  readonly once: boolean
  at: SeatState
  /** Null unless the party has arrived. */
  arrival: Arrival | null
  /** The last phase that passed with this party; 0: none. */
  counted: number
  /** Set if the barrier counts users. */
  readonly user?: string
  /** The encoded value of an arrival whose phase has not passed. No view may show it. */
  value?: Uint8Array
  /** Set if the seat's page has closed: on a place, or with `once` on an arrival (`kept.ts`). */
  kept?: Kept
  /** Set on a lasting vote: the ids of its calls. */
  calls?: readonly string[]
}

/** The deadline for the user's return. */
export interface Kept extends Deadline {
  /** The peer that has closed. */
  readonly peerId: string
  /** Set on an arrival whose user has returned. Then the deadline does not apply. */
  isBack?: true
}

export interface Arrival {
  /** The number of the command that waits for the verdict. */
  readonly request: number
  /** Cluster time, ms. */
  readonly since: number
  /** The index of the entry. Of two time-outs at the same moment the older entry's fires first. */
  readonly index: number
}
