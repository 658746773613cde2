/** Reads a browser's marks of unsent work without joining (X8). A page loads this file only when it asks for them. */
import { identityLockName, mailboxName, variablesName, yjsPrefix } from '../../shared/life.js'
import { isUnsent, mailboxStore } from '../../shared/unsent-marks.js'
import { ComityError, StorageError } from '../errors.js'
import { UnsentWorkError } from '../unsent-work-error.js'

/** Longest wait for a tab that has just been closed, ms. The same as in the worker's `forget`. */
const closedWithin = 1_000

/** `room` is the room's local name. It creates no database. Rejects with `StorageError`. */
export async function readUnsent(room: string): Promise<boolean> {
  try {
    const names = (await indexedDB.databases()).map(({ name = '' }) => name)
    const [logs, documents] = [variablesName(room).replace(/[^:]*$/, ''), yjsPrefix(room)]
    const hasRoom = names.some((name) => isItemOf(logs, name) || name.startsWith(documents))
    return isUnsent(names.includes(mailboxName(room)) ? await keysIn(mailboxName(room)) : [], hasRoom)
  } catch (error) {
    throw new StorageError(`this browser cannot tell whether it has unsent work: ${error}`)
  }
}

/** Rejects with `UnsentWorkError`, and with `conflict` while another tab could still add work. */
export async function requireSaved(room: string): Promise<void> {
  const { held = [] } = await navigator.locks.query()
  const tabs = held.map(({ name = '' }) => name).filter((name) => isItemOf(identityLockName(room, ''), name))
  const closing = new AbortController()
  const timer = setTimeout(() => closing.abort(), closedWithin)
  await Promise.all(tabs.map((name) => navigator.locks.request(name, { signal: closing.signal }, () => {}))).then(
    () => clearTimeout(timer),
    () => {
      const message = 'another tab of this browser has the room open: leave or close it first. Nothing was deleted'
      throw new ComityError('conflict', message)
    },
  )
  if (await readUnsent(room)) throw new UnsentWorkError()
}

/** A further colon belongs to a room with a longer name. */
function isItemOf(prefix: string, name: string): boolean {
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
