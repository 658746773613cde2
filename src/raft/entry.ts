/** A peer's id: a random text. The core only compares ids. */
export type PeerId = string

/** Identifies an entry: two entries with the same term and index are equal (Raft paper 5.3). */
export interface EntryId {
  readonly term: number
  readonly index: number
}

/** The position before the first entry of every log. */
export const noEntry: EntryId = { term: 0, index: 0 }

/**
 * One life of an identity (F2). `counter` grows with each life. `nonce` is random: it tells two
 * lives with the same counter apart, which only a copied or restored store can produce.
 */
export interface Incarnation {
  readonly counter: number
  readonly nonce: string
}

/**
 * The members of a group. While a joint configuration is in force (`outgoing` is not empty),
 * elections and commits need a majority of both voter sets (dissertation 4.3). A configuration
 * takes effect when it is appended, not when it is committed.
 */
export interface Configuration {
  /** The voters; during a joint change the incoming ones. Sorted. */
  readonly voters: readonly PeerId[]
  /** The old voters during a joint change, else empty. Sorted. */
  readonly outgoing: readonly PeerId[]
  /** Members that receive the log and do not vote. Sorted, and disjoint from `voters`. */
  readonly learners: readonly PeerId[]
  /**
   * Old voters that become learners when the joint change ends. Sorted, and a subset of `outgoing`.
   */
  readonly learnersNext: readonly PeerId[]
  /**
   * The newest incarnation seen of each member (F2). The core stores it for the host and does not
   * read it.
   */
  readonly incarnations: Readonly<Record<PeerId, Incarnation>>
}

export const emptyConfiguration: Configuration = {
  voters: [],
  outgoing: [],
  learners: [],
  learnersNext: [],
  incarnations: {},
}

/**
 * One entry of the log. `time` is cluster time in ms (C1), set by the leader's host. The core does
 * not interpret it.
 */
export type Entry = EntryId & { readonly time: number } & (
    | { readonly type: 'command'; readonly data: Uint8Array }
    | { readonly type: 'configuration'; readonly configuration: Configuration }
    | { readonly type: 'noop' }
  )
