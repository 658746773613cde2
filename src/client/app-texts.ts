/**
 * What `comity/app` keeps of a room in `localStorage` and `sessionStorage`: its key and its person. The deletion is here,
 * since the page that calls `forget` may not have loaded that entry.
 */

/** The `user` that the person has picked. `address` is the result of `roomAddress`, so these keys reveal no secret. */
export const userKeyOf = (address: string): string => `comity:user/${address}`

/** In `localStorage`: the name that this browser's person has given last, in any room. */
export const lastNameKey = 'comity:name'

/** In `sessionStorage`: the secret of the room that this tab has made last, until that has work. */
export const newKey = 'comity:new'

/** In `sessionStorage`: the secret of this tab's room of that name. */
export const tabKeyOf = (name: string): string => `comity:room/${name}`

/** Each is called when a room's texts are deleted. */
export const forgetListeners: Set<(secret: string, address: string) => void> = /* @__PURE__ */ new Set()

/** The 40 digits of a valid secret. `join` also takes capitals, and ignores what mail programs append to a link. */
export function cleanSecret(text: string): string {
  return text.trim().slice(0, 40).toLowerCase()
}

/** Deletes the room's row in the browser's list, its person, and its secret in the tab and the address. */
export function forgetTexts(name: string, given: string, address: string): void {
  const secret = cleanSecret(given)
  withStorage('localStorage', (storage) => {
    // The app has keys of its own, so a row is known by its form.
    const isRow = (key: string): unknown => key.toLowerCase().includes(secret) && storage[key].includes('"isOwn":')
    const rows = Object.keys(storage).filter(isRow)
    for (const key of rows) storage.removeItem(key)
    if (rows.length > 0) leaveLink(secret)
  })
  withStorage('sessionStorage', (storage) => {
    for (const key of [tabKeyOf(name), newKey]) if (storage[key] === secret) storage.removeItem(key)
  })
  // A browser that has answered the question for a name has stored its user.
  forgetUser(address, Boolean(withStorage('localStorage', (storage) => storage[userKeyOf(address)])))
  for (const listener of forgetListeners) listener(secret, address)
}

/**
 * With `isAsked` the browser gets a new user for that room, since its own id is still the last person's there. Without
 * the question for a name, a person could not get her seat back from such a user.
 */
export function forgetUser(address: string, isAsked: boolean): void {
  const key = userKeyOf(address)
  withStorage('sessionStorage', (storage) => storage.removeItem(key))
  withStorage('localStorage', (storage) => {
    storage.removeItem(key)
    if (!isAsked) return
    storage.removeItem(lastNameKey)
    storage.setItem(key, crypto.randomUUID())
  })
}

/** The address loses its anchor if that has the secret. */
export function leaveLink(secret: string): void {
  if (globalThis.location?.hash.toLowerCase().includes(secret))
    history.replaceState(history.state, '', location.href.replace(/#.*/, ''))
}

/** Deletes the keys of `localStorage` that begin with this. */
export function removeTexts(prefix: string): void {
  withStorage('localStorage', (storage) => {
    for (const key of Object.keys(storage)) if (key.startsWith(prefix)) storage.removeItem(key)
  })
}

/** `localStorage` belongs to the browser, and `sessionStorage` to the tab. */
export type Place = 'localStorage' | 'sessionStorage'

/** Returns the result of `use`, or null if that storage is blocked, full or missing. */
export function withStorage<T>(place: Place, use: (storage: Storage) => T): T | null {
  // Node's storages belong to no page, and it warns at the first read of `localStorage`.
  if (typeof document === 'undefined') return null
  try {
    return use(globalThis[place])
  } catch {
    return null
  }
}
