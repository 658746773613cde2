/**
 * This browser's copy of a document, kept by `y-indexeddb`. That library has no error event: with a
 * database that does not open it never loads, and with a closed one it throws into the user's edit.
 * This class watches the database, and on a fault reports it and stores nothing more.
 */
import type { Doc } from 'yjs'
import { StorageError } from '../client/errors.js'
import { StorageFault, storageFaultOf } from '../shared/storage-fault.js'
import { IndexeddbPersistence } from './packages.js'

/** The object store in which `y-indexeddb` keeps updates. */
const updatesStore = 'updates'

export class StoredCopy {
  /** Resolves when the copy is in the document, has failed, or was closed. */
  readonly loaded: Promise<void>
  /** The origin of the updates that come from the disk. */
  readonly origin: IndexeddbPersistence
  readonly #fail: (fault: StorageFault) => void
  #resolve: () => void = () => {}
  #isClosed = false

  constructor(database: string, doc: Doc, fail: (fault: StorageFault) => void) {
    this.#fail = fail
    this.loaded = new Promise((resolve) => {
      this.#resolve = resolve
    })
    const persistence = new IndexeddbPersistence(database, doc)
    this.origin = persistence
    const store = persistence._storeUpdate
    doc.off('update', store)
    // `destroy` removes the listener that it finds in this field.
    persistence._storeUpdate = (update, origin) => {
      try {
        store(update, origin)
      } catch (error) {
        this.#stop(storageFaultOf(error, 'closed'))
      }
    }
    doc.on('update', persistence._storeUpdate)
    void persistence.whenSynced.then(this.#resolve)
    persistence._db
      .then((opened) => this.#watch(opened))
      .catch((error) => this.#stop(storageFaultOf(error, 'unavailable')))
  }

  /** Writes that have begun still finish. */
  close(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.origin.destroy().catch(() => {})
    this.#resolve()
  }

  #watch(database: IDBDatabase): void {
    const on = (type: string, faultOf: (event: Event) => StorageFault) =>
      database.addEventListener(type, (event) => this.#stop(faultOf(event)))
    on('close', () => new StorageFault('closed', 'the browser has closed its database'))
    on('versionchange', () => new StorageFault('cleared', 'its database was deleted'))
    on('abort', ({ target }) => storageFaultOf((target as IDBTransaction).error))
    // Runs after the transaction that loads the document.
    database.transaction(updatesStore).objectStore(updatesStore).count().onsuccess = () => {
      if (!this.origin.synced) this.#stop(new StorageFault('failed', 'its stored copy could not be loaded'))
    }
  }

  #stop(fault: StorageFault): void {
    if (this.#isClosed) return
    this.close()
    this.#fail(fault)
  }
}

/** Resolves when the database is gone. Rejects with `StorageError`. */
export function deleteCopy(database: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.deleteDatabase(database)
    request.onsuccess = () => resolve()
    request.onerror = () => reject(new StorageError(`the Yjs document could not be deleted: ${request.error}`))
  })
}
