/**
 * The passes that this browser has made for a room. No other place has such a pass, and a browser writes `localStorage`
 * to its disk only seconds later. So they are also one key in the database of the room's mailbox, which `forget` deletes.
 */
import { StorageError } from '../../client/errors.js'
import { mailboxName } from '../../shared/life.js'
import { openPageDatabase } from '../../shared/page-database.js'
import { roomKeysOf } from '../../shared/secret.js'
import { mailboxStore } from '../../shared/unsent-marks.js'
import { passesMax } from './passes.js'

const key = 'passes'

/** Resolves when the pass is on the disk, or at once in a page without IndexedDB. Rejects with `StorageError`. */
export async function flushPass(name: string, secret: string, pass: string): Promise<void> {
  await transact(name, secret, pass).catch((error: unknown) => {
    throw new StorageError(`this browser cannot store a new link, so the present one stays: ${error}`)
  })
}

/** The latest comes first. Empty if the database cannot be read. */
export function readMadePasses(name: string, secret: string): Promise<readonly string[]> {
  return transact(name, secret).catch(() => [])
}

/** Resolves with the stored passes, and adds that one. A mere read creates no database, since `forget` may have deleted it. */
async function transact(name: string, secret: string, added?: string): Promise<readonly string[]> {
  const keys = await roomKeysOf(name, secret)
  if (!keys || typeof indexedDB === 'undefined') return []
  const create = (database: IDBDatabase): unknown => database.createObjectStore(mailboxStore)
  const database = await openPageDatabase(mailboxName(keys.localName), added ? create : undefined)
  if (!database) return []
  return new Promise<readonly string[]>((resolve, reject) => {
    const transaction = database.transaction(mailboxStore, added ? 'readwrite' : 'readonly', { durability: 'strict' })
    const store = transaction.objectStore(mailboxStore)
    const stored = store.get(key)
    if (added)
      stored.onsuccess = () => store.put([...new Set([added, ...(stored.result ?? [])])].slice(0, passesMax), key)
    transaction.oncomplete = () => resolve(stored.result ?? [])
    transaction.onabort = () => reject(transaction.error)
  }).finally(() => database.close())
}
