import type { Configuration, Entry, EntryId, PeerId } from './entry.js'

/** Describes the part of the log that a snapshot replaces. */
export interface SnapshotMeta extends EntryId {
  /** The configuration in force at that entry. It may be joint. */
  readonly configuration: Configuration
  /** Cluster time of that entry, ms. */
  readonly time: number
}

/** A snapshot with the machine's state. The core does not read `data`. */
export interface Snapshot {
  readonly meta: SnapshotMeta
  readonly data: Uint8Array
}

interface Addressed {
  readonly from: PeerId
  readonly to: PeerId
  /**
   * The sender's term. In a `preVote` and in a granted `preVoteReply` it is the term in which the
   * candidate would campaign.
   */
  readonly term: number
}

/** Messages between cores. Each may be lost, delayed, duplicated or reordered. */
export type Message = Addressed &
  (
    | { readonly type: 'preVote'; readonly last: EntryId }
    | { readonly type: 'preVoteReply'; readonly granted: boolean }
    /**
     * `transfer`: the old leader asked for this campaign, so voters that still hear it may grant
     * the vote (dissertation 4.2.3).
     */
    | { readonly type: 'vote'; readonly last: EntryId; readonly transfer: boolean }
    | { readonly type: 'voteReply'; readonly granted: boolean }
    | {
        readonly type: 'append'
        readonly previous: EntryId
        readonly entries: readonly Entry[]
        readonly commitIndex: number
      }
    /**
     * All entries up to `last` are committed. A follower uses this only if it has exactly that
     * entry. It sends no answer: each append and heartbeat repeats the commit index.
     */
    | { readonly type: 'commit'; readonly last: EntryId }
    /**
     * All entries of the leader's term up to `index` are durable at the leader. A follower sends no
     * answer, since a loss costs only time.
     *
     * `read`: the id of a `readIndex` of this follower, which may be served at `index` once that is
     * committed (R3). Its `readIndexReply` follows all the same, so a transport may drop this field.
     */
    | { readonly type: 'stable'; readonly index: number; readonly read?: number }
    /** `index`: the follower's log matches the leader's up to here, and is durable up to here. */
    | { readonly type: 'appendReply'; readonly rejected: false; readonly index: number }
    /**
     * `index`: the rejected `previous.index`. `hint`: the last entry at which the logs may agree,
     * so that the leader can skip whole terms.
     */
    | { readonly type: 'appendReply'; readonly rejected: true; readonly index: number; readonly hint: EntryId }
    /**
     * `round` counts the leader's heartbeat rounds within its term. Once a quorum has answered
     * round n, the leader is known to have led when round n began.
     *
     * `electionTicks` is the leader's minimum election time-out. Followers adopt it (M5).
     *
     * `heir` is the fittest voter to lead next. It is missing if all are equally fit.
     *
     * `quiet` asks the follower to rest (groups.ts). A core without groups answers as usual.
     */
    | {
        readonly type: 'heartbeat'
        readonly commitIndex: number
        readonly round: number
        readonly electionTicks: number
        readonly heir?: PeerId
        readonly quiet?: boolean
      }
    /**
     * `priority`: how fit the sender is to lead; 0 if missing. `quiet`: the sender rests from now
     * on.
     */
    | {
        readonly type: 'heartbeatReply'
        readonly round: number
        readonly priority?: number
        readonly quiet?: boolean
      }
    /**
     * The leader hands leadership over. The receiver has the whole log and campaigns at once
     * (dissertation 3.10).
     */
    | { readonly type: 'timeoutNow' }
    /**
     * One chunk of a snapshot: `data` begins at byte `offset` of `size` bytes, and `checksum` is
     * the CRC-32 of the whole snapshot. An empty chunk asks how much the follower has. An empty
     * snapshot consists of one empty chunk.
     */
    | {
        readonly type: 'snapshot'
        readonly meta: SnapshotMeta
        readonly size: number
        readonly checksum: number
        readonly offset: number
        readonly data: Uint8Array
      }
    /**
     * `offset`: the follower has this many bytes of the snapshot without a gap. Once the whole
     * snapshot is durable, the follower sends an `appendReply` instead.
     */
    | { readonly type: 'snapshotReply'; readonly snapshot: EntryId; readonly offset: number }
    /**
     * A linearizable read of a follower. The leader answers once a quorum has acknowledged a round
     * that began after the request came, or at once if the two are a quorum (R3).
     */
    | { readonly type: 'readIndex'; readonly id: number }
    | { readonly type: 'readIndexReply'; readonly id: number; readonly index: number; readonly rejected: boolean }
  )

export type MessageOf<T extends Message['type']> = Extract<Message, { readonly type: T }>
