import { type Configuration, type EntryId, noEntry, type PeerId } from './entry.js'
import { createLog, type Log, type Restored, termAt } from './log/log.js'
import { checkRestored } from './log/restored.js'
import type { Message } from './message.js'
import { type Limits, limitsOf, type RaftOptions, type RaftTiming } from './options.js'
import { createRandom, nextFraction, nextUint32, type Random } from './random.js'
import type { ReadState, Role } from './ready.js'
import type { Progress } from './replication/progress.js'
import type { PartialSnapshot } from './snapshots/partial.js'
import type { SnapshotSource } from './snapshots/stream.js'

/** A handover of leadership to another voter. */
export interface Transfer {
  readonly to: PeerId
  /** When the handover fails and proposals are accepted again, on `clock`. */
  readonly due: number
  /** The target was told to campaign. */
  isTold: boolean
}

/** A read that the leader answers, its own or a follower's. */
export interface ReadRequest {
  readonly from: PeerId
  readonly id: number
}

/** A read that waits until a quorum has acknowledged `round`. */
export interface ConfirmingRead extends ReadRequest {
  readonly index: number
  readonly round: number
}

/** The state of a leader. It is dropped when the leader steps down. */
export interface Leading {
  /** The other members, sorted by id. A removed member stays here until it knows of its removal. */
  readonly progress: Map<PeerId, Progress>
  /** Number of the newest heartbeat round begun in this term. */
  round: number
  /** The next round in which learners get a heartbeat. */
  learnersDue: number
  /** The highest round that a quorum has acknowledged. It never decreases. */
  confirmedRound: number
  /** When each unconfirmed round was sent, on `clock`. Empty without leases. */
  readonly roundsSentAt: Map<number, number>
  /** End of the lease, on `clock`: no other leader can be elected before. */
  leaseUntil: number
  /** Reads that wait for the next round, or for the term's first commit. */
  readonly waitingReads: ReadRequest[]
  /** Reads that wait for a quorum, sorted by round. */
  readonly confirmingReads: ConfirmingRead[]
  /** The sum of `proposalBytes` for all uncommitted entries. */
  uncommittedBytes: number
  /** The newest snapshot that a follower needed. */
  snapshotSource: SnapshotSource | null
  /**
   * There may be something to send. It is sent with the next Ready, so that all proposals of one
   * turn leave in one append.
   */
  dirty: boolean
  /**
   * When delayed commit notices are sent, on `clock` (commit-notices.ts). Infinity if there are
   * none.
   */
  noticesDue: number
  /** The last entry that a follower may already treat as committed (pair.ts). */
  maybeCommitted: number
  transfer: Transfer | null
  /**
   * A voter was told to campaign in this term. This message may still arrive after the handover has
   * failed.
   */
  hasHandedOver: boolean
  /** The result of the last quorum check. */
  hasQuorum: boolean
  /** Number of quorum checks in a row that failed. */
  missedChecks: number
}

export interface ForwardedRead {
  readonly id: number
  /**
   * The leader of this term. Its answer counts until the term changes, even if this peer has given
   * it up meanwhile.
   */
  readonly to: PeerId
  /** When the read fails, on `clock`. */
  readonly due: number
  /** R3: the index of the read, if the leader named it before it was committed. */
  index?: number
}

/**
 * M2: a promise of this peer's vote in the next term. Each promise is a new object, so that the
 * write of an old one does not make it durable.
 */
export interface PromisedVote {
  readonly to: PeerId
  isDurable: boolean
}

/**
 * The whole state of one core, as plain data. Invariant: `leading` is set exactly while `role` is
 * `leader`.
 */
export interface RaftState {
  readonly peerId: PeerId
  timing: RaftTiming
  readonly limits: Limits
  readonly random: Random
  readonly log: Log
  foundation: EntryId
  term: number
  votedFor: PeerId | null
  /** Leader only. A leader with a promise that steps down enters the promised term. */
  promise: PromisedVote | null
  /**
   * Candidate only: the old leader that gave it its promised vote. The candidate's first entry as
   * leader removes that peer, or makes it a learner if it `stays` (M2).
   */
  predecessor: { readonly peerId: PeerId; readonly stays: boolean } | null
  /** Candidate only: the configuration that begins a new history (N3). */
  forkConfiguration: Configuration | null
  role: Role
  leader: PeerId | null
  leading: Leading | null
  readonly leaseTicks: number
  readonly newsTicks: number
  /** Sum of all ticks. */
  clock: number
  /**
   * Ticks since the last quorum check of a leader. For other roles: since the peer heard its
   * leader, granted a vote or began to campaign.
   */
  elapsed: number
  /**
   * The value of `elapsed` at which the election time-out ends. It is drawn anew for each election
   * (Raft paper 5.2).
   */
  timeout: number
  heartbeatElapsed: number
  /** The minimum election time-out in force: the one that the leader announced (M5). */
  electionTicks: number
  /** How fit this peer is to lead. */
  priority: number
  /** Follower only: the fittest voter, as the leader last announced. */
  heir: PeerId | null
  /** The peer has already waited for the heir since it last heard a leader, and campaigns next. */
  hasWaitedForHeir: boolean
  /** The voters for which this peer has given up a pre-vote in this term. */
  yieldedTo: PeerId[]
  /**
   * Follower only: the last index that the leader of this term has reported as durable on its disk.
   */
  leaderStable: { readonly peerId: PeerId; readonly index: number } | null
  /** A partly received snapshot. Dropped when it is installed or when the log has passed it. */
  partial: PartialSnapshot | null
  /** The answers of this election or pre-vote, including this peer's own vote. */
  readonly votes: Map<PeerId, boolean>
  /** By their id on the wire. */
  readonly forwardedReads: Map<number, ForwardedRead>
  nextForwardedRead: number
  readonly out: PendingOutput
}

/** The output for the next Ready, and what the last ones contained. */
export interface PendingOutput {
  messages: Message[]
  messagesAfterWrite: Message[]
  reads: ReadState[]
  sequence: number
  /** The hard state that the last write contained. */
  writtenTerm: number
  writtenVote: PeerId | null
  writtenPromise: PromisedVote | null
  /** Messages about a later term than this have to wait until that term is durable. */
  stableTerm: number
}

export function createState(options: RaftOptions): RaftState {
  const { restored } = options
  if (restored) checkRestored(restored)
  const { term, votedFor } = startOf(restored)
  const random = createRandom(options.seed, options.peerId)
  const state: RaftState = {
    peerId: options.peerId,
    timing: options,
    limits: limitsOf(options),
    random,
    log: createLog(restored),
    foundation: options.foundation ?? noEntry,
    term,
    votedFor,
    promise: null,
    predecessor: null,
    forkConfiguration: null,
    role: 'follower',
    leader: null,
    leading: null,
    leaseTicks: options.leaseTicks ?? 0,
    newsTicks: options.newsTicks ?? 0,
    clock: 0,
    elapsed: 0,
    timeout: 0,
    heartbeatElapsed: 0,
    electionTicks: options.electionTicks,
    priority: 0,
    heir: null,
    hasWaitedForHeir: false,
    yieldedTo: [],
    leaderStable: null,
    partial: null,
    votes: new Map(),
    forwardedReads: new Map(),
    // The ids begin at a random number, so that a late answer to an earlier life does not answer
    // another read.
    nextForwardedRead: nextUint32(random) * 2 ** 20,
    out: {
      messages: [],
      messagesAfterWrite: [],
      reads: [],
      sequence: 0,
      writtenTerm: term,
      writtenVote: votedFor,
      writtenPromise: null,
      stableTerm: term,
    },
  }
  state.timeout = drawTimeout(state, state.electionTicks)
  return state
}

/**
 * M2: the other voter may have used the promised vote while this peer was away. So the peer has
 * cast it.
 */
function startOf(restored: Restored | undefined): Pick<RaftState, 'term' | 'votedFor'> {
  if (!restored) return { term: 0, votedFor: null }
  const { term, votedFor, promisedTo } = restored.hardState
  return promisedTo ? { term: term + 1, votedFor: promisedTo } : { term, votedFor }
}

/**
 * How long a follower waits for its leader, at least: the leader's minimum election time-out (M5)
 * or this peer's own, if that is longer. If only this peer has slow links, a campaign after the
 * leader's shorter time-out would just disturb the others.
 */
export function leaderTimeoutOf({ electionTicks, timing }: RaftState): number {
  return Math.max(electionTicks, timing.electionTicks)
}

/**
 * The peer has no leader any more. From now on it uses its own election time-out, because that of
 * the old leader may be the longer one of an idle group (M5, M6).
 */
export function dropLeader(state: RaftState): void {
  state.leader = null
  state.electionTicks = state.timing.electionTicks
}

/** Draws a time-out between `ticks` and `ticks` times the spread of this peer's own times (M5). */
export function drawTimeout(state: RaftState, ticks: number): number {
  const spread = state.timing.electionTicksMax / state.timing.electionTicks
  return ticks + Math.floor(nextFraction(state.random) * ticks * (spread - 1))
}

/**
 * Before the term's first commit, the leader may not know all commits of earlier leaders
 * (dissertation 6.4, step 1).
 */
export function hasCommittedInTerm(state: RaftState): boolean {
  return termAt(state.log, state.log.commit) === state.term
}

/** Sends a message that promises nothing about this peer's disk. */
export function send(state: RaftState, message: Message): void {
  const { out } = state
  // An array literal with one element needs a tenth of the memory of an array after its first
  // `push`.
  if (out.messages.length === 0) out.messages = [message]
  else out.messages.push(message)
}

/**
 * Sends a message after the next write, because it depends on state that has to be durable first
 * (dissertation 3.8).
 */
export function sendAfterWrite(state: RaftState, message: Message): void {
  const { out } = state
  if (out.messagesAfterWrite.length === 0) out.messagesAfterWrite = [message]
  else out.messagesAfterWrite.push(message)
}

/**
 * Sends a message that depends only on the term. It waits for a write only if the term is not
 * durable yet.
 */
export function sendInTerm(state: RaftState, message: Message): void {
  if (state.out.stableTerm === state.term) send(state, message)
  else sendAfterWrite(state, message)
}
