/**
 * Remembers which databases of variables and Yjs documents exist, so that a second creation shows a loss. The marks are
 * in IndexedDB themselves: a logout that deletes all databases takes them along. The registry lists the logs.
 */
import { noteStorageLoss } from '../../bridge/storage-loss.js'
import { createdPrefix, rangeOf, useSpare } from './spare-storage.js'

/** A `LossListener`. */
export function noteCreated(cause: string | null, database: string): void {
  noteStorageLoss(cause, database)
  if (!/^comity-yjs:|:variables$/.test(database)) return
  void useSpare('readwrite', (store) => {
    const before = store.get(createdPrefix + database)
    before.onsuccess = () => noteStorageLoss(null, database, before.result)
    store.put(Date.now(), createdPrefix + database)
  })
}

/** The databases whose names begin with this were deleted on purpose. */
export function noteDeleted(prefix: string): void {
  void useSpare('readwrite', (store) => store.delete(rangeOf(createdPrefix + prefix)))
}
