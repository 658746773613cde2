/** A keeper's directory: which rooms it has, and how large it is. It is open for as long as the keeper runs. */
import { readdirSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { isMainThread } from 'node:worker_threads'
import { errorOf } from '../client/error-of.js'
import { UnsupportedError } from '../client/errors.js'
import type { Keeping } from '../guests/member/context.js'
import {
  type DeletedRoom,
  deletedKeyOf,
  deletedPrefix,
  guestsKeyOf,
  keptKeyOf,
  placeInDirectory,
} from '../node/place.js'
import { loadWebRtc, webRtcFault } from '../node/webrtc.js'
import type { Instant } from '../shared/instant.js'
import { StorageFault, storageFailure } from '../shared/storage-fault.js'
import { systemClock } from '../shared/system-clock.js'
import { Directory } from '../storage/lmdb/directory.js'
import { roomKeyOf } from '../storage/lmdb/identities.js'
import { logEndIn } from '../storage/lmdb/log.js'
import { type Key, keyPartOf } from '../storage/lmdb/records.js'
import { Deletions, finishDeletions, type RoomPlace } from './keep-deletions.js'
import { type DocumentMetrics, KeeperDocuments, type KeeperDocumentsOptions, loadYjs } from './keep-documents.js'
import { guardCallbacks } from './keep-guard.js'

interface DirectoryOptions {
  /** Gets a line that is about the whole keeper. */
  log(line: string): void
  /** `bytes`: with so many in the directory, no new document is stored. */
  readonly limits: KeeperDocumentsOptions['limits'] & { readonly bytes: number }
}

export class KeeperDirectory {
  readonly documents: KeeperDocuments
  /** When the keeper started. */
  readonly openedAt: Instant = systemClock.now()
  readonly #directory: Directory
  readonly #deletions: Deletions
  readonly #unguard: () => void
  /** The hashes of the names by which the server knows the rooms. */
  readonly #stored: Set<string>
  /** The Yjs documents that have gone with their rooms since the start. */
  #erasedDocuments = 0

  private constructor(directory: Directory, options: DirectoryOptions, yjs: KeeperDocumentsOptions['yjs']) {
    this.#directory = directory
    const { limits, log } = options
    const reachedLimit = () => (this.bytes >= limits.bytes ? { limit: 'bytes', value: limits.bytes } : null)
    this.documents = new KeeperDocuments(directory, { limits, yjs, reachedLimit })
    this.#stored = new Set(directory.read((records) => records.list(['kept'])).map(({ key }) => String(key[1])))
    this.#deletions = new Deletions(directory)
    this.#unguard = guardCallbacks(log)
  }

  /**
   * Rejects with a `StorageError` if the directory is in use, read-only, full or damaged, or `lmdb`
   * or `yjs` is missing, and with an `UnsupportedError` without `node-datachannel`.
   */
  static async open(path: string, options: DirectoryOptions): Promise<KeeperDirectory> {
    // Without direct links a lone page would need the server for each write.
    if (isMainThread && !(await loadWebRtc()))
      throw new UnsupportedError(
        'webrtc',
        webRtcFault() ?? 'a keeper needs three more packages: run `npm install lmdb node-datachannel yjs`',
      )
    const yjs = await loadYjs()
    let directory: Directory | undefined
    try {
      directory = await Directory.open(resolve(path))
      await finishDeletions(directory).catch(({ message }: Error) =>
        options.log(`deleted rooms are not erased yet: ${message}`),
      )
      return new KeeperDirectory(directory, options, yjs)
    } catch (error) {
      await directory?.close()
      throw errorOf(storageFailure(error, 'the keeper could not begin'))
    }
  }

  get path(): string {
    return this.#directory.path
  }

  get rooms(): number {
    return this.#stored.size
  }

  get documentMetrics(): DocumentMetrics {
    const metrics = this.documents.metrics()
    return { ...metrics, keptDocuments: metrics.keptDocuments - this.#erasedDocuments }
  }

  /** The size of its files. 0 if they were moved away. */
  get bytes(): number {
    try {
      return readdirSync(this.path).reduce((sum, name) => sum + statSync(join(this.path, name)).size, 0)
    } catch {
      return 0
    }
  }

  has(address: string): boolean {
    return this.#stored.has(keyPartOf(address))
  }

  /** Never rejects: a disk that fails this write fails the room too, and the next run writes it again. */
  async add(address: string, guestAddress?: string, localName?: string): Promise<void> {
    const isListed = this.has(address) && (!guestAddress || this.roomOfGuests(guestAddress))
    if (this.isDeleted(address) || (isListed && (!localName || this.placeOf(address).key))) return
    const key = keptKeyOf(address)
    this.#stored.add(keyPartOf(address))
    await this.#directory
      .transact(key, (records) => {
        records.put(key, guestAddress ?? true)
        if (localName) records.put([...key, 'room'], roomKeyOf(localName))
        if (guestAddress) records.put(guestsKeyOf(guestAddress), address)
      })
      .catch(() => {})
  }

  /** What `add` has noted, so that no secret is needed. Release 0.7.0 noted no key. */
  placeOf(address: string): RoomPlace {
    const kept = keptKeyOf(address)
    try {
      return this.#directory.read((records) => {
        const guests = records.get(kept)
        return {
          key: records.get<Key>([...kept, 'room']),
          guestAddress: typeof guests === 'string' ? guests : undefined,
        }
      })
    } catch {
      // A damaged record is written again when its room next opens.
      return { key: undefined, guestAddress: undefined }
    }
  }

  /** True if the keeper's stored log of this room names no other voter. Throws a `StorageFault`. */
  votesAlone(room: Key): boolean {
    return this.#directory.read((records) =>
      records.list<{ peerId: string; archivedWith?: number }>([...room, 'identity']).every(({ value }) => {
        const end = value.archivedWith === undefined && logEndIn(records, [...room, 'log', value.peerId])
        return !end || [...end.voters, ...end.outgoing].every((voter) => voter === value.peerId)
      }),
    )
  }

  /** True for the address of a room that `delete` has ended, and for that of its guests. */
  isDeleted(address: string): boolean {
    return this.#deletions.has(address)
  }

  /** Stores the room's tombstone, has `close` end its use, and erases it (W8). Rejects with a `StorageError`. */
  async delete(address: string, place: RoomPlace, close: () => Promise<void>): Promise<void> {
    try {
      await this.#deletions.mark(address, place)
      await close()
      if (!place.key && this.has(address))
        throw new StorageFault('unavailable', 'an earlier release has stored it, so secretOf has to give its secret')
      const documents = await this.#deletions.erase(address)
      this.#erasedDocuments += documents
      this.#stored.delete(keyPartOf(address))
    } catch (error) {
      const result = this.isDeleted(address) ? 'lets no page in, but is not erased' : 'is not deleted'
      throw errorOf(storageFailure(error, `the room ${JSON.stringify(address)} ${result}`))
    }
  }

  /** The address of the stored room whose guests meet at this address (W2). It is read from the disk, and takes no memory. */
  roomOfGuests(guestAddress: string): string | undefined {
    try {
      const address = this.#directory.read((records) => records.get<string>(guestsKeyOf(guestAddress)))
      return address !== undefined && this.has(address) ? address : undefined
    } catch {
      // A damaged record is written again when its room next opens.
      return undefined
    }
  }

  /** Where the keeper notes the access that it has ended in a room (W4). */
  endsOf(localName: string): Keeping['ends'] {
    const key = [...roomKeyOf(localName), 'guest-ends']
    const fail = (error: unknown): never => {
      throw errorOf(storageFailure(error, 'the keeper cannot use its list of ended tickets'))
    }
    return {
      read: () => {
        try {
          return this.#directory.read((records) => records.get(key) ?? [])
        } catch (error) {
          return fail(error)
        }
      },
      write: (ends) => this.#directory.transact(key, (records) => records.put(key, ends)).catch(fail),
    }
  }

  /** The kept rooms that `forget` has deleted, and of which the servers have not heard. Throws a `StorageFault`. */
  deletedRooms(): DeletedRoom[] {
    return this.#directory.read((records) => records.list<DeletedRoom>(deletedPrefix)).map(({ value }) => value)
  }

  /** Takes the room off that list. Rejects with a `StorageFault`. */
  unlistDeleted(room: DeletedRoom): Promise<void> {
    const key = deletedKeyOf(room)
    return this.#directory.transact(key, (records) => records.delete(key))
  }

  /** Deletes the identity of a peer that never got its room. Rejects with a `StorageFault`. */
  async discard(localName: string): Promise<void> {
    const place = await placeInDirectory(this.path, localName)
    const isUnused = (await place.identities.roomId()) === null
    await (isUnused ? place.forget(null) : Promise.resolve()).finally(place.close)
  }

  close(): Promise<void> {
    return this.#directory.close().finally(this.#unguard)
  }
}
