import { type Observable, ObservableValue, type Unsubscribe } from '../observable.js'
import type { Scope } from '../scope.js'

/**
 * An observable value that is computed by `read`. `watch` must call its argument after each change,
 * and return a function that ends this. It is called only while there are subscribers, so a user
 * interface can make a new object at each render without cost.
 */
export class WatchedValue<T> implements Observable<T> {
  readonly #scope: Scope
  readonly #read: () => T
  readonly #watch: (changed: () => void) => () => void
  readonly #value: ObservableValue<T>
  #isWatching = false

  constructor(scope: Scope, read: () => T, watch: (changed: () => void) => () => void) {
    this.#scope = scope
    this.#read = read
    this.#watch = watch
    this.#value = new ObservableValue(read())
  }

  get current(): T {
    return this.#read()
  }

  subscribe(listener: (value: T) => void, options?: { signal?: AbortSignal }): Unsubscribe {
    this.#begin()
    return this.#value.subscribe(listener, options)
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<T, void, void> {
    this.#begin()
    yield* this.#value
  }

  #begin(): void {
    if (this.#isWatching) return
    this.#value.set(this.#read())
    const unwatch = this.#watch(() => {
      if (this.#value.isWatched) this.#tell()
      else end()
    })
    let forget = () => {}
    const end = () => {
      unwatch()
      forget()
      this.#isWatching = false
    }
    this.#isWatching = true
    forget = this.#scope.whenLeft(() => {
      end()
      this.#value.end()
    })
  }

  #tell(): void {
    const current = this.#read()
    if (!Object.is(current, this.#value.current)) this.#value.set(current)
  }
}
