/** Keeps the identity of what has not changed, which user interfaces compare to skip a render. */

/** Compares records of the worker: plain objects, arrays and bytes. Other objects by identity. */
export function isSameRecord(a: unknown, b: unknown): boolean {
  if (Object.is(a, b)) return true
  if (!a || !b || typeof a !== 'object' || typeof b !== 'object') return false
  if (ArrayBuffer.isView(a) || Array.isArray(a)) {
    const [one, other] = [a as unknown[], b as unknown[]]
    return one.length === other.length && one.every((item, i) => isSameRecord(item, other[i]))
  }
  return !(Symbol.iterator in a) && isSameRecord(Object.entries(a), Object.entries(b))
}

/** Wraps `make`, so that a record equal to the last one gives the last result. */
export function memoize<R, T>(make: (record: R) => T): (record: R) => T {
  let last: { readonly record: R; readonly result: T } | undefined
  return (record) => {
    if (!last || !isSameRecord(last.record, record)) last = { record, result: make(record) }
    return last.result
  }
}

/** `before` if it has the very same values under the same keys, else `next`. */
export function keepMap<K, V>(before: ReadonlyMap<K, V>, next: ReadonlyMap<K, V>): ReadonlyMap<K, V> {
  const isSame = before.size === next.size && [...next].every(([key, value]) => Object.is(before.get(key), value))
  return isSame ? before : next
}
