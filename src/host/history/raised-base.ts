/**
 * A log cannot get shorter. So a peer that forks a letter which ends before its log raises the letter's index, and its
 * fork begins after a gap (X3). The foundation must not claim the entries that the letter's history has in that gap.
 * Its format is closed, so `previousTerm` names the letter's last entry.
 */
import type { EntryId } from '../../raft/entry.js'
import type { Lineage } from '../../storage/storage.js'

/** Far above each real term. The 52 bits below it hold an index of 32 bits and a term of 20. */
const raised = 2 ** 52
/** The number of terms that fit. A visit uses only a few. */
const terms = 2 ** 20

/** The `previousTerm` of a fork that begins with the entries up to this one, and a gap. Null if the entry does not fit. */
export function raisedTerm({ term, index }: EntryId): number | null {
  return term < terms && index < raised / terms ? raised + index * terms + term : null
}

/** The last entry that a fork has from the history before it. */
export function baseOf({ previousTerm, index }: NonNullable<Lineage['foundation']>): EntryId {
  if (previousTerm < raised) return { term: previousTerm, index: index - 1 }
  return { term: previousTerm % terms, index: Math.floor((previousTerm - raised) / terms) }
}
