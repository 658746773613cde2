import { assert } from './assert.js'
import { onOwnVoteDurable } from './elections/candidate.js'
import type { Entry } from './entry.js'
import { entryBytes } from './log/entry-bytes.js'
import { entriesBetween, lastIndex } from './log/log.js'
import type { Ready, Write } from './ready.js'
import { advanceCommit } from './replication/leader.js'
import { advanceCommitByPair, sendStableIndex } from './replication/pair.js'
import { flush } from './replication/replication.js'
import type { RaftState } from './state.js'

export function hasReady(state: RaftState): boolean {
  flush(state)
  const { out, log } = state
  return (
    out.messages.length > 0 ||
    out.messagesAfterWrite.length > 0 ||
    out.reads.length > 0 ||
    log.applying < log.commit ||
    hasWrite(state)
  )
}

/**
 * A new commit index alone causes no write, because a restarted peer learns it again. It is stored
 * with the next write.
 */
function hasWrite(state: RaftState): boolean {
  const { out, log } = state
  const isNewVote =
    out.writtenTerm !== state.term || out.writtenVote !== state.votedFor || out.writtenPromise !== state.promise
  return isNewVote || log.written < lastIndex(log) || log.unwrittenSnapshot !== null
}

export function takeReady(state: RaftState): Ready {
  flush(state)
  dropPartial(state)
  const { out } = state
  const sequence = ++out.sequence
  const write = hasWrite(state) ? takeWrite(state) : null
  const ready: Ready = {
    sequence,
    messages: out.messages,
    write,
    messagesAfterWrite: out.messagesAfterWrite,
    committed: takeCommitted(state),
    reads: out.reads,
  }
  // New arrays, even if the old ones are empty: later messages must not appear in a Ready that the
  // caller already has.
  out.messages = []
  out.messagesAfterWrite = []
  out.reads = []
  return ready
}

/**
 * The next committed entries to apply, up to `maxCommittedBytes` but at least one. The rest follows
 * in later Readys.
 */
function takeCommitted({ log, limits }: RaftState): readonly Entry[] {
  if (log.applying === log.commit) return []
  const first = log.applying + 1
  let last = log.applying
  let bytes = 0
  while (last < log.commit) {
    const entry = log.entries[last - log.base.index]
    assert(entry !== undefined, 'committed entries must be in the log')
    bytes += entryBytes(entry)
    if (bytes > limits.committedBytes && last >= first) break
    last++
  }
  log.applying = last
  return entriesBetween(log, first, last)
}

/**
 * Drops a partly received snapshot that the log has passed. Each commit is followed by a Ready, so
 * this is the only place that has to check.
 */
function dropPartial(state: RaftState): void {
  if (state.partial !== null && state.partial.id.index <= state.log.commit) state.partial = null
}

function takeWrite(state: RaftState): Write {
  const { out, log, term, votedFor, promise } = state
  const last = lastIndex(log)
  const hardState = { term, votedFor, promisedTo: promise?.to ?? null, commitIndex: log.commit }
  const entries = log.written < last ? entriesBetween(log, log.written + 1, last) : []
  const { unwrittenSnapshot: snapshot } = log
  const write: Write = snapshot === null ? { hardState, entries } : { hardState, snapshot, entries }
  out.writtenTerm = term
  out.writtenVote = votedFor
  out.writtenPromise = promise
  log.unwrittenSnapshot = null
  log.written = last
  log.writes.push({ sequence: out.sequence, lastIndex: last, term, promise })
  return write
}

/** All writes up to this Ready are durable. Late and repeated calls do no harm. */
export function onPersisted(state: RaftState, sequence: number): void {
  const { log, out } = state
  let count = 0
  for (const write of log.writes) {
    if (write.sequence > sequence) break
    log.stable = Math.max(log.stable, write.lastIndex)
    out.stableTerm = write.term
    if (write.promise !== null) write.promise.isDurable = true
    count++
  }
  if (count === 0) return
  for (; count > 0; count--) log.writes.shift()
  if (state.leading !== null) {
    advanceCommit(state, state.leading)
    if (state.leading !== null) sendStableIndex(state, state.leading)
  } else {
    advanceCommitByPair(state)
    if (out.stableTerm === state.term) onOwnVoteDurable(state)
  }
}

export function onApplied({ log }: RaftState, index: number): void {
  assert(index <= log.applying, 'only entries that were handed out can be reported as applied')
  log.applied = Math.max(log.applied, index)
}
