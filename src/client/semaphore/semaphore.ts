import { permitLeaseMax, permitsMax, semaphoreNameMax } from '../../machine/semaphore/limits.js'
import type { SemaphoreRecord } from '../../machine/semaphore/view.js'
import {
  checkDuration,
  checkInteger,
  checkOwner,
  checkPriority,
  checkSignal,
  checkText,
  checkTimeout,
  checkWhenNoQuorum,
} from '../arguments.js'
import { ComityError, PermitTimeoutError } from '../errors.js'
import { holdOf, usualLease } from '../holds/hold.js'
import { optionsOf, waitOptions } from '../ignored-options.js'
import type { Scope } from '../scope.js'
import { HeldPermit, type Permit } from './permit.js'

export interface SemaphoreOptions {
  /**
   * How many permits the semaphore has, from 1 to 1,000,000. The first peer that uses the semaphore
   * decides. Other numbers are ignored while it is in use; `resize` changes it.
   */
  permits: number
}

export interface AcquireOptions {
  /**
   * Takes the permits now or not at all. Resolves with null if too few are free or other requests
   * wait.
   */
  ifAvailable?: boolean
  /** Aborts the request while it waits; `acquire` rejects with the reason of the signal. */
  signal?: AbortSignal
  /**
   * Longest wait, ms. After that `acquire` rejects with `PermitTimeoutError`. Default: no limit.
   */
  timeout?: number
  /**
   * How long the permits stay with a page that is silent or blocked, ms. At least three heartbeats.
   * Default: as for a lock.
   */
  lease?: number
  /**
   * An integer from -1,000 to 1,000, default 0. Requests with a higher priority are served first,
   * but each level is worth only one second of waiting, so no request waits forever.
   */
  priority?: number
  /**
   * Names the part of the page that asks, so that deadlocks are found. Unlike locks, permits are
   * not re-entrant: each request needs its own.
   */
  owner?: string
  /** What the request does while the room has no quorum. Default: the option given to `join`. */
  whenNoQuorum?: 'wait' | 'reject'
}

/**
 * A number of permits that the peers of a room share. A semaphore exists as soon as it is used. A
 * room can have 256 of them in use, with 64 waiting requests each (`LimitExceededError`).
 */
export interface Semaphore {
  readonly name: string
  /**
   * Waits for `count` permits (default 1) and resolves with them. Requests are served in order, and
   * none is passed over, so small requests cannot starve a large one.
   *
   * Rejects with `LimitExceededError` (limit `permits`) if `count` is higher than the size of the
   * semaphore, also after a later `resize`. Also rejects with the reason of the signal,
   * `PermitTimeoutError`, `DeadlockError`, `NoQuorumError` and `RoomLeftError`.
   */
  acquire(count: number | undefined, options: AcquireOptions & { ifAvailable: true }): Promise<Permit | null>
  acquire(count?: number, options?: AcquireOptions): Promise<Permit>
  /**
   * Resolves with the number of free permits. Linearizable. 0 also while more permits are held than
   * the semaphore has since a `resize`.
   */
  available(): Promise<number>
  /**
   * Changes the size for all peers. Permits that are held stay valid; if there are too many, they
   * become fewer as they are released. The new size stays while the semaphore is unused, until a
   * peer passes that same number as `permits`, or another `resize` restores the old one.
   *
   * Waiting requests for more than the new size reject with `LimitExceededError`. Rejects with
   * `DeadlockError`, and changes nothing, if waiting requests would wait for each other forever
   * with the new size.
   */
  resize(permits: number): Promise<void>
}

export class RoomSemaphore implements Semaphore {
  readonly name: string
  readonly #scope: Scope
  /** The size of the semaphore if it is unused. */
  readonly #permits: number

  constructor(scope: Scope, name: unknown, options: unknown) {
    this.#scope = scope
    this.name = checkText(name, 'name', 'semaphoreName', semaphoreNameMax)
    const { permits } = optionsOf(options, 'a semaphore', 'permits')
    this.#permits = checkInteger(permits, 'options.permits', 1, permitsMax)
  }

  get [Symbol.toStringTag](): string {
    return 'Semaphore'
  }

  acquire(count: number | undefined, options: AcquireOptions & { ifAvailable: true }): Promise<Permit | null>
  acquire(count?: number, options?: AcquireOptions): Promise<Permit>
  async acquire(count: number = 1, options?: AcquireOptions): Promise<Permit | null> {
    const { name } = this
    const whole = checkInteger(count, 'count', 1, permitsMax)
    const { bounds, ...asked } = this.#check(options)
    const meter = this.#scope.connection.permitMeter
    const askedAt = meter.now()
    const command = { type: 'semaphore.acquire', name, permits: this.#permits, count: whole, ...asked } as const
    return holdOf(
      this.#scope,
      { command, bounds, late: (timeout) => new PermitTimeoutError(name, timeout) },
      (outcome, source) =>
        outcome.type === 'semaphore.granted'
          ? new HeldPermit(source, { name, count: whole, lease: asked.lease, token: outcome.token }, askedAt)
          : null,
      (what) => meter.count(name, what),
    )
  }

  async available(): Promise<number> {
    const found = await this.#scope.view<SemaphoreRecord | null>('semaphore', this.name)
    return found?.free ?? this.#permits
  }

  async resize(permits: number): Promise<void> {
    const to = checkInteger(permits, 'permits', 1, permitsMax)
    try {
      await this.#scope.write({ type: 'semaphore.resize', name: this.name, permits: this.#permits, to })
    } catch (error) {
      if (error instanceof ComityError && error.code === 'deadlock')
        this.#scope.connection.permitMeter.count(this.name, 'deadlocks')
      throw error
    }
  }

  /** The options of the command, and the limits of its wait. */
  #check(options: unknown) {
    const given = optionsOf(
      options,
      'semaphore.acquire()',
      `ifAvailable, timeout, lease, owner, priority, ${waitOptions}`,
    )
    const { defaults } = this.#scope
    const whenNoQuorum = checkWhenNoQuorum(given['whenNoQuorum']) ?? defaults.whenNoQuorum
    const signal = checkSignal(given['signal'], 'options.signal')
    const timeout = checkTimeout(given['timeout'])
    const [{ heartbeat }, usual] = [defaults.timing(), usualLease(this.#scope)]
    const lease = checkDuration(given['lease'], 'options.lease', 3 * heartbeat, permitLeaseMax) ?? usual
    return {
      ifAvailable: Boolean(given['ifAvailable']),
      lease: Math.floor(lease),
      priority: checkPriority(given['priority']),
      owner: checkOwner(given['owner']) ?? null,
      bounds: { whenNoQuorum, ...(signal && { signal }), ...(timeout !== undefined && { timeout }) },
    }
  }
}
