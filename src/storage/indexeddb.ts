/**
 * Stores the state of a peer in the browser: one database for each identity, and one transaction
 * for each turn. `identities.ts` has the browser's registry of identities, keys and rooms.
 */

import { type DBSchema, type IDBPDatabase, type IDBPTransaction, unwrap } from 'idb'
import type { Incarnation } from '../raft/entry.js'
import type { Snapshot, SnapshotMeta } from '../raft/message.js'
import { createTurns, type InTurn } from '../shared/in-turn.js'
import { StorageFault, storageFaultOf } from '../shared/storage-fault.js'
import {
  ended,
  Journal,
  type Journaled,
  type JournalKey,
  type JournalRecord,
  lastIndexIn,
  nothingReplayed,
  replay,
} from './journal.js'
import { bringToJournal } from './older-schemas.js'
import { openDatabase, watchConnection } from './open.js'
import type { GroupId, Lineage, Storage, StoredGroup, StoredState, WriteBatch } from './storage.js'

/**
 * `commit()` saves a round trip to the browser's database server. But if WebKit ends a worker after
 * that call, the transaction can block its database for all later workers. Chrome and Firefox on
 * iOS are WebKit, and have other names in their user agents.
 */
const mayCommitEarly = /(Chrome|Firefox)\//.test(globalThis.navigator?.userAgent ?? '')

interface Schema extends DBSchema {
  /** `incarnation`, `earlierLives` and `lineage`. */
  meta: { key: string; value: Incarnation | Incarnation[] | Lineage }
  /** One record for each write. The less a transaction touches, the sooner it is durable. */
  journal: { key: JournalKey; value: Journaled }
  snapshots: { key: GroupId; value: SnapshotMeta }
  /** The data of a snapshot, by group and number of the chunk. */
  chunks: { key: [GroupId, number]; value: Uint8Array }
}
type StoreName = 'meta' | 'journal' | 'snapshots' | 'chunks'
type Transaction = IDBPTransaction<Schema, StoreName[], 'readwrite'>

const stores: StoreName[] = ['meta', 'journal', 'snapshots', 'chunks']
const schemaVersion = 3
/**
 * How many ended lives are remembered. Only a page that was frozen during a thousand later lives
 * would not be recognized.
 */
const endedLivesMax = 1_000
/** How many earlier lives a database records (N10): far more than the visits of a copy that meets no member, and 3 KB. */
const earlierLivesMax = 64
/**
 * Snapshots are stored in chunks of this size, bytes, because some engines are slow to clone larger
 * values.
 */
const chunkBytes = 256 * 1024

/** The name of an identity's database in a room. */
export function databaseName(room: string, peerId: string): string {
  return `comity:${room}:${peerId}`
}

export class IndexedDbStorage implements Storage {
  readonly incarnation: Incarnation
  readonly earlierLives: readonly Incarnation[]
  readonly stored: StoredState
  readonly #database: IDBPDatabase<Schema>
  #durability: 'strict' | 'relaxed' = 'strict'
  readonly #journal: Journal
  /** Set by the first failure. Every later write fails too. */
  #failure: StorageFault | null = null
  /** Set if the connection was lost while nothing was being written. */
  #lost: StorageFault | null = null
  #onlost: (fault: StorageFault) => void = () => {}
  /** Settles with the last write that was requested. */
  readonly #inTurn: InTurn = createTurns()

  private constructor(
    database: IDBPDatabase<Schema>,
    incarnation: Incarnation,
    { stored, records }: { readonly stored: StoredState; readonly records: Records },
    earlierLives: readonly Incarnation[],
  ) {
    this.earlierLives = earlierLives
    this.#database = database
    this.incarnation = incarnation
    this.stored = stored
    this.#journal = new Journal(incarnation.counter, records)
    watchConnection(database, (fault) => this.#lose(fault))
  }

  /**
   * Opens the database for a new incarnation, which is durable when this resolves (F2). Call this
   * only under the identity lock (L1). Rejects with a `StorageFault`. No transaction begins once
   * `signal` is aborted.
   */
  static async open(name: string, nonce: string, signal?: AbortSignal): Promise<IndexedDbStorage> {
    const database = await openPeer(name, signal)
    try {
      // F2: the empty database that stands in for an unusable one lacks this identity's votes.
      if (database.name !== name) throw new StorageFault('failed', `the database ${name} does not open`)
      const transaction = database.transaction(stores, 'readwrite', { durability: 'strict' })
      const meta = transaction.objectStore('meta')
      const read = await Promise.all([meta.get('incarnation'), meta.get('earlierLives')])
      const [before, older = []] = read as [Incarnation?, Incarnation[]?]
      const earlierLives = older.concat(before ?? []).slice(-earlierLivesMax)
      if (before) void meta.put(earlierLives, 'earlierLives')
      const incarnation = { counter: (before?.counter ?? 0) + 1, nonce }
      void meta.put(incarnation, 'incarnation')
      const found = await takeOver(transaction, incarnation.counter)
      await transaction.done
      return new IndexedDbStorage(database, incarnation, found, earlierLives)
    } catch (error) {
      database.close()
      throw storageFaultOf(error)
    }
  }

  /** The last life that used this database, or null. */
  static async lastIncarnation(name: string): Promise<Incarnation | null> {
    const database = await openPeer(name)
    try {
      return ((await database.get('meta', 'incarnation')) as Incarnation | undefined) ?? null
    } finally {
      database.close()
    }
  }

  /**
   * What is needed to decide whether the database may be deleted. `lastIndex`: that of the log of
   * group 0, or of its snapshot.
   */
  static async remains(
    name: string,
  ): Promise<{ incarnation: Incarnation | null; lineage: Lineage | null; lastIndex: number }> {
    const database = await openPeer(name)
    try {
      const transaction = database.transaction(['meta', 'journal'])
      const meta = transaction.objectStore('meta')
      const lastIndex = await lastJournaled(transaction)
      return {
        incarnation: ((await meta.get('incarnation')) as Incarnation | undefined) ?? null,
        lineage: ((await meta.get('lineage')) as Lineage | undefined) ?? null,
        lastIndex,
      }
    } finally {
      database.close()
    }
  }

  /** Writes one batch after another, because a write must fail if one before it fails. */
  write(batch: WriteBatch): Promise<void> {
    return this.#inTurn(() => this.#write(batch))
  }

  /** The key of the next record is taken if this life has ended. A write of this life that is under way has not taken it yet, or has moved on. */
  async confirm(): Promise<void> {
    await this.#inTurn(() => {})
    await this.#unlessFailed(async () => {
      const { next } = this.#journal
      if ((await this.#database.get('journal', next)) === ended) throw this.#takenOver()
    })
  }

  #write(batch: WriteBatch): Promise<void> {
    return this.#unlessFailed(() => this.#transact(batch))
  }

  async #unlessFailed(run: () => Promise<void>): Promise<void> {
    if (this.#failure) throw this.#failure
    try {
      await run()
    } catch (error) {
      // The reason why the connection closed says more than the error of the transaction.
      this.#failure ??= this.#faultOf(error)
      throw this.#failure
    }
  }

  #faultOf(error: unknown): StorageFault {
    const isTaken = error instanceof DOMException && error.name === 'ConstraintError'
    return isTaken ? this.#takenOver(error) : storageFaultOf(error)
  }

  #takenOver(cause?: unknown): StorageFault {
    const message = `a later incarnation has taken this database over from incarnation ${this.incarnation.counter}`
    return new StorageFault('taken-over', message, { cause })
  }

  whenLost(tell: (fault: StorageFault) => void): void {
    this.#onlost = tell
    if (this.#lost) tell(this.#lost)
  }

  #lose(fault: StorageFault): void {
    if (this.#failure) return
    this.#failure = fault
    this.#lost = fault
    this.#onlost(fault)
  }

  setDurability(durability: 'strict' | 'relaxed'): void {
    this.#durability = durability
  }

  close(): void {
    this.#failure ??= new StorageFault('closed', 'the storage is closed')
    this.#database.close()
  }

  /**
   * Does not wait for the single requests, only for the end of the transaction, since every commit
   * waits for this.
   */
  async #transact(batch: WriteBatch): Promise<void> {
    const isPlain =
      !batch.reset && !batch.lineage && batch.groups.every(({ installed, compacted }) => !installed && !compacted)
    const durability = this.#durability
    const transaction = unwrap(this.#database).transaction(isPlain ? 'journal' : stores, 'readwrite', { durability })
    const end = endOf(transaction)
    try {
      this.#journalize(transaction.objectStore('journal'), batch)
      if (!isPlain) writeAside(transaction, batch)
      if (mayCommitEarly) transaction.commit()
    } catch (error) {
      // A value cannot be cloned. The requests before it are undone.
      try {
        transaction.abort()
      } catch {
        // The transaction has ended already, together with its connection.
      }
      await end.catch(() => {})
      throw error
    }
    await end
  }

  /**
   * If a later life has taken over, this key exists already, and the whole transaction fails (F3).
   * So no separate check delays the commit.
   */
  #journalize(journal: IDBObjectStore, batch: WriteBatch): void {
    const { next } = this.#journal
    const step = this.#journal.step(batch)
    if (step) {
      journal.add(step.record, step.key)
      for (const [from, to] of step.obsolete) journal.delete(IDBKeyRange.bound(from, to))
    } else {
      // There is nothing to store, but this life still has to find out whether it owns the
      // database.
      journal.add(ended, next)
      journal.delete(next)
    }
  }
}

type Records = readonly (readonly [JournalKey, JournalRecord])[]

function openPeer(name: string, signal?: AbortSignal): Promise<IDBPDatabase<Schema>> {
  return openDatabase<Schema>(
    name,
    schemaVersion,
    (database, before, _after, transaction) => {
      if (before === 0) for (const store of stores) database.createObjectStore(store)
      else bringToJournal(unwrap(transaction))
    },
    signal,
  )
}

/** Writes what is not in the journal: the lineage and snapshots. */
function writeAside(transaction: IDBTransaction, { reset, lineage, groups }: WriteBatch): void {
  const meta = transaction.objectStore('meta')
  if (reset) {
    meta.delete('lineage')
    transaction.objectStore('snapshots').clear()
    transaction.objectStore('chunks').clear()
  }
  if (lineage) meta.put(lineage, 'lineage')
  for (const { group, installed, compacted } of groups) {
    const snapshot = compacted?.snapshot ?? installed
    if (snapshot) writeSnapshot(transaction, group, snapshot)
  }
}

function writeSnapshot(transaction: IDBTransaction, group: GroupId, { meta, data }: Snapshot): void {
  transaction.objectStore('snapshots').put(meta, group)
  const chunks = transaction.objectStore('chunks')
  chunks.delete(IDBKeyRange.bound([group, 0], [group, Number.POSITIVE_INFINITY]))
  for (let at = 0, chunk = 0; at < data.byteLength; at += chunkBytes, chunk += 1) {
    chunks.put(data.slice(at, at + chunkBytes), [group, chunk])
  }
}

/** Rejects with the error that aborted the transaction. */
function endOf(transaction: IDBTransaction): Promise<void> {
  return new Promise((resolve, reject) => {
    transaction.oncomplete = () => resolve()
    transaction.onabort = () =>
      reject(transaction.error ?? new DOMException('the browser aborted the transaction', 'AbortError'))
  })
}

/** Reads the state, and ends the life before this one: from now on its writes fail (F3). */
async function takeOver(
  transaction: Transaction,
  counter: number,
): Promise<{ readonly stored: StoredState; readonly records: Records }> {
  const journal = transaction.objectStore('journal')
  const [keys, values] = await Promise.all([journal.getAllKeys(), journal.getAll()])
  const records: [JournalKey, JournalRecord][] = []
  const requests: Promise<unknown>[] = []
  let next: JournalKey = [counter - 1, 1]
  for (const [i, key] of keys.entries()) {
    const value = values[i]
    if (key[0] === counter - 1) next = [counter - 1, key[1] + 1]
    if (value !== undefined && value !== ended) records.push([key, value])
    else if (key[0] < counter - endedLivesMax) requests.push(journal.delete(key))
  }
  const [stored] = await Promise.all([readState(transaction, records), journal.put(ended, next), ...requests])
  return { stored, records }
}

async function readState(transaction: Transaction, records: Records): Promise<StoredState> {
  const lineage = ((await transaction.objectStore('meta').get('lineage')) as Lineage | undefined) ?? null
  const replayed = replay(records.map(([, record]) => record))
  const snapshots = transaction.objectStore('snapshots')
  const groups = new Map<GroupId, StoredGroup>()
  for (const id of new Set([...replayed.keys(), ...(await snapshots.getAllKeys())])) {
    const range = IDBKeyRange.bound([id, 0], [id, Number.POSITIVE_INFINITY])
    const meta = await snapshots.get(id)
    const chunks = meta ? await transaction.objectStore('chunks').getAll(range) : []
    groups.set(id, {
      ...(replayed.get(id) ?? nothingReplayed),
      snapshot: meta ? { meta, data: join(chunks) } : null,
    })
  }
  return { lineage, groups }
}

/** The last index of the room's log, from the newest record that contains it. */
async function lastJournaled(transaction: IDBPTransaction<Schema, StoreName[], 'readonly'>): Promise<number> {
  let cursor = await transaction.objectStore('journal').openCursor(null, 'prev')
  while (cursor) {
    const last = cursor.value === ended ? null : lastIndexIn(cursor.value, 0)
    if (last !== null) return last
    cursor = await cursor.continue()
  }
  return 0
}

function join(chunks: readonly Uint8Array[]): Uint8Array {
  const data = new Uint8Array(chunks.reduce((length, chunk) => length + chunk.byteLength, 0))
  let at = 0
  for (const chunk of chunks) {
    data.set(chunk, at)
    at += chunk.byteLength
  }
  return data
}
