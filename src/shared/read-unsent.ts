/** Reads a browser's marks of unsent work without joining (X8). */
import { mailboxName, variablesName, yjsPrefix } from './life.js'
import { isUnsent, mailboxStore } from './unsent-marks.js'

/** `room` is the room's local name. It creates no database. Rejects with `Fault`, which is `StorageError`. */
export async function readUnsent(room: string, Fault: new (message: string) => Error): Promise<boolean> {
  try {
    const names = (await indexedDB.databases()).map(({ name = '' }) => name)
    const [logs, documents] = [variablesName(room).replace(/[^:]*$/, ''), yjsPrefix(room)]
    const hasRoom = names.some((name) => isItemOf(logs, name) || name.startsWith(documents))
    return isUnsent(names.includes(mailboxName(room)) ? await keysIn(mailboxName(room)) : [], hasRoom)
  } catch (error) {
    throw new Fault(`this browser cannot tell whether it has unsent work: ${error}`)
  }
}

/** A further colon belongs to a room with a longer name. */
export function isItemOf(prefix: string, name: string): boolean {
  return name.startsWith(prefix) && !name.includes(':', prefix.length)
}

function keysIn(name: string): Promise<IDBValidKey[]> {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open(name)
    // Another tab has deleted it meanwhile.
    opening.onupgradeneeded = () => resolve(opening.transaction?.abort() ?? [])
    opening.onerror = () => reject(opening.error)
    opening.onsuccess = () => {
      const request = opening.result.transaction(mailboxStore).objectStore(mailboxStore).getAllKeys()
      request.onsuccess = () => resolve(request.result)
      request.onerror = () => reject(request.error)
      opening.result.close()
    }
  })
}
