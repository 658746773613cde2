/** A keeper's storage, which can tell when its own disk knows of a commit. A majority need not include that disk (W4). */
import { errorOf } from '../client/error-of.js'
import { roomGroup } from '../host/context.js'
import { storageFailure } from '../shared/storage-fault.js'
import type { Storage } from '../storage/storage.js'

export interface WatchedStorage extends Storage {
  /**
   * Resolves when the stored commit index has reached `index`, or when the host has closed the storage.
   * Rejects with `StorageError` if a write fails before that.
   */
  whenCommitStored(index: number): Promise<void>
}

export function watchStorage(storage: Storage): WatchedStorage {
  const { incarnation, earlierLives, stored } = storage
  const waiting: (() => void)[] = []
  let commitIndex = stored.groups.get(roomGroup)?.hardState.commitIndex ?? 0
  let failure: Error | undefined
  let isClosed = false
  const wake = (): void => {
    for (const resolve of waiting.splice(0)) resolve()
  }
  return {
    incarnation,
    stored,
    ...(earlierLives && { earlierLives }),
    confirm: () => storage.confirm(),
    whenLost: (tell) => storage.whenLost(tell),
    setDurability: (durability) => storage.setDurability(durability),
    async write(batch) {
      try {
        await storage.write(batch)
        commitIndex = batch.groups.find(({ group }) => group === roomGroup)?.hardState?.commitIndex ?? commitIndex
      } catch (error) {
        failure ??= errorOf(storageFailure(error, 'the keeper cannot write its log'))
        throw error
      } finally {
        wake()
      }
    },
    close() {
      storage.close()
      isClosed = true
      wake()
    },
    async whenCommitStored(index) {
      while (commitIndex < index) {
        if (failure) throw failure
        if (isClosed) return
        await new Promise<void>((resolve) => waiting.push(resolve))
      }
    },
  }
}
