import { isVoter, votersOf } from '../configuration.js'
import type { EntryId, PeerId } from '../entry.js'
import { configurationOf, lastId } from '../log/log.js'
import type { MessageOf } from '../message.js'
import { becomeFollower } from '../replication/follower.js'
import { type RaftState, sendAfterWrite } from '../state.js'
import { campaign } from './candidate.js'

/**
 * True while this peer has heard a live leader within the minimum election time-out. It then takes
 * part in no election, so that a peer that was cut off or removed cannot depose the leader
 * (dissertation 4.2.3).
 */
export function isSticky(state: RaftState): boolean {
  if (state.leader !== null && state.elapsed < state.electionTicks) return true
  // With leases, a voter that has just restarted may have followed a leader a moment ago.
  return state.leaseTicks > 0 && state.clock < state.electionTicks
}

/**
 * The log with the higher last term wins; if the terms are equal, the longer one (Raft paper
 * 5.4.1).
 */
export function isUpToDate(last: EntryId, own: EntryId): boolean {
  return last.term > own.term || (last.term === own.term && last.index >= own.index)
}

/**
 * The peer is in the candidate's term already. It answers even if it is not a voter in its own
 * configuration, because the candidate may know a newer one.
 */
export function onVote(state: RaftState, message: MessageOf<'vote'>): void {
  const free = state.votedFor === null && state.leader === null
  const granted = (state.votedFor === message.from || free) && isUpToDate(message.last, lastId(state.log))
  if (granted) {
    // A pre-candidate that votes for another candidate gives up its own attempt.
    becomeFollower(state, state.term, state.leader)
    state.votedFor = message.from
  }
  sendAfterWrite(state, { type: 'voteReply', from: state.peerId, to: message.from, term: state.term, granted })
  if (free && !granted && message.transfer) replaceHeir(state)
}

/**
 * M1: the leader's last entries have reached this peer, but not its heir. If the heir cannot win
 * without this peer's vote, waiting for a time-out would only leave the group without a leader.
 * Otherwise the heir gets a third of one, which is enough to hear that it has won. It may still
 * lose, since other voters may be gone or refuse it too.
 */
function replaceHeir(state: RaftState): void {
  const { length: voters } = votersOf(configurationOf(state.log))
  // Neither the old leader nor this peer votes for the heir.
  if (voters - 2 <= voters / 2) campaign(state)
  // The time-out keeps its length, because it also counts for a leader of this term.
  else state.elapsed = Math.max(state.elapsed, state.timeout - Math.ceil(state.electionTicks / 3))
}

/**
 * A pre-vote changes neither the term nor the vote (dissertation 9.6). The election timer changes
 * only if this peer campaigns itself.
 */
export function onPreVote(state: RaftState, message: MessageOf<'preVote'>): void {
  const ahead = message.term > state.term
  if (ahead && isSticky(state)) return
  const free = ahead || state.votedFor === message.from || (state.votedFor === null && state.leader === null)
  const granted = message.term >= state.term && free && isUpToDate(message.last, lastId(state.log))
  // A refusal contains this peer's term. A pre-candidate with an older term has to learn it, or no
  // candidate could win.
  const term = granted ? message.term : state.term
  sendAfterWrite(state, { type: 'preVoteReply', from: state.peerId, to: message.from, term, granted })
  if (granted && ahead) yieldToRival(state, message.from)
}

/**
 * M5: voters that have refused an heir campaign together, and so do voters with throttled
 * timers, although each has drawn its own time-out. They would split the vote, so a pre-candidate yields
 * to a rival with a lower id. It does so once in a term for each rival, because the rival may hear
 * no answers.
 */
function yieldToRival(state: RaftState, rival: PeerId): void {
  if (state.role !== 'preCandidate' || rival > state.peerId) return
  if (state.yieldedTo.includes(rival) || !isVoter(configurationOf(state.log), rival)) return
  state.yieldedTo.push(rival)
  becomeFollower(state, state.term, null)
}
