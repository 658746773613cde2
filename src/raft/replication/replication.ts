import { isVoter } from '../configuration.js'
import { canDelayNotice, noteCommitSent, scheduleNotice } from '../log/commit-notices.js'
import { entryBytes } from '../log/entry-bytes.js'
import { configurationOf, entriesBetween, lastIndex, termAt } from '../log/log.js'
import { createSource, createStream, nextChunk, type Stream } from '../snapshots/stream.js'
import { hasCommittedInTerm, type Leading, type RaftState, send } from '../state.js'
import { beginRound } from './heartbeat.js'
import { addInflight } from './inflight.js'
import { becomeSnapshot, type Progress } from './progress.js'

/** The largest probe that is repeated with its entries, bytes: about one packet. */
const repeatedBytesMax = 1024

/**
 * Sends what is due after a turn: a heartbeat round for new reads, entries, and the commit index.
 * It runs when a Ready is taken. So all proposals of one turn leave in one append, and none of them
 * waits for a timer.
 */
export function flush(state: RaftState): void {
  const { leading } = state
  if (leading === null) return
  if (leading.waitingReads.length > 0 && hasCommittedInTerm(state)) beginRound(state, leading)
  if (leading.dirty) replicate(state, leading)
}

export function replicate(state: RaftState, leading: Leading): void {
  leading.dirty = false
  leading.noticesDue = Number.POSITIVE_INFINITY
  for (const progress of leading.progress.values()) {
    if (canDelayNotice(state, leading, progress, targetIndexOf(state, progress)))
      scheduleNotice(state, leading, progress)
    else replicateTo(state, progress)
    if (isDeparted(progress)) leading.progress.delete(progress.peerId)
  }
  // Chunks are sent last, so that the appends to other members do not wait for them.
  for (const progress of leading.progress.values()) {
    if (progress.stream !== null) sendChunks(state, progress, progress.stream)
  }
}

/**
 * The leader serves a removed member until it has the entry that removes it and knows that this
 * entry is committed.
 */
function isDeparted(progress: Progress): boolean {
  const { departing } = progress
  return departing > 0 && progress.match >= departing && progress.sentCommit >= departing
}

function replicateTo(state: RaftState, progress: Progress): void {
  switch (progress.state) {
    case 'probe':
      probe(state, progress)
      break
    case 'replicate':
      pipeline(state, progress)
      break
    case 'snapshot':
      // `replicate` sends the chunks after the appends to all members.
      break
  }
}

function probe(state: RaftState, progress: Progress): void {
  if (progress.paused) return
  progress.mustSend = false
  if (termAt(state.log, progress.next - 1) === null) {
    beginSnapshot(state, progress)
  } else {
    // A large probe is repeated without its entries, or each heartbeat would put a copy on a slow link.
    const count = progress.sentLargeProbe ? 0 : batchEnd(state, progress) - progress.next + 1
    if (sendAppend(state, progress, count) > repeatedBytesMax) progress.sentLargeProbe = true
    progress.paused = true
  }
}

function pipeline(state: RaftState, progress: Progress): void {
  const { log } = state
  const { inflight } = progress
  if (termAt(log, progress.next - 1) === null) {
    beginSnapshot(state, progress)
    return
  }
  progress.awaitsCommit = false
  let sent = false
  const end = targetIndexOf(state, progress)
  while (progress.next <= end && inflight.count < inflight.capacity) {
    const last = Math.min(end, batchEnd(state, progress))
    if (last < progress.next) break
    const bytes = sendAppend(state, progress, last - progress.next + 1)
    addInflight(inflight, last, bytes)
    progress.next = last + 1
    sent = true
  }
  // The remaining entries follow as soon as the window has room.
  if (progress.next <= end) progress.noticeSentAt = Number.NEGATIVE_INFINITY
  // This append is sent even if the window is full, because only its answer can free the window.
  if (!sent && progress.mustSend) sendAppend(state, progress, 0)
  else if (!sent) sendCommit(state, progress)
  progress.mustSend = false
}

/**
 * The last index that this member should have now. No commit waits for a learner, so it gets entries
 * once they are committed, together with the commit index.
 */
export function targetIndexOf(state: RaftState, progress: Progress): number {
  const { log } = state
  return isVoter(configurationOf(log), progress.peerId) ? lastIndex(log) : log.commit
}

/** The bytes of snapshot and committed entries that this member has not confirmed. */
export function backlogOf({ log }: RaftState, { state, stream, match, next }: Progress): number {
  const has = state === 'replicate' ? match : next - 1
  let bytes = stream === null ? 0 : stream.source.snapshot.data.length - stream.acked
  for (const entry of log.entries) if (entry.index > has && entry.index <= log.commit) bytes += entryBytes(entry)
  return bytes
}

/** Tells a member that entries it already has are committed, if no append does. */
function sendCommit(state: RaftState, progress: Progress): void {
  const { peerId: from, term, log } = state
  const index = Math.min(log.commit, progress.next - 1)
  const termThere = index > progress.sentCommit ? termAt(log, index) : null
  if (termThere === null) return
  noteCommitSent(state, progress, index)
  // The member sees this commit by itself (pair.ts).
  if (Math.min(progress.match, progress.sentStable) >= index) return
  send(state, { type: 'commit', from, to: progress.peerId, term, last: { term: termThere, index } })
}

/**
 * The last index that fits into one append and into the window; less than `next` if nothing fits.
 * An entry that is larger than the limit is sent alone.
 */
function batchEnd(state: RaftState, progress: Progress): number {
  const { log, limits } = state
  const room = Math.min(limits.appendBytes, limits.inflightBytes - progress.inflight.bytes)
  const end = lastIndex(log)
  let last = progress.next - 1
  let bytes = 0
  while (last < end) {
    const entry = log.entries[last - log.base.index]
    if (entry === undefined) break
    bytes += entryBytes(entry)
    const alone = last < progress.next && progress.inflight.count === 0
    if (bytes > room && !alone) break
    last++
  }
  return last
}

/** Returns the size of the sent entries, in bytes. */
function sendAppend(state: RaftState, progress: Progress, count: number): number {
  const { peerId: from, term, log } = state
  const index = progress.next - 1
  const previousTerm = termAt(log, index)
  if (previousTerm === null) return 0
  const entries = count === 0 ? [] : entriesBetween(log, index + 1, index + count)
  const previous = { term: previousTerm, index }
  const commitIndex = log.commit
  send(state, { type: 'append', from, to: progress.peerId, term, previous, entries, commitIndex })
  noteCommitSent(state, progress, Math.min(commitIndex, index + count))
  let bytes = 0
  for (const entry of entries) bytes += entryBytes(entry)
  return bytes
}

/**
 * The member needs compacted entries. A member that does not answer gets no snapshot, because
 * snapshots are large.
 */
function beginSnapshot({ leading, log: { snapshot } }: RaftState, progress: Progress): void {
  if (leading === null || snapshot === null || !progress.active) return
  if (leading.snapshotSource?.snapshot !== snapshot) leading.snapshotSource = createSource(snapshot)
  becomeSnapshot(progress, createStream(leading.snapshotSource))
}

function sendChunks(state: RaftState, progress: Progress, stream: Stream): void {
  // Earlier chunks or their acknowledgement may be lost. An empty chunk asks how much the member
  // has.
  if (progress.mustSend) sendChunk(state, progress, stream, stream.acked, 0)
  progress.mustSend = false
  for (let bytes = nextChunk(stream, state.limits); bytes > 0; bytes = nextChunk(stream, state.limits)) {
    sendChunk(state, progress, stream, stream.sent, bytes)
    stream.sent += bytes
  }
}

function sendChunk(
  state: RaftState,
  { peerId: to }: Progress,
  { source }: Stream,
  offset: number,
  bytes: number,
): void {
  const { peerId: from, term } = state
  const { checksum, snapshot } = source
  const { meta, data: all } = snapshot
  const data = all.subarray(offset, offset + bytes)
  send(state, { type: 'snapshot', from, to, term, meta, size: all.length, checksum, offset, data })
}
