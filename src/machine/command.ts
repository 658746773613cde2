import type { EntryId, Incarnation, PeerId } from '../raft/entry.js'
import type { LockCommand } from './lock/command.js'
import type { DefinedCommand } from './registry.js'
import type { SemaphoreCommand } from './semaphore/command.js'
import type { StoreCommand } from './store/command.js'

/** What the founder of a room chose. Replicated, and the same for every peer. */
export interface RoomSettings {
  readonly durability: 'strict' | 'relaxed'
  readonly partition: 'pause' | 'continue'
  readonly timing: Timing
  readonly limits: Limits
  /**
   * Set if the founder keeps its log in memory. Then peers without a disk may vote, and the room
   * ends with its last tab.
   */
  readonly storage?: 'memory'
}
/** All are whole ms, from 1 ms to one day. The first four are minimums: the actual times grow on slow links. */
export interface Timing {
  /** Time between two heartbeats of an awake room: 50. At most half of `electionMin`. */
  readonly heartbeat: number
  /**
   * A follower that has not heard from a leader for a random time between these two stands for
   * election: 150 to 300.
   */
  readonly electionMin: number
  /** It must be above `electionMin`. */
  readonly electionMax: number
  /** How long a candidate waits for the answers to its pre-vote: 100. */
  readonly preVote: number
  /**
   * How long a lock outlives a silent page, unless its request says otherwise: 15,000 with signaling, and 10,000
   * without. Unless the app sets it, edits, places at barriers and ephemeral keys get 10,000 in each room.
   */
  readonly lease: number
  /** How long a phase of a barrier may take from its first arrival. Default: no time-out, for which `room.settings` shows `Infinity`. */
  readonly barrier: number
  /** How long a ballot is open at most. Default: no time-out, for which `room.settings` shows `Infinity`. */
  readonly ballot: number
  /** Longest lease of an election's leader. After it a silent leader is replaced: 15,000. */
  readonly reelection: number
}
export interface Limits {
  /** Most peers that vote. The others follow as learners. */
  readonly voters: number
  /** Most log entries between two snapshots. The smaller of this and `snapshotEvery` counts. */
  readonly logEntries: number
  readonly snapshotEvery: number
  /** Most commands of one peer that may be under way at once. */
  readonly pendingProposals: number
  /** Most lock names in use at once. */
  readonly locks: number
  /** Most requests that may wait for one lock. */
  readonly lockQueue: number
  /** Most barriers in use at once. */
  readonly barriers: number
}

/** The history that the room continues with after this one has ended. */
export interface Successor {
  readonly roomId: string
  readonly epoch: number
  readonly forkId: string
  /** How the fork began; null if the history is not a fork. */
  readonly foundation: {
    readonly term: number
    readonly index: number
    readonly previousTerm: number
    readonly members: number
  } | null
  /**
   * The first index of the ended history that the other one does not share. Absent in entries of
   * older code: then nothing is known to be shared.
   */
  readonly partsAt?: number
}

/** The point at which a history left the one before it (N3). */
export interface Branch {
  readonly forkId: string
  /** The number of peers that began it. */
  readonly members: number
  /** The last command of a session that both histories share. */
  readonly lastCommand: EntryId
}

/** The log index of the entry that opened the session (S1). */
export type SessionId = number

/**
 * The content of an entry of type `command`, encoded. A client's call becomes a `numbered`
 * instruction. The others manage the room, its time and its sessions.
 */
export type Instruction =
  /** The first command of a room. The founder writes it before any other peer can join (N1). */
  | {
      readonly type: 'found'
      readonly roomId: string
      /** Base of the fencing tokens: the time of the founding in seconds x 2^20 (T1). */
      readonly tokenBase: number
      readonly settings: RoomSettings
    }
  /**
   * The leader's first command after `recover()`: the history continues with the peers that are
   * left (N3). Tokens rise above all that the abandoned history may have given since (T1).
   */
  | {
      readonly type: 'fork'
      readonly epoch: number
      readonly forkId: string
      readonly seconds: number
      /** The number of peers that began the fork. @default 1 */
      readonly members?: number
    }
  /**
   * Ends this history in favour of another one of the same room (N2, N3). Later entries have no
   * effect, so no command is acknowledged that would then be lost. Void if a session's command was
   * applied after the one at `lastCommand`: then the other history may hear of that command, and
   * end in favour of this one.
   */
  | { readonly type: 'yield'; readonly to: Successor; readonly lastCommand: number | null }
  /**
   * Opens a session (S1). The same incarnation and attempt give the same session again. A lower
   * one is refused, and a higher one ends the older session.
   */
  | {
      readonly type: 'open'
      readonly peerId: PeerId
      readonly incarnation: Incarnation
      readonly attempt: number
      /** A random id that a browser keeps, by which tabs of one browser are told from others. */
      readonly browserId: string
      /** The `user` that the page gave to `join`. Below version 5 an `open` with it has no effect. */
      readonly user?: string
      /** The state that the peer declares at first, encoded, or null. */
      readonly state: Uint8Array | null
      /**
       * Later grants get tokens above this plus `tokensMargin`, also if the `open` is repeated or
       * refused. 0 raises nothing (T1).
       */
      readonly tokenFloor: number
    }
  /** A command of a session. Applied once, however often it is sent (S2). */
  | {
      readonly type: 'numbered'
      readonly session: SessionId
      /** 1, 2, 3, ... within the session. A command that would leave a gap is refused. */
      readonly number: number
      /** The client has received every answer up to this number, so they may be forgotten. */
      readonly answered: number
      /** The machine version that the command needs, if it is above 1 (F5). */
      readonly needs?: number
      /**
       * Null if this code does not know the command. Only a command that needs a later version than
       * 1 can be unknown.
       */
      readonly command: Command | null
    }
  /**
   * The peer said goodbye (M1) or is proven dead (L2). Names the incarnation, so it cannot end a
   * later life. Commands that are applied before it count; later ones do not.
   */
  | {
      readonly type: 'close'
      readonly peerId: PeerId
      readonly incarnation: Incarnation
      /**
       * Set if another tab reported the death. The page did not release its locks itself, so their
       * lock-delays apply. Needs version 2, and has no effect below.
       */
      readonly proof?: 'death'
    }
  /**
   * The leader of `term` has not heard from the session's page for `silence` ms. Ends the locks
   * with a lease of at most that, and the whole session if its longest lease is over (S3). Void in
   * any other term (S6).
   */
  | { readonly type: 'expire'; readonly session: SessionId; readonly silence: number; readonly term: number }
  /** Lets the deadlines that are due take effect (C1). Void in any other term (S6). */
  | { readonly type: 'tick'; readonly term: number }
  /**
   * The machine has this version from the next entry on (F5). The leader writes this once every
   * member can apply it.
   */
  | { readonly type: 'raise'; readonly version: number }

export type Command = LockCommand | StoreCommand | SemaphoreCommand | DefinedCommand
