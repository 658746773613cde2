/**
 * A room's variables on the disk of one browser, which all its tabs share. A tab compares its state
 * with that of the disk, and both become equal within one transaction. So a tab that is behind
 * cannot write back what another one has replaced.
 */
import type { StorageFault } from '../shared/storage-fault.js'

/** Like `Version` in `src/replica`. */
export interface StoredVersion {
  readonly name: string
  readonly at: number
  readonly value: Uint8Array
}

/** Like `Seen` in `src/replica`. */
export interface StoredSeen {
  readonly number: number
  readonly at: number
}

/** Like `State` in `src/replica`. */
export interface StoredReplica {
  readonly clock: ReadonlyMap<string, StoredSeen>
  readonly tips: ReadonlySet<string>
  /** Null: the value is on the disk and was not read. */
  readonly versions: ReadonlyMap<string, StoredVersion | null>
}

/** What a storage remembers of the disk. It changes the clock in place, since that may have thousands of entries. */
export interface KnownReplica extends StoredReplica {
  readonly clock: Map<string, StoredSeen>
}

/** The state of the disk after a meeting. Reuses the clock of `there`. */
export function advance({ clock }: KnownReplica, next: StoredReplica): KnownReplica {
  for (const [author, seen] of next.clock) clock.set(author, seen)
  return { ...next, clock }
}

/** The result of merging a tab's state with that of the disk. */
export interface Meeting {
  /**
   * The new state of the disk. Entries of the clock that have not changed are left out, or are the
   * same objects as before.
   */
  readonly next: StoredReplica
  readonly print: number
  /** The fingerprint of the state that the visitor was given. */
  printBefore(): number
  /** The versions whose values the tab does not have. */
  readonly missing: readonly string[]
}

/**
 * A tab's part of an exchange. Both functions are called within the transaction, so they must be
 * synchronous.
 */
export interface Visitor {
  /** True: all that the disk has after the exchange outlives a power cut, also what earlier ones have written. */
  readonly flushes?: boolean
  /**
   * The fingerprint of the tab's state. If the disk has the same one, there is nothing to do. Null:
   * exchange in any case.
   */
  print(): number | null
  /** May be called twice. The last result counts. */
  meet(there: StoredReplica): Meeting
}

export interface Exchanged {
  /** As in the `Meeting`. */
  readonly next: StoredReplica
  /** The values that the tab did not have. */
  readonly read: ReadonlyMap<string, StoredVersion>
}

export interface VariableStorage {
  /**
   * Makes the disk and the visitor equal, completely or not at all. Null if they were equal
   * already. Call it again only after it has settled. After a rejection (a `StorageFault`) every
   * later call is rejected too.
   */
  exchange(visitor: Visitor): Promise<Exchanged | null>
  /**
   * Resolves with true if the author's next turn is that one, and then counts it. Turns begin at 0.
   * The count survives a power cut. Rejects with a `StorageFault`.
   */
  claimTurn(author: string, turn: number): Promise<boolean>
  /**
   * Calls `tell` once if the database is gone while no tab is writing; at once if that has happened
   * already.
   */
  whenLost(tell: (fault: StorageFault) => void): void
  close(): void
}
