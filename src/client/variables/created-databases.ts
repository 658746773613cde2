/**
 * Remembers which databases of variables and Yjs documents exist, so that a second creation shows a loss. The marks are
 * in IndexedDB themselves: a logout that deletes all databases takes them along. The registry lists the logs.
 */
import { noteStorageLoss } from '../../bridge/storage-loss.js'
import { createdPrefix, putMark, rangeOf, useSpare } from './spare-storage.js'

/** A `LossListener`. */
export function noteCreated(cause: string | null, database: string): void {
  noteStorageLoss(cause, database)
  if (!/^comity-yjs:|:variables$/.test(database)) return
  void useSpare('readwrite', (store) => {
    const key = createdPrefix + database
    const [witness, before] = [store.get(`${key}:witness`), store.get(key)]
    const now = putMark(store, key, Date.now())
    // A document that has gone together with `localStorage` was deleted by the app's logout.
    before.onsuccess = () => (witness.result ?? now) === now && noteStorageLoss(null, database, before.result)
  })
}

/** The databases whose names begin with this were deleted on purpose. */
export function noteDeleted(prefix: string): void {
  void useSpare('readwrite', (store) => store.delete(rangeOf(createdPrefix + prefix)))
}

/** The names of the marked databases with this prefix. Those of documents from before release 0.8.0 have no mark. */
export async function createdNames(prefix: string): Promise<string[]> {
  let keys!: IDBRequest<IDBValidKey[]>
  const isRead = await useSpare('readonly', (store) => {
    keys = store.getAllKeys(rangeOf(createdPrefix + prefix))
  })
  if (!isRead) throw new Error('the list of documents cannot be read')
  return keys.result.map((key) => String(key).slice(createdPrefix.length)).filter((name) => !name.endsWith(':witness'))
}
