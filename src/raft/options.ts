/** The options of a core, with their defaults and checks. */
import { assert } from './assert.js'
import type { EntryId, PeerId } from './entry.js'
import type { Restored } from './log/log.js'

/** The times of a core, in ticks. */
export interface RaftTiming {
  /** The minimum election time-out T. Time-outs are uniform in [T, `electionTicksMax`). */
  readonly electionTicks: number
  readonly electionTicksMax: number
  readonly heartbeatTicks: number
  /**
   * How long a pre-candidate waits for answers before it asks again; spread like the election
   * time-out.
   */
  readonly preVoteTicks: number
  /**
   * Learners get only every n-th heartbeat, and wait n times as long for their leader. @default 1
   */
  readonly learnerRounds?: number
}

export interface RaftOptions extends RaftTiming {
  readonly peerId: PeerId
  /**
   * Seed of all random numbers of this core: its time-outs and the ids of its forwarded reads. Use
   * another seed in each life.
   */
  readonly seed: number
  /** The state that was durable when the last life ended. Omitted for a peer without any state. */
  readonly restored?: Restored
  /**
   * The first entry of this history, if it began by `fork` (N3). Until the log contains this entry,
   * the peer does not campaign, because the voters that it knows are those of the old history.
   * @default none
   */
  readonly foundation?: EntryId
  /**
   * Reads under a lease (dissertation 6.4.1): after a quorum has answered a heartbeat round, the
   * leader answers reads without another round, for this many ticks from when the round was *sent*.
   * 0 turns leases off.
   *
   * This is safe only if all clocks run at nearly the same speed, also while a device sleeps: in
   * the time in which the leader counts `leaseTicks`, no voter may count `electionTicks`. Browsers
   * do not guarantee this, so leases are off by default. With leases, never call `forgetLeader` or
   * use a promised vote while the leader may still answer (M5). @default 0
   */
  readonly leaseTicks?: number
  /**
   * The delay of commit notices, in ticks, to members at which no client waits (`tell`). In a busy
   * group this makes messages fewer and larger. The first notice after a pause is not delayed. 0:
   * no delay. @default 0
   */
  readonly newsTicks?: number
  /**
   * Largest size of the entries in one append, in bytes. A single entry may be larger. @default 256
   * KiB
   */
  readonly maxAppendBytes?: number
  /** Largest number of unacknowledged appends to one follower. @default 64 */
  readonly maxInflightAppends?: number
  /** Largest size of the unacknowledged entries to one follower, in bytes. @default 1 MiB */
  readonly maxInflightBytes?: number
  /** Largest part of a snapshot in one message, in bytes. @default 64 KiB */
  readonly maxChunkBytes?: number
  /**
   * Largest unacknowledged part of a snapshot to one follower, in bytes. A single chunk may be
   * larger. @default 256 KiB
   */
  readonly maxInflightChunkBytes?: number
  /**
   * Largest snapshot that a follower accepts, in bytes, because it collects the snapshot in memory.
   * @default 64 MiB
   */
  readonly maxSnapshotBytes?: number
  /**
   * Largest size of the leader's uncommitted commands, in bytes. Above it, proposals are refused.
   * @default 4 MiB
   */
  readonly maxUncommittedBytes?: number
  /**
   * Largest size of the committed entries in one Ready, in bytes. A single entry may be larger.
   * @default 1 MiB
   */
  readonly maxCommittedBytes?: number
}

export interface Limits {
  readonly appendBytes: number
  readonly inflightAppends: number
  readonly inflightBytes: number
  readonly chunkBytes: number
  readonly inflightChunkBytes: number
  readonly snapshotBytes: number
  readonly uncommittedBytes: number
  readonly committedBytes: number
}

export function limitsOf(options: RaftOptions): Limits {
  return {
    appendBytes: options.maxAppendBytes ?? 256 * 1024,
    inflightAppends: options.maxInflightAppends ?? 64,
    inflightBytes: options.maxInflightBytes ?? 1024 * 1024,
    chunkBytes: options.maxChunkBytes ?? 64 * 1024,
    inflightChunkBytes: options.maxInflightChunkBytes ?? 256 * 1024,
    snapshotBytes: options.maxSnapshotBytes ?? 64 * 1024 * 1024,
    uncommittedBytes: options.maxUncommittedBytes ?? 4 * 1024 * 1024,
    committedBytes: options.maxCommittedBytes ?? 1024 * 1024,
  }
}

/** Throws an `InvariantError` that names the wrong option. */
export function checkOptions(options: RaftOptions): void {
  checkLimits(options)
  const { leaseTicks = 0, newsTicks = 0 } = options
  checkTiming(options, leaseTicks)
  assert(newsTicks >= 0 && newsTicks < Number.POSITIVE_INFINITY, 'newsTicks must be a finite number from 0')
}

export function checkTiming(timing: RaftTiming, leaseTicks: number): void {
  const { electionTicks, electionTicksMax, heartbeatTicks, preVoteTicks, learnerRounds = 1 } = timing
  assert(electionTicks >= 1, 'electionTicks must be at least 1')
  assert(electionTicksMax > electionTicks, 'electionTicksMax must be more than electionTicks')
  assert(
    heartbeatTicks >= 1 && heartbeatTicks < electionTicks,
    'heartbeatTicks must be at least 1 and less than electionTicks',
  )
  // Followers that have not heard of a new time-out keep to the old one, so the lease has to be
  // shorter than both (M5).
  assert(leaseTicks >= 0 && leaseTicks < electionTicks, 'leaseTicks must be less than electionTicks')
  assert(preVoteTicks >= 1, 'preVoteTicks must be at least 1')
  assert(Number.isSafeInteger(learnerRounds) && learnerRounds >= 1, 'learnerRounds must be a whole number from 1')
}

function checkLimits(options: RaftOptions): void {
  const { maxAppendBytes, maxInflightAppends, maxInflightBytes, maxUncommittedBytes, maxCommittedBytes } = options
  const { maxChunkBytes, maxInflightChunkBytes, maxSnapshotBytes } = options
  const sending = { maxAppendBytes, maxInflightAppends, maxInflightBytes, maxChunkBytes, maxInflightChunkBytes }
  const limits = { ...sending, maxUncommittedBytes, maxCommittedBytes, maxSnapshotBytes }
  for (const [name, limit = 1] of Object.entries(limits)) {
    assert(Number.isSafeInteger(limit) && limit >= 1, `${name} must be a whole number from 1`)
  }
}
