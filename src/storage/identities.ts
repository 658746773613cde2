/**
 * What a browser (the storage of one origin) knows about itself: its id, the identities of each
 * room, and the rooms that it has met. A small database beside those of the
 * identities.
 */
import type { DBSchema, IDBPDatabase } from 'idb'
import type { Incarnation } from '../raft/entry.js'
import { mailboxName, variablesName, yjsPrefix } from '../shared/life.js'
import { registryName } from '../shared/registry-name.js'
import { roomNameMax } from '../shared/secret.js'
import { type StorageFault, storageFaultOf } from '../shared/storage-fault.js'
import { findLogs } from './found-logs.js'
import { databaseName, IndexedDbStorage } from './indexeddb.js'
import { hashOf, randomText } from './new-identity.js'
import { deleteDatabase, openDatabase, refuseIfAborted, tellDataLoss, watchConnection } from './open.js'
import { IndexedDbRecord } from './shared-record.js'
import type { LogEnd, SharedRecord, Storage, Tombstone } from './storage.js'
import { logEndOf, withTombstones } from './tombstones.js'

export { randomText }

interface Schema extends DBSchema {
  /** `copies`: the peer ids of all rooms when the id was last renewed, with commas. */
  browser: { key: 'id' | 'copies'; value: string }
  /** By room and peer id. */
  identities: { key: [string, string]; value: StoredIdentity }
  /**
   * The id of each room by its name. The room's `merges` and all tombstones are here too, under keys
   * that older releases never read. A store of their own would need an upgrade, which stops the tabs of those.
   */
  rooms: { key: string | string[]; value: string }
}

/** Releases up to 0.5.0 also store a key pair as `keys`, which no release reads. */
export interface StoredIdentity {
  readonly peerId: string
  readonly lastUsed: number
  /**
   * Set if the identity belongs to a history that has ended (N2, N3). Its database is then an
   * archive, and its tokens are at most this.
   */
  readonly archivedWith?: number
  /** Set if the archive's store was saved for a carry (N4). Those of older releases may be the only copy. */
  readonly isSaved?: true
  /** True until its first life, and again once the loss of its log is noted. Any other identity has a database. */
  readonly hasNoLog?: boolean
}

const schemaVersion = 1
/** Saved archives that are kept, to prove the deaths of a browser's last voters (L2). Each has a whole log. */
const archivesMax = 8
/** The key of the tombstones of all rooms. No room has a key of this form. */
const tombstonesKey = ['tombstones']

export class Identities {
  onburied?: () => void
  readonly #database: IDBPDatabase<Schema>
  readonly #room: string
  readonly #signal: AbortSignal | undefined
  #lost: StorageFault | null = null
  #onlost: (fault: StorageFault) => void = () => {}

  private constructor(database: IDBPDatabase<Schema>, room: string, signal: AbortSignal | undefined) {
    this.#signal = signal
    this.#database = database
    this.#room = room
    watchConnection(database, (fault) => {
      this.#lost = fault
      this.#onlost(fault)
    })
  }

  /** Once `signal` is aborted, the registry and all that was opened through it are closed, and change nothing more. */
  static async openRegistry(room: string, signal?: AbortSignal): Promise<Identities> {
    const database = await openDatabase<Schema>(
      registryName,
      schemaVersion,
      (database) => {
        database.createObjectStore('browser')
        database.createObjectStore('identities')
        database.createObjectStore('rooms')
      },
      signal,
    )
    return new Identities(database, room, signal)
  }

  /**
   * Calls `tell` once when the registry is gone or belongs to newer code; at once if that has
   * happened already.
   */
  whenLost(tell: (fault: StorageFault) => void): void {
    this.#onlost = tell
    if (this.#lost) tell(this.#lost)
  }

  /** `proposed` becomes the id of a browser that has none. */
  async browserId(proposed: string = randomText()): Promise<string> {
    return (await this.#database.get('browser', 'id')) ?? this.#begin(proposed)
  }

  /** Fills a new registry. If the browser has lost an earlier one, the logs of all rooms are listed again. */
  async #begin(proposed: string): Promise<string> {
    const logs = await findLogs()
    const transaction = this.#database.transaction(['browser', 'identities', 'rooms'], 'readwrite')
    const found = await transaction.objectStore('browser').get('id')
    if (found) return found
    const writes = logs.flatMap(({ room, peerId, roomId }) => [
      transaction.objectStore('identities').put({ peerId, lastUsed: Date.now() }, [room, peerId]),
      transaction.objectStore('rooms').put(roomId, room),
    ])
    await Promise.all([...writes, transaction.objectStore('browser').put(proposed, 'id'), transaction.done])
    if (logs.length > 0) tellDataLoss('it is missing', registryName)
    return proposed
  }

  /** Each room of a copied profile calls this, and only the first call changes the id (N10). */
  async renewBrowserId(copied: string): Promise<void> {
    const transaction = this.#database.transaction(['browser', 'identities'], 'readwrite')
    const browser = transaction.objectStore('browser')
    if (!(await browser.get('copies'))?.includes(copied)) {
      const all = await transaction.objectStore('identities').getAll()
      await Promise.all([
        browser.put(all.map(({ peerId }) => peerId).join(), 'copies'),
        browser.put(randomText(), 'id'),
      ])
    }
    await transaction.done
  }

  /**
   * The identities that can be used, the last used one first, so that a reloaded tab gets its own
   * back.
   */
  async list(): Promise<readonly StoredIdentity[]> {
    const all = await this.#all()
    return all.filter(({ archivedWith }) => archivedWith === undefined).sort((a, b) => b.lastUsed - a.lastUsed)
  }

  async archived(): Promise<readonly StoredIdentity[]> {
    return (await this.#all()).filter(({ archivedWith }) => archivedWith !== undefined)
  }

  #all(): Promise<StoredIdentity[]> {
    return this.#database.getAll('identities', IDBKeyRange.bound([this.#room, ''], [this.#room, '\uffff']))
  }

  /** The history of this identity has ended (N2, N3). It is not used again. */
  async archive(peerId: string, tokenFloor: number): Promise<void> {
    // The newest archive has the highest token, so that older ones can go (T1).
    const archivedWith = Math.max(tokenFloor, await this.tokenFloor())
    const transaction = this.#database.transaction('identities', 'readwrite')
    const found = await transaction.store.get([this.#room, peerId])
    if (found) await transaction.store.put({ ...found, archivedWith, isSaved: true }, [this.#room, peerId])
    await transaction.done
    const older = (await this.#all()).filter((one) => one.isSaved && one.peerId !== peerId)
    const [oldest] = older.sort((a, b) => a.lastUsed - b.lastUsed)
    if (oldest && older.length >= archivesMax) await this.remove(oldest.peerId).catch(() => {})
  }

  /** What the browser keeps of the room's ended histories (N4, N5). */
  merges<T>(): SharedRecord<T> {
    return this.#record(this.#mergesKey)
  }

  #record<T>(key: string[]): SharedRecord<T> {
    return new IndexedDbRecord(this.#database as unknown as IDBPDatabase, 'rooms', key, this.#signal)
  }

  get #mergesKey(): string[] {
    return [this.#room, 'merges']
  }

  /**
   * Deletes all of the room, its id last, and leaves tombstones (N8). A call that was interrupted can be repeated. False
   * if the browser has never had the room, and has a private one (K5).
   */
  async forgetRoom(): Promise<boolean> {
    // Finds the logs if the registry was lost.
    await this.browserId().catch(() => {})
    const ends = new Map<string, LogEnd | null>()
    const merges = (await this.#database.get('rooms', this.#mergesKey)) as { archived?: string[] } | undefined
    for (const peerId of merges?.archived ?? []) ends.set(peerId, null)
    const all = await this.#all()
    for (const { peerId } of all) {
      const name = databaseName(this.#room, peerId)
      // A damaged log and a full disk must not keep the data from being deleted.
      const storage = await IndexedDbStorage.open(name, '').catch(() => null)
      storage?.close()
      ends.set(peerId, storage && logEndOf(storage.stored))
      await deleteDatabase(name)
    }
    // After the logs, so that a tombstone is always true. Before the list, so that a repeated call finds the ids.
    await this.#bury([...ends])
    for (const { peerId } of all) await this.remove(peerId)
    await deleteDatabase(variablesName(this.#room))
    for (const { name } of await indexedDB.databases())
      if (name?.startsWith(yjsPrefix(this.#room)) || name === mailboxName(this.#room)) await deleteDatabase(name)
    await this.#database.delete('rooms', this.#mergesKey)
    await this.#database.delete('rooms', this.#room)
    return ends.size > 0 || (await this.tombstones()).length > 0 || !(await this.#hasPrivateRoom())
  }

  async #hasPrivateRoom(): Promise<boolean> {
    const keys = [...(await this.#database.getAllKeys('identities')), ...(await this.#database.getAllKeys('rooms'))]
    return keys.flat().some((part) => part.length > roomNameMax)
  }

  async #bury(ends: readonly (readonly [peerId: string, end: LogEnd | null])[]): Promise<void> {
    const room = await this.#hash()
    const more = ends.map(([peerId, end]) => ({ room, peerId, end }))
    await this.#record<Tombstone[]>(tombstonesKey)
      .update((stored) => withTombstones(stored, more))
      .catch(() => {})
  }

  /** If that identity has had a log, its vote is gone (N8). A browser without another log finds or founds the room anew. */
  async #noteLostLog(peerId: string): Promise<void> {
    const withLog = (await this.list()).filter(({ hasNoLog }) => !hasNoLog)
    if (!withLog.some((one) => one.peerId === peerId)) return
    tellDataLoss('it is missing', databaseName(this.#room, peerId))
    await this.#bury([[peerId, null]])
    const left = await Promise.all(withLog.map((one) => this.remains(one.peerId)))
    if (left.every(({ lastIndex }) => lastIndex === 0)) await this.#database.delete('rooms', this.#room)
    await this.#change(peerId, { hasNoLog: true })
    this.onburied?.()
  }

  /** The identities of the room whose logs are forgotten or lost, the latest last. */
  async tombstones(): Promise<readonly Tombstone[]> {
    const hash = await this.#hash()
    const stored = (await this.#database.get('rooms', tombstonesKey)) as Tombstone[] | undefined
    return stored?.filter(({ room }) => room === hash) ?? []
  }

  #hash(): Promise<string> {
    return hashOf(new TextEncoder().encode(this.#room))
  }

  async tokenFloor(): Promise<number> {
    return Math.max(0, ...(await this.#all()).map(({ archivedWith = 0 }) => archivedWith))
  }

  async create(peerId: string = randomText()): Promise<StoredIdentity> {
    const identity = { peerId, lastUsed: Date.now(), hasNoLog: true }
    try {
      await this.#database.put('identities', identity, [this.#room, identity.peerId])
    } catch (error) {
      // A private window may open databases but refuse to write.
      throw storageFaultOf(error, 'unavailable')
    }
    return identity
  }

  /** Marks the identity as the last used one. */
  touch(peerId: string): Promise<void> {
    return this.#change(peerId, { lastUsed: Date.now() })
  }

  async #change(peerId: string, change: Partial<StoredIdentity>): Promise<void> {
    const transaction = this.#database.transaction('identities', 'readwrite')
    const found = await transaction.store.get([this.#room, peerId])
    if (found) await transaction.store.put({ ...found, ...change }, [this.#room, peerId])
    await transaction.done
  }

  async roomId(): Promise<string | null> {
    return (await this.#database.get('rooms', this.#room)) ?? null
  }

  async setRoomId(roomId: string): Promise<void> {
    await this.#database.put('rooms', roomId, this.#room)
  }

  /** The last life that used the identity's database. Call this only under its identity lock. */
  async lastIncarnation(peerId: string): Promise<Incarnation | null> {
    refuseIfAborted(this.#signal)
    const last = await IndexedDbStorage.lastIncarnation(databaseName(this.#room, peerId))
    if (!last) await this.#noteLostLog(peerId)
    return last
  }

  /** What is left in the identity's database. Call this only under its identity lock. */
  async remains(peerId: string): ReturnType<typeof IndexedDbStorage.remains> {
    refuseIfAborted(this.#signal)
    return IndexedDbStorage.remains(databaseName(this.#room, peerId))
  }

  /**
   * Deletes the identity. Deletes its database first: if this is interrupted, the identity is left
   * without a database, which is harmless. The other way round, the database would never be found
   * again.
   */
  async remove(peerId: string): Promise<void> {
    refuseIfAborted(this.#signal)
    // An interrupted removal must not pass for a loss, since the original of a copy may still vote (N10).
    await this.#change(peerId, { hasNoLog: true }).catch(() => {})
    await deleteDatabase(databaseName(this.#room, peerId))
    await this.#database.delete('identities', [this.#room, peerId])
  }

  /**
   * Opens the identity's database for a new life (F2), and marks the identity as the last used one.
   */
  async open(peerId: string): Promise<Storage> {
    const storage = await IndexedDbStorage.open(databaseName(this.#room, peerId), randomText(), this.#signal)
    await this.#change(peerId, { lastUsed: Date.now(), hasNoLog: false }).catch((error: unknown) => {
      storage.close()
      throw error
    })
    return storage
  }

  close(): void {
    this.#database.close()
  }
}
