/** `Replica`, the implementation of `Replicated`: it joins the room's history with this page's pending actions. */
import { whenAborted } from '../client/aborted.js'
import { checkMembers, checkSignal } from '../client/arguments.js'
import { endWithBlock } from '../client/disposal.js'
import { type ComityError, LimitExceededError, OutcomeUnknownError, RoomLeftError } from '../client/errors.js'
import { disposable, LoadableValue, report, type Unsubscribe } from '../client/observable.js'
import type { Room } from '../client/room.js'
import type { Unmerged } from '../client/unmerged.js'
import type { Clock } from '../shared/instant.js'
import { decodeValue, encodeValue, type Value } from '../shared/value.js'
import { Authors } from './authors.js'
import { GameClock } from './clock.js'
import { freeze } from './data.js'
import { type Batch, batchKey, headKey, readHead } from './format.js'
import { type Applied, emptyHead } from './history.js'
import { Mirror } from './mirror.js'
import { Outbox, type Pending } from './outbox.js'
import type { ConfirmedAction, Replicated } from './replicated.js'
import type { Point, Result, Step } from './rules.js'

/** Largest action, bytes as encoded: it fits into a batch with its count and time. */
const actionBytesMax = 56 * 1024
/** The most that its count and time add to an action, bytes. */
const stampBytes = 19
/** Most pending actions. Each action of another page makes this page predict all of them again. */
const pendingMax = 10_000
/** A checkpoint is due at so many batches or bytes: few enough for a newcomer to apply at once. */
const due = { batches: 64, bytes: 256 * 1024 }
/** From then on the author of each such batch writes one, so that pages seldom send the same checkpoint together. */
const tryEvery = 16
/** At so many batches or bytes pages wait for a checkpoint, so that they cannot fill the store: an eighth of it. */
const full = { batches: 512, bytes: 2 * 1024 * 1024 }

export type ReducerRoom = Pick<Room, 'store' | 'user' | 'metrics' | 'addEventListener' | 'removeEventListener'>

export interface Setup<S, A> {
  readonly room: ReducerRoom
  /** The clock of the room's page, which is virtual in `comity/testing`. */
  readonly clock: Clock
  readonly prefix: string
  readonly initial: Point<S>
  readonly step: Step<S, A>
  readonly onError: (error: ComityError) => void
  readonly onClosed: () => void
}

export class Replica<S, A> extends LoadableValue<S> implements Replicated<S, A> {
  readonly #setup: Setup<S, A>
  readonly #author = newAuthor()
  readonly #mirror: Mirror<S, A>
  readonly #outbox: Outbox<S, A>
  readonly #clock: GameClock
  readonly #stop = new AbortController()
  readonly #listeners = new Set<(confirmed: ConfirmedAction<S, A>) => void>()
  /** The confirmed point that the pending actions were predicted from. Null until the reducer has loaded. */
  #basis: Point<S> | null = null
  #shownPending = 0
  #dispatched = 0
  #batches = 0
  /** The highest position in a key of this page. A merge can lower that of the history. */
  #position = 0
  #isFlushDue = false
  #isCheckpointing = false

  constructor(setup: Setup<S, A>) {
    super(setup.initial.state)
    const { room, clock, prefix, step, initial, onError } = setup
    this.#setup = setup
    this.#mirror = new Mirror(prefix, step, initial, (error) => queueMicrotask(() => onError(error)))
    this.#clock = new GameClock(clock, room, () => ({
      time: this.#mirror.history.last.point.time,
      shift: this.#mirror.history.last.shift,
    }))
    this.#outbox = new Outbox({
      author: this.#author,
      position: () => this.#writablePosition(),
      write: (actions) => this.#write(actions),
      readAuthors: async () => new Authors(readHead((await room.store.get(prefix + headKey))?.value) ?? emptyHead),
      dropped: () => this.#predictAll(),
    })
    this.dispatch = this.dispatch.bind(this)
    endWithBlock(this, 'dispose', () => this.close())
    void this.#follow()
  }

  declare [Symbol.dispose]: () => void

  get confirmed(): S {
    return (this.#basis ?? this.#setup.initial).state
  }

  get pending(): number {
    return this.#outbox.pending.length
  }

  dispatch(given: A): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#stop.signal.throwIfAborted()
      if (this.#mirror.unreadable) throw this.#mirror.unreadable
      if (this.pending >= pendingMax)
        throw new LimitExceededError(`this page has ${pendingMax} pending actions`, 'pendingActions', pendingMax)
      const { action, bytes } = copyAction(given)
      const unsent = { time: null, after: null, sentAt: null, isInDoubt: false }
      const one: Pending<S, A> = { action, bytes, count: this.#dispatched, ...unsent, resolve, reject }
      const before = this.#outbox.pending.at(-1)?.after ?? this.#basis
      const refusal = before && this.#predict(before, one).refusal
      if (refusal) throw refusal
      this.#dispatched += 1
      this.#outbox.pending.push(one)
      this.#flushSoon()
      this.#show()
    })
  }

  now(): number {
    return this.#clock.now()
  }

  onAction(listener: (confirmed: ConfirmedAction<S, A>) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    if (typeof listener !== 'function') throw new TypeError('listener: expected a function')
    const signal = checkSignal(checkMembers(options, 'options')['signal'], 'options.signal')
    // A new function for each call, so that one listener can be added twice.
    const own = (confirmed: ConfirmedAction<S, A>): void => listener(confirmed)
    if (!signal?.aborted) this.#listeners.add(own)
    const stop = signal && whenAborted(signal, () => this.#listeners.delete(own))
    return disposable(() => {
      this.#listeners.delete(own)
      stop?.()
    })
  }

  unmergedStates(writes: readonly Unmerged[]): S[] {
    return this.#mirror.statesIn(writes)
  }

  close(): void {
    this.#end(new RoomLeftError('this reducer is closed: call replicate() again to use it'))
  }

  async #follow(): Promise<void> {
    const { room, prefix } = this.#setup
    const readClock = (): void => void this.#clock.read()
    room.addEventListener('statuschange', readClock)
    try {
      for await (const change of room.store.watch(prefix, { from: 0, signal: this.#stop.signal })) {
        this.#mirror.take(change)
        if (!change.last) continue
        const applied = this.#mirror.commit()
        if (!this.#basis) await this.#clock.read()
        else if (change.resync) readClock()
        this.#confirm(applied, change.resync === true)
      }
      this.#end(new RoomLeftError())
    } catch (error) {
      this.#end(error)
    }
    room.removeEventListener('statuschange', readClock)
  }

  #confirm(applied: readonly Applied<S, A>[], isResync: boolean): void {
    const { history, unreadable } = this.#mirror
    const before = this.#basis
    const { point } = history.last
    const expected = this.#outbox.settle(applied, history.authors)?.after ?? before
    if (isResync) this.#outbox.repeat()
    const isSame = (other: Point<S> | null): boolean => other?.hash === point.hash && other.time === point.time
    // A checkpoint makes this page compute some states again, and the app should not see those as new.
    this.#basis = before && applied.length === 0 && isSame(before) ? before : point
    if (unreadable) this.#outbox.rejectUnsent(unreadable)
    if (isSame(expected)) this.#show()
    else this.#predictAll()
    for (const { action, user, point, refusal } of before ? applied : []) {
      if (!refusal) this.#tell({ action, user, time: point.time, state: point.state })
    }
    if (applied.length > 0 && this.#isOwnCheckpointDue()) void this.#checkpoint()
    this.#outbox.send()
  }

  #predict(before: Point<S>, one: Pending<S, A>): Result<S> {
    one.time ??= this.now()
    const { action, time, count } = one
    const result = this.#setup.step(before, { action, time, count, user: this.#setup.room.user, author: this.#author })
    one.after = result.point
    return result
  }

  #predictAll(): void {
    let point = this.#basis
    if (!point) return
    for (const one of this.#outbox.pending) point = this.#predict(point, one).point
    this.#show()
  }

  #show(): void {
    if (!this.#basis) return
    // Without a value `set` calls the subscribers even if the state is the same object.
    if (this.#shownPending !== this.pending && !this.#stop.signal.aborted) this.hasValue = false
    this.#shownPending = this.pending
    this.set((this.#outbox.pending.at(-1)?.after ?? this.#basis).state)
  }

  #tell(confirmed: ConfirmedAction<S, A>): void {
    for (const listener of [...this.#listeners]) {
      try {
        if (this.#listeners.has(listener)) listener(confirmed)
      } catch (error) {
        report(error)
      }
    }
  }

  /** The dispatches of one task share one write. */
  #flushSoon(): void {
    if (this.#isFlushDue) return
    this.#isFlushDue = true
    queueMicrotask(() => {
      this.#isFlushDue = false
      this.#outbox.send()
    })
  }

  #writablePosition(): number | null {
    const { entries, bytes, last } = this.#mirror.history
    if (!this.#basis) return null
    if (entries.length < full.batches && bytes < full.bytes) return last.position
    void this.#checkpoint()
    return null
  }

  #write(pending: readonly Pending<S, A>[]): Promise<unknown> {
    const { room, prefix } = this.#setup
    const { position, chain, point } = this.#mirror.history.last
    this.#position = Math.max(this.#position, position)
    const batch: Batch = {
      author: this.#author,
      user: room.user,
      shift: this.#clock.shift,
      saw: [chain, point.hash],
      actions: pending.map(({ count, time, action }) => [count, time ?? 0, action]),
    }
    const key = prefix + batchKey(this.#position, this.#author, this.#batches++)
    return room.store.set(key, batch as Value, { whenNoQuorum: 'wait' })
  }

  /** Only a page that acts writes checkpoints. So a spectator with other rules does not change the game. */
  #isOwnCheckpointDue(): boolean {
    const { history, isDisputed } = this.#mirror
    const { entries, bytes } = history
    if (entries.at(-1)?.batch.author !== this.#author) return false
    return isDisputed || bytes >= due.bytes || (entries.length >= due.batches && entries.length % tryEvery === 0)
  }

  async #checkpoint(): Promise<void> {
    if (this.#isCheckpointing || this.#mirror.unreadable) return
    this.#isCheckpointing = true
    const { history } = this.#mirror
    let isAgain = false
    try {
      await this.#setup.room.store.transact(this.#mirror.checkpoint(), { whenNoQuorum: 'wait' })
    } catch (error) {
      isAgain = error instanceof OutcomeUnknownError
      // The batches stay, so nothing is lost. Actions fail only once they cannot go on without a checkpoint.
      if (!isAgain && this.#writablePosition() === null) this.#outbox.rejectUnsent(error)
    }
    this.#isCheckpointing = false
    // Otherwise the watch has yet to bring this checkpoint, or the one that came first.
    if (isAgain || history !== this.#mirror.history) this.#outbox.send()
  }

  #end(error: unknown): void {
    if (this.#stop.signal.aborted) return
    this.#stop.abort(error)
    this.#outbox.end(error)
    this.#listeners.clear()
    this.#show()
    this.end(error)
    this.#setup.onClosed()
  }
}

/** The action as the other pages get it. The caller's object is neither kept nor frozen. */
function copyAction<A>(given: A): { readonly action: A; readonly bytes: number } {
  const encoded = encodeValue(given, 'action')
  if (encoded.length > actionBytesMax) {
    const message = `action: expected at most ${actionBytesMax} bytes, got ${encoded.length}`
    throw new LimitExceededError(message, 'actionBytes', actionBytesMax)
  }
  const action = decodeValue(encoded) as A
  // With the three levels that a batch puts around it.
  freeze(action, 'action', 3)
  return { action, bytes: encoded.length + stampBytes }
}

/** 12 letters or digits, which are 62 random bits. */
function newAuthor(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => (byte % 36).toString(36)).join('')
}
