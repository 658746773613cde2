import { isPairWith, isVoter, votersOf } from '../configuration.js'
import type { PeerId } from '../entry.js'
import { configurationOf, lastId, mayBeVoter, termAt } from '../log/log.js'
import type { MessageOf } from '../message.js'
import { voteResult } from '../quorum.js'
import { becomeFollower, enterTerm } from '../replication/follower.js'
import { becomeLeader } from '../replication/leader.js'
import { drawTimeout, dropLeader, type RaftState, send, sendAfterWrite } from '../state.js'

/**
 * Learners and peers outside the configuration never campaign. A voter whose removal is not known
 * to be committed may still campaign, without counting its own vote: it may be the only peer whose
 * log can win (dissertation 4.2.2, Figure 4.6).
 */
export function canCampaign(state: RaftState): boolean {
  return state.role !== 'leader' && mayBeVoter(state.log, state.peerId) && hasFoundation(state)
}

/** N3: the log contains the first entry of this history, or a snapshot that covers it. */
function hasFoundation({ log, foundation }: RaftState): boolean {
  return foundation.index <= log.base.index || termAt(log, foundation.index) === foundation.term
}

/**
 * Begins a pre-vote (dissertation 9.6): the peer asks whether it could win an election, without
 * raising its term. So a peer that was cut off does not depose the leader when it returns.
 */
export function campaign(state: RaftState): void {
  if (!canCampaign(state)) return
  state.role = 'preCandidate'
  // The peer gives up its leader. Otherwise it would refuse to vote for other candidates while it
  // campaigns itself.
  dropLeader(state)
  restartElection(state, state.timing.preVoteTicks)
  state.votes.set(state.peerId, true)
  const { peerId: from } = state
  const term = state.term + 1
  const last = lastId(state.log)
  for (const to of votersOf(configurationOf(state.log))) {
    if (to !== from) send(state, { type: 'preVote', from, to, term, last })
  }
  concludePreVote(state)
}

function restartElection(state: RaftState, ticks: number): void {
  state.votes.clear()
  state.predecessor = null
  state.elapsed = 0
  state.timeout = drawTimeout(state, ticks)
}

export function onPreVoteReply(state: RaftState, message: MessageOf<'preVoteReply'>): void {
  const expected = message.granted ? state.term + 1 : state.term
  if (state.role !== 'preCandidate' || message.term !== expected) return
  noteAnswer(state, message.from, message.granted)
  concludePreVote(state)
}

/** Only voters' answers are kept. Others would only use memory. */
function noteAnswer(state: RaftState, from: PeerId, granted: boolean): void {
  if (isVoter(configurationOf(state.log), from)) state.votes.set(from, granted)
}

function concludePreVote(state: RaftState): void {
  const result = voteResult(configurationOf(state.log), (peerId) => state.votes.get(peerId))
  if (result === 'won') becomeCandidate(state)
  else if (result === 'lost') becomeFollower(state, state.term, null)
}

/**
 * `transfer`: the old leader asked for this campaign, so voters that still hear it may grant the
 * vote (dissertation 4.2.3).
 */
function becomeCandidate(state: RaftState, transfer = false): void {
  state.role = 'candidate'
  enterTerm(state, state.term + 1, state.peerId)
  restartElection(state, state.electionTicks)
  const { peerId: from, term } = state
  const last = lastId(state.log)
  // The requests leave after the write of the peer's own vote. Otherwise it could restart, forget
  // that vote, and vote for another candidate in the same term.
  for (const to of votersOf(configurationOf(state.log))) {
    if (to !== from) sendAfterWrite(state, { type: 'vote', from, to, term, last, transfer })
  }
}

/**
 * The leader hands over to this peer. There is no pre-vote, because heartbeats of the old leader
 * would end it.
 */
export function onTimeoutNow(state: RaftState, { from }: MessageOf<'timeoutNow'>): void {
  if (state.role !== 'follower' || state.leader !== from || !canCampaign(state)) return
  dropLeader(state)
  becomeCandidate(state, true)
}

/**
 * M1: the leader has left and named this peer as its heir. There is no pre-vote: followers that
 * have not heard of the departure yet would refuse it. Returns true if the peer campaigns.
 */
export function campaignAsHeir(state: RaftState): boolean {
  if (state.role !== 'follower' || state.leader === null || !canCampaign(state)) return false
  dropLeader(state)
  becomeCandidate(state, true)
  return true
}

/**
 * M2: the leader was the other one of two voters. It has left and given this peer its vote of the
 * next term. Every committed entry is in both logs, so this peer lacks none. The vote is void once
 * this peer is in a later term.
 */
export function takePromisedVote(state: RaftState, from: PeerId, term: number, stays: boolean): void {
  if (!isPairWith(configurationOf(state.log), state.peerId, from)) return
  if (state.term === term - 1 && state.role !== 'leader') {
    dropLeader(state)
    becomeCandidate(state)
  }
  if (state.term !== term || state.role !== 'candidate') return
  state.predecessor = { peerId: from, stays }
  state.votes.set(from, true)
  concludeVote(state)
}

/**
 * The peer's own vote counts once it is durable, and only in the election for which it was cast.
 */
export function onOwnVoteDurable(state: RaftState): void {
  if (state.role !== 'candidate' || state.votes.has(state.peerId)) return
  state.votes.set(state.peerId, true)
  concludeVote(state)
}

export function onVoteReply(state: RaftState, message: MessageOf<'voteReply'>): void {
  if (state.role !== 'candidate') return
  noteAnswer(state, message.from, message.granted)
  concludeVote(state)
}

function concludeVote(state: RaftState): void {
  const result = voteResult(configurationOf(state.log), (peerId) => state.votes.get(peerId))
  if (result === 'won') becomeLeader(state)
  else if (result === 'lost') becomeFollower(state, state.term, null)
}
