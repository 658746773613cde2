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
import { storageFailure } from '../shared/storage-fault.js'
import { systemClock } from '../shared/system-clock.js'
import { Directory } from '../storage/lmdb/directory.js'
import { roomKeyOf } from '../storage/lmdb/identities.js'
import { keyPartOf } from '../storage/lmdb/records.js'
import { KeeperDocuments, type KeeperDocumentsOptions } from './keep-documents.js'

interface DirectoryOptions extends Pick<KeeperDocumentsOptions, 'log'> {
  /** `bytes`: with so many in the directory, no new document is stored. */
  readonly limits: KeeperDocumentsOptions['limits'] & { readonly bytes: number }
}

export class KeeperDirectory {
  readonly documents: KeeperDocuments
  /** When the keeper started. */
  readonly openedAt: Instant = systemClock.now()
  readonly #directory: Directory
  /** The hashes of the names by which the server knows the rooms. */
  readonly #stored: Set<string>

  private constructor(directory: Directory, options: DirectoryOptions) {
    this.#directory = directory
    const { limits, log } = options
    const reachedLimit = () => (this.bytes >= limits.bytes ? { limit: 'bytes', value: limits.bytes } : null)
    this.documents = new KeeperDocuments(directory, { limits, log, reachedLimit })
    this.#stored = new Set(directory.read((records) => records.list(['kept'])).map(({ key }) => String(key[1])))
  }

  /**
   * Rejects with a `StorageError` if the directory is in use, read-only, full or damaged, or `lmdb`
   * is missing, and with an `UnsupportedError` without `node-datachannel`.
   */
  static async open(path: string, options: DirectoryOptions): Promise<KeeperDirectory> {
    // Without direct links a lone page would need the server for each write.
    if (isMainThread && !(await loadWebRtc()))
      throw new UnsupportedError(
        'webrtc',
        webRtcFault() ?? 'a keeper needs two more packages: run `npm install lmdb node-datachannel`',
      )
    let directory: Directory | undefined
    try {
      directory = await Directory.open(resolve(path))
      return new KeeperDirectory(directory, options)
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
  async add(address: string, guestAddress?: string): Promise<void> {
    if (this.has(address) && (!guestAddress || this.roomOfGuests(guestAddress))) return
    const key = keptKeyOf(address)
    this.#stored.add(keyPartOf(address))
    await this.#directory
      .transact(key, (records) => {
        records.put(key, guestAddress ?? true)
        if (guestAddress) records.put(guestsKeyOf(guestAddress), address)
      })
      .catch(() => {})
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
    return this.#directory.close()
  }
}
