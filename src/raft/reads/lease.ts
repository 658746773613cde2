import { hasCommittedInTerm, type Leading, type RaftState } from '../state.js'

/**
 * Called just before a round is sent. The lease counts from this moment, not from the time of the
 * answers.
 */
export function noteRoundSent({ leaseTicks, clock }: RaftState, { roundsSentAt, round }: Leading): void {
  if (leaseTicks > 0) roundsSentAt.set(round, clock)
}

/** Called when a quorum has answered a round. */
export function extendLease({ leaseTicks }: RaftState, leading: Leading): void {
  const { roundsSentAt, confirmedRound } = leading
  const sentAt = roundsSentAt.get(confirmedRound)
  if (sentAt !== undefined) leading.leaseUntil = Math.max(leading.leaseUntil, sentAt + leaseTicks)
  for (const round of roundsSentAt.keys()) if (round <= confirmedRound) roundsSentAt.delete(round)
}

/**
 * True if no other peer can lead now, and no follower can know of a commit that this leader does
 * not know. This is checked for each read.
 *
 * The lease does not count while leadership is handed over or a vote is promised. Once a voter was
 * told to take over, it does not count for the rest of the term, because that message may arrive at
 * any time.
 */
export function holdsLease(state: RaftState, leading: Leading): boolean {
  if (state.leaseTicks === 0 || state.clock >= leading.leaseUntil) return false
  if (leading.transfer !== null || leading.hasHandedOver || state.promise !== null) return false
  return hasCommittedInTerm(state) && leading.maybeCommitted <= state.log.commit
}
