import { whenAborted } from './aborted.js'
import { endWithBlock } from './disposal.js'
import { RoomLeftError } from './errors.js'
import { guard } from './guard.js'

/**
 * A subscription. It ends with `dispose()`, or at the end of the block that declared it with
 * `using`.
 */
export interface Subscription extends Disposable {
  dispose(): void
}

/**
 * What `subscribe` returns. Calling it, `unsubscribe()` and `dispose()` all end the subscription,
 * so it can be returned from an effect of React or Svelte.
 */
export interface Unsubscribe extends Subscription {
  (): void
  unsubscribe(): void
}

/** A value that can be read, subscribed to and iterated over. */
export interface Observable<T> {
  /** The present value. It is the same object until it changes. */
  readonly current: T
  /**
   * Calls the listener with the present value, in a microtask, and then with each new one. Each
   * call carries `current`: if a listener changes the value, later listeners skip the old one. Ends
   * with a call of the result, or with `signal`. It is bound to its object, so it can be passed on.
   *
   * If the listener throws, the page reports an uncaught error, and the subscription continues. `room.leave()` ends it.
   */
  subscribe(listener: (value: T) => void, options?: { signal?: AbortSignal }): Unsubscribe
  /**
   * Iterates over the present value and each new one. If values come faster than they are consumed,
   * only the latest is kept.
   */
  [Symbol.asyncIterator](): AsyncIterator<T>
}

/**
 * An observable whose first value comes from the worker. Until then `current` is a placeholder,
 * and subscribers and iterations wait.
 *
 * The result of an `observe()` stops updating 5 s after its last subscriber, unless `current` is read
 * without one. The next `observe()` then returns a new object. The old one loads again when it is
 * used, and its `isLoaded` is false meanwhile.
 *
 * An `observe()` loads when this peer has caught up with the room. Without a quorum it loads from this browser's copy,
 * or waits if there is none. Store keys that the copy has load even sooner, with their last known values. Views that
 * one render opens load together, unless one waits while its peer catches up.
 */
export interface Loadable<T> extends Observable<T> {
  /**
   * Resolves with the first value. Always the same promise. Rejects with `RoomLeftError`, or with
   * the room's error, if the room ends before.
   */
  readonly loaded: Promise<void>
  /** False while `current` is a placeholder. */
  readonly isLoaded: boolean
}

/**
 * How often in a row listeners may change the value that they are told of. A correction takes one
 * round; without a bound, two listeners that disagree would hang the page.
 */
const roundsMax = 1_000

/** During `together`, the functions that tell the subscribers of each changed value. */
let deferred: (() => void)[] | undefined

/** Runs `change`, and calls the subscribers of the values that it has set only afterwards. Calls must not nest. */
export function together(change: () => void): void {
  const due: (() => void)[] = []
  deferred = due
  try {
    change()
  } finally {
    deferred = undefined
    for (const tellDue of due) tellDue()
  }
}

/** An observable with a setter. */
export class ObservableValue<T> implements Observable<T> {
  #read: () => T
  #ended = false
  #isTelling = false
  readonly #listeners = new Set<() => void>()
  /** The listeners that have not had the present value. */
  readonly #due = new Set<() => void>()
  readonly #enders = new Set<() => void>()
  /** While false, subscribers and iterations wait for the next `set`. */
  protected hasValue = true

  constructor(initial: T) {
    this.#read = () => initial
    // React's `useSyncExternalStore` calls it without its object.
    this.subscribe = this.subscribe.bind(this)
  }

  /** Vue puts no proxy around an object with a tag. A proxy cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return 'Observable'
  }

  get current(): T {
    return this.#read()
  }

  /** A function that gives `current`. It is another one after each change, and asking for it computes no lazy value. */
  get reader(): () => T {
    return this.#read
  }

  /** True while there are subscriptions or iterations. */
  get isWatched(): boolean {
    return this.#listeners.size > 0
  }

  /** Sets the value and calls the listeners, unless they have this very value already. */
  set(value: T): void {
    this.setLazily(Object.is(value, this.#read()) ? this.#read : () => value)
  }

  /** As `set`, for a value that is costly to make. `read` is called for each use, and has to keep its result. */
  setLazily(read: () => T): void {
    if (this.#ended || (this.hasValue && read === this.#read)) return
    this.hasValue = true
    this.#read = read
    for (const listener of this.#listeners) this.#due.add(listener)
    if (deferred) deferred.push(() => this.#tellDue())
    else this.#tellDue()
  }

  /** Ends all subscriptions and iterations. */
  end(): void {
    this.#ended = true
    this.#listeners.clear()
    // A subscriber of another view may end this one before its turn.
    if (!this.#isTelling) this.#due.clear()
    for (const end of [...this.#enders]) end()
    this.#enders.clear()
  }

  subscribe(listener: (value: T) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    if (typeof listener !== 'function') throw new TypeError('listener: expected a function')
    return this.onChange(() => listener(this.#read()), options)
  }

  /** As `subscribe`, without the value. */
  onChange(listener: () => void, options: { signal?: AbortSignal } = {}): Unsubscribe {
    let isTold = false
    // A new function for each subscription, so that one listener can subscribe twice.
    const own = () => {
      isTold = true
      return listener()
    }
    let stop = () => {}
    const dispose = () => {
      this.#remove(own)
      stop()
    }
    if (!this.#ended && !options.signal?.aborted) {
      if (options.signal) stop = whenAborted(options.signal, dispose)
      this.#add(own)
      queueMicrotask(() => {
        if (isTold || !this.hasValue || !this.#listeners.has(own)) return
        this.#due.add(own)
        this.#tellDue()
      })
    }
    return disposable(dispose)
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, void> {
    let fresh = this.hasValue
    let wake: () => void = () => {}
    const listener = () => {
      fresh = true
      wake()
    }
    const end = () => wake()
    this.#add(listener)
    this.#enders.add(end)
    try {
      while (true) {
        if (fresh) {
          fresh = false
          yield this.#read()
        } else if (this.#ended) return
        else
          await new Promise<void>((resolve) => {
            wake = resolve
          })
      }
    } finally {
      this.#remove(listener)
      this.#enders.delete(end)
    }
  }

  /** Called after a subscription or an iteration has begun or ended. */
  protected subscribersChanged(): void {}

  #add(listener: () => void): void {
    this.#listeners.add(listener)
    this.subscribersChanged()
  }

  #remove(listener: () => void): void {
    this.#due.delete(listener)
    if (this.#listeners.delete(listener)) this.subscribersChanged()
  }

  /** Calls never nest, so a listener that sets the value ends before it hears of the new one. */
  #tellDue(): void {
    if (this.#isTelling) return
    this.#isTelling = true
    for (let round = 0; this.#due.size > 0 && round < roundsMax; round++) {
      for (const listener of [...this.#due]) if (this.#due.delete(listener)) tell(listener, null)
    }
    this.#isTelling = false
    if (this.#due.size > 0) report(new RangeError(`subscribers changed their own value ${roundsMax} times in a row`))
  }
}

/** An observable that is loaded by its first `set`. */
export class LoadableValue<T> extends ObservableValue<T> implements Loadable<T> {
  #resolve!: () => void
  #reject!: (error: unknown) => void
  readonly loaded: Promise<void> = new Promise((resolve, reject) => {
    this.#resolve = resolve
    this.#reject = reject
  })

  constructor(placeholder: T) {
    super(placeholder)
    this.hasValue = false
    // Most pages only subscribe, and never look at this promise.
    this.loaded.catch(() => {})
  }

  get isLoaded(): boolean {
    return this.hasValue
  }

  override setLazily(read: () => T): void {
    this.#resolve()
    super.setLazily(read)
  }

  /** If there was no value yet, `loaded` rejects with `error`. */
  override end(error: unknown = new RoomLeftError()): void {
    this.#reject(error)
    super.end()
  }
}

/** An error in a listener is reported as an uncaught one, and the other listeners are called. */
export function tell<T>(listener: (value: T) => void, value: T): void {
  try {
    const returned = listener(value)
    guard?.result(returned)
  } catch (error) {
    report(error)
  }
}

/** Reports an uncaught error of the page, by `reportError` if the browser has it. A keeper logs it. */
export function report(error: unknown): void {
  if (guard) guard.report(error)
  else if (typeof reportError === 'function') reportError(error)
  else
    queueMicrotask(() => {
      throw error
    })
}

/** Makes the result of a `subscribe`. */
export function disposable(dispose: () => void): Unsubscribe {
  const end = Object.assign(() => dispose(), { dispose, unsubscribe: dispose })
  endWithBlock(end, 'dispose', dispose)
  return end as Unsubscribe
}
