import { useCallback, useMemo } from 'react'
import type { Loadable, Observable } from '../client/observable.js'
import type { Observation } from '../client/observation.js'
import type { Revised } from '../client/store/store.js'
import type { AnyKey, Declared, Given, KeyOf, PrefixOf, Under, Unnamed } from '../shared/register.js'
import { decodeValue, encodeValue } from '../shared/value.js'
import { contentOf } from './content.js'
import { useRoomFor } from './context.js'
import { useObservable } from './observable.js'
import { setOnView } from './outdated-view.js'
import { useInsertionEffect } from './react-package.js'
import { checkSetterOptions } from './setter-options.js'

/** A value, or a function that makes the next value of the present one. The function may run several times. */
export type Next<T> = T | ((now: T) => T)

export type StoreState<T> = [value: T, set: (next: Next<T>) => Promise<Revised<T>>, isLoaded: boolean]

/**
 * A key of the provider's store, used like `useState`. The value is `initial` until `isLoaded`, and while the key does
 * not exist. `set` shows at once. It is a batched `store.update`, and resolves and rejects as that does.
 *
 * A value that is set before the key has loaded, or on a copy that turns out to be old, replaces nothing that the page had
 * not shown. It moves into `room.unmerged`, and `set` resolves with the room's value. A function runs on the room's value.
 *
 * Throws `MissingProviderError`, and `TypeError` or `LimitExceededError` for a wrong argument.
 */
export function useStore<T = Unnamed<'store'>>(
  key: AnyKey<T>,
  options: { initial: Given<'store', T> },
): StoreState<Given<'store', T>>
/** The same for a key that `Register` declares. */
export function useStore<K extends KeyOf<'store'>>(
  key: K,
  options: { initial: Declared<'store'>[K] },
): StoreState<Declared<'store'>[K]>
export function useStore(key: string, options: { initial: unknown }): StoreState<unknown> {
  const room = useRoomFor('useStore')
  const { value, isLoaded, changeOf } = useKey(key, options)
  // The view of a component that has unmounted may have stopped, and its setter still works.
  const rendered = useMemo(() => ({ value }), [room, key])
  useInsertionEffect(() => {
    rendered.value = value
  })
  const set = useCallback(
    async (next: unknown, more?: unknown) => {
      checkSetterOptions(more, 'useStore')
      const update = (change: unknown): Promise<Revised<unknown>> =>
        room.store.update<unknown>(key, changeOf(change) as never, { batch: true })
      return typeof next === 'function' ? update(next) : setOnView(room, key, next, rendered.value, update)
    },
    [room, key, changeOf, rendered],
  )
  return [value, set, isLoaded]
}

/**
 * The values of all keys with this prefix, by their whole keys, with this page's waiting writes. Undefined until they
 * have loaded. An unchanged value stays the same object. Throws as `useStore` does.
 */
export function useEntries<T = Unnamed<'store'>>(prefix: AnyKey<T>): ReadonlyMap<string, Given<'store', T>> | undefined
/** The same for keys that `Register` declares. */
export function useEntries<P extends string>(
  prefix: PrefixOf<'store', P>,
): ReadonlyMap<string, Under<'store', P>> | undefined
export function useEntries(prefix: string): ReadonlyMap<string, unknown> | undefined {
  const view = useRoomFor('useEntries').store.observeAll(prefix, { optimistic: true })
  useObservable(useMemo(() => changesOf(view), [view]))
  const entries = view.isLoaded ? view.current : undefined
  return useMemo(() => entries && valuesOf(entries), [entries])
}

/** Changes with the view, and does not read it. So a loop of writes fills one `Map` for its render, and not one for each write. */
function changesOf(view: Loadable<unknown>): Observable<unknown> {
  // An app's mock has only the public members.
  if (!('reader' in view)) return view
  const lazy = view as Observation<unknown>
  const changes = {
    // With it, `useObservable` keeps the view going in a hidden `Activity`.
    placeholder: null,
    get current(): unknown {
      return lazy.reader
    },
    get isLoaded(): boolean {
      return lazy.isLoaded
    },
    subscribe: (tell: () => void) => lazy.onChange(tell),
  }
  return changes as unknown as Observable<unknown>
}

function valuesOf(entries: ReadonlyMap<string, Revised<unknown>>): ReadonlyMap<string, unknown> {
  const values = new Map<string, unknown>()
  for (const [key, { value }] of entries) values.set(key, value)
  return values
}

interface KeyState {
  readonly value: unknown
  readonly isLoaded: boolean
  /** Makes the function of an update from the argument of a `set`. It is the same while the key is. */
  readonly changeOf: (next: unknown) => (stored: unknown) => unknown
}

/** What `useStore` and `useEdit` share. */
export function useKey(key: string, options: { initial: unknown }): KeyState {
  const view = useRoomFor('useStore').store.observe(key, { optimistic: true })
  const found = useObservable(view)
  // An inline object is new in each render, and would run each effect that depends on the value.
  const initial = useMemo(() => options?.initial, [contentOf(options, 'initial')])
  // One object for each key, so that the setter of an earlier key keeps its own default.
  const latest = useMemo(() => ({ initial }), [key])
  useInsertionEffect(() => {
    latest.initial = initial
  })
  const changeOf = useCallback(
    (next: unknown) => {
      const { initial } = latest
      // A copy, since the function may change its argument, and may run again.
      return (stored: unknown = decodeValue(encodeValue(initial, 'options.initial'))): unknown =>
        typeof next === 'function' ? next(stored) : next
    },
    [latest],
  )
  return { value: found ? found.value : initial, isLoaded: view.isLoaded, changeOf }
}
