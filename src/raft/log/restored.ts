import { assert } from '../assert.js'
import { isVoter } from '../configuration.js'
import type { Configuration, Entry, PeerId } from '../entry.js'
import type { HardState } from '../ready.js'
import { createLog, type Log, lastId, lastTime, type Restored } from './log.js'

/**
 * Refuses a stored state that cannot have been durable as it is. If the log has a gap or lacks its
 * end, an acknowledged entry may be lost. If the term is too old, a vote may be lost. Nothing is
 * repaired, because the peer must not return under this identity.
 */
export function checkRestored({ hardState, snapshot, entries }: Restored): void {
  checkHardState(hardState)
  checkSnapshot(snapshot)
  const snapshotEnd = snapshot?.meta.index ?? 0
  const first = entries[0]
  if (first !== undefined) {
    if (snapshot === null) assert(first.index === 1, `the stored log begins at ${first.index} and has no snapshot`)
    else
      assert(
        first.index <= snapshotEnd + 1,
        `the stored log begins at ${first.index}, but the snapshot ends at ${snapshotEnd}`,
      )
  }
  let before: Entry | null = null
  for (const entry of entries) {
    checkEntry(entry, before)
    before = entry
  }
  checkOverlap(snapshot, entries)
  const last = entries[entries.length - 1]
  const lastTerm = Math.max(last?.term ?? 0, snapshot?.meta.term ?? 0)
  // A term is written before its entries or together with them.
  assert(hardState.term >= lastTerm, `the stored term ${hardState.term} is older than term ${lastTerm} of the log`)
  const end = Math.max(last?.index ?? 0, snapshotEnd)
  assert(
    hardState.commitIndex <= end,
    `the stored log ends at ${end}, but entry ${hardState.commitIndex} was committed`,
  )
}

function checkHardState({ term, commitIndex }: HardState): void {
  assert(Number.isSafeInteger(term) && term >= 0, 'the stored term is not a whole number from 0')
  assert(Number.isSafeInteger(commitIndex) && commitIndex >= 0, 'the stored commit index is not a whole number from 0')
}

function checkSnapshot(snapshot: Restored['snapshot']): void {
  if (snapshot === null) return
  const { index, term } = snapshot.meta
  assert(Number.isSafeInteger(index) && index > 0 && term > 0, 'the stored snapshot does not end at an entry')
}

function checkEntry(entry: Entry, before: Entry | null): void {
  const { index, term } = entry
  assert(
    Number.isSafeInteger(index) && Number.isSafeInteger(term) && term > 0,
    'a stored entry has no valid index and term',
  )
  if (before === null) return
  assert(index === before.index + 1, `the stored log has a gap after ${before.index}`)
  assert(term >= before.term, `the stored log goes from term ${before.term} back to ${term} at ${index}`)
}

/**
 * Compares the snapshot's last entry with the log, if the log still has it, and with the entry that
 * follows.
 */
function checkOverlap(snapshot: Restored['snapshot'], entries: readonly Entry[]): void {
  if (snapshot === null) return
  const { index, term } = snapshot.meta
  const same = entries.find((entry) => entry.index === index)
  assert(same === undefined || same.term === term, `the stored snapshot and log have different entries at ${index}`)
  const next = entries.find((entry) => entry.index === index + 1)
  assert(next === undefined || next.term >= term, `the stored log goes back to term ${next?.term} after the snapshot`)
}

/**
 * Lets one survivor of a lost quorum continue, on an explicit decision of the group's owner. The
 * survivor's whole log counts as committed, and the given voters decide from now on. Entries that
 * only the lost peers had are gone.
 *
 * Two survivors that do this separately become two groups. The caller therefore has to give the
 * group a new identity, so that messages of old members are never accepted (N3).
 */
export function recoverRestored(restored: Restored, peerId: PeerId, configuration: Configuration): Restored {
  checkRestored(restored)
  assert(isVoter(configuration, peerId), 'the peer that recovers a group must be a voter')
  assert(configuration.outgoing.length === 0, 'a group cannot be recovered into a joint configuration')
  const log: Log = createLog(restored)
  const term = restored.hardState.term + 1
  const index = lastId(log).index + 1
  const entry: Entry = { type: 'configuration', term, index, time: lastTime(log), configuration }
  return {
    ...restored,
    hardState: { term, votedFor: null, promisedTo: null, commitIndex: index },
    entries: [...restored.entries, entry],
  }
}
