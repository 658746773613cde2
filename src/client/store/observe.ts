/** `store.observe()` and `store.observeAll()`. */
import type { StoreRecord } from '../../contract/messages.js'
import { decodeValue } from '../../shared/value.js'
import type { Loadable } from '../observable.js'
import { type ShownRecord, type ShowRecords, type StoreTarget, watchRecords } from '../page/connection/predictions.js'
import type { Scope } from '../scope.js'
import { isSameRecord, memoize } from '../unchanged.js'
import type { Revised } from './store.js'

export function observeKey<T>(scope: Scope, key: string, isOptimistic: boolean): Loadable<Revised<T> | undefined> {
  const show = memoize((record: StoreRecord | null) => (record ? revisedOf<T>(record) : undefined))
  return observe<Revised<T> | undefined>(scope, { type: 'store', key }, isOptimistic, undefined, ([changed]) =>
    show(changed?.[1] ?? null),
  )
}

/**
 * Each change gives a new `Map`, since programs keep and compare old ones. Filling it is most of a change's cost, and
 * is fastest from two flat lists.
 */
export function observePrefix<T>(
  scope: Scope,
  prefix: string,
  isOptimistic: boolean,
): Loadable<ReadonlyMap<string, Revised<T>>> {
  const records = new Map<string, StoreRecord>()
  let keys: string[] = []
  let values: Revised<T>[] = []
  let shown = new Map<string, Revised<T>>()
  return observe(scope, { type: 'entries', prefix }, isOptimistic, shown, (changed, isAll) => {
    const gone = new Set(isAll ? keys : [])
    let isChanged = false
    for (const [key, record] of changed) {
      const old = records.get(key)
      if (record) gone.delete(key)
      else if (old) gone.add(key)
      // Bytes are compared too: after a merge, one revision can stand for another value.
      if (!record || isSameRecord(old, record)) continue
      const at = placeOf(keys, key)
      values.splice(at, old ? 1 : 0, revisedOf(record))
      if (!old) keys.splice(at, 0, key)
      records.set(key, record)
      isChanged = true
    }
    if (gone.size > 0) {
      for (const key of gone) records.delete(key)
      values = values.filter((_, i) => !gone.has(keys[i] as string))
      keys = keys.filter((key) => !gone.has(key))
    }
    if (isChanged || gone.size > 0) {
      shown = new Map()
      for (let i = 0; i < keys.length; i++) shown.set(keys[i] as string, values[i] as Revised<T>)
    }
    return shown
  })
}

/** `nextOf` makes the view's next value of the records that have changed. */
function observe<V>(
  scope: Scope,
  what: StoreTarget,
  isOptimistic: boolean,
  placeholder: V,
  nextOf: (...changed: Parameters<ShowRecords>) => V,
): Loadable<V> {
  const { predictions, watches } = scope.connection
  const view = scope.observe(JSON.stringify([what, isOptimistic]), placeholder, (value) => {
    const show: ShowRecords = (records, isAll) => value.set(nextOf(records, isAll))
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
