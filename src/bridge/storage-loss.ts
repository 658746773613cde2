/**
 * Tells a page's rooms that the browser has lost a database. Other pages may be affected too. So the time goes into
 * `localStorage`, which has files of its own.
 */
import type { Failure } from '../shared/failure.js'
import { variablesName, yjsPrefix } from '../shared/life.js'
import { registryName } from '../shared/registry-name.js'

const key = 'comity:storage-lost'
/** Begins the key that says that a database of variables or of a Yjs document exists. The registry lists the logs. */
const createdPrefix = 'comity:created:'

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

/** The databases whose names begin with this were deleted on purpose. */
export function noteDeleted(prefix: string): void {
  try {
    for (const one of Object.keys(localStorage))
      if (one.startsWith(createdPrefix + prefix)) localStorage.removeItem(one)
  } catch {
    // The browser allows no storage, so nothing was stored.
  }
}

/** All databases of the room with this local name were deleted on purpose. */
export function noteRoomDeleted(room: string): void {
  for (const prefix of [variablesName(room), yjsPrefix(room)]) noteDeleted(prefix)
}

/** Notes that the database was created `now`. Returns when that has last happened, ms since 1970, or 0. */
function noteCreated(database: string, now: number): number {
  let before = 0
  try {
    before = Number(localStorage.getItem(createdPrefix + database))
    localStorage.setItem(createdPrefix + database, String(now))
  } catch {
    // Then a loss shows only if the browser reports it.
  }
  return before
}

function report(database: string, what: string, cause: string): void {
  if (reported.has(database)) return
  reported.add(database)
  const message = `the browser has lost the database with ${what}: ${cause}`
  console.warn(`comity: ${message}`)
  for (const [tell, room] of listeners)
    if (
      database === registryName ||
      database.replace(/:[^:]*$/, '') === `comity:${room}` ||
      database.startsWith(yjsPrefix(room))
    )
      queueMicrotask(() => tell({ code: 'storage', message, details: { reason: 'cleared' } }))
}

/** A `LossListener` that records a loss at the present time. */
export function noteStorageLoss(cause: string | null, database: string): void {
  const [, document] = /^comity-yjs:.*?":(".*)/.exec(database) ?? []
  const content = document ? `the Yjs document ${document}` : database.endsWith(':variables') && "a room's variables"
  const now = Date.now()
  const createdAt = content ? noteCreated(database, now) : 0
  if (!createdAt && cause === null) return
  const other = database.includes(':') ? "a room's log and store" : 'unsaved variables'
  report(
    database,
    database === registryName ? 'its list of rooms and unmerged writes' : content || other,
    cause ?? 'it is missing',
  )
  // A loss of all databases keeps its time while they are found missing one by one.
  if (cause === null && createdAt < (storageLostAt() ?? 0)) return
  unsaved = now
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
