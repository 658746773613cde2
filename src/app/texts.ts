/** The texts that a browser or a tab keeps. Such a storage may be blocked, full or missing, and the page then goes on without it. */

/** `localStorage` belongs to the browser, and `sessionStorage` to the tab. */
export type Place = 'localStorage' | 'sessionStorage'

function attempt<T>(place: Place, use: (storage: Storage) => T): T | null {
  try {
    return use(globalThis[place])
  } catch {
    return null
  }
}

export function readText(place: Place, key: string): string | null {
  return attempt(place, (storage) => storage.getItem(key))
}

/** Null removes the key. Returns false if the storage has refused. */
export function writeText(place: Place, key: string, text: string | null): boolean {
  return attempt(place, (storage) => (text === null ? storage.removeItem(key) : storage.setItem(key, text))) !== null
}

export function keysIn(place: Place): string[] {
  return attempt(place, Object.keys) ?? []
}
