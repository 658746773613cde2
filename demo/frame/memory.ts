/** What a tab or a browser remembers. Its storage may be blocked or missing, and the page then goes on without it. */

/** Passed by name, since reading the property throws where storage is blocked. */
type Area = 'sessionStorage' | 'localStorage'

/** Null if nothing is stored. */
export function recall(area: Area, key: string): unknown {
  try {
    return JSON.parse(window[area].getItem(key) ?? 'null')
  } catch {
    return null
  }
}

export function remember(area: Area, key: string, value: unknown): void {
  try {
    window[area].setItem(key, JSON.stringify(value))
  } catch {
    // The next page begins anew.
  }
}
