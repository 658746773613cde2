/** Opens the files of a directory, for one process at a time. */
import { accessSync, constants, existsSync, mkdirSync, statfsSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RootDatabase, Transaction } from 'lmdb'
import { loadFaultOf, requireVersion } from '../../shared/optional-package.js'
import { StorageFault } from '../../shared/storage-fault.js'
import { checkHeader, checkPages, pageBytes } from './damage.js'
import { full, inUse } from './faults.js'
import type { Key } from './records.js'

type Lmdb = Pick<typeof import('lmdb'), 'open'>
type Database = RootDatabase<Buffer, Key>

export interface Files {
  readonly database: Database
  /** Waits for the writes under way, then frees the directory. */
  close(): Promise<void>
}

/** How long a directory in use is tried again, ms: a process that was told to stop may still be saying goodbye. */
const freeWithin = 2_000
/** The longest pause between two tries, ms. It is random, so that two starting processes part. */
const pauseMax = 100
/** The free space that must be left, bytes: for the lock files, and for the pages that commits under way copy. */
const spaceMin = 1024 * 1024

/** Creates what is missing, for this user alone. Rejects with a `StorageFault`, or an error for `faultOf`. */
export async function openFiles(path: string): Promise<Files> {
  const lmdb = await loadLmdb()
  mkdirSync(path, { recursive: true, mode: 0o700 })
  requireSpace(path, 0)
  const free = await occupy(lmdb, path)
  try {
    await checkPages(path, 'rooms.mdb')
    const database = openDatabase(lmdb, path, 'rooms.mdb')
    return { database, close: () => database.close().finally(free) }
  } catch (error) {
    await free()
    throw error
  }
}

async function loadLmdb(): Promise<Lmdb> {
  try {
    // Version 2 takes a sound directory of version 3 for damaged.
    requireVersion('lmdb', [3, 0], () => createRequire(import.meta.url))
    return await import('lmdb')
  } catch (cause) {
    const missing = 'a directory needs the package lmdb: run `npm install lmdb`'
    throw new StorageFault('unavailable', loadFaultOf('lmdb', cause)?.message ?? missing, { cause })
  }
}

/** Throws unless the disk has room for so many bytes. LMDB would print its own error, with a stack. */
export function requireSpace(path: string, bytes: number): void {
  const { blocks, bavail, bsize } = statfsSync(path)
  // Some file systems report no sizes.
  if (blocks > 0 && bavail * bsize < bytes + spaceMin) throw full(path)
}

/**
 * Makes this thread the only user of the directory, and returns a function that ends this. Each
 * user is a reader of an empty database. LMDB knows its readers by file locks, which the system
 * frees when a process dies.
 */
async function occupy(lmdb: Lmdb, path: string): Promise<() => Promise<void>> {
  const until = performance.now() + freeWithin
  do {
    const owners = openDatabase(lmdb, path, 'owner.mdb')
    const reading = readIfUnused(owners)
    const free = (): Promise<void> => {
      reading?.done()
      return owners.close()
    }
    // A process of 0.3.0 becomes a reader without looking first.
    if (reading && countReaders(owners) === 1) return free
    await free()
    await sleep(Math.random() * pauseMax)
  } while (performance.now() < until)
  throw inUse(path)
}

/**
 * Becomes a reader unless there is one. A reader locks the byte of its process id, which processes in
 * two containers can share: LMDB would block the second one for 10 s and then throw in a timer.
 * The write transaction changes nothing, and keeps others from looking at the same time.
 *
 * LMDB takes a dead reader with this process's id for alive. It drops that one when the file is
 * opened while no other process has it open, so each try has to open the file anew.
 */
function readIfUnused(owners: Database): Transaction | null {
  return owners.transactionSync(() => (countReaders(owners) === 0 ? owners.useReadTransaction() : null))
}

function countReaders(owners: Database): number {
  owners.readerCheck()
  return owners.readerList().match(/^\s*\d+ /gm)?.length ?? 0
}

function openDatabase(lmdb: Lmdb, path: string, name: string): Database {
  // The lock file is not opened here, since closing it would free the locks of this process.
  const lock = join(path, `${name}-lock`)
  if (existsSync(lock)) accessSync(lock, constants.R_OK | constants.W_OK)
  checkHeader(path, name)
  const options = { path: join(path, name), encoding: 'binary', pageSize: pageBytes, permissionsMode: 0o600 } as const
  // Without `overlappingSync` a commit resolves only when it is flushed.
  return lmdb.open<Buffer, Key>({ ...options, useVersions: true, overlappingSync: false, eventTurnBatching: false })
}
