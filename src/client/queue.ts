/// <reference lib="esnext.disposable" preserve="true" />

import type { AnswerTo } from '../machine/answers.js'
import { queueWaitsMax, retryDelay, triesMax } from '../machine/queue/limits.js'
import type { RetryTerms } from '../machine/queue/state.js'
import type { QueueRecord } from '../machine/queue/view.js'
import { durationMax } from '../machine/settings.js'
import { isTaskOf, taskPrefixOf } from '../shared/task-keys.js'
import { decodeValue, type Storable, type Value } from '../shared/value.js'
import { unlessAborted } from './aborted.js'
import { checkDuration, checkInteger, checkMembers } from './arguments.js'
import { ComityError, OutcomeUnknownError, StaleFenceError, StorageError, TaskLostError } from './errors.js'
import { Hold, type HoldEvents, type HoldSource, type HoldState, holdOf, usualLease } from './holds/hold.js'
import { checkFunction, checkOnError, repeat, whileInRoom } from './holds/loop.js'
import { observePart } from './holds/observe.js'
import type { Loss } from './holds/request.js'
import { checkNoOptions, optionsOf, waitOptions } from './ignored-options.js'
import type { Liveness } from './liveness.js'
import type { Loadable } from './observable.js'
import { takeOwn } from './own-task.js'
import type { Scope } from './scope.js'
import { checkKey } from './store/arguments.js'
import { checkPrefix, randomId } from './store/new-keys.js'
import { RoomStore, type SetOptions } from './store/store.js'
import { boundWait, type WaitBounds, type WhenNoQuorum } from './wait.js'

export interface TakeOptions {
  /**
   * How long this page keeps the task while it is silent or blocked, ms. From three heartbeats to a
   * day. It does not limit the work of a page that runs. Default: as for a lock.
   */
  lease?: number
  /**
   * The task is dead-lettered when so many tries have failed or crashed: 1 to `Infinity`. A page that
   * leaves, closes, reloads or navigates uses no try. Default: 5.
   */
  tries?: number
  /**
   * How long the task waits after its first failed try, ms, from 0 to a day. Doubles with each
   * further try, up to 5 minutes. Default: 1,000.
   */
  delay?: number
  /** Withdraws the request while it waits. */
  signal?: AbortSignal
  /** What the call does while the room has no quorum. Default: the option given to `join`. */
  whenNoQuorum?: 'wait' | 'reject'
}

export interface WorkOptions<T = Value> extends Pick<TakeOptions, 'lease' | 'tries' | 'delay'> {
  /** How many tasks this page works on at once, 1 to 1,024. Default: 1. */
  concurrency?: number
  /** Stops taking tasks. The handlers that run are left to finish. */
  signal?: AbortSignal
  /** Gets what the handler throws before `task.signal` aborts. Default: reports an uncaught error. */
  onError?: (error: unknown, task: Task<T>) => void
}

/**
 * A task that this page works on. No other page of its history gets it until it is released or lost.
 *
 * A lost task's `signal` has a `TaskLostError` with the `reason`:
 * - `left`: the page has left, closed, or entered the back/forward cache. That uses no try.
 * - `expired`: the page was silent for its lease. That uses a try.
 * - `revoked`: the key was deleted, or was written and so became a new task at the end of the queue.
 * - `reset`: two copies of the room have merged. The task goes on if the merged store has its key.
 *
 * A waiting `take()` survives all of these as long as its page lives.
 */
export interface Task<T = Value> extends HoldEvents, AsyncDisposable {
  /** The key of the task in the store. */
  readonly key: string
  readonly value: T
  /** The number of this try: 1, plus the tries that have failed or crashed. */
  readonly tries: number
  /** The same as `key`. With `token` it makes the task a fence. */
  readonly name: string
  /** The fencing token. A write with `fence: task` is refused once this page has lost the task. */
  readonly token: number
  /**
   * `held`, `unsure`, `lost` or `released`, as for a lock. Computed at each read. Each change is a
   * `statechange` event.
   */
  readonly state: HoldState
  /**
   * Aborts with a `TaskLostError` when the task is lost or the page leaves the room. Not after
   * `done()` or `release()`.
   */
  readonly signal: AbortSignal
  /**
   * The time at which `state` stops being `held` unless the lease is renewed, on the clock of
   * `performance.now()`.
   */
  readonly deadline: number
  /**
   * Deletes the task, and resolves when the room has agreed. `state` is `released` at once, and a
   * second call has the result of the first. Rejects with `StaleFenceError` if the task was lost or
   * released before, and otherwise as `store.delete` does. A task that was not deleted is free again.
   */
  done(): Promise<void>
  /**
   * Gives the task back as a failed try. It returns to its old place in the queue after its delay,
   * or after `after` ms, from 0 to a day. Does nothing if the task is done, released or lost.
   */
  release(options?: { after?: number }): Promise<void>
}

/** The state of a queue for a user interface, read from this peer's copy of the log. */
export interface QueueView extends Liveness {
  /** The number of tasks that will be handed out. */
  readonly waiting: number
  /** How many of the waiting tasks pause after a failed try. */
  readonly delayed: number
  /** The tasks that pages work on, sorted by key. */
  readonly taken: readonly {
    readonly key: string
    readonly peerId: string
    readonly user: string
    readonly tries: number
  }[]
  /** The keys of the dead-lettered tasks, sorted. */
  readonly resting: readonly string[]
}

/**
 * Hands out keys of the store as tasks, each to one page at a time. If `prefix` ends in a separator such as `/`, each key
 * that begins with it is a task. If it ends in a letter or a digit, only the keys that `push` has made are.
 */
export interface WorkQueue<T = Value> {
  readonly prefix: string
  /**
   * Adds a task of at most 64 KiB encoded, and resolves with its new key. Has the options and the
   * errors of `store.set`.
   */
  push(task: T & Storable<T>, options?: SetOptions): Promise<string>
  /**
   * Resolves with the oldest free task, and waits if there is none. Of the waiting pages the one
   * with the fewest tasks is served first. Call it three times to work on three tasks at once.
   *
   * Rejects with `LimitExceededError` if 1,024 calls wait in the room, `NoQuorumError`, `RoomLeftError` and the
   * reason of the signal.
   *
   * - The tasks of one transaction are handed out in the order of their keys.
   * - A page's tasks are counted over all queues. Among pages with equally many, the one that has
   *   waited longest is served first.
   * - A page confirms a task before this call resolves, so a task that never reached it uses no
   *   try.
   * - A failed task waits for a page on which it has not failed, if that page has a task of this
   *   queue or finished one in the last second. It keeps waiting as long as such a page takes a
   *   task every 10 s.
   * - The `tries` and `delay` of the page that took the task last apply.
   */
  take(options?: TakeOptions): Promise<Task<T>>
  /**
   * Calls `handler` for one task after the other. A task is done when the handler returns, and its
   * try has failed when the handler throws. Waits while the room has no quorum.
   *
   * Resolves when `signal` has aborted or the page has left the room, and all handlers have settled.
   * Rejects with the other errors of `take`, and with that of a room that has failed.
   */
  work(handler: (task: Task<T>) => unknown, options?: WorkOptions<T>): Promise<void>
  /**
   * Resolves once no task is waiting or taken, with the keys of the dead-lettered ones. Sees each
   * `push` that this page has called before. Rejects with `NoQuorumError`, `RoomLeftError` and the
   * reason of the signal.
   */
  drained(options?: Pick<TakeOptions, 'signal' | 'whenNoQuorum'>): Promise<Pick<QueueView, 'resting'>>
  /**
   * Gives new tries to the dead-lettered task with this key, or to all such tasks of the queue.
   * Resolves with their number.
   *
   * Writing a task's key has the same effect.
   */
  retry(key?: string): Promise<number>
  /** Shows the tasks, for a user interface. */
  observe(): Loadable<QueueView>
}

export class RoomQueue<T = Value> implements WorkQueue<T> {
  readonly prefix: string
  readonly #scope: Scope
  readonly #newId: () => string
  readonly #taskPrefix: string

  /** `newId` makes the unique end of a key. The simulator passes a seeded one. */
  constructor(scope: Scope, prefix: unknown, newId: () => string = randomId) {
    this.#scope = scope
    this.prefix = checkPrefix(prefix)
    this.#newId = newId
    scope.connection.queues.add(this.prefix)
    this.#taskPrefix = taskPrefixOf(this.prefix)
  }

  get [Symbol.toStringTag](): string {
    return 'WorkQueue'
  }

  async push(task: T, options?: SetOptions): Promise<string> {
    const key = this.#taskPrefix + this.#newId()
    await new RoomStore(this.#scope).set(key, task, options)
    return key
  }

  async take(options?: TakeOptions): Promise<HeldTask<T>> {
    const given = optionsOf(options, 'a queue', `lease, tries, delay, ${waitOptions}`)
    const [{ heartbeat }, usual] = [this.#scope.defaults.timing(), usualLease(this.#scope)]
    const lease = Math.floor(checkDuration(given['lease'], 'options.lease', 3 * heartbeat, durationMax) ?? usual)
    const bounds = this.#scope.boundsOf(given)
    const { tries = triesMax } = given
    const terms = {
      // The log has no infinite numbers.
      tries: tries === Infinity ? Number.MAX_SAFE_INTEGER : checkInteger(tries, 'options.tries', 1),
      delay: Math.ceil(checkDuration(given['delay'], 'options.delay', 0, durationMax) ?? retryDelay),
    }
    const ask = (prefix: string, bounds: WaitBounds, queued?: () => void): Promise<HeldTask<T>> =>
      holdOf(
        this.#scope,
        { command: { type: 'queue.take', prefix, lease }, bounds },
        (taken, source) => new HeldTask<T>(source, taken, lease),
        undefined,
        queued,
      )
    const own = this.#taskPrefix
    for (;;) {
      const task = await (own === this.prefix ? ask(own, bounds) : takeOwn(this.#scope, this.prefix, bounds, ask))
      try {
        await task.start({ prefix: task.key.startsWith(own) ? own : task.key, ...terms }, bounds, lease)
      } catch (error) {
        task.giveBack()
        if (error instanceof ComityError && error.code === 'lock-lost') continue
        // L3: a new host may follow a lost write. If none does, the next request rejects.
        if (error instanceof StorageError && error.reason === 'failed') continue
        throw error
      }
      if (!task.signal.aborted) return task
    }
  }

  async work(handler: (task: Task<T>) => unknown, options?: WorkOptions<T>): Promise<void> {
    checkFunction(handler, 'handler')
    const { concurrency = 1, onError: _, ...given } = checkMembers(options, 'options')
    const count = checkInteger(concurrency, 'options.concurrency', 1, queueWaitsMax)
    const onError = checkOnError(options?.onError)
    await repeat(this.#scope, this.#scope.boundsOf(given).signal, count, async (signal) => {
      const task = await this.take({ ...given, signal, whenNoQuorum: 'wait' })
      try {
        await handler(task)
      } catch (error) {
        if (!task.signal.aborted) onError(error, task)
        return task.release()
      }
      if (task.state === 'lost' || task.state === 'released') return
      await task.finish('wait').catch((error) => {
        // The task was lost meanwhile. If it is still in the store, it is handed out again.
        if (!(error instanceof StaleFenceError || error instanceof OutcomeUnknownError)) throw error
      })
    })
  }

  async drained(options?: Pick<TakeOptions, 'signal' | 'whenNoQuorum'>): Promise<Pick<QueueView, 'resting'>> {
    const scope = this.#scope
    const bounds = scope.boundsOf(optionsOf(options, 'queue.drained()', waitOptions))
    const isDrained = ({ waiting, taken }: QueueView) => waiting + taken.length === 0
    return whileInRoom(scope, bounds.signal, (stop) => {
      const fail = (error: unknown) => stop.abort(error)
      const ends = [boundWait(scope.connection, bounds, fail)]
      const drained = new Promise<Pick<QueueView, 'resting'>>((resolve) => {
        // This peer's copy may lack the latest tasks, so a quorum confirms what it shows.
        const confirm = async () => {
          const view = await scope.view<QueueRecord>('queue', this.prefix, 'linearizable', 'wait')
          if (isDrained(view)) resolve({ resting: view.resting })
        }
        const end = scope.connection.watch({ type: 'part', primitive: 'queue', name: this.prefix }, (told) => {
          if (told.type === 'part' && isDrained(told.view as QueueRecord)) confirm().catch(fail)
        })
        ends.push(end)
      })
      return unlessAborted(drained, stop.signal).finally(() => {
        for (const end of ends) end()
      })
    })
  }

  async retry(key?: string, options?: unknown): Promise<number> {
    checkNoOptions(options, 'queue.retry()')
    const chosen = key === undefined ? null : checkKey(key)
    const { prefix } = this
    const own = this.#taskPrefix
    const retry = async (scope: Scope, key: string | null): Promise<number> =>
      (await scope.write({ type: 'queue.retry', prefix: key && isTaskOf(prefix)(key) ? prefix : own, key })).count
    if (chosen !== null || own === prefix) return retry(this.#scope, chosen)
    const { writing } = this.#scope
    return this.#scope.writeInSteps(async () => {
      const count = await retry(writing, null)
      const { resting } = await writing.view<QueueRecord>('queue', prefix, 'local', 'wait')
      const counts = await Promise.all(resting.flatMap((key) => (key.startsWith(own) ? [] : retry(writing, key))))
      return counts.reduce((sum, one) => sum + one, count)
    })
  }

  observe(): Loadable<QueueView> {
    const show = (record: QueueRecord | null): QueueRecord => {
      const { waiting = 0, delayed = 0, taken = [], resting = [] } = record ?? {}
      return { waiting, delayed, taken, resting }
    }
    return observePart(this.#scope, 'queue', this.prefix, show)
  }
}

class HeldTask<T> extends Hold<TaskLostError> implements Task<T> {
  readonly key: string
  readonly value: T
  readonly tries: number
  readonly #handle: number
  #deleted: Promise<boolean> | null = null

  constructor(source: HoldSource, { key, value, tries, token }: AnswerTo<'queue.take'>, lease: number) {
    super(source, { name: key, lease, token })
    this.#handle = source.handle
    this.key = key
    this.value = decodeValue(value) as T
    this.tries = tries
  }

  /** The work must wait for this: a task that crashes its page at once would never be counted. */
  start(terms: RetryTerms, bounds: WaitBounds, lease: number): Promise<unknown> {
    return this.ask({ command: { type: 'queue.start', ...terms }, bounds, lease })
  }

  /** Frees the task without counting the try. */
  giveBack(): void {
    super.release().catch(() => {})
  }

  override async release(options?: { after?: number }): Promise<void> {
    const after = checkDuration(optionsOf(options, 'task.release()', 'after')['after'], 'options.after', 0, durationMax)
    const command = { type: 'queue.fail', after: after === undefined ? null : Math.ceil(after) } as const
    // Refused if the task has ended, and below machine version 4, where the release counts the try.
    // The page needs no answer, so the command has a handle that no request has.
    const notice = { type: 'about', handle: -this.#handle, of: this.#handle, command } as const
    if (this.state === 'held' || this.state === 'unsure')
      this.scope.connection.calls.release(this.scope, { names: [this.key] }, () => this.scope.connection.notify(notice))
    await super.release()
  }

  done(): Promise<void> {
    return this.finish(this.scope.defaults.whenNoQuorum)
  }

  async finish(whenNoQuorum: WhenNoQuorum): Promise<void> {
    const { scope, key } = this
    const remove = (): Promise<boolean> => new RoomStore(scope.writing).delete(key, { fence: this, whenNoQuorum })
    this.#deleted ??= scope.writeInSteps(
      () => new Promise((resolve) => scope.connection.calls.release(scope, { names: [key] }, () => resolve(remove()))),
    )
    // The room takes a deleted task from its holder, which must not abort `signal` here. The release
    // follows the deletion in the log, so it frees the task only if the deletion has failed.
    this.giveBack()
    await this.#deleted
  }

  protected errorOfLoss(reason: Loss): TaskLostError {
    return new TaskLostError(this.key, reason === 'stolen' ? 'expired' : reason)
  }
}
