/** The errors of the public API. Each has a `code` that never changes; messages may change. */
import type { ConnectionReason } from '../shared/failure.js'
import type { StorageReason } from '../shared/storage-fault.js'
import type { Booking, Slot } from './calendar-slots.js'
import { ComityError } from './comity-error.js'

export { UnsentWorkError } from './unsent-work-error.js'
export { ComityError }

/**
 * Fewer than a majority of the room's voters can be reached, or no member of the room was found
 * yet. The room cannot agree on anything until then.
 */
export class NoQuorumError extends ComityError {
  override readonly name = 'NoQuorumError'
  /** The voters that this peer cannot reach. */
  readonly missing: readonly string[]

  constructor(missing: readonly string[], message?: string) {
    const why = missing.length > 0 ? `${missing.length} cannot be reached` : 'no other one answers'
    super('no-quorum', message ?? `too few of the room's members are online: ${why}`, { retryable: true })
    this.missing = missing
  }
}

/** The page has left the room: by `leave()`, by navigation, or because its peer has failed. */
export class RoomLeftError extends ComityError {
  override readonly name = 'RoomLeftError'

  constructor(message = 'this page has left the room: call join() again to use it', options: { cause?: unknown } = {}) {
    super('room-left', message, options)
  }
}

/** A page was not let into the room. */
export class RoomAuthError extends ComityError {
  override readonly name = 'RoomAuthError'
  /**
   * - `secret`: the secret is cut, mistyped, or that of another name.
   * - `token`: the signaling server refused this page.
   * - `identity`: another peer, `peerId`, runs on a copied or restored disk. This page stays in the room.
   */
  readonly reason: 'secret' | 'token' | 'identity'

  constructor(message: string, reason: RoomAuthError['reason'] = 'token') {
    super('room-auth', message)
    this.reason = reason
  }
}

/**
 * The signaling server has removed this page's user or has deleted the room, and the room has ended here. `forget`
 * deletes this browser's copy.
 */
export class RemovedError extends ComityError {
  override readonly name = 'RemovedError'
  /** `user` after the server's `removeUser` or a member's `replaceLink`, and `deleted` after a `deleteRoom`. */
  readonly reason: 'user' | 'deleted'

  constructor(message: string, reason: RemovedError['reason'] = 'user') {
    super('room-auth', message)
    this.reason = reason
  }
}

/**
 * A peer of the room has a version of the protocol that this one does not know, or cannot apply the
 * room's log.
 */
export class IncompatiblePeerError extends ComityError {
  override readonly name = 'IncompatiblePeerError'

  constructor(message: string) {
    super('incompatible-peer', message)
  }
}

/**
 * Why no signaling server accepted this page.
 *
 * - `unreachable`: no server answered.
 * - `origin`: the server does not accept pages of this origin.
 * - `server-full`, `room-full`, `address-full`, `account-full`: the server has reached its limit in all, for this
 *   room, for the network address of this page, or for its account.
 * - `version`: the server and this page have no common version of signaling.
 */
export type SignalingReason =
  'unreachable' | 'origin' | 'server-full' | 'room-full' | 'address-full' | 'account-full' | 'version'

/**
 * After several attempts, no signaling server accepted this page, and no other tab is connected to
 * the room.
 */
export class SignalingError extends ComityError {
  override readonly name = 'SignalingError'
  readonly reason: SignalingReason

  constructor(message: string, options: { cause?: unknown; reason?: SignalingReason } = {}) {
    super('signaling', message, { ...options, retryable: true })
    this.reason = options.reason ?? 'unreachable'
  }
}

/**
 * Signaling shows a peer, and neither a connection nor a relay reaches it. The message has the
 * remedy. It comes as an `error` event and rejects no call, since the page goes on trying.
 */
export class ConnectionError extends ComityError {
  override readonly name = 'ConnectionError'
  readonly reason: ConnectionReason
  override readonly peerId: string

  constructor(message: string, reason: ConnectionReason, peerId: string) {
    super('connection', message, { retryable: true })
    this.reason = reason
    this.peerId = peerId
  }
}

/**
 * What the browser or the page does not have. `secure-context` means that the page is neither on https nor on
 * localhost. The other values name browser APIs.
 */
export type Missing = 'secure-context' | 'workers' | 'web-locks' | 'webrtc' | 'indexeddb'

/** The browser or the page does not have something that a room needs. */
export class UnsupportedError extends ComityError {
  override readonly name = 'UnsupportedError'
  readonly missing: Missing

  constructor(missing: Missing, message: string) {
    super('unsupported', message)
    this.missing = missing
  }
}

/**
 * The worker cannot run, because of the page's Content Security Policy, a sandboxed frame, or
 * missing files. The message says how to fix it.
 */
export class WorkerBlockedError extends ComityError {
  override readonly name = 'WorkerBlockedError'
  /** The directive of the policy that must allow the worker. Empty if the cause is not a policy. */
  readonly directive: string

  constructor(message: string, directive: string) {
    super('worker-blocked', message)
    this.directive = directive
  }
}

/**
 * An option contradicts how this page has joined the room, or how this browser has stored it. In Node, `create` is
 * missing for a room that no member can bring.
 */
export class OptionsMismatchError extends ComityError {
  override readonly name = 'OptionsMismatchError'
  /** The name of the option that differs. */
  readonly option: string

  constructor(
    option: string,
    cause = 'this page has joined the room with another value: pass that one, or leave the room first',
  ) {
    super('options-mismatch', `options.${option}: ${cause}`)
    this.option = option
  }
}

/**
 * This peer cannot use its storage any more and has stopped. Nothing that was agreed is lost to the
 * other peers.
 */
export class StorageError extends ComityError {
  override readonly name = 'StorageError'
  /**
   * The cause. After `upgraded` and `newer-schema`, reload the page to get the newer code. After
   * `quota`, free some space first. `StorageReason` explains each value.
   */
  readonly reason: StorageReason

  constructor(message: string, reason: StorageReason = 'failed') {
    super('storage', message)
    this.reason = reason
  }
}

/** A stream of a channel has ended, or a message cannot be read. The room goes on. */
export class ChannelError extends ComityError {
  override readonly name = 'ChannelError'
  /**
   * `stopped`: the other page no longer listens, or has left. `unresponsive`: one of the two pages
   * did not answer for 10 s. `lost`: the way between them broke. `damaged`: a message cannot be read.
   */
  readonly reason: 'stopped' | 'unresponsive' | 'lost' | 'damaged'
  /** The other page. */
  override readonly peerId: string

  constructor(message: string, reason: ChannelError['reason'], peerId: string, options?: { cause: unknown }) {
    super('channel', message, options)
    this.reason = reason
    this.peerId = peerId
  }
}

/** `room.import()` cannot read the data. Nothing was written. */
export class InvalidExportError extends ComityError {
  override readonly name = 'InvalidExportError'
  /** `damaged`: cut off, altered, or no export at all. `newer-format`: a later release made it. */
  readonly reason: 'empty' | 'damaged' | 'newer-format'

  constructor(message: string, reason: InvalidExportError['reason']) {
    super('invalid-export', message)
    this.reason = reason
  }
}

/** A limit of the room or of the library was reached. Nothing was changed. */
export class LimitExceededError extends ComityError {
  override readonly name = 'LimitExceededError'
  /** The name of the limit: a key of `Limits`, or that of a fixed limit. */
  readonly limit: string
  /** The value of the limit. */
  readonly value: number
  /**
   * The operation of a transaction that reached the limit, such as `then[2]`. Null outside of
   * transactions, or if the whole transaction did.
   */
  readonly op: string | null

  constructor(message: string, limit: string, value: number, op: string | null = null) {
    super('limit-exceeded', message, { retryable: true })
    this.limit = limit
    this.value = value
    this.op = op
  }
}

/**
 * It is unknown whether the call had an effect, or will have one. These are the causes:
 *
 * - The quorum was lost with `whenNoQuorum: 'reject'`, or the room began another history.
 * - The page was frozen or lost its worker within 50 ms of sending a write, or while that waited behind 128 others.
 * - The page catches up after a long absence, and no peer in reach remembers its session. Each peer remembers the last
 *   1,024 sessions that it has seen end since it was loaded, with 32 KiB of answers for each.
 */
export class OutcomeUnknownError extends ComityError {
  override readonly name = 'OutcomeUnknownError'

  constructor(message: string) {
    super('outcome-unknown', message, { retryable: false })
  }
}

/** Nothing was written: the function of `store.update` threw `cause`, or the key of an edit was deleted. */
export class UpdateRefusedError extends ComityError {
  override readonly name = 'UpdateRefusedError'

  constructor(message: string, options: { cause?: unknown } = {}) {
    super('update-refused', message, options)
  }
}

/** The lock was not granted within `timeout`. The request was withdrawn. */
export class LockTimeoutError extends ComityError {
  override readonly name = 'LockTimeoutError'

  constructor(name: string, timeout: number) {
    super('lock-timeout', `the lock ${JSON.stringify(name)} was not granted within ${timeout} ms`, { retryable: true })
  }
}

/**
 * Why a lock was lost.
 *
 * - `expired`: its lease or `maxHold` ended.
 * - `stolen`: by a request with `steal`.
 * - `revoked`: another page asked for it, and the grace period is over.
 * - `frozen`: its lease ended while the page was frozen or the computer slept.
 * - `left`: the page was closed or went into the back/forward cache.
 * - `reset`: the history of the room ended.
 */
export type LockLossReason = 'expired' | 'stolen' | 'revoked' | 'frozen' | 'left' | 'reset'

/** This page does not have the lock any more. */
export class LockLostError extends ComityError {
  override readonly name = 'LockLostError'
  readonly reason: LockLossReason

  constructor(name: string, reason: LockLossReason) {
    super('lock-lost', `the lock ${JSON.stringify(name)} was lost: ${reason}`)
    this.reason = reason
  }
}

/** The permits were not granted within `timeout`. The request was withdrawn. */
export class PermitTimeoutError extends ComityError {
  override readonly name = 'PermitTimeoutError'

  constructor(name: string, timeout: number) {
    const message = `the permits of ${JSON.stringify(name)} were not granted within ${timeout} ms`
    super('lock-timeout', message, { retryable: true })
  }
}

/**
 * Why permits, or the party of a barrier, were lost: their lease ended (`expired`), the page was
 * closed or went into the back/forward cache (`left`), or the history of the room ended (`reset`).
 */
export type PermitLossReason = 'expired' | 'left' | 'reset'

/** This page does not have the permits any more. */
export class PermitLostError extends ComityError {
  override readonly name = 'PermitLostError'
  readonly reason: PermitLossReason

  constructor(name: string, reason: PermitLossReason) {
    super('lock-lost', `the permits of ${JSON.stringify(name)} were lost: ${reason}`)
    this.reason = reason
  }
}

/**
 * This page does not take part in the barrier any more. The reason is `revoked` if the barrier was deleted. The page
 * can call `join()` again.
 */
export class PartyLostError extends ComityError {
  override readonly name = 'PartyLostError'
  readonly reason: PermitLossReason | 'revoked'

  constructor(name: string, reason: PermitLossReason | 'revoked') {
    super('lock-lost', `the party in the barrier ${JSON.stringify(name)} was lost: ${reason}`)
    this.reason = reason
  }
}

/**
 * This page does not lead any more. The reason is `revoked` if another candidate is to lead. The page
 * can call `stand()` again.
 */
export class LeadershipLostError extends ComityError {
  override readonly name = 'LeadershipLostError'
  readonly reason: PermitLossReason | 'revoked'

  constructor(name: string, reason: PermitLossReason | 'revoked') {
    super('lock-lost', `the leadership of ${JSON.stringify(name)} was lost: ${reason}`)
    this.reason = reason
  }
}

/**
 * This page does not have the task any more, and should stop its work. The reason is `revoked` if the
 * key of the task was written or deleted.
 */
export class TaskLostError extends ComityError {
  override readonly name = 'TaskLostError'
  readonly reason: PermitLossReason | 'revoked'

  constructor(key: string, reason: PermitLossReason | 'revoked') {
    super('lock-lost', `the task ${JSON.stringify(key)} was lost: ${reason}`)
    this.reason = reason
  }
}

/** The calendar is full at some time of the slot. Nothing was booked. */
export class ConflictError extends ComityError {
  override readonly name = 'ConflictError'
  /** The bookings that fill the calendar at those times, sorted by `start`. */
  readonly conflicts: readonly Booking[]

  constructor(prefix: string, { start, end }: Slot, conflicts: readonly Booking[]) {
    super('conflict', `the calendar ${JSON.stringify(prefix)} is not free from ${start} to ${end}`, { retryable: true })
    this.conflicts = conflicts
  }
}

/**
 * Too few parties arrived at a phase of a barrier before the time-out. All that had arrived get
 * this error, and can try the same phase again.
 */
export class BarrierBrokenError extends ComityError {
  override readonly name = 'BarrierBrokenError'
  readonly phase: number
  /** The peers that had arrived, and those that were missing. These are users if the barrier counts users. */
  readonly arrived: readonly string[]
  readonly missing: readonly string[]

  constructor(message: string, phase: number, arrived: readonly string[], missing: readonly string[]) {
    super('barrier-broken', message, { retryable: true })
    this.phase = phase
    this.arrived = arrived
    this.missing = missing
  }
}

/** A page has deleted the barrier at which this call waited. A further call would begin a new barrier of that name. */
export class BarrierDeletedError extends ComityError {
  override readonly name = 'BarrierDeletedError'

  constructor(message: string) {
    super('barrier-deleted', message)
  }
}

/**
 * The reason of `lock.revoking`: another page asked for the lock back. The lock is held until
 * `lock.deadline`. Finish the work and release it.
 */
export class LockRevokedError extends ComityError {
  override readonly name = 'LockRevokedError'
  /** The rest of the grace period when this page heard of it, ms. */
  readonly grace: number

  constructor(message: string, grace: number) {
    super('lock-revoked', message)
    this.grace = grace
  }
}

/** One waiting request of a deadlock. */
export interface DeadlockStep {
  readonly clientId: string
  /** The `owner` given with the request, or null. */
  readonly owner: string | null
  /** The lock or semaphore that it waits for, and that the next request of the cycle holds. */
  readonly name: string
}

/**
 * The request was refused because it would have waited for itself, through other requests. Nothing
 * was changed. Release what is held and begin again. A `resize` of a semaphore is refused if
 * waiting requests would wait for each other forever; try it again later.
 */
export class DeadlockError extends ComityError {
  override readonly name = 'DeadlockError'
  /**
   * The cycle. It begins with the refused request, or with a request that the `resize` would have
   * left waiting.
   */
  readonly cycle: readonly DeadlockStep[]

  constructor(message: string, cycle: readonly DeadlockStep[]) {
    super('deadlock', message, { retryable: true })
    this.cycle = cycle
  }
}

/**
 * The lock, party, leadership or task is not held under this token, so the write was refused.
 * Another page may have it by now.
 */
export class StaleFenceError extends ComityError {
  override readonly name = 'StaleFenceError'
  /**
   * From the room: the token of the lock's present holder, or null if the lock is free or the fence
   * is not a lock. From `createFence()`: the smallest token that it accepts.
   */
  readonly current: number | null
  /**
   * The operation of a transaction that was refused, such as `then[2]`. Null outside of
   * transactions, or if the whole transaction was refused.
   */
  readonly op: string | null

  constructor(message: string, current: number | null, op: string | null = null) {
    super('stale-fence', message)
    this.current = current
    this.op = op
  }
}

/**
 * Too few peers saved a variable within the time-out. The value stays set and reaches the other
 * peers later.
 */
export class NotAcknowledgedError extends ComityError {
  override readonly name = 'NotAcknowledgedError'
  /** The peers that have saved it. */
  readonly acked: readonly string[]
  /** The other members of the room. */
  readonly missing: readonly string[]

  constructor(acked: readonly string[], missing: readonly string[]) {
    const count = (peers: readonly string[]) => `${peers.length} ${peers.length === 1 ? 'peer has' : 'peers have'}`
    super('not-acknowledged', `${count(acked)} saved it in time, ${count(missing)} not`)
    this.acked = acked
    this.missing = missing
  }
}
