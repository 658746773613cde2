/** A directory with the rooms of a Node peer: one LMDB database, which all rooms of a process share. */
import { StorageFault } from '../../shared/storage-fault.js'
import { Database } from './database.js'
import { faultOf } from './faults.js'
import type { Key, Records } from './records.js'

interface Shared {
  readonly database: Promise<Database>
  users: number
}

/** By path. */
const opened = new Map<string, Shared>()
const closing = new Map<string, Promise<void>>()

/** One user's access to a directory. The files close with the last one. */
export class Directory {
  readonly path: string
  readonly #database: Database
  readonly #shared: Shared
  readonly #running = new Set<Promise<unknown>>()
  #closed: Promise<void> | null = null

  private constructor(path: string, database: Database, shared: Shared) {
    this.path = path
    this.#database = database
    this.#shared = shared
  }

  /** `path` is absolute. Rejects with a `StorageFault` if the directory is in use, read-only, full or damaged. */
  static async open(path: string): Promise<Directory> {
    const open = (): Promise<Database> => Promise.resolve(closing.get(path)).then(() => Database.open(path))
    const shared = opened.get(path) ?? { database: open(), users: 0 }
    opened.set(path, shared)
    shared.users += 1
    try {
      return new Directory(path, await shared.database, shared)
    } catch (error) {
      if (opened.get(path) === shared) opened.delete(path)
      throw faultOf(path, error)
    }
  }

  /** Reads what is committed. Throws a `StorageFault`. */
  read<T>(run: (records: Records) => T): T {
    try {
      this.#requireOpen()
      return run(this.#database.records())
    } catch (error) {
      throw faultOf(this.path, error)
    }
  }

  /** As `Database.transact`. Rejects with a `StorageFault`. */
  async transact<T>(prefix: Key, run: (records: Records) => T): Promise<T> {
    this.#requireOpen()
    const done = this.#database.transact(prefix, run)
    this.#running.add(done)
    try {
      return await done
    } catch (error) {
      throw faultOf(this.path, error)
    } finally {
      this.#running.delete(done)
    }
  }

  /** Resolves when this user's transactions have ended. Never rejects. */
  close(): Promise<void> {
    this.#closed ??= this.#release()
    return this.#closed
  }

  async #release(): Promise<void> {
    await Promise.allSettled(this.#running)
    this.#shared.users -= 1
    if (this.#shared.users > 0) return
    opened.delete(this.path)
    // A failed write has told its own caller.
    const closed = this.#database.close().catch(() => {})
    closing.set(this.path, closed)
    await closed
    if (closing.get(this.path) === closed) closing.delete(this.path)
  }

  #requireOpen(): void {
    if (this.#closed) throw new StorageFault('closed', 'the storage is closed')
  }
}
