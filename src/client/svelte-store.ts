import { disposable, type Loadable, type Observable, tell } from './observable.js'

/** A source of a `derived` store. Svelte computes that store once each invalidated source has run. */
interface Input {
  isStale(): boolean
  invalidate(): void
  run(): void
}

const inputs: Set<Input> = /* @__PURE__ */ new Set()

/**
 * Makes a Svelte store of an observable: its `subscribe` calls `run` at once with `current`, and
 * then with each change. A `derived` store gets the views of one transaction together. Throws
 * `TypeError` if `source` is not an observable.
 */
export function asStore<T>(source: Observable<T>): { subscribe(run: (value: T) => void): () => void } {
  if (typeof source?.subscribe !== 'function') throw new TypeError('source: expected an observable')
  return {
    subscribe(run: (value: T) => void, invalidate?: () => void): () => void {
      let last: T
      /** The source's next call may carry the value that `run` has had. */
      let isRepeat = false
      const input: Input = {
        isStale: () => !Object.is(source.current, last),
        invalidate: () => invalidate?.(),
        run: () => {
          last = source.current
          isRepeat = (source as Partial<Loadable<T>>).isLoaded !== false
          run(last)
        },
      }
      input.run()
      if (invalidate) inputs.add(input)
      const unsubscribe = source.subscribe(() => {
        if (invalidate && input.isStale()) runStaleInputs()
        else if (!isRepeat || input.isStale()) input.run()
        isRepeat = false
      })
      return disposable(() => {
        inputs.delete(input)
        unsubscribe()
      })
    },
  }
}

function runStaleInputs(): void {
  const stale = [...inputs].filter((input) => input.isStale())
  for (const input of stale) input.invalidate()
  for (const input of stale) if (inputs.has(input)) tell(input.run, null)
}
