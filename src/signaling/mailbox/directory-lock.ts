/** Gives a directory of mailboxes to one server at a time. Two servers would each let a lone page win the same thing. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import process from 'node:process'
import type { DatabaseSync } from 'node:sqlite'
import { setTimeout as sleep } from 'node:timers/promises'

/** How long a start waits for another server to stop, ms: as long as Kubernetes gives a process after SIGTERM. */
const freeWithin = 30_000
/** The longest pause between two tries, ms. */
const pauseMax = 100
/** SQLite's result code for a file that another connection has locked. */
const sqliteBusy = 5
/** The garbage collector would close these, and so end their locks. */
const held = new Set<DatabaseSync>()

/** By this key Vite's plugin starts a server without the lock. Vite makes its next server before it closes the last one. */
export const sharesDirectory: unique symbol = Symbol('sharesDirectory')

export interface WithSharedDirectory {
  readonly [sharesDirectory]?: true
}

/**
 * Makes the caller the directory's only server, until it calls the result or its process ends. Rejects with an error of
 * the code `EBUSY` after `withinMs`.
 */
export async function lockDirectory(directory: string, withinMs: number = freeWithin): Promise<() => void> {
  // The server tells of a directory that it cannot make.
  await mkdir(directory, { recursive: true, mode: 0o700 }).catch(() => {})
  const file = join(directory, 'server.lock')
  const until = performance.now() + withinMs
  let unlock = tryLock(file)
  if (!unlock)
    process.emitWarning(
      `comity signaling: another server uses ${directory}. Waiting up to ${withinMs / 1_000} s for it to stop`,
    )
  while (!unlock && performance.now() < until) {
    // The pause is random, so that two starting servers part.
    await sleep(Math.random() * pauseMax)
    unlock = tryLock(file)
  }
  if (unlock) return unlock
  const remedy = 'stop it, or give this one its own folder by --mailbox, COMITY_MAILBOX or mailbox.directory'
  throw Object.assign(new Error(`another server still uses ${directory}: ${remedy}`), { code: 'EBUSY' })
}

/**
 * Null if another server has the lock. SQLite is Node's only way to a lock of the system. Unlike a process id in a
 * file, that ends with its process, and holds between containers.
 */
function tryLock(file: string): (() => void) | null {
  let database: DatabaseSync | undefined
  try {
    // An import would keep the whole server from loading in Bun, which lacks this module.
    database = new (process.getBuiltinModule('node:sqlite').DatabaseSync)(file)
    database.exec('PRAGMA journal_mode = OFF; BEGIN EXCLUSIVE')
  } catch (error) {
    database?.close()
    // The server starts on a full disk, and tells of other faults itself.
    return (error as { errcode?: number }).errcode === sqliteBusy ? null : () => {}
  }
  const locked = database
  held.add(locked)
  return () => void (held.delete(locked) && locked.close())
}
