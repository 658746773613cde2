/** How many voters a ballot has, and how they have voted so far. */
export interface Tally {
  readonly voters: number
  readonly accept: number
  readonly reject: number
  readonly abstain: number
  /** The voters without a vote for which the ballot does not wait. Default: none. */
  readonly gone?: number
}

export type Decision = 'accepted' | 'rejected' | 'undecided'

/** Covers rounding: 0.28 x 25 is 7.000000000000001. The votes of 256 voters differ by far more. */
const rounding = 1e-6

/**
 * The decision if no other vote comes. `share`: the share of the votes that accepts. Accepting
 * votes are looked at first. A share of 1 needs all voters and not only all votes, since a voter
 * that is silent has prepared nothing; there any other vote rejects.
 */
export function decide(share: number, { voters, accept, reject, abstain }: Tally): Decision {
  const votes = accept + reject + abstain
  if (share === 1) {
    if (accept < votes) return 'rejected'
    return accept === voters ? 'accepted' : 'undecided'
  }
  if (votes * 2 <= voters) return 'undecided'
  if (accept >= share * votes - rounding) return 'accepted'
  return reject >= (1 - share) * votes - rounding ? 'rejected' : 'undecided'
}

/**
 * The decision that the missing votes cannot change, or null. It is the same if all of them accept,
 * reject or abstain, or if none comes, and each other case lies between these four.
 */
export function decideEarly(share: number, tally: Tally): Decision | null {
  const missing = tally.voters - tally.accept - tally.reject - tally.abstain - (tally.gone ?? 0)
  const now = decide(share, tally)
  const isFinal = (['accept', 'reject', 'abstain'] as const).every(
    (vote) => decide(share, { ...tally, [vote]: tally[vote] + missing }) === now,
  )
  return isFinal ? now : null
}
