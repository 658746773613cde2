/**
 * Opens the databases of a page. The worker has `idb` for its own, which the manual's import maps lack.
 * Chunks have their own copies of this module: see `scripts/copies.ts`.
 */

/** Adds the object stores to a new database. */
export type CreateStores = (database: IDBDatabase, event: IDBVersionChangeEvent) => void

/**
 * Opens a database, at its present version unless `version` is given. Without `create`, a missing one stays missing,
 * and the result is undefined. Rejects with the browser's error. The caller closes the connection.
 */
export function openPageDatabase(name: string, create: CreateStores, version?: number): Promise<IDBDatabase>
export function openPageDatabase(name: string, create?: CreateStores): Promise<IDBDatabase | undefined>
export function openPageDatabase(
  name: string,
  create?: CreateStores,
  version?: number,
): Promise<IDBDatabase | undefined> {
  return new Promise((resolve, reject) => {
    const request = indexedDB.open(name, version)
    request.onupgradeneeded = (event) => {
      if (create) return create(request.result, event)
      request.transaction?.abort()
      resolve(undefined)
    }
    request.onsuccess = () => resolve(request.result)
    request.onerror = (event) => {
      // Firefox would report it to the page as an uncaught error.
      event.preventDefault()
      reject(request.error)
    }
  })
}
