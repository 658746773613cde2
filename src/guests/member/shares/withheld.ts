/** Keeps the store's keys of tickets and games out of what a member shares (U7). */
import { reducerPrefixOf } from '../../../shared/reducer-copy.js'

/**
 * The value without those keys, if it is a map as of `store.observeAll`, or a plain object or an array of such maps.
 * All games are withheld, since a game may be shared later or by another member. Any other value is returned itself.
 */
export function withoutHiddenKeys<T>(value: T): T {
  if (Array.isArray(value)) return value.some(hasHiddenKey) ? (value.map(shown) as T) : value
  const isPlain = value != null && Object.getPrototypeOf(value) === Object.prototype
  if (!isPlain || !Object.values(value).some(hasHiddenKey)) return shown(value) as T
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, shown(field)])) as T
}

function shown(value: unknown): unknown {
  return hasHiddenKey(value) ? new Map([...value].filter(([key]) => !isHidden(key))) : value
}

function hasHiddenKey(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map && [...value.keys()].some(isHidden)
}

function isHidden(key: unknown): boolean {
  return typeof key === 'string' && (key.startsWith('comity:guests/') || reducerPrefixOf(key) !== null)
}
