/**
 * Tells a page's rooms that the browser has lost a database. Other pages may be affected too. So the time goes into
 * `localStorage`, which has files of its own.
 */
import type { Failure } from '../shared/failure.js'
import { yjsPrefix } from '../shared/life.js'
import { registryName } from '../shared/registry-name.js'

const key = 'comity:storage-lost'

/** The time of a loss that `localStorage` has not taken, ms since 1970. */
let unsaved: number | null = null
/** The databases whose loss this page has reported. One loss can show in several ways. */
const reported = new Set<string>()
/** The local name of each listener's room. */
const listeners = new Map<(failure: Failure) => void, string>()

/** Calls `tell` when a database of the room with this local name is lost. Returns a function that ends this. */
export function whenStorageLost(room: string, tell: (failure: Failure) => void): () => void {
  listeners.set(tell, room)
  return () => listeners.delete(tell)
}

function report(database: string, what: string, cause: string): void {
  if (reported.has(database)) return
  reported.add(database)
  const message = `the browser has lost the database with ${what}: ${cause}`
  console.warn(`comity: ${message}`)
  for (const [tell, room] of listeners)
    if (
      !database.includes(':') ||
      database.replace(/:[^:]*$/, '') === `comity:${room}` ||
      database.startsWith(yjsPrefix(room))
    )
      queueMicrotask(() => tell({ code: 'storage', message, details: { reason: 'cleared' } }))
}

/** Records a loss at the present time. `createdAt`: when the database was created before, ms since 1970, or 0. */
export function noteStorageLoss(cause: string | null, database: string, createdAt = 0): void {
  const [, document] = /^comity-yjs:.*?":(".*)/.exec(database) ?? []
  const content = document ? `the Yjs document ${document}` : database.endsWith(':variables') && "a room's variables"
  if (!createdAt && cause === null) return
  const other = database.includes(':') ? "a room's log and store" : 'unsaved variables'
  report(
    database,
    database === registryName ? 'its list of rooms and unmerged writes' : content || other,
    cause ?? 'it is missing',
  )
  // A loss of all databases keeps its time while they are found missing one by one.
  if (cause === null && createdAt < (storageLostAt() ?? 0)) return
  unsaved = Date.now()
  try {
    localStorage.setItem(key, String(unsaved))
    unsaved = null
  } catch {
    // It is full or forbidden, so only this page knows.
  }
}

/** The time of the last loss that a page of this site has recorded, ms since 1970, or null. */
export function storageLostAt(): number | null {
  try {
    return unsaved ?? (Number(localStorage.getItem(key)) || null)
  } catch {
    return null
  }
}
