import { changeProblem, isPairWith, normalized, stepTowards } from '../configuration.js'
import type { Configuration, PeerId } from '../entry.js'
import { entryOverheadBytes } from '../log/entry-bytes.js'
import { configurationOf, hasPendingChange, lastIndex, lastTime } from '../log/log.js'
import { hasCommittedInTerm, type RaftState } from '../state.js'
import { appendAsLeader, appendConfiguration, isIndispensable } from './leader.js'

export type ProposeResult =
  | { readonly accepted: true; readonly firstIndex: number; readonly lastIndex: number }
  | { readonly accepted: false; readonly reason: ProposeProblem; readonly leader: PeerId | null }

/**
 * - `not-leader`: ask `leader`, if it is known.
 * - `uncommitted-full`: too many bytes are uncommitted. Try again after the next commit.
 * - `transferring`: leadership is being handed over.
 * - `promised`: the vote of the next term is promised (M2). Revoke the promise before the voters change.
 * - `pending-change`: an earlier configuration is not committed yet.
 * - `no-commit-in-term`: a new leader has to commit an entry before it changes the configuration.
 * - `contradictory`: a peer is both voter and learner, or the configuration is joint.
 * - `no-voters`: the configuration has no voter.
 */
export type ProposeProblem =
  | 'not-leader'
  | 'uncommitted-full'
  | 'transferring'
  | 'promised'
  | 'pending-change'
  | 'no-commit-in-term'
  | 'contradictory'
  | 'no-voters'

/** Appends all commands or none. */
export function propose(state: RaftState, time: number, data: readonly Uint8Array[], proposer: PeerId): ProposeResult {
  const { leading, log } = state
  if (leading === null) return refused(state, 'not-leader')
  // The next leader might not receive a command that is accepted now.
  if (leading.transfer !== null) return refused(state, 'transferring')
  let bytes = 0
  for (const one of data) bytes += entryOverheadBytes + one.byteLength
  // A proposal that is larger than the limit is accepted if nothing else is uncommitted.
  const full = leading.uncommittedBytes > 0 && leading.uncommittedBytes + bytes > state.limits.uncommittedBytes
  if (full) return refused(state, 'uncommitted-full')
  const firstIndex = lastIndex(log) + 1
  const at = timeOfNext(state, time)
  for (const one of data) {
    appendAsLeader(state, leading, {
      type: 'command',
      term: state.term,
      index: lastIndex(log) + 1,
      time: at,
      data: one,
    })
  }
  const progress = leading.progress.get(proposer)
  if (progress !== undefined) progress.lastAwaited = lastIndex(log)
  return { accepted: true, firstIndex, lastIndex: lastIndex(log) }
}

export function proposeConfiguration(state: RaftState, time: number, next: Configuration): ProposeResult {
  const { leading } = state
  if (leading === null) return refused(state, 'not-leader')
  const configuration = normalized(next)
  const problem = configurationProblem(state, configuration)
  if (problem !== null) return refused(state, problem)
  const step = stepTowards(configurationOf(state.log), configuration)
  const index = lastIndex(state.log) + 1
  appendConfiguration(state, leading, timeOfNext(state, time), step)
  return { accepted: true, firstIndex: index, lastIndex: index }
}

function configurationProblem(state: RaftState, next: Configuration): ProposeProblem | null {
  if (state.leading?.transfer) return 'transferring'
  if (state.promise !== null && !isPairWith(next, state.peerId, state.promise.to)) return 'promised'
  if (!hasCommittedInTerm(state)) return 'no-commit-in-term'
  if (isChangeBlocked(state, next)) return 'pending-change'
  return changeProblem(next)
}

/** Members change one step at a time (dissertation 4.1), with one exception. */
export function isChangeBlocked(state: RaftState, next: Configuration): boolean {
  return hasPendingChange(state.log) && !mayRemoveOtherVoter(state, next)
}

/**
 * M2: the other voter died while it was being added. This peer alone may become the only voter
 * while that change is pending, because it is in every quorum of every configuration that may be in
 * force.
 */
function mayRemoveOtherVoter(state: RaftState, { voters }: Configuration): boolean {
  return voters.length === 1 && voters[0] === state.peerId && isIndispensable(state)
}

/** Cluster time never goes back (C1), even if a new leader's clock is behind. */
function timeOfNext(state: RaftState, time: number): number {
  return Math.max(time, lastTime(state.log))
}

function refused(state: RaftState, reason: ProposeProblem): ProposeResult {
  return { accepted: false, reason, leader: state.leader }
}
