/** `store.observe()` and `store.observeAll()`. */
import type { StoreRecord } from '../../contract/messages.js'
import { decodeValue } from '../../shared/value.js'
import type { Loadable, LoadableValue } from '../observable.js'
import { type ShownRecord, type ShowRecords, type StoreTarget, watchRecords } from '../page/connection/predictions.js'
import type { Scope } from '../scope.js'
import { isSameRecord, memoize } from '../unchanged.js'
import type { Revised } from './store.js'

export function observeKey<T>(scope: Scope, key: string, isOptimistic: boolean): Loadable<Revised<T> | undefined> {
  const show = memoize((record: StoreRecord | null) => (record ? revisedOf<T>(record) : undefined))
  return observe<Revised<T> | undefined>(scope, { type: 'store', key }, isOptimistic, undefined, (view, [changed]) =>
    view.set(show(changed?.[1] ?? null)),
  )
}

/**
 * Each change gives a new `Map`, since programs keep and compare old ones. Filling it is most of a change's cost, so
 * that waits until the map is read. It is fastest from two flat lists.
 */
export function observePrefix<T>(
  scope: Scope,
  prefix: string,
  isOptimistic: boolean,
): Loadable<ReadonlyMap<string, Revised<T>>> {
  const records = new Map<string, StoreRecord>()
  const keys: string[] = []
  const values: Revised<T>[] = []
  let shown: Map<string, Revised<T>> | null = new Map()
  const fill = (): Map<string, Revised<T>> => {
    shown = new Map()
    for (let i = 0; i < keys.length; i++) shown.set(keys[i] as string, values[i] as Revised<T>)
    return shown
  }
  return observe(scope, { type: 'entries', prefix }, isOptimistic, shown, (view, changed, isAll) => {
    let read = view.reader
    // From the last key on, since the lists lose their ends fastest.
    const gone = isAll ? keys.map((key) => [key, null] as const).reverse() : []
    for (const [key, record] of new Map([...gone, ...changed])) {
      const old = records.get(key) ?? null
      // Bytes are compared too: after a merge, one revision can stand for another value.
      if (isSameRecord(old, record)) continue
      const at = placeOf(keys, key)
      values.splice(at, old ? 1 : 0, ...(record ? [revisedOf<T>(record)] : []))
      keys.splice(at, old ? 1 : 0, ...(record ? [key] : []))
      if (record) records.set(key, record)
      else records.delete(key)
      shown = null
      read = () => shown ?? fill()
    }
    view.setLazily(read)
  })
}

/** `change` sets the view from the records that have changed. */
function observe<V>(
  scope: Scope,
  what: StoreTarget,
  isOptimistic: boolean,
  placeholder: V,
  change: (view: LoadableValue<V>, ...changed: Parameters<ShowRecords>) => void,
): Loadable<V> {
  const { predictions, watches } = scope.connection
  const view = scope.observe(JSON.stringify([what, isOptimistic]), placeholder, (value) => {
    const show: ShowRecords = (records, isAll) => change(value, records, isAll)
    return isOptimistic ? predictions.watch(watches, what, show) : watchRecords(watches, what, show)
  })
  // `guests.share` looks for the mark.
  return isOptimistic ? Object.assign(view, { isOptimistic }) : view
}

/** The number of sorted keys before this one. */
function placeOf(keys: readonly string[], key: string): number {
  let [low, high] = [0, keys.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((keys[middle] as string) < key) low = middle + 1
    else high = middle
  }
  return low
}

function revisedOf<T>({ value, revision, pending }: ShownRecord): Revised<T> {
  return { value: decodeValue(value) as T, revision, ...(pending && { pending }) }
}
