import { type DBSchema, type IDBPDatabase, type IDBPTransaction, unwrap } from 'idb'
import { variablesName } from '../shared/life.js'
import { StorageFault, storageFaultOf } from '../shared/storage-fault.js'
import { openDatabase, watchConnection } from './open.js'
import {
  advance,
  type Exchanged,
  type KnownReplica,
  type Meeting,
  type StoredReplica,
  type StoredVersion,
  type VariableStorage,
  type Visitor,
} from './variables.js'

interface Summary {
  readonly print: number
  readonly tips: ReadonlySet<string>
  /** Rises with each flush that has nothing else to write. A browser may skip a write that changes no byte. */
  readonly flushes?: number
}

interface Schema extends DBSchema {
  /** The fingerprint of the whole state. It shows a tab that another one has written. */
  summary: { key: 'now'; value: Summary }
  /** By author. */
  clock: { key: string; value: { readonly number: number; readonly at: number } }
  /** By dot. */
  versions: { key: string; value: StoredVersion }
}
/** Further records of `summary`: the next turn of each author that was continued. */
interface Turns extends DBSchema {
  summary: { key: `turn:${string}`; value: number }
}
type StoreName = 'summary' | 'clock' | 'versions'
type Transaction = IDBPTransaction<Schema, StoreName[], 'readwrite'>

const stores: StoreName[] = ['summary', 'clock', 'versions']
const schemaVersion = 1

export class IndexedDbVariables implements VariableStorage {
  readonly #database: IDBPDatabase<Schema>
  /** The state as this tab left it. It is valid while the fingerprint on the disk is the same. */
  #known: { readonly print: number; readonly there: KnownReplica } | null = null
  /** Set by the first failure. Every later exchange fails too. */
  #failure: StorageFault | null = null
  #lost: StorageFault | null = null
  #onlost: (fault: StorageFault) => void = () => {}

  private constructor(database: IDBPDatabase<Schema>) {
    this.#database = database
    watchConnection(database, (fault) => {
      if (this.#failure) return
      this.#failure = fault
      this.#lost = fault
      this.#onlost(fault)
    })
  }

  /** Rejects with a `StorageFault`. The database closes when `signal` is aborted. `suffix` ends its name. */
  static async open(room: string, signal?: AbortSignal, suffix = ''): Promise<IndexedDbVariables> {
    const database = await openDatabase<Schema>(
      variablesName(room) + suffix,
      schemaVersion,
      (database) => {
        for (const store of stores) database.createObjectStore(store)
      },
      signal,
    )
    return new IndexedDbVariables(database)
  }

  exchange(visitor: Visitor): Promise<Exchanged | null> {
    return this.#attempt(() => this.#exchange(visitor))
  }

  claimTurn(author: string, turn: number): Promise<boolean> {
    return this.#attempt(async () => {
      const database = this.#database as unknown as IDBPDatabase<Turns>
      const { store, done } = database.transaction('summary', 'readwrite', { durability: 'strict' })
      done.catch(() => {})
      const isNext = ((await store.get(`turn:${author}`)) ?? 0) === turn
      if (isNext) await store.put(turn + 1, `turn:${author}`)
      await done
      return isNext
    })
  }

  async #attempt<T>(use: () => Promise<T>): Promise<T> {
    if (this.#failure) throw this.#failure
    try {
      return await use()
    } catch (error) {
      // The reason why the connection closed says more than the error of the transaction.
      this.#failure ??= storageFaultOf(error)
      throw this.#failure
    }
  }

  whenLost(tell: (fault: StorageFault) => void): void {
    this.#onlost = tell
    if (this.#lost) tell(this.#lost)
  }

  close(): void {
    this.#failure ??= new StorageFault('closed', 'the storage is closed')
    this.#database.close()
  }

  async #exchange(visitor: Visitor): Promise<Exchanged | null> {
    // A power cut may undo a relaxed write. Then the other peers have the updates, or these are lost as if
    // they had never been set, which is safe: an author continues only on a disk that has all its updates.
    const durability = visitor.flushes ? 'strict' : 'relaxed'
    const transaction = this.#database.transaction(stores, 'readwrite', { durability })
    // The end is awaited below. This avoids an unhandled rejection if a request fails first.
    transaction.done.catch(() => {})
    try {
      const exchanged = await this.#meet(transaction, visitor)
      await transaction.done
      return exchanged
    } catch (error) {
      abort(transaction)
      throw error
    }
  }

  async #meet(transaction: Transaction, visitor: Visitor): Promise<Exchanged | null> {
    const summary = await transaction.objectStore('summary').get('now')
    if (summary && visitor.flushes)
      unwrap(transaction)
        .objectStore('summary')
        .put({ ...summary, flushes: (summary.flushes ?? 0) + 1 }, 'now')
    if (summary && summary.print === visitor.print()) return null
    const [there, { next, print, missing }] = await this.#show(transaction, summary, visitor)
    if (summary?.print !== print) write(unwrap(transaction), there, next, print)
    const read = new Map<string, StoredVersion>()
    const versions = await readVersions(transaction, missing, there.versions.size)
    for (const [dot, version] of versions) if (version) read.set(dot, version)
    // If the transaction fails, this storage ends, and what it remembers is not used any more.
    this.#known = { print, there: advance(there, next) }
    return { next, read }
  }

  /** Shows the visitor the state of the disk. Reads as little of the clock as gives the stored fingerprint. */
  async #show(
    transaction: Transaction,
    summary: Summary | undefined,
    visitor: Visitor,
  ): Promise<[KnownReplica, Meeting]> {
    const known = this.#known
    if (known && summary) {
      const there =
        known.print === summary.print ? known.there : await readChanges(transaction, known.there, summary.tips)
      const meeting = visitor.meet(there)
      if (there === known.there || meeting.printBefore() === summary.print) return [there, meeting]
    }
    const there = await readAll(transaction, summary?.tips)
    return [there, visitor.meet(there)]
  }
}

/**
 * Brings `known` up to date after a write of another tab. Reads only the authors of the tips and of
 * changed versions, so it may miss one whose updates came and were all replaced meanwhile.
 */
async function readChanges(
  transaction: Transaction,
  known: KnownReplica,
  tips: ReadonlySet<string>,
): Promise<KnownReplica> {
  const dots = await transaction.objectStore('versions').getAllKeys()
  const there = { clock: known.clock, tips, versions: new Map(dots.map((dot) => [dot, null])) }
  const added = dots.filter((dot) => !known.versions.has(dot))
  const gone = [...known.versions.keys()].filter((dot) => !there.versions.has(dot))
  const authors = new Set([...known.tips, ...tips, ...added, ...gone].map((dot) => dot.slice(0, dot.lastIndexOf(':'))))
  const clock = transaction.objectStore('clock')
  const entries = await Promise.all([...authors].map(async (author) => [author, await clock.get(author)] as const))
  for (const [author, seen] of entries) if (seen) there.clock.set(author, seen)
  return there
}

/** Reads everything except the values. */
async function readAll(transaction: Transaction, tips: ReadonlySet<string> = new Set()): Promise<KnownReplica> {
  const clock = transaction.objectStore('clock')
  const [authors, seen, dots] = await Promise.all([
    clock.getAllKeys(),
    clock.getAll(),
    transaction.objectStore('versions').getAllKeys(),
  ])
  return {
    clock: new Map(seen.map((one, i) => [authors[i] ?? '', one])),
    tips,
    versions: new Map(dots.map((dot) => [dot, null])),
  }
}

/** A start lacks all `stored` versions, and one request for those is much quicker than one for each. */
async function readVersions(
  transaction: Transaction,
  dots: readonly string[],
  stored: number,
): Promise<(readonly [string, StoredVersion | undefined])[]> {
  const versions = transaction.objectStore('versions')
  if (dots.length <= stored / 2) return Promise.all(dots.map(async (dot) => [dot, await versions.get(dot)] as const))
  const [keys, values] = await Promise.all([versions.getAllKeys(), versions.getAll()])
  const all = new Map(keys.map((dot, i) => [dot, values[i]]))
  return dots.map((dot) => [dot, all.get(dot)])
}

function abort(transaction: Transaction): void {
  try {
    transaction.abort()
  } catch {
    // The transaction has ended already.
  }
}

/**
 * Writes the differences. Does not wait for the single requests, only for the end of the
 * transaction.
 */
function write(transaction: IDBTransaction, there: StoredReplica, next: StoredReplica, print: number): void {
  const clock = transaction.objectStore('clock')
  for (const [author, seen] of next.clock) if (there.clock.get(author) !== seen) clock.put(seen, author)
  const versions = transaction.objectStore('versions')
  for (const [dot, version] of next.versions) if (!there.versions.has(dot)) versions.put(version, dot)
  for (const dot of there.versions.keys()) if (!next.versions.has(dot)) versions.delete(dot)
  transaction.objectStore('summary').put({ print, tips: next.tips }, 'now')
}
