import { onPreVoteReply, onTimeoutNow, onVoteReply } from './elections/candidate.js'
import { isSticky, onPreVote, onVote } from './elections/vote.js'
import { lastId } from './log/log.js'
import type { Message } from './message.js'
import { onReadIndex, onReadIndexReply, refuseRead } from './reads/read-index.js'
import { becomeFollower, onAppend, onCommit, onHeartbeat, onSnapshot } from './replication/follower.js'
import { onStable } from './replication/pair.js'
import { onAppendReply, onHeartbeatReply, onSnapshotReply } from './replication/reply.js'
import { type RaftState, sendAfterWrite } from './state.js'

/**
 * Messages whose term is this much higher than the peer's own are dropped (F1). Such a term is an
 * error or an attack, and adopting it would use up the range of numbers.
 */
export const termLeapMax = 2 ** 20

export function step(state: RaftState, message: Message): void {
  if (admit(state, message)) route(state, message)
}

/** Handles the address and the term of a message. Returns true if its content counts. */
export function admit(state: RaftState, message: Message): boolean {
  if (message.to !== state.peerId || message.from === state.peerId) return false
  if (message.term > state.term + termLeapMax) return false
  if (message.term >= state.term) return message.term === state.term || adoptTerm(state, message)
  answerStale(state, message)
  return false
}

function route(state: RaftState, message: Message): void {
  switch (message.type) {
    case 'preVote':
      onPreVote(state, message)
      break
    case 'preVoteReply':
      onPreVoteReply(state, message)
      break
    case 'vote':
      onVote(state, message)
      break
    case 'voteReply':
      onVoteReply(state, message)
      break
    case 'append':
      if (state.role !== 'leader') onAppend(state, message)
      break
    case 'appendReply':
      onAppendReply(state, message)
      break
    case 'commit':
      if (state.role !== 'leader') onCommit(state, message)
      break
    case 'stable':
      if (state.role !== 'leader') onStable(state, message)
      break
    case 'heartbeat':
      if (state.role !== 'leader') onHeartbeat(state, message)
      break
    case 'heartbeatReply':
      onHeartbeatReply(state, message)
      break
    case 'snapshot':
      if (state.role !== 'leader') onSnapshot(state, message)
      break
    case 'snapshotReply':
      onSnapshotReply(state, message)
      break
    case 'timeoutNow':
      onTimeoutNow(state, message)
      break
    case 'readIndex':
      onReadIndex(state, message)
      break
    case 'readIndexReply':
      onReadIndexReply(state, message)
      break
    default:
      message satisfies never
  }
}

/**
 * A peer that sees a higher term follows it (Raft paper 5.1). Returns false if the message has to
 * be ignored.
 */
function adoptTerm(state: RaftState, message: Message): boolean {
  switch (message.type) {
    case 'preVote':
      return true
    case 'preVoteReply':
      // A granted pre-vote names the term that this peer asked about. No peer is in that term yet.
      if (message.granted) return true
      break
    case 'vote':
      if (isSticky(state) && !message.transfer) return false
      break
    case 'append':
    case 'commit':
    case 'stable':
    case 'heartbeat':
    case 'snapshot':
      becomeFollower(state, message.term, message.from)
      return true
  }
  // A reply from a peer that is not a member must not depose a leader.
  if (message.type !== 'vote' && state.leading !== null && !state.leading.progress.has(message.from)) return false
  becomeFollower(state, message.term, null)
  return true
}

/**
 * The sender is in an older term. It gets this peer's term if it could otherwise wait for ever. A
 * candidate then gives up. A leader steps down, so that the next election includes this peer, which
 * it could not reach at its old term.
 */
function answerStale(state: RaftState, message: Message): void {
  const { peerId: from, term } = state
  const to = message.from
  switch (message.type) {
    case 'preVote':
      sendAfterWrite(state, { type: 'preVoteReply', from, to, term, granted: false })
      break
    case 'vote':
      sendAfterWrite(state, { type: 'voteReply', from, to, term, granted: false })
      break
    case 'heartbeat':
      sendAfterWrite(state, { type: 'heartbeatReply', from, to, term, round: message.round })
      break
    case 'append':
      answerStaleLeader(state, to, message.previous.index)
      break
    case 'snapshot':
      answerStaleLeader(state, to, message.meta.index)
      break
    case 'readIndex':
      refuseRead(state, to, message.id)
      break
  }
}

function answerStaleLeader(state: RaftState, to: string, index: number): void {
  const { peerId: from, term } = state
  sendAfterWrite(state, { type: 'appendReply', from, to, term, rejected: true, index, hint: lastId(state.log) })
}
