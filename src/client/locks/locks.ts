/**
 * Locks for all peers of a room, with the signatures and the queueing rules of the Web Locks API
 * (https://w3c.github.io/web-locks/).
 */

import type { Storable, Value } from '../../shared/value.js'
import { usualLease } from '../holds/hold.js'
import { stolenError } from '../holds/request.js'
import type { Loadable } from '../observable.js'
import type { Scope } from '../scope.js'
import { infoOf, type LockManagerSnapshot, type WaitGraph, waitGraphOf } from './info.js'
import type { HeldLock, Lock } from './lock.js'
import { LockRequest, type LocksListener } from './lock-request.js'
import { type LockObservation, observeLock } from './observation.js'
import {
  checkName,
  checkNames,
  checkOptions,
  checkRevoke,
  commandOf,
  type LockOptions,
  type RevokeOptions,
  refuseAsW3c,
  refuseConflicts,
  refuseInactive,
} from './options.js'
import { revoke } from './revocation.js'
import { type LockEvent, LockWatch } from './watch.js'

/** Options whose `attributes` can be stored. */
type Options<A> = LockOptions<A> & { attributes?: Value | NoInfer<Storable<A>> | undefined }

/** Called with the lock. Called with null only if `ifAvailable` was set and the lock was taken. */
export type LockGrantedCallback<T> = (lock: Lock | null) => T | PromiseLike<T>
/** Called with the locks, in the order of their names. */
export type LocksGrantedCallback<T> = (locks: Lock[]) => T | PromiseLike<T>
/** One lock for each name of a list that is known to the type checker. */
export type LocksOf<N extends readonly string[]> = { -readonly [K in keyof N]: Lock }
/** Called with null if `ifAvailable` was set and one of the locks was taken. */
export type AvailableLocksCallback<T> = (locks: Lock[] | null) => T | PromiseLike<T>

/** The locks of a room. Has the methods of `navigator.locks` and can replace it. */
export interface LockManager {
  /**
   * Waits for the lock, calls the callback with it, and releases it when the callback has settled.
   * Resolves with the result of the callback.
   *
   * Rejects as Web Locks do: with `signal.reason`, `NotSupportedError`, `TypeError`, and with
   * `AbortError` if the lock is stolen. Also rejects with `LockTimeoutError`, `LimitExceededError`,
   * `DeadlockError`, `NoQuorumError`, `RoomLeftError`, and with `LockLostError` as soon as the lock
   * is lost.
   *
   * As the specification requires, it refuses a name that begins with `-`, and a shared request waits behind an earlier
   * exclusive one. An unknown option causes only a warning, since Web Locks ignore it.
   *
   * `room.leave()` releases the lock even while the callback runs. It first aborts `lock.signal`, and the call settles
   * when the callback does.
   */
  request<T>(name: string, callback: (lock: Lock) => T | PromiseLike<T>): Promise<T>
  request<T, A = Value>(
    name: string,
    options: Options<A> & { ifAvailable?: false },
    callback: (lock: Lock) => T | PromiseLike<T>,
  ): Promise<T>
  request<T, A = Value>(name: string, options: Options<A>, callback: LockGrantedCallback<T>): Promise<T>
  /**
   * Lists all locks and waiting requests of the room. Linearizable: it misses nothing that was
   * agreed before the call.
   */
  query(): Promise<LockManagerSnapshot>
  /**
   * Waits for the lock and resolves with it, for use with `await using`. With `ifAvailable`,
   * resolves with null if the lock is taken. `signal` can be combined with `ifAvailable` and
   * `steal`, other than in `request`.
   */
  acquire<A = Value>(name: string, options: Options<A> & { ifAvailable: true }): Promise<Lock | null>
  acquire<A = Value>(name: string, options?: Options<A>): Promise<Lock>
  /**
   * Requests up to 64 locks at once. All are granted together, so requests cannot deadlock by their
   * order.
   *
   * Each lock can be released, upgraded or lost alone. The others are released when the callback
   * has settled. If one is lost before that, the call rejects at once. Rejects with `TypeError` if
   * the list is empty or a name occurs twice.
   */
  requestAll<T, const N extends readonly string[]>(
    names: N,
    callback: (locks: LocksOf<N>) => T | PromiseLike<T>,
  ): Promise<T>
  requestAll<T, const N extends readonly string[], A = Value>(
    names: N,
    options: Options<A> & { ifAvailable?: false },
    callback: (locks: LocksOf<N>) => T | PromiseLike<T>,
  ): Promise<T>
  requestAll<T>(names: Iterable<string>, callback: LocksGrantedCallback<T>): Promise<T>
  requestAll<T, A = Value>(
    names: Iterable<string>,
    options: Options<A> & { ifAvailable?: false },
    callback: LocksGrantedCallback<T>,
  ): Promise<T>
  requestAll<T, A = Value>(
    names: Iterable<string>,
    options: Options<A>,
    callback: AvailableLocksCallback<T>,
  ): Promise<T>
  /**
   * Asks all holders to give the lock back, and takes it from them after the grace period. Holders
   * learn of it by `lock.revoking`.
   *
   * The grace period begins when the holder's peer has heard of it. A silent holder keeps the lock
   * until its lease has ended. Resolves when none of the asked holders has the lock any more. The
   * next request in the queue gets it; the caller has no advantage.
   *
   * A blocked holder gets the whole period once it runs again, unless its lease ends first. A second `revoke` can only
   * shorten the period. If two pages take over at once, the first is asked to finish only if it already had the lock
   * when the second `revoke` arrived.
   */
  revoke(name: string, options: RevokeOptions): Promise<void>
  /**
   * Observes one lock for a user interface. The value comes from this peer's copy of the log. The
   * first call for a name shows a free lock until the worker has answered; then subscribers are
   * called.
   */
  observe(name: string): Loadable<LockObservation>
  /**
   * Iterates over the events of all locks whose names begin with `prefix`. First come the locks
   * that are held, marked with `resync`, then each change in the order of the log, without gaps.
   *
   * An iterator collects events from its creation on. It ends with `LimitExceededError` when more
   * than 10,000 events wait in it, and normally when the page leaves the room.
   *
   * If this peer has missed events, as in the back/forward cache or by getting a snapshot, the
   * iterator gives the difference, marked with `resync`.
   */
  watch(prefix?: string): AsyncIterable<LockEvent>
  /** Lists which requests wait for which others, to debug a room that is stuck. Linearizable. */
  waitGraph(): Promise<WaitGraph>
}

export class RoomLocks implements LockManager {
  readonly #scope: Scope
  readonly #isDrafted: boolean

  /** `isDrafted`: a draft grants these locks, since they decide nothing. They only give the turns of updates and edits. */
  constructor(scope: Scope, isDrafted = false) {
    this.#scope = scope
    this.#isDrafted = isDrafted
  }

  /** The same name as that of `navigator.locks`. */
  get [Symbol.toStringTag](): string {
    return 'LockManager'
  }

  async request<T>(name: string, ...rest: readonly unknown[]): Promise<T> {
    if (rest.length === 0) throw new TypeError('request: expected a name and a callback')
    const [options, callback] = rest.length === 1 ? [undefined, rest[0]] : rest
    const lockName = checkName(name)
    const given = checkOptions(options)
    if (typeof callback !== 'function') throw new TypeError('callback: expected a function')
    refuseInactive()
    refuseAsW3c(lockName, given)
    const granted = callback as LockGrantedCallback<T>
    return this.#run<T>([lockName], given, (locks) => granted(locks?.[0] ?? null))
  }

  async requestAll<T>(names: Iterable<string>, ...rest: readonly unknown[]): Promise<T> {
    if (rest.length === 0) throw new TypeError('requestAll: expected names and a callback')
    const [options, callback] = rest.length === 1 ? [undefined, rest[0]] : rest
    const lockNames = checkNames(names)
    const given = checkOptions(options)
    if (typeof callback !== 'function') throw new TypeError('callback: expected a function')
    refuseInactive()
    for (const name of lockNames) refuseAsW3c(name, given)
    const granted = callback as AvailableLocksCallback<T>
    return this.#run<T>(lockNames, given, (locks) => granted(locks && [...locks]))
  }

  acquire<A = Value>(name: string, options: Options<A> & { ifAvailable: true }): Promise<Lock | null>
  acquire<A = Value>(name: string, options?: Options<A>): Promise<Lock>
  async acquire(name: string, options?: LockOptions): Promise<Lock | null> {
    const lockName = checkName(name)
    const given = checkOptions(options)
    refuseConflicts(given)
    return new Promise((resolve, reject) => {
      this.#ask([lockName], given, {
        granted: (locks) => {
          this.#fenceKeys(locks, false)
          resolve(locks?.[0] ?? null)
        },
        failed: reject,
        lost: () => {},
      })
    })
  }

  async query(): Promise<LockManagerSnapshot> {
    refuseInactive()
    const { held, pending } = await this.#scope.ask({ type: 'lock.query' })
    return { held: held.map(infoOf), pending: pending.map(infoOf) }
  }

  async waitGraph(): Promise<WaitGraph> {
    return waitGraphOf(await this.#scope.ask({ type: 'lock.waitGraph' }))
  }

  async revoke(name: string, options: RevokeOptions): Promise<void> {
    const lockName = checkName(name)
    const { grace, whenNoQuorum } = checkRevoke(options)
    await revoke(this.#scope, lockName, grace, whenNoQuorum)
  }

  observe(name: string): Loadable<LockObservation> {
    return observeLock(this.#scope, checkName(name))
  }

  watch(prefix = ''): AsyncIterable<LockEvent> {
    const checked = checkName(prefix, 'prefix')
    return {
      [Symbol.asyncIterator]: () => {
        let forget = () => {}
        const watch = new LockWatch(this.#scope.connection, checked, () => forget())
        forget = this.#scope.whenLeft(() => watch.end(undefined))
        return watch
      },
    }
  }

  #run<T>(
    names: readonly string[],
    options: LockOptions,
    callback: (locks: readonly HeldLock[] | null) => T | PromiseLike<T>,
  ): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const request = this.#ask(names, options, {
        granted: (locks) => {
          this.#fenceKeys(locks, true)
          const finish = (settle: () => void) => {
            for (const lock of locks ?? []) this.#scope.connection.keyFences.delete(lock)
            // Web Locks resolve when the lock is released here. Other peers see that later, in the
            // order of the log.
            request.release()
            settle()
          }
          call(callback, locks).then(
            (value) => finish(() => resolve(value)),
            (error: unknown) => finish(() => reject(error)),
          )
        },
        failed: reject,
        lost: (error) => reject(error.reason === 'stolen' ? stolenError() : error),
      })
    })
  }

  #fenceKeys(locks: readonly HeldLock[] | null, hasCallback: boolean): void {
    const { kind, connection } = this.#scope
    if (kind === 'app') for (const lock of locks ?? []) connection.keyFences.add(lock, hasCallback)
  }

  #ask(names: readonly string[], options: LockOptions, listener: LocksListener): LockRequest {
    const { defaults, connection } = this.#scope
    const { heartbeat, lease } = defaults.timing()
    const command = commandOf(names, options, { heartbeat, lease: this.#isDrafted ? lease : usualLease(this.#scope) })
    if (this.#isDrafted) connection.calls.drafted.add(command)
    const { whenNoQuorum = defaults.whenNoQuorum } = options
    return new LockRequest(this.#scope, command, { ...options, whenNoQuorum }, listener)
  }
}

// WebIDL counts the required arguments, name and callback. The rest parameter is needed to tell a
// missing argument from an undefined one.
Object.defineProperty(RoomLocks.prototype.request, 'length', { value: 2, configurable: true })

async function call<T>(
  callback: (locks: readonly HeldLock[] | null) => T | PromiseLike<T>,
  locks: readonly HeldLock[] | null,
): Promise<T> {
  return callback(locks)
}
