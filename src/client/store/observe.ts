/** `store.observe()` and `store.observeAll()`. */
import type { StoreRecord } from '../../contract/messages.js'
import { decodeValue } from '../../shared/value.js'
import type { Loadable } from '../observable.js'
import type { Scope } from '../scope.js'
import { isSameRecord, keepMap, memoize } from '../unchanged.js'
import type { Revised } from './store.js'

export function observeKey<T>(scope: Scope, key: string): Loadable<Revised<T> | undefined> {
  const show = memoize((record: StoreRecord | null) => (record ? revisedOf<T>(record) : undefined))
  return scope.observe<Revised<T> | undefined>(`store ${key}`, undefined, (value) =>
    scope.connection.watch({ type: 'store', key }, (told) => {
      if (told.type === 'store') value.set(show(told.record))
    }),
  )
}

export function observePrefix<T>(scope: Scope, prefix: string): Loadable<ReadonlyMap<string, Revised<T>>> {
  let known = new Map<string, { readonly record: StoreRecord; readonly revised: Revised<T> }>()
  let shown: ReadonlyMap<string, Revised<T>> = new Map()
  return scope.observe(`entries ${prefix}`, shown, (value) =>
    scope.connection.watch({ type: 'entries', prefix }, (told) => {
      if (told.type !== 'entries') return
      const before = known
      if (told.isAll) known = new Map()
      for (const [key, record] of told.records) {
        const old = before.get(key)
        if (!record) known.delete(key)
        // Bytes are compared too: after a merge, one revision can stand for another value.
        else known.set(key, old && isSameRecord(old.record, record) ? old : { record, revised: revisedOf(record) })
      }
      const sorted = [...known].sort(([a], [b]) => (a < b ? -1 : 1))
      shown = keepMap(shown, new Map(sorted.map(([key, { revised }]) => [key, revised])))
      value.set(shown)
    }),
  )
}

function revisedOf<T>({ value, revision }: StoreRecord): Revised<T> {
  return { value: decodeValue(value) as T, revision }
}
