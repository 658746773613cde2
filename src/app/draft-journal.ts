/**
 * Puts a draft on the disk. Chromium writes `localStorage` seconds late, so a browser that is killed loses its last
 * changes. IndexedDB has a copy, and a mark in `localStorage` shows which copies that has missed.
 */
import { type IDBPDatabase, openDB } from 'idb'
import { abortsAfter, unlessAborted } from '../client/aborted.js'
import { readText, writeText } from './storage.js'

/** Names the database, and the key of `localStorage` that has the `serial` of the last entry. */
const name = 'comity:journal'
const store = 'drafts'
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
  return withJournal(async (database) => {
    const transaction = database.transaction(store, 'readwrite', { durability: 'strict' })
    await Promise.all([transaction.store.put(entry), transaction.done])
  })
}

/** Gives `localStorage` the writes that it has lost. A page calls it before it reads or writes a draft. */
export async function replayJournal(): Promise<void> {
  await withJournal(async (database) => {
    const entries: Entry[] = await database.getAll(store)
    const mark = readMark()
    const lost = entries.filter(({ serial }) => serial > mark)
    for (const { key, text } of lost) writeText('localStorage', key, text)
    if (lost.length > 0) writeText('localStorage', name, `${Math.max(...lost.map(({ serial }) => serial))}`)
    const old = entries.filter(({ serial }) => serial <= mark && serial < Date.now() - keptFor)
    await Promise.all(old.map(({ key }) => database.delete(store, key)))
  })
}

/** Deletes the entries whose keys begin so. */
export async function eraseJournal(prefix: string): Promise<void> {
  if (readMark()) await withJournal((database) => database.delete(store, IDBKeyRange.bound(prefix, `${prefix}\uffff`)))
}

/** Resolves with false if the database fails or is slow. A test's page without IndexedDB has no disk to wait for. */
async function withJournal(use: (database: IDBPDatabase) => Promise<void>): Promise<boolean> {
  if (typeof indexedDB === 'undefined') return true
  const run = async (): Promise<void> => {
    const database = await openDB(name, 1, {
      upgrade: (made) => void made.createObjectStore(store, { keyPath: 'key' }),
    })
    await use(database).finally(() => database.close())
  }
  return unlessAborted(run(), abortsAfter(answerWithin)).then(
    () => true,
    () => false,
  )
}
