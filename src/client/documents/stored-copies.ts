/** Reads and adds to the databases in which `y-indexeddb` keeps the documents of a room, without loading that library. */
import { checkDataLoss } from '../../shared/data-loss.js'
import { yjsPrefix } from '../../shared/life.js'
import { openPageDatabase } from '../../shared/page-database.js'
import { storageFaultOf } from '../../shared/storage-fault.js'
import { StorageError } from '../errors.js'
import { requireDatabaseList } from '../platform.js'
import { createdNames, noteCreated, noteDeleted } from '../variables/created-databases.js'
import type { DocumentCopies } from './documents.js'

/** `room` is the room's local name. */
export function storedCopies(room: string): DocumentCopies {
  const prefix = yjsPrefix(room)
  const databaseOf = (name: string) => prefix + JSON.stringify(name)
  return {
    async names(isExport) {
      if (isExport) requireDatabaseList('room.export()')
      // Firefox before 126 lists no databases.
      const listed = indexedDB.databases?.().then((all) => all.map(({ name }) => name)) ?? createdNames(prefix)
      const databases = await listed.catch(refuse)
      return databases.flatMap((name) => (name?.startsWith(prefix) ? JSON.parse(name.slice(prefix.length)) : []))
    },
    async read(name) {
      return (await transact(databaseOf(name), 'readonly', (store) => store.getAll()).catch(refuse)).result
    },
    deleted: (name) => noteDeleted(databaseOf(name)),
    async add(name, updates) {
      await transact(databaseOf(name), 'readwrite', (store) => updates.map((one) => store.add(one))).catch(refuse)
    },
  }
}

/** Resolves with the result of `use` when its transaction is complete. */
async function transact<T>(name: string, mode: IDBTransactionMode, use: (updates: IDBObjectStore) => T): Promise<T> {
  const database = await openPageDatabase(name, (created, event) => {
    checkDataLoss(event, noteCreated)
    created.createObjectStore('updates', { autoIncrement: true })
    created.createObjectStore('custom')
  })
  return new Promise<T>((resolve, reject) => {
    const transaction = database.transaction('updates', mode)
    const result = use(transaction.objectStore('updates'))
    transaction.oncomplete = () => resolve(result)
    transaction.onabort = () => reject(transaction.error)
  }).finally(() => database.close())
}

function refuse(error: unknown): never {
  const { message, reason } = storageFaultOf(error)
  throw new StorageError(`this browser's copy of a Yjs document cannot be used: ${message}`, reason)
}
