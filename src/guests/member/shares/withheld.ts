/** Keeps the store's keys of tickets and games out of what a member shares (U7). */
import { isLibraryKey } from '../../../shared/library-keys.js'
import { reducerPrefixOf } from '../../../shared/reducer-copy.js'

/**
 * The value without those keys, if it is a map as of `store.observeAll`, or a plain object or an array of such maps.
 * All games are withheld, since a game may be shared later or by another member. Any other value is returned itself.
 * `onGame` is called if the value had a key of a game.
 */
export function withoutHiddenKeys<T>(value: T, onGame: () => void): T {
  const shown = (part: unknown): unknown => {
    if (!hasHiddenKey(part)) return part
    if ([...part.keys()].some(isOfGame)) onGame()
    return new Map([...part].filter(([key]) => !isHidden(key)))
  }
  if (Array.isArray(value)) return value.some(hasHiddenKey) ? (value.map(shown) as T) : value
  const isPlain = value != null && Object.getPrototypeOf(value) === Object.prototype
  if (!isPlain || !Object.values(value).some(hasHiddenKey)) return shown(value) as T
  return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, shown(field)])) as T
}

function hasHiddenKey(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map && [...value.keys()].some(isHidden)
}

function isHidden(key: unknown): boolean {
  return typeof key === 'string' && isLibraryKey(key)
}

function isOfGame(key: unknown): boolean {
  return typeof key === 'string' && reducerPrefixOf(key) !== null
}
