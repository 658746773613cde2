/** Keeps a browser's last sealed copies in IndexedDB. A fault only costs a download, so none is reported. */
import type { CopyCache } from '../../client/page/mailbox.js'
import { mailboxName } from '../../shared/life.js'
import { openPageDatabase } from '../../shared/page-database.js'

const storeName = 'copies'
/** The key of a copy of version 1. */
const lastKey = 'last'
/** The key of each other copy is this and its id. The store has further keys. */
const prefix = 'last/'

/** For a page without IndexedDB. */
export const noCache: CopyCache = { read: async () => [], write: async () => {} }

/** `room` is the room's local name. */
export function browserCache(room: string): CopyCache {
  const transact = (mode: IDBTransactionMode, use: (store: IDBObjectStore) => IDBRequest): Promise<unknown> =>
    openPageDatabase(mailboxName(room), (created) => created.createObjectStore(storeName))
      .then((database) =>
        new Promise((resolve, reject) => {
          const transaction = database.transaction(storeName, mode, { durability: 'relaxed' })
          const request = use(transaction.objectStore(storeName))
          transaction.oncomplete = () => resolve(request.result)
          transaction.onabort = reject
        }).finally(() => database.close()),
      )
      .catch(() => undefined)
  return {
    read: async () => ((await transact('readonly', (store) => store.getAll(allKeys()))) as Uint8Array[]) ?? [],
    write: async (copies) => void (await transact('readwrite', (store) => replace(store, copies))),
  }
}

function allKeys(): IDBKeyRange {
  return IDBKeyRange.bound(lastKey, `${prefix}g`)
}

/** A base that the store has already is not written again. */
function replace(store: IDBObjectStore, copies: ReadonlyMap<string, Uint8Array>): IDBRequest {
  const next = new Map([...copies].map(([id, bytes]) => [id ? prefix + id : lastKey, bytes]))
  const stored = store.getAllKeys(allKeys())
  stored.onsuccess = () => {
    for (const key of stored.result) if (!next.has(key as string)) store.delete(key)
    for (const [key, bytes] of next) if (key === lastKey || !stored.result.includes(key)) store.put(bytes, key)
  }
  return stored
}
