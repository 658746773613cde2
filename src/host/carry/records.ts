/** What a browser keeps of histories that have ended (N4, N5). These shapes are stored as they are. */
import type { CarriedChange } from '../../machine/store/command.js'
import type { Dot, DotClock, Dots } from '../../shared/dots.js'
import type { Lineage } from '../../storage/storage.js'

/**
 * The whole store of a history that has ended. It is not cut to the changes since the parting,
 * because the peer may never reach the history that it has left for.
 */
export interface EndedStore {
  /** Equal for peers with the same store. */
  readonly id: string
  readonly lineage: Lineage
  /** All writes of its own log. */
  readonly clock: DotClock
  /** Its lasting keys and remembered deletions, the oldest first. */
  readonly changes: readonly CarriedChange[]
  /** See `Origins.forgotten`, with the marks of `marks.ts`. Absent if release 0.3.0 has saved the store. */
  readonly forgotten?: DotClock
  readonly counters: readonly { readonly name: string; readonly value: number; readonly dots: Dots }[]
}

/** The lasting keys at the point where a fork left its history. */
export interface ForkBase {
  /** The last change before the fork. */
  readonly dot: Dot
  readonly keys: readonly string[]
}

export type UnmergedReason = 'changed' | 'conditional' | 'limit' | 'pending'

/** A write that was not carried. */
export interface UnmergedRecord {
  readonly id: string
  readonly kind: 'key' | 'deletion' | 'counter'
  readonly key: string
  /** Encoded. Null for a deletion, and once the record is dismissed. */
  readonly value: Uint8Array | null
  /** A dismissed record stays for a while, so that an older log of this browser does not bring it back. */
  readonly reason: UnmergedReason | 'dismissed'
  readonly dots: Dots
  /** The id of its `EndedStore`. */
  readonly from: string
}

export interface Merges {
  /** The stores that are not carried completely yet. */
  readonly ended: readonly EndedStore[]
  readonly unmerged: readonly UnmergedRecord[]
  /** The browser's identities that have left their histories, the latest last (N2). */
  readonly archived?: readonly string[]
  /** Of the last forks that the browser's peers have applied. */
  readonly bases?: readonly ForkBase[]
}

/** The browser's merges, as a host uses them. */
export interface MergeRecords {
  readonly current: Merges
  /**
   * Stores what is left of an ended store after a pass over it. The store itself is dropped unless
   * a record is `pending`. Never rejects: a failure of the disk stops the host.
   */
  settle(id: string, left: readonly UnmergedRecord[]): Promise<void>
  /** Adds the records of a keeper. A failure of the disk stops the host. */
  copy(records: readonly UnmergedRecord[]): void
  /** Dismisses the records that another peer has dismissed. A failure of the disk stops the host. */
  dropDismissed(ids: readonly string[]): void
  /** Stores the base of a fork. Never rejects: without it a merge lists more, and loses nothing. */
  forked(base: ForkBase): Promise<void>
}
