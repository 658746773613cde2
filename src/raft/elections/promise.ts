import { isPairWith } from '../configuration.js'
import type { PeerId } from '../entry.js'
import { configurationOf, possibleConfigurations } from '../log/log.js'
import { hasCommittedInTerm, type RaftState } from '../state.js'

/**
 * M2: the leader of two voters promises its vote of the next term to the other one, before it
 * leaves. This requires that these two voters and an entry of this term are committed, because
 * then both logs contain all committed entries. Learners may change meanwhile, since they are in no
 * quorum. Returns true if the promise stands.
 */
export function promiseVote(state: RaftState): boolean {
  if (state.promise !== null) return true
  const { log, peerId } = state
  const to = otherVoterOf(state)
  if (state.leading === null || to === null) return false
  if (!hasCommittedInTerm(state)) return false
  if (!possibleConfigurations(log).every((configuration) => isPairWith(configuration, peerId, to))) return false
  state.promise = { to, isDurable: false }
  return true
}

/** The caller guarantees that the promised vote will never be used. */
export function revokePromise(state: RaftState): void {
  state.promise = null
}

function otherVoterOf({ log, peerId }: RaftState): PeerId | null {
  return configurationOf(log).voters.find((voter) => voter !== peerId) ?? null
}
