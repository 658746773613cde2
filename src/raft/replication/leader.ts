import { assert } from '../assert.js'
import { compareIds, destinationOf, isInEveryQuorum, isJoint, isVoter, membersOf, without } from '../configuration.js'
import type { Configuration, Entry, PeerId } from '../entry.js'
import { sendNoticesIfDue } from '../log/commit-notices.js'
import { proposalBytes } from '../log/entry-bytes.js'
import {
  appendEntry,
  configurationIndexOf,
  configurationOf,
  lastIndex,
  lastTime,
  possibleConfigurations,
  termAt,
} from '../log/log.js'
import { quorumValue, voteResult } from '../quorum.js'
import { answerReads, failLeaderReads, readTimeouts } from '../reads/read-index.js'
import { hasCommittedInTerm, type Leading, type RaftState } from '../state.js'
import { expireTransfer, nameSuccessor } from '../transfer.js'
import { becomeFollower } from './follower.js'
import { beginRound, confirmRounds } from './heartbeat.js'
import { createProgress, type Progress } from './progress.js'
import { replicate } from './replication.js'

export function becomeLeader(state: RaftState): void {
  assert(state.role === 'candidate', 'only a candidate can become leader')
  const leading: Leading = {
    progress: new Map(),
    round: 0,
    learnersDue: 0,
    confirmedRound: 0,
    roundsSentAt: new Map(),
    leaseUntil: 0,
    waitingReads: [],
    confirmingReads: [],
    uncommittedBytes: 0,
    snapshotSource: null,
    dirty: true,
    noticesDue: Number.POSITIVE_INFINITY,
    maybeCommitted: 0,
    transfer: null,
    hasHandedOver: false,
    hasQuorum: true,
    missedChecks: 0,
  }
  state.role = 'leader'
  state.leader = state.peerId
  state.leading = leading
  state.votes.clear()
  state.elapsed = 0
  state.heartbeatElapsed = 0
  state.electionTicks = state.timing.electionTicks
  const { log } = state
  for (const entry of log.entries.slice(log.commit - log.base.index)) leading.uncommittedBytes += proposalBytes(entry)
  appendAsLeader(state, leading, firstEntry(state))
  followConfiguration(state, leading, false)
}

/**
 * The first entry of a term commits the entries of earlier terms (Raft paper 5.4.2 and 8). If this
 * peer leads by a promised vote, its first entry takes the old leader's vote away, so it commits
 * alone. This is safe because the old leader has stopped leading, and changed no voter after its
 * promise (M2).
 */
function firstEntry({ log, term, predecessor, forkConfiguration }: RaftState): Entry {
  const slot = { term, index: lastIndex(log) + 1, time: lastTime(log) }
  if (forkConfiguration !== null) return { type: 'configuration', ...slot, configuration: forkConfiguration }
  if (predecessor === null) return { type: 'noop', ...slot }
  const before = configurationOf(log)
  const alone = without(before, predecessor.peerId)
  const learners = [...before.learners, predecessor.peerId].sort(compareIds)
  const configuration = predecessor.stays ? { ...before, voters: alone.voters, learners } : alone
  return { type: 'configuration', ...slot, configuration }
}

export function appendAsLeader(state: RaftState, leading: Leading, entry: Entry): void {
  appendEntry(state.log, entry)
  leading.uncommittedBytes += proposalBytes(entry)
  leading.dirty = true
}

/**
 * Updates the list of members after a change of the configuration. `active`: new members count as
 * heard, because the next quorum check may come before their first answer.
 */
function followConfiguration(state: RaftState, leading: Leading, active: boolean): void {
  const { log, limits } = state
  const members = new Set(membersOf(configurationOf(log)))
  members.delete(state.peerId)
  const all: Progress[] = []
  for (const progress of leading.progress.values()) {
    if (members.has(progress.peerId)) progress.departing = 0
    else if (progress.departing === 0) progress.departing = configurationIndexOf(log)
    // A removed member is served until it knows of its removal, but only if it keeps up. Other
    // removed members may be gone for good.
    if (progress.departing === 0 || progress.state === 'replicate') all.push(progress)
    members.delete(progress.peerId)
  }
  for (const peerId of members) all.push(createProgress(peerId, lastIndex(log), active, limits.inflightAppends))
  all.sort((a, b) => compareIds(a.peerId, b.peerId))
  leading.progress.clear()
  for (const progress of all) leading.progress.set(progress.peerId, progress)
  leading.dirty = true
}

/**
 * Commits the entries that a quorum has. Only entries of this term are counted, and earlier ones
 * are committed with them (Raft paper 5.4.2, Figure 8). This peer itself counts only if it is a
 * voter, and only with the entries that are durable on its disk.
 */
export function advanceCommit(state: RaftState, leading: Leading): void {
  const { log } = state
  const configuration = configurationOf(log)
  const index = quorumValue(configuration, (peerId) =>
    peerId === state.peerId ? log.stable : (leading.progress.get(peerId)?.match ?? 0),
  )
  if (index <= log.commit || termAt(log, index) !== state.term) return
  for (let at = log.commit + 1; at <= index; at++) {
    const entry = log.entries[at - log.base.index - 1]
    if (entry !== undefined) leading.uncommittedBytes -= proposalBytes(entry)
  }
  assert(leading.uncommittedBytes >= 0, 'uncommittedBytes must match the log')
  log.commit = index
  answerReads(state, leading)
  leading.dirty = true
  if (configurationIndexOf(log) > index) return
  if (isJoint(configuration)) leaveJoint(state, leading)
  if (isVoter(configuration, state.peerId)) return
  // This leader has committed its own removal (dissertation 4.2.2). It announces the commit to the
  // others before it steps down.
  replicate(state, leading)
  nameSuccessor(state, leading)
  becomeFollower(state, state.term, null)
}

/** A leader becomes a follower without a leader, in the same term. */
export function stepDown(state: RaftState): void {
  if (state.leading !== null) becomeFollower(state, state.term, null)
}

export function tickLeader(state: RaftState, leading: Leading): void {
  expireTransfer(state, leading)
  sendNoticesIfDue(state, leading)
  if (state.elapsed >= state.timing.electionTicks && !checkQuorum(state, leading)) {
    if (!mayWait(state)) {
      stepDown(state)
      return
    }
    // Over slow links a quorum check may fail now and then. The reads fail only after many failed
    // checks in a row.
    leading.missedChecks += 1
    if (leading.missedChecks >= readTimeouts) failLeaderReads(state, leading)
  }
  beatIfDue(state, leading)
}

export function beatIfDue(state: RaftState, leading: Leading): void {
  if (state.heartbeatElapsed < state.timing.heartbeatTicks) return
  beginRound(state, leading)
}

/**
 * True if no leader can be elected without this peer's vote: it is the only voter or one of two.
 */
export function isIndispensable({ log, peerId }: RaftState): boolean {
  return isInEveryQuorum(possibleConfigurations(log), peerId)
}

/**
 * M2: a leader without a quorum may stay if no other peer can be elected. It may remove the other
 * voter later.
 */
function mayWait(state: RaftState): boolean {
  return isIndispensable(state) && hasCommittedInTerm(state)
}

/**
 * Checks whether a quorum has answered since the last check (dissertation 6.2). If not, the leader
 * has to step down, so that clients look for another one, unless `mayWait` allows it to stay.
 */
function checkQuorum(state: RaftState, leading: Leading): boolean {
  state.elapsed = 0
  const isActive = (peerId: PeerId) => peerId === state.peerId || (leading.progress.get(peerId)?.active ?? false)
  const result = voteResult(configurationOf(state.log), isActive)
  for (const progress of leading.progress.values()) {
    if (progress.departing > 0 && !progress.active) leading.progress.delete(progress.peerId)
    progress.active = false
  }
  leading.hasQuorum = result === 'won'
  return leading.hasQuorum
}

/**
 * Ends a joint configuration once it is committed: from now on only the new voters decide
 * (dissertation 4.3). A new leader also gets here, with the first commit of its own term, so an
 * unfinished change needs no other record.
 */
function leaveJoint(state: RaftState, leading: Leading): void {
  const { log } = state
  appendConfiguration(state, leading, lastTime(log), destinationOf(configurationOf(log)))
}

/**
 * The new configuration is in force at once. If its quorum is smaller, more rounds and entries may
 * be confirmed now.
 */
export function appendConfiguration(
  state: RaftState,
  leading: Leading,
  time: number,
  configuration: Configuration,
): void {
  const index = lastIndex(state.log) + 1
  appendAsLeader(state, leading, { type: 'configuration', term: state.term, index, time, configuration })
  followConfiguration(state, leading, true)
  confirmRounds(state, leading)
  advanceCommit(state, leading)
}
