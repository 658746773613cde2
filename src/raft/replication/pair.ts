/**
 * In a group of two or three voters, the leader and one follower are a quorum. A follower that
 * knows what is durable at its leader can then see by itself what is committed. It does not have to
 * wait until the leader says so, which saves its clients one of two round trips. Reads at the
 * leader have to take this into account: `Leading.maybeCommitted` is the last index that a follower
 * may already treat as committed.
 */
import { isPairQuorum } from '../configuration.js'
import type { PeerId } from '../entry.js'
import { configurationOf, lastIndex, termAt } from '../log/log.js'
import type { MessageOf } from '../message.js'
import { answerCommittedReads } from '../reads/read-index.js'
import { type Leading, type RaftState, send } from '../state.js'
import { hearLeader } from './follower.js'

/** Leader: a client at that member waits for the entries that are in the log now, as a proposer does. */
export function noteAwaited({ log, peerId }: RaftState, leading: Leading, member: PeerId): void {
  const progress = leading.progress.get(member)
  if (progress === undefined || !isPairQuorum(configurationOf(log), peerId, member)) return
  progress.lastAwaited = lastIndex(log)
  leading.dirty = true
}

/**
 * Leader: one of its writes is durable. It tells only members that wait for an entry of that write.
 */
export function sendStableIndex(state: RaftState, leading: Leading): void {
  const { log, peerId: from, term } = state
  const index = log.stable
  if (index <= log.commit || termAt(log, index) !== term) return
  for (const progress of leading.progress.values()) {
    const { peerId: to } = progress
    const isAwaiting = progress.lastAwaited > log.commit && progress.sentStable < index
    if (!isAwaiting || progress.state !== 'replicate' || !isPairQuorum(configurationOf(log), from, to)) continue
    send(state, { type: 'stable', from, to, term, index })
    progress.sentStable = index
    leading.maybeCommitted = index
  }
}

export function onStable(state: RaftState, { from, index, read }: MessageOf<'stable'>): void {
  hearLeader(state, from)
  const forwarded = read === undefined ? undefined : state.forwardedReads.get(read)
  if (forwarded?.to === from) forwarded.index = index
  const before = state.leaderStable?.index ?? 0
  state.leaderStable = { peerId: from, index: Math.max(before, index) }
  advanceCommitByPair(state)
}

/**
 * Follower: advances the commit index as the leader would, by entries of this term only (Raft paper
 * 5.4.2). Entries of this term come from its leader. While this peer is in the term, it has not
 * voted for a later leader.
 */
export function advanceCommitByPair(state: RaftState): void {
  const { log, leaderStable, peerId, term } = state
  if (leaderStable === null) return
  const index = Math.min(log.stable, leaderStable.index)
  const isNewInTerm = index > log.commit && termAt(log, index) === term
  if (isNewInTerm && isPairQuorum(configurationOf(log), peerId, leaderStable.peerId)) log.commit = index
  answerCommittedReads(state)
}
