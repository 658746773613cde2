/** What a host tells its page of the room: locks, the store, members, status and metrics. */

import type { SessionId } from '../machine/command.js'
import type { LockMode, LockScope } from '../machine/lock/command.js'
import type { LinkKind } from '../network/link.js'
import type { PeerId } from '../raft/entry.js'
import type { Role } from '../raft/ready.js'
import type { Lineage } from '../storage/storage.js'
import type { EndedStore } from './merges.js'

/** Identifies a request of a page, for as long as the page lives. */
export type LockHandle = number

export interface LockRecord {
  readonly name: string
  readonly mode: LockMode
  readonly peerId: PeerId
  readonly user: string
  /** The fencing token, 0 for a request that waits. */
  readonly token: number
  /** Cluster time in ms. */
  readonly since: number
  /** The place in the queue, from 1. 0 when the lock is held. */
  readonly position: number
  readonly attributes: Uint8Array | null
  readonly owner: string | null
  readonly scope: LockScope
  readonly priority: number
  /** The latest end, in cluster time, as far as it is decided. */
  readonly endsAt: number | null
  /** The holder was asked to release the lock (`revoke`). */
  readonly revoked: boolean
  readonly upgrading: boolean
  /** The handle, if this is a request of the page itself. */
  readonly handle: LockHandle | null
}

/** The requests that wait and what blocks them, at one index of the log. */
export interface WaitGraphRecord {
  readonly waits: readonly WaitRecord[]
}

export interface WaitRecord {
  readonly peerId: PeerId
  readonly owner: string | null
  /** The handle, if this is a request of the page itself. */
  readonly handle: LockHandle | null
  readonly kind: 'lock' | 'upgrade' | 'semaphore'
  readonly names: readonly string[]
  /** Null for a semaphore. */
  readonly mode: LockMode | null
  /** The place in the queue, from 1. 0 for an upgrade, which is served before the queue. */
  readonly position: number
  readonly behind: readonly {
    readonly peerId: PeerId
    readonly owner: string | null
    readonly name: string
    readonly state: 'held' | 'waiting'
  }[]
}

/** A grant or an end of a lock, for pages that observe it. */
export interface LockEventRecord {
  readonly what: 'taken' | 'freed'
  readonly name: string
  readonly peerId: PeerId
  readonly mode: LockMode
  readonly token: number
  readonly how: 'granted' | 'upgraded' | 'downgraded' | 'reentered' | 'released' | LockLoss
  /**
   * For a lock that this request held already: its last known mode and token. They tell apart
   * several shares of one owner.
   */
  readonly before?: { readonly mode: LockMode; readonly token: number }
  /** Cluster time in ms. */
  readonly at: number
}

export interface StoreRecord {
  readonly value: Uint8Array
  readonly revision: number
}

export interface EntryRecord extends StoreRecord {
  readonly key: string
  /** The entry is deleted when its session ends. */
  readonly ephemeral: boolean
}

/**
 * The position of a watch of changes: it has all changes up to `revision`, and `place` changes of
 * the entry after it. With revision 0 it begins with the present entries.
 */
export interface WatchPosition {
  readonly revision: number
  readonly place: number
}

export interface ChangeRecord {
  readonly key: string
  /**
   * The index of the entry that made the change. In a resync it is the revision of the key's value,
   * or that of the resync for a deleted key.
   */
  readonly revision: number
  /** Null if the key was deleted. */
  readonly now: EntryRecord | null
  readonly previous: StoreRecord | null
  /** The position of the watch after this change. */
  readonly position: WatchPosition
  /** This is the last change of its entry. */
  readonly last: boolean
}

/**
 * One message of a watch of changes. The next one follows once the page has handled it. `resync`:
 * some changes are missing. The message has the keys that are known to be deleted, and then all
 * present entries as of `until`.
 */
export interface ChangesRecord {
  readonly type: 'changes'
  readonly resync: boolean
  readonly changes: readonly ChangeRecord[]
  readonly until: WatchPosition
}

export interface Reset {
  /**
   * `forked`: this peer has moved to a new history, with its locks. `merged`: the room has ended,
   * and continues as another one.
   */
  readonly cause: 'forked' | 'merged'
  /**
   * Entries in this peer's store that are missing in the other history, as far as this peer knows.
   */
  readonly store: readonly StoreLoss[]
  /** Keys that were deleted here and may still exist in the other history. */
  readonly deleted: readonly { readonly key: string; readonly revision: number }[]
  /** Counters that were changed here, with their values. */
  readonly counters: readonly CounterLoss[]
  /**
   * False if more keys may have been deleted. Only the latest deletions are remembered, and none
   * from before a snapshot.
   */
  readonly complete: boolean
  /** The names of what ends with the history. Absent unless this event ends one. */
  readonly dropped?: { readonly [kind in 'barriers' | 'tasks' | 'lockDelays']: readonly string[] }
}

/**
 * The room in which this peer's room continues. The host has stopped. Its page comes back as a new
 * peer.
 */
export interface Successor {
  readonly roomId: string
  /** The history that has ended has no fencing token above this one. */
  readonly tokenFloor: number
  /** Passed to the new peer. */
  readonly shared: Shared | null
  /** To be saved before the identity is archived (N4). */
  readonly ended?: EndedStore | null
}

export interface StoreLoss {
  readonly key: string
  readonly value: Uint8Array
  readonly revision: number
}

export interface CounterLoss {
  readonly key: string
  readonly value: number
  /** The revision of the last change. */
  readonly revision: number
}

export type LockLoss = 'expired' | 'stolen' | 'left' | 'revoked'

export interface HostStatus {
  readonly phase: 'joining' | 'ready' | 'no-quorum'
  readonly raftLeader: PeerId | null
  readonly term: number
  readonly role: Role
  /** The voters that this peer does not reach, while there is no quorum. */
  readonly missing: readonly PeerId[]
  /** Names the history that this peer is in (N2, N3). Undefined until it has found the room. */
  readonly history?: string | undefined
  /** The peer has just started or woken up, and looks for the others (N6). */
  readonly isLooking?: true
  /** This peer has no copy of the room, and is linked only to peers that have none either (N1). */
  readonly isAmongNewcomers?: true
}

/** How far a download from other peers has come, in bytes. `total` grows if the room does. */
export interface Progress {
  readonly loaded: number
  readonly total: number
}

export interface MemberRecord {
  readonly peerId: PeerId
  readonly browserId: string
  /** Undefined while the peer has no session. */
  readonly user?: string | undefined
  readonly role: 'voter' | 'learner'
  readonly connected: boolean
  /** The kind of link to the peer. Null if there is none, and for this peer itself. */
  readonly link: LinkKind | null
  /** Smoothed round trip time, ms. Null until it is measured. */
  readonly rtt: number | null
  /** The declared state, encoded. */
  readonly state: Uint8Array | null
}

export interface HostMetrics {
  /** This peer's role in Raft. */
  readonly role: Role
  /** This peer's term in Raft. */
  readonly term: number
  /** The leader that this peer knows. */
  readonly raftLeader: PeerId | null
  /** The index of the last committed entry. */
  readonly commitIndex: number
  /** The index of the last applied entry. */
  readonly appliedIndex: number
  /** The index of the last entry that this peer has. */
  readonly lastLogIndex: number
  /** The index of the first entry that this peer still has. */
  readonly firstLogIndex: number
  /** The index of the last entry in this peer's snapshot. */
  readonly snapshotIndex: number
  /** The room's clock, on which leases and deadlines run, ms. */
  readonly clusterTime: number
  /** The members that vote. */
  readonly voters: readonly PeerId[]
  /** The members that do not vote. */
  readonly learners: readonly PeerId[]
  /** The id of the page's session, or null while it has none. */
  readonly session: SessionId | null
  /** The page's commands that have no answer yet. */
  readonly pendingCommands: number
  /** The frames that this peer has sent to other peers. */
  readonly framesSent: number
  /** The frames that it has received from them. */
  readonly framesReceived: number
  /** The frames that it has received and ignored. */
  readonly framesDropped: number
  /**
   * How many frames and parts of frames were ignored, by reason:
   *
   * - `version`: the peer has no common version of the protocol.
   * - `incarnation`: the peer's identity is outdated, or exists twice.
   * - `malformed`: the data is not a valid frame. This peer closes that link.
   * - `misaddressed`: the sender or the receiver is not at an end of the link.
   * - `stale`: the frame is of an earlier life of a peer, or of another history. A few are normal after a reload.
   * - `instruction`: the sender is not allowed to give that command.
   * - `departure`: a report that a peer has left is false.
   */
  readonly refused: Readonly<Record<DropReason, number>>
  /** The version of the room's machine (F5). */
  readonly machineVersion: number
  /** The bytes that this peer has sent to other peers. */
  readonly bytesSent: number
  /** The bytes that it has received from them. */
  readonly bytesReceived: number
  /** The number of writes to the log. */
  readonly writes: number
  /** Smoothed time of one durable write, ms. */
  readonly writeMs: number | null
  /** How often this peer stood still for more than a second, because it slept or was frozen. */
  readonly pauses: number
  /**
   * The longest time that the worker stood still without sleeping, ms. On an overloaded machine it
   * may cause an election.
   */
  readonly longestStall: number
}

/** How far a write without an answer has come (S2). The page keeps it for its next host. */
export interface WriteTrace {
  /** The history in which the write was made or sent. */
  readonly history: string
  /** The write is not sent again after the page has lost its holds: it has a fence, or relies on a hold. */
  readonly needsHold: boolean
  /** Null if no session has the write. `after`: the index that its host had applied when it sent the write. */
  readonly sent: { readonly session: SessionId; readonly number: number; readonly after: number } | null
}

/** The losses of an ended history, as a `reset` event reports them. */
export type Losses = Omit<Reset, 'cause'>

/**
 * What a history that has ended for this page has in common with its successor. The page's last
 * reset did not report it as lost. It can still be lost with the successor, until the page's next
 * peer has applied all of it itself (N3).
 */
export interface Shared extends Losses {
  /** The successor. */
  readonly lineage: Lineage
  /** The histories that have ended for this page, the last one last. The successor is not among them. */
  readonly left: readonly Lineage[]
  /** The browsers that the page's last peer has seen in the successor, and not in its own history. */
  readonly browsers?: readonly string[]
  /** The last index that the two have in common. */
  readonly upTo: number
}

/** Why a peer is refused. */
export type RefusalReason = 'version' | 'incarnation'

/** Why a frame, or a part of one, was ignored. */
export type DropReason =
  | RefusalReason
  /** The bytes are not a frame. */
  | 'malformed'
  /** The sender or the receiver is not at an end of this link. */
  | 'misaddressed'
  /**
   * The frame is of another life, another room or another version than agreed, or its sender has
   * not sent a greeting (F1).
   */
  | 'stale'
  /**
   * An instruction that is malformed, that only a leader may give, or that speaks for another peer.
   */
  | 'instruction'
  /** A report that a peer has left, though it is this peer or has come back in a later life. */
  | 'departure'
