/** Keeps a browser's last sealed copy in IndexedDB. A fault only costs a download, so none is reported. */
import type { CopyCache } from '../client/page/mailbox.js'
import { mailboxName } from '../shared/life.js'

const storeName = 'copies'
const key = 'last'

/** For a page without IndexedDB. */
export const noCache: CopyCache = { read: async () => undefined, write: async () => {} }

/** `room` is the room's local name. */
export function browserCache(room: string): CopyCache {
  const transact = (mode: IDBTransactionMode, use: (store: IDBObjectStore) => IDBRequest): Promise<unknown> =>
    open(mailboxName(room))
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
    read: () => transact('readonly', (store) => store.get(key)) as Promise<Uint8Array | undefined>,
    write: async (bytes) => void (await transact('readwrite', (store) => store.put(bytes, key))),
  }
}

function open(name: string): Promise<IDBDatabase> {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(name)
    opening.onupgradeneeded = () => opening.result.createObjectStore(storeName)
    opening.onsuccess = () => resolve(opening.result)
    opening.onerror = reject
  })
}
