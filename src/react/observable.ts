import { useCallback, useMemo, useRef } from 'react'
import type { Loadable, Observable } from '../client/observable.js'
import type { Observation } from '../client/observation.js'
import type { StatusView } from '../client/room.js'
import { useRoomFor } from './context.js'
import { useInsertionEffect, useSyncExternalStore } from './react-package.js'

/**
 * The present value of an observable, or the part of it that `select` returns. The component renders
 * when that changes by `equal` (default `Object.is`), and when the source has loaded. Never suspends,
 * and needs no provider. Throws `TypeError` if `source` is not an observable.
 */
export function useObservable<T, R = T>(
  source: Observable<T>,
  select?: (value: T) => R,
  equal: (a: R, b: R) => boolean = Object.is,
): R {
  if (typeof source?.subscribe !== 'function')
    throw new TypeError('useObservable: expected an observable, such as room.members or room.store.observe(key)')
  const subscribe = useCallback((tell: () => void) => source.subscribe(tell), [source])
  // A hidden `Activity` ends all effects but this kind. Its views go on, so that they come back in step with the others.
  useInsertionEffect(() => (isObservation(source) ? source.subscribe(() => {}) : undefined), [source])
  // Only decides which of two equal results is returned, so a discarded render may write it too.
  const last = useRef<{ readonly source: unknown; readonly selected: R } | null>(null)
  const read = useMemo(() => {
    let known: { readonly value: T; readonly selected: R } | undefined
    return (): R => {
      // The last value of a view that has stopped is older than the views beside it.
      const value = isObservation(source) && !source.isLoaded ? source.placeholder : source.current
      if (known && Object.is(known.value, value)) return known.selected
      const next = select ? select(value) : (value as unknown as R)
      const before = last.current
      const selected = before?.source === source && equal(before.selected, next) ? before.selected : next
      known = { value, selected }
      last.current = { source, selected }
      return selected
    }
  }, [source, select, equal])
  const isLoaded = () => (source as Partial<Loadable<T>>).isLoaded
  useSyncExternalStore(subscribe, isLoaded, isLoaded)
  // The list of `roomsOf` may load before React hydrates a page, whose server had an empty one.
  const { onServer } = source as { onServer?: T }
  const first = useMemo(() => onServer && (select ? select(onServer) : (onServer as unknown as R)), [onServer, select])
  return useSyncExternalStore(subscribe, read, onServer ? () => first as R : read)
}

/** True for the result of an `observe()`, also of another bundle. */
function isObservation<T>(source: Observable<T>): source is Observation<T> {
  return 'placeholder' in source && 'isLoaded' in source
}

/** The state of the provider's room: the same object until a field changes. Throws `MissingProviderError`. */
export function useStatus(): StatusView {
  return useObservable(useRoomFor('useStatus').observeStatus())
}

/** Adds the listener for these events. Returns a function that removes it. */
export function listen(target: EventTarget, types: readonly string[], listener: () => void): () => void {
  for (const type of types) target.addEventListener(type, listener)
  return () => {
    for (const type of types) target.removeEventListener(type, listener)
  }
}
