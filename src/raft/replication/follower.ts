import { votersOf } from '../configuration.js'
import type { Entry, EntryId, PeerId } from '../entry.js'
import {
  appendEntry,
  configurationOf,
  installSnapshot,
  lastId,
  lastIndex,
  lastWithTermAtMost,
  mayBeVoter,
  termAt,
  truncateFrom,
} from '../log/log.js'
import type { MessageOf, Snapshot } from '../message.js'
import type { RaftTiming } from '../options.js'
import { failForwardedReads, failLeaderReads } from '../reads/read-index.js'
import { addChunk, partialFor } from '../snapshots/partial.js'
import { drawTimeout, dropLeader, leaderTimeoutOf, type RaftState, sendAfterWrite, sendInTerm } from '../state.js'

/** `leader`: the leader to follow, or null if it is unknown. */
export function becomeFollower(state: RaftState, term: number, leader: PeerId | null): void {
  const { leading } = state
  castPromisedVote(state)
  if (term > state.term) enterTerm(state, term, null)
  // The peer uses its own election time-out until a heartbeat of the new leader brings another one.
  if (leader !== state.leader || leader === null) dropLeader(state)
  state.leader = leader
  state.role = 'follower'
  state.leading = null
  state.votes.clear()
  state.elapsed = 0
  state.timeout = drawTimeout(state, leaderTimeoutOf(state))
  if (leading !== null) failLeaderReads(state, leading)
}

/** Reads that were forwarded to the leader of the old term fail. */
export function enterTerm(state: RaftState, term: number, votedFor: PeerId | null): void {
  state.term = term
  state.votedFor = votedFor
  state.yieldedTo = []
  state.leaderStable = null
  failForwardedReads(state)
}

/**
 * M2: the promised vote may be on its way to the other voter already. So a leader that stops
 * leading has cast it.
 */
function castPromisedVote(state: RaftState): void {
  const { promise } = state
  state.promise = null
  if (promise !== null) enterTerm(state, state.term + 1, promise.to)
}

/** Called for each message of the leader of this term. The peer is in that term already. */
export function hearLeader(state: RaftState, leader: PeerId): void {
  if (state.role !== 'follower') becomeFollower(state, state.term, leader)
  state.leader = leader
  state.elapsed = 0
  state.hasWaitedForHeir = false
}

export function onAppend(state: RaftState, message: MessageOf<'append'>): void {
  hearLeader(state, message.from)
  const { log } = state
  const { previous, entries } = message
  if (!isWellFormed(entries, previous, message.term)) return
  // Entries that are committed here are in the log of every later leader (Leader Completeness), so
  // they need no comparison.
  if (previous.index > log.commit && termAt(log, previous.index) !== previous.term) {
    rejectAppend(state, message)
    return
  }
  for (const entry of entries) {
    if (entry.index <= log.commit) continue
    const term = termAt(log, entry.index)
    if (term === entry.term) continue
    // Only a conflicting entry truncates the log. A late append may contain less than the log, and
    // must not remove entries that this peer has acknowledged.
    if (term !== null) truncateFrom(log, entry.index)
    // Terms never decrease along a log. An entry after the committed ones was not compared with
    // them, so this check is needed.
    if (entry.term < lastId(log).term) return
    appendEntry(log, entry)
  }
  // Nothing is known about entries after this append, even if the log is longer.
  const matched = Math.max(previous.index + entries.length, log.commit)
  log.commit = Math.max(log.commit, Math.min(message.commitIndex, matched))
  acknowledgeAppend(state, message.from, matched)
}

function isWellFormed(entries: readonly Entry[], previous: EntryId, term: number): boolean {
  let index = previous.index
  // Every entry has a term of at least 1.
  let last = Math.max(1, previous.term)
  for (const entry of entries) {
    if (entry.index !== ++index || entry.term < last || entry.term > term) return false
    last = entry.term
  }
  return true
}

/** Acknowledges several appends of one turn with one reply. */
function acknowledgeAppend(state: RaftState, to: PeerId, index: number): void {
  const { peerId: from, term } = state
  const waiting = state.out.messagesAfterWrite
  const newest = waiting[waiting.length - 1]
  if (newest?.type === 'appendReply' && !newest.rejected && newest.to === to && newest.term === term) {
    if (newest.index >= index) return
    waiting.pop()
  }
  sendAfterWrite(state, { type: 'appendReply', from, to, term, rejected: false, index })
}

/**
 * The hint lets the leader skip whole terms. Without it, each differing entry would cost a round
 * trip.
 */
function rejectAppend(state: RaftState, message: MessageOf<'append'>): void {
  const { peerId: from, term } = state
  const { previous } = message
  const hint = lastWithTermAtMost(state.log, previous.index, previous.term)
  sendAfterWrite(state, {
    type: 'appendReply',
    from,
    to: message.from,
    term,
    rejected: true,
    index: previous.index,
    hint,
  })
}

export function onCommit(state: RaftState, { from, last }: MessageOf<'commit'>): void {
  hearLeader(state, from)
  const { log } = state
  // If both logs have this entry, they are equal up to it (Log Matching).
  if (termAt(log, last.index) === last.term) log.commit = Math.max(log.commit, last.index)
}

export function onHeartbeat(state: RaftState, message: MessageOf<'heartbeat'>): void {
  hearHeartbeat(state, message)
  answerHeartbeat(state, message.from, message.round)
}

/** Takes over what a heartbeat says, without answering it. */
export function hearHeartbeat(state: RaftState, message: MessageOf<'heartbeat'>): void {
  hearLeader(state, message.from)
  adoptElectionTicks(state, message.electionTicks)
  state.heir = message.heir ?? null
  const { log } = state
  // The leader sends min(match, commit), and this peer has acknowledged everything up to `match`.
  if (message.commitIndex <= lastIndex(log)) log.commit = Math.max(log.commit, message.commitIndex)
}

/**
 * The reply does not wait for a write that is under way, so that a slow disk does not look like a
 * dead peer. `quiet`: this follower agrees to rest (M6).
 */
export function answerHeartbeat(state: RaftState, to: PeerId, round: number, quiet = false): void {
  const { peerId: from, term, priority } = state
  const plain = { type: 'heartbeatReply', from, to, term, round, ...(quiet && { quiet }) } as const
  sendInTerm(state, priority === 0 ? plain : { ...plain, priority })
}

/**
 * M5: adopts the leader's minimum time-out. The time-out that was already drawn is scaled with it.
 */
function adoptElectionTicks(state: RaftState, electionTicks: number): void {
  if (electionTicks === state.electionTicks || !(electionTicks >= 1 && electionTicks < 2 ** 31)) return
  const before = leaderTimeoutOf(state)
  state.electionTicks = electionTicks
  state.timeout = Math.floor((state.timeout / before) * leaderTimeoutOf(state))
}

/**
 * M6: a client waits in vain for the leader of an idle group. The leader now has one election
 * time-out of this peer to send something. With its next heartbeat its own time-out counts again.
 *
 * Returns false if the peer follows no leader, or if the leader's time-out is no longer than this
 * peer's own.
 */
export function doubtLeader(state: RaftState): boolean {
  if (state.role !== 'follower' || state.leader === null) return false
  if (state.electionTicks <= state.timing.electionTicks) return false
  // A leader that was silent for its whole time-out gets no additional time: this peer already
  // votes against it.
  if (state.elapsed < state.electionTicks) state.elapsed = 0
  state.electionTicks = state.timing.electionTicks
  state.timeout = state.elapsed + drawTimeout(state, state.electionTicks)
  return true
}

/**
 * F5, M5: changes this peer's own times. A time-out that was already drawn is scaled. For a follower
 * without a leader, the next election comes at the same time or earlier.
 */
export function retime(state: RaftState, timing: RaftTiming): void {
  const before = leaderTimeoutOf(state)
  state.timing = timing
  if (state.role === 'leader' || state.leader === null) state.electionTicks = timing.electionTicks
  const after = leaderTimeoutOf(state)
  // Followers answered within the longer time-out, which may be longer ago than the shorter one. So
  // the quorum check starts anew.
  if (state.role === 'leader' && after < before) state.elapsed = 0
  // A peer that has just started may measure its links only while its votes are on their way.
  if (state.role === 'candidate' && after > before) state.timeout += after - before
  if (state.role !== 'follower' || after === before) return
  if (state.leader !== null) state.timeout = Math.floor((state.timeout / before) * after)
  else if (after < before) state.timeout = Math.min(state.timeout, state.elapsed + drawTimeout(state, after))
}

/**
 * The largest index accepted from a snapshot. No log reaches it, and the indices after it are still
 * exact numbers.
 */
const indexMax = 2 ** 52

export function onSnapshot(state: RaftState, message: MessageOf<'snapshot'>): void {
  hearLeader(state, message.from)
  const { log } = state
  const { meta } = message
  if (!(meta.term >= 1 && meta.term <= message.term && meta.index <= indexMax)) return
  if (meta.index > log.commit) {
    // If the log contains the snapshot's last entry, both are equal up to it (Log Matching), and
    // the log need not be replaced.
    if (termAt(log, meta.index) === meta.term) log.commit = meta.index
    else {
      const snapshot = receiveChunk(state, message)
      if (snapshot === null) return
      installSnapshot(log, snapshot)
    }
  }
  // The follower also answers if the snapshot is older than its log. Otherwise the leader would
  // wait for ever.
  acknowledgeAppend(state, message.from, log.commit)
}

/**
 * Takes a snapshot from a peer that does not lead. What it covers is committed, and so is in the
 * log of every later leader. A peer that has a leader gets its entries from that one.
 */
export function adoptSnapshot(state: RaftState, snapshot: Snapshot): void {
  const { log } = state
  const { meta } = snapshot
  if (state.leader !== null || meta.index <= log.commit || meta.index > indexMax || meta.term < 1) return
  becomeFollower(state, meta.term, null)
  if (termAt(log, meta.index) === meta.term) log.commit = meta.index
  else installSnapshot(log, snapshot)
}

/**
 * Takes one chunk. Returns the snapshot once it is complete. Until then it tells the leader how
 * much has arrived.
 */
function receiveChunk(state: RaftState, message: MessageOf<'snapshot'>): Snapshot | null {
  const { meta, size, checksum, offset, data } = message
  // The snapshot is too large or the chunk is invalid. Without an answer, the leader repeats its
  // question now and then, but sends no further chunks.
  if (size > state.limits.snapshotBytes || offset + data.length > size) return null
  const partial = partialFor(state.partial, message)
  if (partial === null) {
    reportReceived(state, message, 0)
    return null
  }
  state.partial = partial
  addChunk(partial, offset, data)
  if (partial.received < size) {
    reportReceived(state, message, partial.received)
    return null
  }
  state.partial = null
  if (partial.crc === checksum) return { meta, data: partial.bytes }
  // The checksum does not say which chunk is wrong, so the whole snapshot is requested again.
  reportReceived(state, message, 0)
  return null
}

function reportReceived(state: RaftState, { from: to, meta }: MessageOf<'snapshot'>, offset: number): void {
  const { peerId: from, term } = state
  const snapshot = { term: meta.term, index: meta.index }
  sendInTerm(state, { type: 'snapshotReply', from, to, term, snapshot, offset })
}

/**
 * The leader is known to be gone (M5), so this peer no longer refuses votes because of it. The
 * first of the remaining voters campaigns at once, each other one a third of a time-out after the
 * one before. A voter with an incomplete log still cannot win.
 */
export function forgetLeader(state: RaftState, named: PeerId | null): void {
  if (state.role !== 'follower') return
  const gone = state.leader
  dropLeader(state)
  if (!mayBeVoter(state.log, state.peerId)) return
  // All followers learn of the departure together. Without turns they would campaign at the same
  // time and split the votes.
  const heir = named ?? state.heir
  const others = votersOf(configurationOf(state.log)).filter((peerId) => peerId !== gone && peerId !== heir)
  const heirs = heir === null ? others : [heir, ...others]
  const rank = Math.max(0, heirs.indexOf(state.peerId))
  // A named heir campaigns at once, but its device may be busy. The next voter gives it a whole
  // time-out.
  const turns = named === null || rank === 0 ? rank : rank + 2
  state.timeout = Math.min(state.timeout, state.elapsed + 1 + turns * Math.ceil(state.electionTicks / 3))
}
