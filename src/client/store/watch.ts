/** The iterator behind `store.watch()`. It continues when the host of the page is replaced. */
import type { ChangeRecord, ChangesRecord, WatchPosition } from '../../contract/messages.js'
import { decodeValue, type Value } from '../../shared/value.js'
import { whenAborted } from '../aborted.js'
import { typeOf } from '../arguments.js'
import { type ComityError, RoomLeftError } from '../errors.js'
import type { RoomConnection } from '../page/connection/connection.js'
import { checkRevision } from './arguments.js'
import type { Revised } from './store.js'

export type { WatchPosition } from '../../contract/messages.js'

interface Told {
  /**
   * Where the change is in the log. Pass it to `watch` as `from` to continue after this change. It
   * is plain data and can be stored.
   */
  readonly position: WatchPosition
  /**
   * True for the last change of a transaction or of a resync. After a change that is `last`, its
   * `revision` can be passed as `from` too, except in a resync.
   */
  readonly last: boolean
  /** Set for the changes of a resync, which describe the present state after a gap. */
  readonly resync?: true
}

export interface SetChange<T = Value> extends Told {
  readonly type: 'set'
  readonly key: string
  readonly value: T
  readonly revision: number
  /** True if the key is deleted when the session of its writer ends. */
  readonly ephemeral: boolean
  /**
   * The value before the change. Undefined if the key did not exist, and in a resync if it is not
   * known.
   */
  readonly previous: Revised<T> | undefined
}

export interface DeleteChange<T = Value> extends Told {
  readonly type: 'delete'
  readonly key: string
  readonly value: undefined
  /** The revision of the deletion; in a resync, that of the whole resync. */
  readonly revision: number
  readonly previous: Revised<T> | undefined
}

/**
 * Says that changes are missing, so discard what you know of the keys. The following changes up to
 * the one marked `last` have `resync` set and describe the present state: first the deleted keys
 * that are known, then every key with its value. If this change itself is `last`, there are none.
 */
export interface ResyncChange extends Told {
  readonly type: 'resync'
  readonly key: undefined
  readonly value: undefined
  readonly revision: number
  readonly previous: undefined
  readonly resync: true
}

export type Change<T = Value> = SetChange<T> | DeleteChange<T> | ResyncChange

export interface WatchOptions {
  /**
   * Where to continue: the `position` of a change, or a revision that was seen completely, such as
   * that of `entries()` or `set()`, or of a change marked `last` outside a resync. With 0, begins
   * with the whole present state. Default: begins with the changes after this call, by this peer's
   * copy. While a page that returns is still joining, 0 gives the state of its mailbox's copy, and
   * a second resync follows when the room is ready. Once views show that copy, so does the default.
   *
   * During a resync, store `position` and not `revision`: each key there has the revision of its last write, and a
   * watch from that would repeat changes. After a merge, a watch detects a position beyond the new history, but not one
   * within it.
   */
  from?: number | WatchPosition
  /** When it aborts, the iterator throws its reason. */
  signal?: AbortSignal
}

export interface CheckedWatch {
  readonly prefix: string
  readonly from: WatchPosition | null
  readonly signal: AbortSignal | null
}

/** Makes a change from its record. Values are decoded only when the consumer takes them. */
type Waiting<T> = () => Change<T>

interface Consumer<T> {
  readonly resolve: (result: IteratorResult<Change<T>, undefined>) => void
  readonly reject: (reason: unknown) => void
}

export class StoreWatch<T> implements AsyncIterableIterator<Change<T>, undefined, undefined> {
  readonly #watch: { stop(): void; taken(): void }
  readonly #stops: (() => void)[] = []
  /**
   * Changes that the consumer has not taken: at most those of one message, or of two after a change
   * of the host.
   */
  #waiting: Waiting<T>[] = []
  readonly #consumers: Consumer<T>[] = []
  /** The position after the last change in `#waiting`. */
  #position: WatchPosition | null
  #isOver = false
  /** Thrown once, after the waiting changes. */
  #failure: { readonly reason: unknown } | null = null

  /** `ended` is called once, in a later microtask. */
  constructor(connection: RoomConnection, { prefix, from, signal }: CheckedWatch, ended: () => void) {
    this.#position = from
    this.#watch = connection.watches.open(
      () => ({ type: 'changes', prefix, from: this.#position }),
      (told) => {
        if (told.type === 'changes') this.#told(told)
      },
    )
    const unlisten = connection.listen({
      // Revisions of the old history mean nothing in the new one, so begin with its whole state.
      reset: (_reset, successor) => {
        if (successor) this.#position = { revision: 0, place: 0 }
      },
      ended: (error) => this.#ended(error),
    })
    const abort = () => this.#fail(signal?.reason, true)
    this.#stops.push(this.#watch.stop, unlisten, ...(signal ? [whenAborted(signal, abort)] : []))
    this.#stops.push(() => queueMicrotask(ended))
    if (signal?.aborted) abort()
    else if (connection.ended) this.#ended(connection.ended)
  }

  get [Symbol.toStringTag](): string {
    return 'StoreWatch'
  }

  [Symbol.asyncIterator](): this {
    return this
  }

  next(): Promise<IteratorResult<Change<T>, undefined>> {
    return new Promise((resolve, reject) => {
      this.#consumers.push({ resolve, reject })
      this.#serve()
    })
  }

  /** Ends the iterator, as `break` does. */
  async return(): Promise<IteratorResult<Change<T>, undefined>> {
    this.end()
    return { done: true, value: undefined }
  }

  /** The page leaves the room. Waiting changes are dropped. */
  end(): void {
    this.#waiting = []
    this.#stop()
    this.#serve()
  }

  #ended(error: ComityError): void {
    if (error instanceof RoomLeftError) this.#stop()
    else this.#fail(error, false)
    this.#serve()
  }

  #fail(reason: unknown, isAtOnce: boolean): void {
    if (this.#isOver) return
    this.#failure = { reason }
    if (isAtOnce) this.#waiting = []
    this.#stop()
    this.#serve()
  }

  #stop(): void {
    if (this.#isOver) return
    this.#isOver = true
    for (const stop of this.#stops) stop()
  }

  #told({ changes, resync, until }: ChangesRecord): void {
    if (this.#isOver) return
    this.#position = until
    if (resync) this.#waiting.push(() => resyncOf(until, changes.length === 0))
    for (const change of changes) this.#waiting.push(() => changeOf<T>(change, resync))
    if (this.#waiting.length === 0) this.#watch.taken()
    this.#serve()
  }

  #serve(): void {
    while (this.#consumers.length > 0) {
      const next = this.#waiting.shift()
      if (!next && !this.#isOver) return
      const consumer = this.#consumers.shift()
      if (!next) {
        this.#finish(consumer)
        continue
      }
      // Fetches the next message while the consumer works on this change.
      if (this.#waiting.length === 0 && !this.#isOver) this.#watch.taken()
      try {
        consumer?.resolve({ done: false, value: next() })
      } catch (error) {
        consumer?.reject(error)
      }
    }
  }

  #finish(consumer: Consumer<T> | undefined): void {
    const failure = this.#failure
    this.#failure = null
    if (failure) consumer?.reject(failure.reason)
    else consumer?.resolve({ done: true, value: undefined })
  }
}

function resyncOf(until: WatchPosition, last: boolean): ResyncChange {
  const position = last ? until : { revision: 0, place: 0 }
  const nothing = { key: undefined, value: undefined, previous: undefined }
  return { type: 'resync', ...nothing, revision: until.revision, position, last, resync: true }
}

function changeOf<T>(record: ChangeRecord, resync: boolean): Change<T> {
  const { key, revision, now, previous, position, last } = record
  const told = {
    ...{ key, revision, position, last },
    previous: previous ? { value: decodeValue(previous.value) as T, revision: previous.revision } : undefined,
    ...(resync && { resync: true as const }),
  }
  if (!now) return { type: 'delete', value: undefined, ...told }
  return { type: 'set', value: decodeValue(now.value) as T, ephemeral: now.ephemeral, ...told }
}

export function checkFrom(from: unknown): WatchPosition | null {
  if (from === undefined) return null
  if (typeof from === 'number') return { revision: checkRevision(from, 'options.from'), place: 0 }
  if (typeof from !== 'object' || from === null) {
    throw new TypeError(`options.from: expected a revision or a position, got ${typeOf(from)}`)
  }
  const { revision, place } = from as { readonly revision?: unknown; readonly place?: unknown }
  return {
    revision: checkRevision(revision, 'options.from.revision'),
    place: checkRevision(place, 'options.from.place'),
  }
}
