/** A merge carries no key of a reducer. It lists a copy of all of them, which the reducer merges itself (N4). */

/** The value of the unmerged record whose key is the prefix of a reducer. */
export type ReducerCopy = {
  /** All its keys in the ended store, without the prefix, in the order of their revisions and then of their names. */
  entries: [key: string, value: Uint8Array][]
  /** The room has a `state/head`, and the ended history had that write. */
  hadHead: boolean
  /**
   * The room has had the ended store's last write of `state/head`, or lacks that key by a deletion
   * that the ended history did not have.
   */
  wasKnown: boolean
  /** The highest revision of the room's keys of this reducer if the ended history had all their writes, else 0. */
  basis: number
}

/** The prefix of the room's list of deleted games. No reducer has it, since a `%` in a name becomes `%25`. */
export const deletedPrefix = 'reducer/%deleted/'

/** Returns `reducer/NAME/` for a key that a reducer writes, and null for any other key. */
export function reducerPrefixOf(key: string): string | null {
  return /^(reducer\/[^/]*\/)(?:log\/\w{8}-\w{12}-\w{7}|state\/head|(?:state|past)\/[0-3])$/.exec(key)?.[1] ?? null
}

/** Whether the unmerged record with this id has a `ReducerCopy`. The key cannot tell, since an app may use any key. */
export function isCopyId(id: string): boolean {
  return id.startsWith('reducer:')
}
