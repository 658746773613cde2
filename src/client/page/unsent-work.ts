/** The check of `forget` with `ifSaved` (X8). It is a chunk, which shares no module with the page's entry: see `scripts/copies.ts`. */
import { identityLockName } from '../../shared/life.js'
import { isItemOf, readUnsent, type Unsent } from '../../shared/read-unsent.js'
import type { ComityError, StorageError } from '../errors.js'

/** Longest wait for a tab that has just been closed, ms. The same as in the worker's `forget`. */
const closedWithin = 1_000

/** Rejects with `StorageError`, and with `conflict` while another tab could still add work. */
export async function unsentAtRest(
  room: string,
  registry: string,
  locks: LockManager,
  Conflict: typeof ComityError,
  Fault: typeof StorageError,
): Promise<Unsent | null> {
  const { held = [] } = await locks.query()
  const tabs = held.map(({ name = '' }) => name).filter((name) => isItemOf(identityLockName(room, ''), name))
  const closing = new AbortController()
  const timer = setTimeout(() => closing.abort(), closedWithin)
  await Promise.all(tabs.map((name) => locks.request(name, { signal: closing.signal }, () => {}))).then(
    () => clearTimeout(timer),
    () => {
      const message = 'another tab of this browser has the room open: leave or close it first. Nothing was deleted'
      throw new Conflict('conflict', message)
    },
  )
  return readUnsent(room, registry, Fault)
}
