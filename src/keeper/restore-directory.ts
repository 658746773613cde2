/** Makes a copy of a directory safe to start from: each room gets a new peer id and a new history. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { errorOf } from '../client/error-of.js'
import { forkOf, untilNextRank } from '../host/history/restored.js'
import { StorageFault, storageFailure } from '../shared/storage-fault.js'
import { Directory } from '../storage/lmdb/directory.js'
import { LmdbStorage } from '../storage/lmdb/log.js'
import type { Key } from '../storage/lmdb/records.js'
import { randomText } from '../storage/new-identity.js'

/**
 * Resolves with the number of rooms. It may be repeated, also after an interruption.
 * Rejects with a `StorageError` if the directory has no database, or is in use, read-only, full or damaged.
 * A damaged Yjs document counts only with `isStrict`.
 */
export async function restoreDirectory(path: string, { isStrict = false } = {}): Promise<number> {
  let directory: Directory | undefined
  try {
    // Opening a mistyped path would create it, and report success while the real copy stays as it is.
    if (!existsSync(join(path, 'rooms.mdb')))
      throw new StorageFault('unavailable', `${path} has no rooms.mdb, so it is not a keeper's directory`)
    directory = await Directory.open(resolve(path))
    const rooms = directory.read((records) => records.children(['room']))
    // Reading a record compares its checksum.
    if (isStrict) for (const room of rooms) directory.read((records) => records.list(['room', room]))
    for (const room of rooms) await restoreRoom(directory, ['room', room])
    // A next restore of this backup must not get the same rank, or a returning browser could roll it back.
    await setTimeout(untilNextRank(Date.now()))
    return rooms.length
  } catch (error) {
    throw errorOf(storageFailure(error, 'the rooms are not restored'))
  } finally {
    await directory?.close()
  }
}

async function restoreRoom(directory: Directory, room: Key): Promise<void> {
  const identities = directory.read((records) =>
    records.list<{ peerId: string; lastUsed: number; archivedWith?: number }>([...room, 'identity']),
  )
  for (const { key, value: identity } of identities) {
    if (identity.archivedWith !== undefined) continue
    const peerId = randomText()
    const log = [...room, 'log', identity.peerId]
    const storage = await LmdbStorage.open(directory, log, randomText())
    const heir = { peerId, incarnation: storage.incarnation, lastUsed: identity.lastUsed }
    const fork = forkOf(storage.stored, heir, randomText(), Date.now())
    if (fork) await storage.write(fork)
    await directory.transact(room, (records) => {
      for (const part of records.list(log))
        records.put([...room, 'log', peerId, ...part.key.slice(log.length)], part.value)
      records.put([...room, 'identity', peerId], { ...identity, peerId })
      records.delete(log)
      records.delete(key)
    })
  }
}
