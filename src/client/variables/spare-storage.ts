/**
 * Where leftovers go when `localStorage` is full, and the marks of `created-databases.ts`. A browser
 * drops a write that still waits for another transaction when its page is gone, so the database of
 * the variables would not do.
 */
import { noteStorageLoss } from '../../bridge/storage-loss.js'
import { checkDataLoss } from '../../shared/data-loss.js'
import { openPageDatabase } from '../../shared/page-database.js'

const name = 'comity-leftovers'
/** Begins the key of a database's mark. Its value is the time of the creation, ms since 1970. */
export const createdPrefix = 'comity:created:'
/** The key in `localStorage` of a number that tells whether that storage was cleared. */
const witnessKey = 'comity:documents'
/** Longest delay of a `join` by this database, ms. Opening it takes a few. */
const readWithin = 2_000

/** Open for the life of the page, since the app's own `pagehide` listener may run last. */
let database: IDBDatabase | undefined
let opening: Promise<void> | undefined

function open(): Promise<void> {
  opening ??= openPageDatabase(name, create, 1).then((opened) => {
    database = Object.assign(opened, { onversionchange: close, onclose: close })
    moveOldMarks()
  }, close)
  return opening
}

function create(created: IDBDatabase, event: IDBVersionChangeEvent): void {
  // `database` is not set yet, so this drops the marks. They are of databases that have gone with this one.
  moveOldMarks()
  checkDataLoss(event, noteStorageLoss)
  created.createObjectStore(name)
}

function close(): void {
  database?.close()
  database = undefined
  opening = undefined
}

/** Release 0.8.0 keeps its marks in `localStorage`. */
function moveOldMarks(): void {
  try {
    for (const [key, at] of Object.entries(localStorage)) {
      if (!key.startsWith(createdPrefix)) continue
      void withSpare('readwrite', (store) => putMark(store, key, Number(at)))
      localStorage.removeItem(key)
    }
  } catch {
    // The browser allows no storage, so nothing was stored.
  }
}

/**
 * Writes a database's mark. That of a Yjs document gets a second record, with a number that stays the same until
 * `localStorage` is cleared. Returns that number.
 */
export function putMark(store: IDBObjectStore, key: string, at: number): string | undefined {
  store.put(at, key)
  if (!key.includes('comity-yjs:')) return
  try {
    localStorage[witnessKey] ??= Math.random()
    store.put(localStorage[witnessKey], `${key}:witness`)
    return localStorage[witnessKey]
  } catch {
    // `localStorage` is full or forbidden.
    return
  }
}

/** All keys with this prefix. */
export function rangeOf(prefix: string): IDBKeyRange {
  return IDBKeyRange.bound(prefix, `${prefix}\uffff`)
}

/** As `withSpare`, once the database is open. Never rejects. */
export function useSpare(mode: IDBTransactionMode, use: (store: IDBObjectStore) => void): Promise<boolean> {
  return open().then(() => withSpare(mode, use))
}

/** Starts a transaction within this call. Resolves with whether it completed; false if it cannot start. */
export function withSpare(mode: IDBTransactionMode, use: (store: IDBObjectStore) => void): Promise<boolean> | false {
  try {
    if (!database) return false
    const transaction = database.transaction(name, mode)
    use(transaction.objectStore(name))
    transaction.commit()
    return new Promise((resolve) => {
      transaction.oncomplete = () => resolve(true)
      transaction.onabort = () => resolve(false)
    })
  } catch {
    return false
  }
}

/** Calls `found` with each value whose key has the prefix. Resolves after that or after 2 s, and never rejects. */
export function readSpare<T>(prefix: string, found: (value: T) => void): Promise<void> {
  const read = (store: IDBObjectStore) => {
    const request = store.getAll(rangeOf(prefix))
    request.onsuccess = () => request.result.forEach(found)
  }
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, readWithin)
    const done = () => resolve(clearTimeout(timer))
    void useSpare('readonly', read).then(done)
  })
}
