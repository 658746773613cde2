/**
 * The rooms that `deleteRoom` has ended in a keeper's directory (W8). `['ended', HASH]` is the lasting tombstone of an
 * address, and `['erasing', HASH]` lists the keys that have yet to go.
 */
import { guestsKeyOf, keptKeyOf } from '../node/place.js'
import type { Directory } from '../storage/lmdb/directory.js'
import { type Key, keyPartOf, type Records } from '../storage/lmdb/records.js'

/** Where a directory has a room. */
export interface RoomPlace {
  /** What the keys of the room's data begin with. Undefined if only the room's secret could tell. */
  readonly key: Key | undefined
  readonly guestAddress: string | undefined
}

export class Deletions {
  readonly #directory: Directory
  /** The hashes of the addresses of deleted rooms, and of their guests. */
  readonly #ended: Set<Key[number]>

  /** Throws a `StorageFault`. */
  constructor(directory: Directory) {
    this.#directory = directory
    this.#ended = new Set(directory.read((records) => records.children(['ended'])))
  }

  has(address: string): boolean {
    return this.#ended.has(keyPartOf(address))
  }

  /** Stores the tombstones. Rejects with a `StorageFault`, and the room is then not deleted. */
  async mark(address: string, { key, guestAddress }: RoomPlace): Promise<void> {
    const ofGuests = guestAddress === undefined ? [] : [guestAddress]
    const hashes = [address, ...ofGuests].map(keyPartOf)
    await this.#directory.transact([], (records) => {
      for (const hash of hashes) records.put(['ended', hash], true)
      if (key) records.put(['erasing', keyPartOf(address)], [key, keptKeyOf(address), ...ofGuests.map(guestsKeyOf)])
    })
    for (const hash of hashes) this.#ended.add(hash)
  }

  /** Erases a marked room that is closed. Resolves with the number of its Yjs documents. Rejects with a `StorageFault`. */
  erase(address: string): Promise<number> {
    return this.#directory.transact([], (records) => eraseIn(records, keyPartOf(address)))
  }
}

/** Erases the rooms that an earlier process has only marked. Rejects with a `StorageFault`. */
export function finishDeletions(directory: Directory): Promise<void> {
  return directory.transact([], (records) => {
    for (const hash of records.children(['erasing'])) eraseIn(records, hash)
  })
}

function eraseIn(records: Records, hash: Key[number]): number {
  const keys = records.get<Key[]>(['erasing', hash]) ?? []
  for (const key of [...keys, ['erasing', hash]]) records.delete(key)
  return keys.reduce((sum, key) => sum + records.count([...key, 'documents', 'head']), 0)
}
