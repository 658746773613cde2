/** How a page resolves versions of a variable that were set without knowledge of each other. */
import { decodeValue, encodeValue } from '../../shared/value.js'
import { checkObject, typeOf } from '../arguments.js'
import { report } from '../observable.js'
import type { VariableVersion } from './versions.js'

/** The conflict that a `resolve` function has to answer. */
export interface VariableConflict<T> {
  /** At least two versions, the newest first. */
  readonly versions: readonly VariableVersion<T>[]
  /**
   * Aborts when an answer would come too late: the versions have changed, another tab has answered,
   * or the page has left the room.
   */
  readonly signal: AbortSignal
}

/**
 * How `current` is chosen when pages have set a variable without knowing of each other.
 *
 * - `'last-writer-wins'`: the newest version.
 * - `'reject'`: the newest version. Pages of a browser that set another version get the event
 *   `rejected`.
 * - `merge`: the result of the function, which combines two values at a time, beginning with the
 *   oldest. Each page computes it alone and sends nothing. So the function must give the same
 *   result everywhere, also when both values have parts in common, as a union does. The next `set`
 *   replaces all versions.
 * - `resolve`: the newest version until the function has answered. Pages of browsers that set one
 *   of the versions are asked, once for each conflict, and the first answer is set for all peers.
 *   An answer that is made of all edits of the other answers ends the conflict. Other answers are a new conflict.
 *
 * If a function throws, rejects or returns undefined, this is reported as an uncaught error of the
 * page, and the newest version counts.
 *
 * Before a page calls `resolve`, it waits up to 2 s for the edits of all linked peers. Several pages can answer at
 * once. If one answer was made from `a` and `b`, and another from `b` and `c`, `resolve` gets both answers, so it has
 * to keep each part once. Until the next `set`, the note of an answer's edits takes a second, hidden variable.
 */
export type ConflictStrategy<T> =
  'last-writer-wins' | 'reject' | { merge(a: T, b: T): T } | { resolve(conflict: VariableConflict<T>): T | Promise<T> }

type Versions<T> = readonly [VariableVersion<T>, ...VariableVersion<T>[]]

export interface Strategy<T> {
  /** Chooses the value from one or more versions, the newest first. */
  read(versions: Versions<T>): T
  /** Answers conflicts, or null if pages are not asked. */
  readonly resolve: Resolve<T> | null
  /** True if pages are told that their version does not count. */
  readonly isRejecting: boolean
  /** True if the value is made of all versions. */
  readonly isMerging?: boolean
  /** The app's `merge` or `resolve`. */
  readonly identity?: object
}

const newest: Strategy<never> = { read: ([first]) => first.value, resolve: null, isRejecting: false }

/** Throws `TypeError` if the value is not a strategy. */
export function checkStrategy<T>(value: unknown): Strategy<T> {
  const basic = newest as unknown as Strategy<T>
  if (value === undefined || value === 'last-writer-wins') return basic
  if (value === 'reject') return { ...basic, isRejecting: true }
  const expected = "'last-writer-wins', 'reject', { merge } or { resolve }"
  if (typeof value === 'string') throw new TypeError(`options.conflict: expected ${expected}, got '${value}'`)
  const { merge, resolve } = checkObject(value, 'options.conflict')
  if (typeof merge === 'function' && resolve === undefined) {
    return {
      ...basic,
      isMerging: true,
      identity: merge,
      read: (versions) => merged(versions, (a, b) => merge.call(value, a, b) as T),
    }
  }
  if (typeof resolve === 'function' && merge === undefined) {
    return { ...basic, identity: resolve, resolve: (conflict) => resolve.call(value, conflict) as T | Promise<T> }
  }
  const got = `merge: ${typeOf(merge)}, resolve: ${typeOf(resolve)}`
  throw new TypeError(`options.conflict: expected ${expected}, each a function, got { ${got} }`)
}

function merged<T>(versions: Versions<T>, merge: (a: T, b: T) => T): T {
  const [first] = versions
  try {
    // Copies, since the function may change its arguments and then throw.
    const value = versions.map((version) => decodeValue(encodeValue(version.value)) as T).reduceRight(merge)
    if (value === undefined) throw new TypeError('options.conflict.merge: expected a value, got undefined')
    return value
  } catch (error) {
    report(error)
    return first.value
  }
}

export type Resolve<T> = (conflict: VariableConflict<T>) => T | Promise<T>
