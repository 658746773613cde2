/**
 * Puts a draft on the disk. Chromium writes `localStorage` seconds late, so a browser that is killed loses its last
 * changes. IndexedDB has a copy, and a mark in `localStorage` shows which copies that has missed.
 */
import { abortsAfter, unlessAborted } from '../client/aborted.js'
import { openPageDatabase } from '../shared/page-database.js'
import { readText, writeText } from './storage.js'

/** Names the database, and the key of `localStorage` that has the `serial` of the last entry. */
const name = 'comity:journal'
const storeName = 'drafts'
/** The longest wait for the database, ms. */
const answerWithin = 3_000
/** `localStorage` is on the disk long before this, ms. */
const keptFor = 10 * 60_000

interface Entry {
  readonly key: string
  /** Null for a draft that has ended. */
  readonly text: string | null
  /** The time of the write in ms since 1970, but higher than each earlier one. */
  readonly serial: number
}

const readMark = (): number => Number(readText('localStorage', name))

/** Copies what `localStorage` has under that key now. Resolves with true when the disk has it. */
export function journal(key: string): Promise<boolean> {
  const entry: Entry = { key, text: readText('localStorage', key), serial: Math.max(Date.now(), readMark() + 1) }
  writeText('localStorage', name, `${entry.serial}`)
  return withJournal((store) => store.put(entry), true)
}

/** Gives `localStorage` the writes that it has lost. A page calls it before it reads or writes a draft. */
export async function replayJournal(): Promise<void> {
  await withJournal((store) => {
    const request: IDBRequest<Entry[]> = store.getAll()
    request.onsuccess = (): void => {
      const mark = readMark()
      for (const { key, text, serial } of request.result.sort((one, other) => one.serial - other.serial))
        if (serial > mark) {
          writeText('localStorage', key, text)
          writeText('localStorage', name, `${serial}`)
        } else if (serial < Date.now() - keptFor) store.delete(key)
    }
  })
}

/** Deletes the entries whose keys begin so. */
export async function eraseJournal(prefix: string): Promise<void> {
  if (readMark()) await withJournal((store) => store.delete(IDBKeyRange.bound(prefix, `${prefix}\uffff`)))
}

/** Resolves with false if the database fails or is slow. A test's page without IndexedDB has no disk to wait for. */
async function withJournal(use: (store: IDBObjectStore) => unknown, creates = false): Promise<boolean> {
  if (typeof indexedDB === 'undefined') return true
  const create = (made: IDBDatabase): unknown => made.createObjectStore(storeName, { keyPath: 'key' })
  async function run(): Promise<boolean> {
    const database = await openPageDatabase(name, creates ? create : undefined)
    if (!database) return true
    return new Promise<boolean>((resolve) => {
      const transaction = database.transaction(storeName, 'readwrite', { durability: 'strict' })
      transaction.oncomplete = (): void => resolve(true)
      transaction.onabort = (): void => resolve(false)
      use(transaction.objectStore(storeName))
    }).finally(() => database.close())
  }
  return unlessAborted(run(), abortsAfter(answerWithin)).catch(() => false)
}
