/** What this browser remembers in `localStorage`. All tabs share it. */
import { useSyncExternalStore } from 'react'

/** Each of these is followed by `/` and the id of a document. */
type Kind =
  | 'room' // the secret of a room that this browser stores
  | 'title' // its last title, which a restore of the server may lose
  | 'missing' // its content has not arrived in this browser yet
  | 'unsent' // the time of the last edit that the server may lack, ms since 1970
  | 'draft' // a summary that is not saved yet
  | 'base' // the summary that the draft was made of
  | 'unmerged' // a merge has listed a second summary
  | 'erase' // the secret of a room that still has to be erased

type Key =
  | `${Kind}/${string}`
  | 'account' // the user and the list, as JSON
  | 'email' // the user whose documents this browser has. It outlasts an ended login
  | 'logout' // the server still has to hear of a logout

export const readNote = (key: Key): string | null => localStorage.getItem(key)

/** Null deletes the note. */
export function writeNote(key: Key, value: string | null): void {
  if (value === readNote(key)) return
  if (value === null) localStorage.removeItem(key)
  else localStorage.setItem(key, value)
  // The browser tells only the other tabs.
  dispatchEvent(new StorageEvent('storage'))
}

/** The ids of the documents that have such a note. */
export function idsWith(kind: Kind): string[] {
  const keys = Object.keys(localStorage).filter((key) => key.startsWith(`${kind}/`))
  return keys.map((key) => key.slice(kind.length + 1)).sort()
}

/** Follows what `read` makes of the notes. Its result has to fit JSON. */
export function useNotes<T>(read: () => T): T {
  return JSON.parse(useSyncExternalStore(onNotes, () => JSON.stringify(read())))
}

/** Calls the listener after each change. Returns a function that ends this. */
export function onNotes(listener: () => void): () => void {
  addEventListener('storage', listener)
  return () => removeEventListener('storage', listener)
}
