import type { Entry, EntryId, Incarnation, PeerId } from '../raft/entry.js'
import type { Snapshot } from '../raft/message.js'
import type { HardState } from '../raft/ready.js'
import type { StorageFault } from '../shared/storage-fault.js'

/** A Raft group of a room. The room's own group is 0. */
export type GroupId = number

/**
 * The history that a log belongs to. The ids are drawn when a room or a fork begins: the name of a
 * room does not identify its log (F1, N1).
 */
export interface Lineage {
  readonly roomId: string
  /** 0 for a new room. Each fork has a higher one (N3). */
  readonly epoch: number
  /** Random id of the fork; empty for a new room. */
  readonly forkId: string
  /** How the fork began; absent for a new room. */
  readonly foundation?: Foundation
}

/**
 * The first entry of a fork (N3). The entries before it are shared with the history that it left.
 */
export interface Foundation extends EntryId {
  /** The term of the entry before it. */
  readonly previousTerm: number
  /** The number of peers that began the fork. */
  readonly members: number
}

/** Everything that was durable when the storage was opened. */
export interface StoredState {
  /** Null if this identity has neither founded nor joined a room yet. */
  readonly lineage: Lineage | null
  readonly groups: ReadonlyMap<GroupId, StoredGroup>
}
export interface StoredGroup {
  readonly hardState: HardState
  readonly snapshot: Snapshot | null
  /** Without gaps. Entries before the snapshot's index may be kept too. */
  readonly entries: readonly Entry[]
}

/**
 * The writes of one turn for one group. They take effect in this order: snapshot, truncate and
 * append, compact.
 */
export interface GroupWrite {
  readonly group: GroupId
  readonly hardState?: HardState
  /** A snapshot from the leader, which replaces the whole log. */
  readonly installed?: Snapshot
  /** Deletes the entries from the first one's index on, then appends these. */
  readonly entries: readonly Entry[]
  /** A snapshot that this peer has made. Also deletes the entries before `keepFrom`. */
  readonly compacted?: { readonly snapshot: Snapshot; readonly keepFrom: number }
}

export interface WriteBatch {
  /** First deletes the lineage and all groups: another founding of the room has won (N1). */
  readonly reset?: true
  readonly lineage?: Lineage
  readonly groups: readonly GroupWrite[]
}

/**
 * The durable state of one identity: one database with one writer. A storage is opened for one
 * incarnation, which is durable before `open` resolves (F2).
 */
export interface Storage {
  readonly incarnation: Incarnation
  /** The last lives that this disk has had before, if it records them (N10). */
  readonly earlierLives?: readonly Incarnation[]
  /** The state when the storage was opened. */
  readonly stored: StoredState
  /**
   * Writes everything or nothing, and resolves when it is durable. Writes take effect in the order
   * of the calls. If a later life has opened the database, the write is undone within its own
   * transaction (F3). After a rejection (quota, aborted transaction, later incarnation) every later
   * write is rejected too, so that the peer stops before it promises anything. The `StorageFault`
   * says why.
   */
  write(batch: WriteBatch): Promise<void>
  /** Resolves if this life is still the last one that has opened the database, when it was asked; rejects as `write` does if not (F3). */
  confirm(): Promise<void>
  /**
   * Calls `tell` once if the database is gone while nothing is being written: deleted, closed by
   * the browser, or upgraded by newer code. Calls it at once if that has happened already. Every
   * later write is rejected.
   */
  whenLost(tell: (fault: StorageFault) => void): void
  /** For all writes from now on. The room's settings decide it; `strict` until they are known. */
  setDurability(durability: 'strict' | 'relaxed'): void
  close(): void
}

/** The last entry of a log, and the voters that the log names there. */
export interface LogEnd {
  readonly roomId: string
  readonly term: number
  readonly index: number
  readonly voters: readonly PeerId[]
  /** The old voters during a joint change. */
  readonly outgoing: readonly PeerId[]
}

/** An identity that `forget()` has deleted, and that never votes again (N8). It is stored as it is. */
export interface Tombstone {
  /** A hash of the room's local name. */
  readonly room: string
  readonly peerId: PeerId
  /** Null if the log was empty or could not be read. */
  readonly end: LogEnd | null
}

/** One value that all tabs of a browser share. Its calls resolve in their order. */
export interface SharedRecord<T> {
  /** Undefined before the first update. */
  read(): Promise<T | undefined>
  /** Changes the value in one transaction. Resolves with the new value when it is durable. */
  update(change: (value: T | undefined) => T): Promise<T>
  /** Called when another tab has updated the value. */
  onchange: (() => void) | null
}
