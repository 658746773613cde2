/**
 * This browser's copy of a document, kept by `y-indexeddb`. That library has no error event: with a
 * database that does not open it never loads, and with a closed one it throws into the user's edit.
 * This class watches the database, and on a fault reports it and stores nothing more. It makes up for an aborted
 * write, and opens a closed database again. It also flushes the page's own edits, which the library leaves to the
 * operating system.
 */
import { applyUpdate, type Doc, encodeStateAsUpdate } from 'yjs'
import { removeTexts, withStorage } from '../client/app-texts.js'
import type { EntryPeer } from '../client/entry-peer.js'
import { StorageError } from '../client/errors.js'
import type { Timer } from '../shared/instant.js'
import { StorageFault, storageFaultOf } from '../shared/storage-fault.js'
import { LastEdits } from './last-edits.js'
import { IndexeddbPersistence, mergeUpdates } from './packages.js'

/** The object store in which `y-indexeddb` keeps updates. */
const updatesStore = 'updates'
/** Its object store for other records. */
const customStore = 'custom'
/** Own edits are flushed after this long, ms: within a second, and once for several keys of a typist. */
const flushAfter = 500
/** So many writes in a row may be aborted before the app is told. A suspended page loses one or two. */
const attemptsMax = 3
/** The pause after that, ms. It is long, since each attempt writes the whole document. */
const retryAfter = 5_000

export class StoredCopy {
  /** Resolves when the copy is in the document, has failed, or was closed. */
  readonly loaded: Promise<void>
  /** The origin of the updates that come from the disk. */
  origin: IndexeddbPersistence
  readonly #database: string
  readonly #fail: (fault: StorageFault) => void
  #resolve: () => void = () => {}
  readonly #peer: EntryPeer
  readonly #last: LastEdits
  readonly #listening = new AbortController()
  /** True from `pagehide` until the page returns from the back/forward cache. The app's own listener may run last. */
  #isEnding = false
  #isClosed = false
  /** Counts the page's own edits, and those of them that are flushed. */
  readonly #edits = { made: 0, saved: 0 }
  /** Counts aborted writes, and those of them that a write of the whole document has made up for. */
  readonly #aborts = { seen: 0, mended: 0 }
  /** The cause of the last abort. */
  #fault: StorageFault | null = null
  #hasToldOfAborts = false
  #saving: Promise<void> = Promise.resolve()
  /** The write of `close()`. */
  #lastWrite: Promise<void> = Promise.resolve()
  /** Set while the document counts in `room.unsaved`. After a fault that lasts until `close()`. */
  #uncount: (() => void) | null = null
  /** False after `close()`. */
  #isWanted = true
  #timer: Timer | null = null
  /** The transaction that takes the updates of the running code. */
  #batch: IDBTransaction | null = null
  /** The last one whose database was closed under it. */
  #lost: IndexeddbPersistence | null = null
  /** Set from the loss of the database until the next one has loaded, or the copy has ended. */
  #reopening: Promise<void> | null = null

  constructor(database: string, doc: Doc, peer: EntryPeer, fail: (fault: StorageFault) => void) {
    this.#peer = peer
    this.#fail = fail
    this.loaded = new Promise((resolve) => {
      this.#resolve = resolve
    })
    this.#database = database
    const storage = (): Storage | null => withStorage('localStorage', (found) => found)
    this.#last = new LastEdits({ storage, prefix: `${database}:`, id: doc.clientID }, mergeUpdates)
    const hear = ({ type }: Event): void => {
      this.#isEnding = type === 'pagehide'
      if (this.#isEnding) this.#last.leave()
      else this.#last.withdraw()
    }
    for (const type of ['pagehide', 'pageshow']) globalThis.addEventListener?.(type, hear, this.#listening)
    this.origin = this.#open(doc)
    void this.loaded.then(() => this.#takeLastEdits(doc))
  }

  /** They count as this page's own edits, so it stores them as such. */
  async #takeLastEdits(doc: Doc): Promise<void> {
    if (this.#isClosed) return
    const forget = this.#last.take((update) => applyUpdate(doc, update, this))
    const { made } = this.#edits
    await this.save()
    if (this.#edits.saved >= made) forget()
  }

  /** The library stores the whole document, and adds what the disk has. */
  #open(doc: Doc): IndexeddbPersistence {
    const persistence = new IndexeddbPersistence(this.#database, doc)
    const store = persistence._storeUpdate
    doc.off('update', store)
    // `destroy` removes the listener that it finds in this field.
    persistence._storeUpdate = (update, origin) => {
      const { db } = persistence
      // The library asks this field for a transaction, and does not return it.
      if (db) persistence.db = { transaction: () => this.#batchIn(db) } as unknown as IDBDatabase
      try {
        store(update, origin)
      } catch (error) {
        this.#reopen(persistence, storageFaultOf(error, 'closed'))
      } finally {
        persistence.db = db
      }
    }
    doc.on('update', persistence._storeUpdate)
    // The provider closes this copy then, and needs the database for a last flush.
    doc.off('destroy', persistence.destroy)
    void persistence.whenSynced.then(this.#resolve)
    persistence._db
      .then((opened) => this.#watch(persistence, opened))
      .catch((error) => this.#stop(storageFaultOf(error, 'unavailable')))
    return persistence
  }

  /** iOS closes all databases of an app in the background. A copy that has not loaded, or has another fault, stops. */
  #reopen(lost: IndexeddbPersistence, fault: StorageFault): void {
    if (this.#isClosed || lost !== this.origin || lost === this.#lost) return
    if (!lost.synced || (fault.cause && (fault.cause as Error).name !== 'InvalidStateError')) {
      this.#stop(fault)
      return
    }
    this.#lost = lost
    lost.destroy().catch(() => {})
    this.#batch = null
    this.#aborts.seen += 1
    this.#reopening = new Promise<void>((resolve) => {
      this.#resolve = resolve
    }).then(() => {
      this.#reopening = null
    })
    void Promise.resolve(this.#peer.platform.isStillStored?.(this.#database)).then((isStored) => {
      if (!isStored) this.#stop(fault)
      if (this.#isClosed) return
      this.origin = this.#open(lost.doc)
      void this.save()
    })
  }

  /** The page itself has changed the document. */
  edited(update?: Uint8Array): void {
    if (!this.#isWanted) return
    this.#edits.made += 1
    if (update && !this.#isClosed) this.#last.add(update, this.#edits.made)
    if (this.#isEnding) this.#last.leave()
    this.#uncount ??= this.#peer.connection.unsaved.add()
    this.#saveIn(flushAfter)
  }

  /** Resolves when the page's own edits are on the disk, or a fault has been reported. Never rejects. */
  save(): Promise<void> {
    // Read in a microtask, since Yjs tells observers of an edit before it tells the provider.
    const made = this.loaded.then(() => this.#edits.made)
    this.#saving = Promise.all([made, this.#saving]).then(([made]) => this.#saveUpTo(made))
    return this.#saving
  }

  /** Writes that have begun still finish, and are flushed. */
  close(): void {
    if (this.#lacks(this.#edits.made)) this.#lastWrite = this.#write()
    this.#isWanted = false
    this.#end()
    void this.#lastWrite.then(() => {
      this.#listening.abort()
      this.#endCount()
    })
  }

  /** When a page has gone, a browser drops each transaction that has no `commit()`. */
  #batchIn(database: IDBDatabase): IDBTransaction {
    if (this.#batch) return this.#batch
    const batch = database.transaction(updatesStore, 'readwrite')
    this.#batch = batch
    queueMicrotask(() => {
      this.#batch = null
      try {
        batch.commit()
      } catch {
        // It was aborted, which the database reports.
      }
    })
    return batch
  }

  #endCount(): void {
    const uncount = this.#uncount
    this.#uncount = null
    uncount?.()
  }

  #lacks(made: number): boolean {
    return !this.#isClosed && (this.#edits.saved < made || this.#aborts.mended < this.#aborts.seen)
  }

  #saveIn(ms: number): void {
    if (this.#isClosed) return
    this.#timer ??= this.#peer.connection.clock.after(ms, () => {
      this.#timer = null
      void this.save()
    })
  }

  async #saveUpTo(made: number): Promise<void> {
    for (let attempt = 0; attempt < attemptsMax && this.#lacks(made); attempt += 1) await this.#write()
    await this.#lastWrite
    const fault = this.#lacks(made) ? this.#fault : null
    if (fault) this.#saveIn(retryAfter)
    if (fault && !this.#hasToldOfAborts) this.#fail(fault)
    this.#hasToldOfAborts = fault !== null
  }

  /** One transaction behind those of the library. Its flush covers them too. Resolves also if it is aborted. */
  async #write(): Promise<void> {
    if (this.#reopening) await this.#reopening
    const [{ made }, { seen, mended }, persistence] = [this.#edits, this.#aborts, this.origin]
    const { doc, synced } = persistence
    const { durability } = this.#peer.settings
    try {
      const whole = seen > mended || !synced ? encodeStateAsUpdate(doc) : null
      const transaction = (await persistence._db).transaction([updatesStore, customStore], 'readwrite', { durability })
      if (whole) transaction.objectStore(updatesStore).add(whole)
      // A browser may skip a write that changes no byte.
      else transaction.objectStore(customStore).put(`${doc.clientID} ${made}`, 'flushed')
      const { type } = await new Promise<Event>((resolve) => {
        transaction.oncomplete = resolve
        // The database hears of an abort first, since it listens in the capture phase.
        transaction.onabort = resolve
      })
      if (type === 'abort') return
      this.#aborts.mended = seen
      if (this.#aborts.seen !== seen) return
      this.#edits.saved = made
      this.#last.drop(made)
      if (this.#edits.saved === this.#edits.made) this.#endCount()
    } catch (error) {
      this.#reopen(persistence, storageFaultOf(error, 'closed'))
    }
  }

  /** Later updates build on the lost one, so the disk needs the whole document again. */
  #aborted(fault: StorageFault): void {
    if (fault.reason === 'quota' || !this.origin.synced) {
      this.#stop(fault)
      return
    }
    if (this.#aborts.seen === this.#aborts.mended) void this.save()
    this.#aborts.seen += 1
    this.#fault = fault
    // Another tab may get a key of that transaction. The library has to read it before it trims the updates.
    this.origin._dbref = 0
  }

  #end(): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#timer?.cancel()
    this.origin.destroy().catch(() => {})
    this.#resolve()
  }

  #watch(persistence: IndexeddbPersistence, database: IDBDatabase): void {
    const closed = new StorageFault('closed', 'the browser has closed its database')
    database.addEventListener('close', () => this.#reopen(persistence, closed))
    database.addEventListener('versionchange', () =>
      this.#stop(new StorageFault('cleared', 'its database was deleted')),
    )
    const aborted = ({ target }: Event): unknown =>
      persistence === this.origin &&
      this.#aborted(storageFaultOf((target as IDBTransaction).error ?? 'the browser has aborted a write'))
    database.addEventListener('abort', aborted, { capture: true })
    // Runs after the transaction that loads the document.
    database.transaction(updatesStore).objectStore(updatesStore).count().onsuccess = () => {
      if (!persistence.synced) this.#stop(new StorageFault('failed', 'its stored copy could not be loaded'))
    }
  }

  #stop(fault: StorageFault): void {
    if (this.#isClosed) return
    this.#end()
    this.#listening.abort()
    this.#fail(fault)
  }
}

/** Resolves when the database is gone. Rejects with `StorageError`. */
export function deleteCopy(database: string): Promise<void> {
  removeTexts(`${database}:`)
  return new Promise((resolve, reject) => {
    const request = indexedDB.deleteDatabase(database)
    request.onsuccess = () => resolve()
    request.onerror = () => reject(new StorageError(`the Yjs document could not be deleted: ${request.error}`))
  })
}
