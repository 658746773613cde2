import { assert } from '../assert.js'
import { type ConfigurationAt, isVoter } from '../configuration.js'
import { type Configuration, type Entry, type EntryId, emptyConfiguration, noEntry, type PeerId } from '../entry.js'
import type { Snapshot } from '../message.js'
import type { HardState } from '../ready.js'
import type { PromisedVote } from '../state.js'

/** A write that was given to the caller and is not reported durable yet. */
export interface PendingWrite {
  readonly sequence: number
  /**
   * Last log index that this write makes durable. It is lowered if the log is truncated below it
   * meanwhile.
   */
  lastIndex: number
  readonly term: number
  readonly promise: PromisedVote | null
}

/**
 * The log in memory, and how far each step of its processing has come.
 *
 * Invariants: base.index <= applied <= applying <= commit <= lastIndex; stable <= written <=
 * lastIndex; commit never decreases.
 */
export interface Log {
  /** The entry just before `entries[0]`. Only a snapshot contains it and what precedes it. */
  base: EntryId
  baseTime: number
  readonly entries: Entry[]
  /** The newest snapshot, for followers that need compacted entries. It ends at or after `base`. */
  snapshot: Snapshot | null
  /**
   * Ascending by index. The last one is in force, since a configuration takes effect when it is
   * appended (dissertation 4.1). The first one is committed.
   */
  readonly configurations: ConfigurationAt[]
  commit: number
  /** Last index given to the caller to apply. */
  applying: number
  applied: number
  /** Last index given to the caller to write. */
  written: number
  /** Last index that is durable on this peer's disk. */
  stable: number
  /** A received snapshot that no Ready has contained yet. */
  unwrittenSnapshot: Snapshot | null
  /** In the order of their sequence numbers. */
  readonly writes: PendingWrite[]
}

export interface Restored {
  readonly hardState: HardState
  readonly snapshot: Snapshot | null
  /**
   * Without gaps. They may begin before the end of the snapshot: these entries were kept for slow
   * followers.
   */
  readonly entries: readonly Entry[]
}

export function createLog(restored: Restored | undefined): Log {
  const meta = restored?.snapshot?.meta
  let base: EntryId = meta ? { term: meta.term, index: meta.index } : noEntry
  let baseTime = meta?.time ?? 0
  let entries = restored?.entries ?? []
  const first = entries[0]
  if (first !== undefined && first.index <= base.index) {
    // The position before the kept entries is not stored, so the first of them serves as the base.
    base = { term: first.term, index: first.index }
    baseTime = first.time
    entries = entries.slice(1)
  }
  const log: Log = {
    base,
    baseTime,
    entries: [],
    snapshot: restored?.snapshot ?? null,
    configurations: [{ index: meta?.index ?? 0, configuration: meta?.configuration ?? emptyConfiguration }],
    commit: 0,
    applying: meta?.index ?? 0,
    applied: meta?.index ?? 0,
    written: 0,
    stable: 0,
    unwrittenSnapshot: null,
    writes: [],
  }
  appendEntries(log, entries)
  log.commit = Math.max(restored?.hardState.commitIndex ?? 0, log.applied)
  log.written = log.stable = lastIndex(log)
  assert(log.commit <= lastIndex(log), 'the stored log must reach its commit index and the end of its snapshot')
  return log
}

export function lastIndex(log: Log): number {
  return log.base.index + log.entries.length
}

export function lastId(log: Log): EntryId {
  const last = log.entries[log.entries.length - 1] ?? log.base
  return { term: last.term, index: last.index }
}

export function lastTime(log: Log): number {
  return log.entries[log.entries.length - 1]?.time ?? log.baseTime
}

/** Null if the entry is compacted or not in the log. */
export function termAt(log: Log, index: number): number | null {
  const offset = index - log.base.index - 1
  if (offset === -1) return log.base.term
  return offset < 0 ? null : (log.entries[offset]?.term ?? null)
}

/**
 * The entries from `from` to `to`, both included. The caller makes sure that they are in the log.
 */
export function entriesBetween(log: Log, from: number, to: number): Entry[] {
  return log.entries.slice(from - log.base.index - 1, to - log.base.index)
}

export function configurationOf(log: Log): Configuration {
  return log.configurations[log.configurations.length - 1]?.configuration ?? emptyConfiguration
}

export function configurationIndexOf(log: Log): number {
  return log.configurations[log.configurations.length - 1]?.index ?? 0
}

/** True while the configuration in force is not committed. */
export function hasPendingChange(log: Log): boolean {
  return configurationIndexOf(log) > log.commit
}

/**
 * The newest configuration known to be committed, and all later ones. The configuration that is in
 * force at any other peer is among them.
 */
export function possibleConfigurations(log: Log): Configuration[] {
  const { configurations, commit } = log
  let first = configurations.length - 1
  while (first > 0 && (configurations[first]?.index ?? 0) > commit) first--
  return configurations.slice(Math.max(0, first)).map(({ configuration }) => configuration)
}

/** True if the peer votes in one of the configurations that may be in force. */
export function mayBeVoter(log: Log, peerId: PeerId): boolean {
  return possibleConfigurations(log).some((configuration) => isVoter(configuration, peerId))
}

export function appendEntries(log: Log, entries: readonly Entry[]): void {
  for (const entry of entries) appendEntry(log, entry)
}

export function appendEntry(log: Log, entry: Entry): void {
  assert(entry.index === lastIndex(log) + 1, 'an appended entry must follow the last one')
  log.entries.push(entry)
  // The snapshot's own configuration already includes earlier entries.
  if (entry.type === 'configuration' && entry.index > (log.configurations[0]?.index ?? 0)) {
    log.configurations.push({ index: entry.index, configuration: entry.configuration })
  }
}

/** Removes all entries from `index` on. Configurations among them are no longer in force. */
export function truncateFrom(log: Log, index: number): void {
  assert(index > log.commit, 'a committed entry must not be removed')
  log.entries.length = index - log.base.index - 1
  while (log.configurations.length > 1 && configurationIndexOf(log) >= index) log.configurations.pop()
  forgetWritesAbove(log, index - 1)
}

/**
 * Other entries may take the same indices. The completion of an earlier write must not make those
 * count as durable.
 */
function forgetWritesAbove(log: Log, index: number): void {
  log.written = Math.min(log.written, index)
  log.stable = Math.min(log.stable, index)
  for (const write of log.writes) write.lastIndex = Math.min(write.lastIndex, index)
}

/**
 * The last entry at or before `index` whose term is at most `term`. If another log has `term` at
 * `index`, the two logs cannot agree after this entry. Terms never decrease along a log, so a
 * binary search finds it quickly among thousands of entries.
 */
export function lastWithTermAtMost(log: Log, index: number, term: number): EntryId {
  const bound = Math.min(index, lastIndex(log))
  if (bound < log.base.index) return { term: 0, index: bound }
  let low = log.base.index
  let high = bound
  if (log.base.term > term) return { term: 0, index: Math.max(0, low - 1) }
  while (low < high) {
    const middle = Math.ceil((low + high) / 2)
    if ((termAt(log, middle) ?? 0) <= term) low = middle
    else high = middle - 1
  }
  return { term: termAt(log, low) ?? 0, index: low }
}

/**
 * Replaces the log by a snapshot that is ahead of it. The next Ready tells the caller to replace
 * the machine's state.
 */
export function installSnapshot(log: Log, snapshot: Snapshot): void {
  const { meta } = snapshot
  assert(meta.index > log.commit, 'a snapshot must not be older than the committed log')
  // Committed entries are part of the snapshot and may already be durable. Nothing else of the old
  // log counts.
  forgetWritesAbove(log, log.commit)
  log.base = { term: meta.term, index: meta.index }
  log.baseTime = meta.time
  log.entries.length = 0
  log.snapshot = snapshot
  log.unwrittenSnapshot = snapshot
  log.configurations.splice(0, log.configurations.length, { index: meta.index, configuration: meta.configuration })
  log.commit = log.applying = log.applied = log.written = meta.index
}

/**
 * Stores a snapshot that the caller has made, and drops the entries before `keepFrom`. A snapshot
 * that is not newer than the current one is ignored.
 */
export function compactLog(log: Log, snapshot: Snapshot, keepFrom: number): void {
  const { meta } = snapshot
  if (log.snapshot !== null && meta.index <= log.snapshot.meta.index) return
  assert(
    meta.index <= log.applied && meta.index <= log.stable,
    'a snapshot must cover only applied and durable entries',
  )
  assert(termAt(log, meta.index) === meta.term, 'a snapshot must name the term of its last entry')
  assert(keepFrom <= meta.index + 1, 'entries that the snapshot does not cover must be kept')
  log.snapshot = snapshot
  const before = keepFrom - 1
  if (before > log.base.index) {
    const last = log.entries[before - log.base.index - 1]
    assert(last !== undefined, 'compaction must end inside the log')
    log.entries.splice(0, before - log.base.index)
    log.base = { term: last.term, index: last.index }
    log.baseTime = last.time
  }
  // The log is never truncated at or below the commit index, so older configurations cannot return.
  while ((log.configurations[1]?.index ?? Number.POSITIVE_INFINITY) <= log.commit) log.configurations.shift()
}
