/**
 * A browser's notes of orderly ends (S11), as keys of `localStorage`. If that is full or missing they
 * go to `sessionStorage`, where only the next page of the same tab finds them.
 */
import type { NoteStore } from './goodbye-note.js'
import { listenToPage } from './listen.js'

/** `room` is the local name (K5). With `kind` it finds the keys of `comity/reducer`, which are named alike. */
export function storedNotes(room: string, kind = 'ended'): NoteStore {
  // The length of the name keeps the prefix of one room from being the beginning of another's.
  const prefix = `comity:${kind}:${room.length}:${room}:`
  return {
    put: (note) =>
      inStorages((storage) => {
        storage.setItem(prefix + note, '1')
        return true
      }),
    remove: (note) => inStorages((storage) => storage.removeItem(prefix + note)),
    watch(tell) {
      const look = (key: string | null, exists: boolean) => {
        if (key?.startsWith(prefix)) tell(key.slice(prefix.length), exists)
      }
      inStorages((storage) => {
        for (const key of Object.keys(storage)) look(key, true)
      })
      return listenToPage({ storage: ({ key, newValue }) => look(key, newValue !== null) }, {})
    },
  }
}

/** Calls `use` with one storage after the other, until it returns true. */
function inStorages(use: (storage: Storage) => unknown): void {
  for (const name of ['localStorage', 'sessionStorage'] as const) {
    try {
      if (use(globalThis[name])) return
    } catch {
      // It is full, or the browser does not allow it. Without a note the end counts as a crash.
    }
  }
}
