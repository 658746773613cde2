/** What a host tells the inspector and the debug log. All of it is this peer's own knowledge. */
import type { PeerId } from '../raft/entry.js'
import type { HostMetrics } from './records.js'

/** One event of the host. Its text has no name and no value of the app. */
export interface LogEntry {
  /** Wall time, ms since 1970. */
  readonly at: number
  readonly topic: 'link' | 'election' | 'member' | 'status' | 'history'
  readonly text: string
}

export interface InventoryQuery {
  /** Lists only the items and keys whose names contain this. */
  readonly filter: string
  /** The most items of each kind, and the most keys. */
  readonly rows: number
  /** The keys whose values the page has, with their revisions. */
  readonly known: readonly (readonly [key: string, revision: number])[]
}

export type InspectionWatch =
  /** The recent events, and then each new one. */
  | { readonly type: 'log' }
  /**
   * Answered once, without a quorum. It is no call, since a page with an unanswered call counts as
   * waiting, and under `partition: 'continue'` that begins a fork (N6).
   */
  | ({ readonly type: 'inventory' } & InventoryQuery)

export type InspectionValue =
  | { readonly type: 'log'; readonly entries: readonly LogEntry[] }
  | { readonly type: 'inventory'; readonly inventory: Inventory }

/** The first rows of a list, and its whole length. */
export interface Listing<T> {
  readonly rows: readonly T[]
  readonly total: number
}

/** A peer's part in an item. */
export interface Claim {
  readonly peerId: PeerId
  /** Such as `shared` or `2 permits`. May be empty. */
  readonly note: string
  /** For how long it has held or waited, ms. Null if the room does not record that. */
  readonly age: number | null
}

export type ItemKind = 'lock' | 'semaphore' | 'barrier' | 'election' | 'queue' | 'task' | 'ballot'

/** A lock, a barrier or another thing that peers hold or wait for. */
export interface Item {
  readonly kind: ItemKind
  readonly name: string
  /** Such as `phase 3`. May be empty. */
  readonly note: string
  /** The peers that the waiters wait for: holders, the leader, parties that are due, silent voters. */
  readonly holders: Listing<Claim>
  readonly waiters: Listing<Claim>
}

/** A request of this page that waits in the room. */
export interface OwnWait {
  readonly kind: ItemKind
  readonly name: string
  /** The peers that it waits for. */
  readonly behind: readonly PeerId[]
}

export interface KeyRecord {
  readonly key: string
  readonly revision: number
  readonly bytes: number
  readonly ephemeral: boolean
  /** Encoded. Null if the page has it. */
  readonly value: Uint8Array | null
}

export interface LimitUse {
  /** As in `LimitExceededError.limit`. */
  readonly limit: string
  readonly used: number
  readonly max: number
}

export interface Inventory {
  readonly items: Listing<Item>
  readonly waits: Listing<OwnWait>
  readonly keys: Listing<KeyRecord>
  readonly counters: Listing<{ readonly name: string; readonly value: number }>
  readonly limits: readonly LimitUse[]
  readonly metrics: HostMetrics
}
