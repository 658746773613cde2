/**
 * The locks and identities of a browser, and the signaling servers. The simulator has doubles of
 * them.
 */
import type { Incarnation, PeerId } from '../raft/entry.js'
import type { Storage, Tombstone } from '../storage/storage.js'

/** One life of a peer. */
export interface PeerLife {
  readonly peerId: PeerId
  readonly incarnation: Incarnation
}

/**
 * The locks of the browser (Web Locks API), seen by every tab of the origin and freed the moment
 * their holder is gone.
 */
export interface LockService {
  /**
   * Waits for the lock and holds it until `release`. With `ifAvailable`, resolves with null if it
   * is taken. Rejects with the signal's reason if aborted while waiting. `steal` takes it from its
   * holder, and excludes the other options.
   */
  hold(
    name: string,
    options?: { readonly ifAvailable?: boolean; readonly signal?: AbortSignal; readonly steal?: boolean },
  ): Promise<HeldLock | null>
  /** The names of all locks that tabs of this origin hold. */
  heldNames(): Promise<readonly string[]>
}

export interface HeldLock {
  /** Idempotent. */
  release(): void
  /** Called once if the lock is taken away under its holder (L3). */
  onlost: (() => void) | null
}

/** The identities of one room in one browser (one origin's storage). */
export interface IdentityStore {
  /** Random, made once per browser and kept as long as its storage. */
  browserId(): Promise<string>
  /** Draws a new browser id, since that identity has shown the disk to be a copy. Once for each copy (N10). */
  renewBrowserId?(copied: PeerId): Promise<void>
  /** The identities that are not archived, the most recently claimed first. */
  list(): Promise<readonly { readonly peerId: PeerId }[]>
  /** A new identity. A store on the browser's disk gives it the proposed id. */
  create(proposed?: PeerId): Promise<{ readonly peerId: PeerId }>
  /** The room's id as this browser knows it, null if it never met the room. */
  roomId(): Promise<string | null>
  setRoomId(roomId: string): Promise<void>
  /**
   * Marks an identity whose history has ended. Its data are kept, and it is never claimed again.
   */
  archive(peerId: PeerId, tokenFloor: number): Promise<void>
  /** Archived identities are never reopened, but their deaths can be proven (L2). */
  archived(): Promise<readonly { readonly peerId: PeerId }[]>
  /** The identities that `forget()` has deleted, the latest last (N8). A store in memory has none. */
  tombstones?(): Promise<readonly Tombstone[]>
  /** The highest token that the archived ones know of, 0 if there are none (T1). */
  tokenFloor(): Promise<number>
  /**
   * The last life that the identity's database saw, null if it never had one. Only under its
   * identity lock.
   */
  lastIncarnation(peerId: PeerId): Promise<Incarnation | null>
  /**
   * Opens the identity's database for a new incarnation (F2). Only under its identity lock (L1).
   */
  open(peerId: PeerId): Promise<Storage>
}

/** Registers the room's id where browsers meet: compare-and-set, the first wins (N1). */
export interface Registrar {
  /**
   * The id that the room already has there, or null. Resolves when enough servers have answered,
   * or with undefined when the page no longer waits for them.
   */
  lookUp(): Promise<string | null | undefined>
  /**
   * Resolves with the winner's id. `existing`: this peer carries a room that was founded before.
   */
  register(roomId: string, existing: boolean): Promise<string>
}
