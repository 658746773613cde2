import type { Timer } from '../shared/instant.js'
import { RoomLeftError } from './errors.js'
import { LoadableValue } from './observable.js'
import type { Scope } from './scope.js'

/**
 * How long a watch outlasts its last subscriber, ms. A component that mounts again within this
 * time has its value at once.
 */
const watchLinger = 5_000

/** Begins to call `set` of the value, and returns a function that ends this. */
export type Feed<T> = (value: LoadableValue<T>) => () => void

/**
 * What `observe()` returns: a value that a watch in the worker feeds. The watch ends some time
 * after the last subscriber. A read without a subscriber keeps it, or begins it again.
 */
export class Observation<T> extends LoadableValue<T> {
  readonly #initial: T
  readonly #scope: Scope
  readonly #feed: Feed<T>
  #stops: (() => void)[] | null = null
  #timer: Timer | undefined
  #isAwaited = false

  constructor(scope: Scope, initial: T, feed: Feed<T>) {
    super(initial)
    this.#initial = initial
    this.#scope = scope
    this.#feed = feed
    const { loaded } = this
    // The getter replaces an own property, so a spread of the view has it.
    Object.defineProperty(this, 'loaded', {
      get: () => {
        this.#isAwaited = true
        return loaded
      },
    })
    this.#keep()
  }

  /**
   * What React shows while a watch loads. An old value would not fit the views beside it. But `loaded` stays resolved,
   * so an app that relies on it would take the initial value for the room's.
   */
  get placeholder(): T {
    return this.#isAwaited ? super.current : this.#initial
  }

  override get current(): T {
    this.#keep()
    return super.current
  }

  override get isLoaded(): boolean {
    this.#keep()
    return super.isLoaded
  }

  protected override subscribersChanged(): void {
    this.#keep()
    if (this.isWatched || !this.#stops) return
    this.#timer = this.#scope.connection.clock.after(watchLinger, () => {
      this.#stop()
      this.hasValue = false
    })
  }

  #keep(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    if (this.#stops) return
    const scope = this.#scope
    const end = (error: unknown = new RoomLeftError()) => {
      this.#stop()
      this.end(error)
    }
    try {
      scope.check()
    } catch (error) {
      end(error)
      return
    }
    this.#stops = [scope.whenLeft(end), scope.connection.listen({ ended: end })]
    this.#stops.push(this.#feed(this))
  }

  #stop(): void {
    this.#timer?.cancel()
    for (const stop of this.#stops ?? []) stop()
    this.#stops = null
  }
}
