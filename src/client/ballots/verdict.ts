import { rationaleMax } from '../../machine/ballot/limits.js'
import type { Verdict as VerdictRecord, Vote as VoteRecord } from '../../machine/ballot/state.js'
import type { Value } from '../../shared/value.js'
import { checkMembers, checkText, typeOf } from '../arguments.js'

/** This page's peer, and the members that it knows. */
export interface Identity {
  readonly peerId: string
  readonly members?: readonly { readonly peerId: string; readonly browserId: string }[]
}

/** How one peer votes. */
export interface Vote {
  readonly vote: 'accept' | 'reject' | 'abstain'
  /** From 0 to 1, for people and programs that read the verdict. It has no weight in the count. */
  readonly confidence?: number
  /** The reason, up to 1,024 code units. */
  readonly rationale?: string
}

/** What a page is asked to vote on. */
export interface Proposal<T = Value> {
  /** The key of the store that will be set. */
  readonly key: string
  readonly value: T
  /** The id of the peer that has proposed it. */
  readonly proposer: string
  /** The `room.user` of the proposer. */
  readonly user: string
  /**
   * Resolves with the verdict, also if this page has not voted in time. A page that has prepared
   * something finishes or undoes it then. Rejects with `RoomLeftError`, and with
   * `OutcomeUnknownError` if the room has forgotten the ballot: then read the key.
   */
  readonly verdict: Promise<Verdict>
}

/** The end of a ballot, the same for all peers. */
export interface Verdict {
  /**
   * - `accepted`: the key has the proposed value.
   * - `rejected`: so many votes reject it that the accepting share cannot be reached.
   * - `undecided`: too few voters have voted, or neither side has enough votes.
   * - `void`: the voters accept, but the value could not be written; see `reason`.
   */
  readonly outcome: 'accepted' | 'rejected' | 'undecided' | 'void'
  /**
   * Why the votes did not decide.
   *
   * - `key-changed`: the key has another revision than when the ballot opened (0 if missing).
   * - `fence-lost`: the lock or other hold given as `fence` has ended.
   * - `store-full`: the store has no room for the value.
   * - `withdrawn`: the proposer has left the room or has given up waiting, or its page has gone with the `fence`.
   */
  readonly reason?: 'key-changed' | 'fence-lost' | 'store-full' | 'withdrawn'
  /** `user` is empty for a voter that has left a room in which no page has named or counted users. */
  readonly votes: readonly (Vote & { readonly peerId: string; readonly user: string })[]
  /** The voters that have not voted: users if the ballot counts them, else the ids of peers. */
  readonly silent: readonly string[]
}

export function verdictOf({ outcome, reason, votes, silent }: VerdictRecord, { members }: Identity): Verdict {
  return {
    outcome,
    ...(reason && { reason }),
    votes: votes.map(({ peerId, user, vote, confidence, rationale }) => ({
      ...{ peerId, vote },
      // Below machine version 5 each user is a browser, and the verdict does not have it.
      user: user ?? members?.find((member) => member.peerId === peerId)?.browserId ?? '',
      ...(confidence !== null && { confidence }),
      ...(rationale !== null && { rationale }),
    })),
    silent,
  }
}

/** Checks what `evaluate` has returned. */
export function checkVote(returned: unknown): VoteRecord {
  const { vote, confidence, rationale } = checkMembers(returned, 'vote')
  if (vote !== 'accept' && vote !== 'reject' && vote !== 'abstain')
    throw new TypeError(`vote.vote: expected 'accept', 'reject' or 'abstain', got ${String(vote)}`)
  if (confidence !== undefined && typeof confidence !== 'number')
    throw new TypeError(`vote.confidence: expected a number, got ${typeOf(confidence)}`)
  if (confidence !== undefined && !(confidence >= 0 && confidence <= 1))
    throw new RangeError(`vote.confidence: expected 0 to 1, got ${confidence}`)
  return {
    vote,
    confidence: confidence ?? null,
    rationale: rationale === undefined ? null : checkText(rationale, 'vote.rationale', 'rationale', rationaleMax),
  }
}
