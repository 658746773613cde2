/** The keys and variables that the library writes for itself. A read by prefix gives them only if it names them. */
import { reducerPrefixOf } from './reducer-copy.js'

/** The prefixes that name the library's keys. An app may have keys of its own there, which count as any other. */
export const libraryPrefixes: readonly string[] = ['comity:', 'reducer/']

/** True for a key of a ticket or of a game. */
export function isLibraryKey(key: string): boolean {
  return isOfGuests(key) || reducerPrefixOf(key) !== null
}

/** True if a read of the store by this prefix gives the key. */
export function isKeyUnder(prefix: string, key: string): boolean {
  return key.startsWith(prefix) && (!isLibraryKey(key) || namesLibrary(prefix))
}

/** True if the list of variables with this prefix has the variable. Games have no variables. */
export function isVariableUnder(prefix: string, name: string): boolean {
  return name.startsWith(prefix) && (!isOfGuests(name) || namesLibrary(prefix))
}

function isOfGuests(name: string): boolean {
  return name.startsWith('comity:guests/')
}

function namesLibrary(prefix: string): boolean {
  return libraryPrefixes.some((one) => prefix.startsWith(one))
}
