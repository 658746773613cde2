/**
 * Transactions on the database of a directory. They read in this thread, and hand their changes to
 * LMDB's writing thread as a whole. LMDB's own callbacks would make that thread wait for this one,
 * and a process that exits at such a moment never ends.
 */
import { randomInt } from 'node:crypto'
import { StorageFault } from '../../shared/storage-fault.js'
import { inUse } from './faults.js'
import { type Files, openFiles, requireSpace } from './files.js'
import { type Key, Records } from './records.js'

/** The version of the keys and values. */
const schemaVersion = 1
/** The version of this record is the random number of the last process that has opened the database. */
const ownerKey: Key = ['owner']

export class Database {
  readonly #path: string
  readonly #files: Files
  readonly #owner = randomInt(1, 2 ** 48)
  readonly #running = new Map<Promise<unknown>, Key>()

  private constructor(path: string, files: Files) {
    this.#path = path
    this.#files = files
  }

  /** Rejects with an error for `faultOf`. */
  static async open(path: string): Promise<Database> {
    const database = new Database(path, await openFiles(path))
    try {
      await database.#takeOver()
      return database
    } catch (error) {
      await database.close()
      throw error
    }
  }

  records(): Records {
    return new Records(this.#files.database, this.#path)
  }

  /**
   * Runs a synchronous function that uses only keys below `prefix`, after the earlier transactions
   * on those keys. Resolves when its changes are flushed, together with those of other rooms. If
   * the function throws, nothing is written.
   */
  transact<T>(prefix: Key, run: (records: Records) => T): Promise<T> {
    const overlaps = (other: Key): boolean => other.every((part, i) => i >= prefix.length || part === prefix[i])
    const earlier = [...this.#running].filter(([, other]) => overlaps(other)).map(([running]) => running)
    const done = Promise.allSettled(earlier).then(async () => {
      const records = this.records()
      const result = run(records)
      if (records.changes.length > 0) await this.#commit(records)
      return result
    })
    const forget = (): boolean => this.#running.delete(done)
    this.#running.set(done, prefix)
    done.then(forget, forget)
    return done
  }

  close(): Promise<void> {
    return this.#files.close()
  }

  /** From now on the commits of an earlier process fail, even if the file locks have not kept this one out (F3). */
  async #takeOver(): Promise<void> {
    const found = this.records().get<number>(['schema'])
    if (found !== undefined && found > schemaVersion) {
      const message = `the directory ${JSON.stringify(this.#path)} was written by a newer version: update comity`
      throw new StorageFault('newer-schema', message)
    }
    await flushed(this.#files.database.put(ownerKey, Buffer.alloc(0), this.#owner))
    if (found === undefined) await this.transact(['schema'], (records) => records.put(['schema'], schemaVersion))
  }

  async #commit({ changes }: Records): Promise<void> {
    const { database } = this.#files
    const bytes = changes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0)
    // Deletions need little space, and are the way to get more.
    if (bytes > 0) requireSpace(this.#path, bytes)
    const written = database.ifVersion(ownerKey, this.#owner, () => {
      for (const { key, value } of changes) void (value ? database.put(key, value) : database.remove(key))
    })
    if (!(await flushed(written))) throw inUse(this.#path)
  }
}

/** LMDB gives the cause of a failed commit as a second promise. */
function flushed(commit: Promise<boolean>): Promise<boolean> {
  return commit.catch((error: { commitError?: Promise<never> }) => error.commitError ?? Promise.reject(error))
}
