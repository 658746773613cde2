import type { SessionId } from '../command.js'
import type { Deadline } from '../deadline.js'
import type { FenceCheck } from '../store/command.js'
import type { BallotCommand } from './commands.js'

export interface Ballots {
  /** The pages that vote, sorted by session and then by request. */
  responders: Responder[]
  /** The open ballots by id, the oldest first. */
  readonly open: Map<number, Ballot>
  /** The latest verdicts by the id of their ballot, the oldest first. */
  readonly verdicts: Map<number, Verdict>
}

export interface Responder {
  readonly session: SessionId
  /** The number of its command. */
  readonly request: number
  readonly prefix: string
}

export interface Ballot {
  /** A fencing token, so no history of the room has two ballots with the same id. */
  readonly id: number
  /** The session that waits for the verdict; 0 if none does. */
  session: SessionId
  /** The number of its command. */
  request: number
  /** Set if the ballot outlasts the session of its proposer (S25). */
  readonly proposer?: { readonly peerId: string; readonly user: string }
  readonly key: string
  readonly value: Uint8Array
  /** The share of the votes that accepts the value. */
  readonly accept: number
  readonly fence: FenceCheck | null
  /** The revision of the key when the ballot opened; 0 if the key did not exist. */
  readonly revision: number
  /** Cluster time, ms. Null: no time-out. */
  readonly endsAt: number | null
  /** Set if each user has one vote, which any of its pages can cast. */
  readonly count?: 'users'
  /** The index of the entry that opened the ballot. */
  readonly index: number
  /** They stay voters if they leave: else two of five could decide after three were cut off. */
  readonly voters: readonly Voter[]
}

export interface Voter {
  /** Of a user, the peer that has voted, and until then its first one. */
  peerId: string
  /** Absent below machine version 5. */
  readonly user?: string
  /** Null until the peer has voted. */
  vote: Vote | null
  /** Set while no page can vote for this voter. `gone`: the ballot does not wait for it any more. */
  absence?: Absence | 'gone'
}

/** The deadline for a voter's return. */
export interface Absence extends Deadline {
  /** Its page fell silent, and may stand in a dialog that asks for the vote. So a new session counts as a return. */
  readonly isSilent: boolean
}

type VoteCommand = Extract<BallotCommand, { type: 'ballot.vote' }>
export type Vote = Pick<VoteCommand, 'vote' | 'confidence' | 'rationale'>

export interface Verdict {
  readonly outcome: 'accepted' | 'rejected' | 'undecided' | 'void'
  readonly reason: 'key-changed' | 'fence-lost' | 'store-full' | 'withdrawn' | null
  readonly votes: readonly ({ readonly peerId: string; readonly user?: string } & Vote)[]
  readonly silent: readonly string[]
}
