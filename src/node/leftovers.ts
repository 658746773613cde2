/** Variables that were set and not yet saved when the peer left. Its next life takes them in. */
import type { Leftover } from '../client/variables/leftovers.js'
import type { VariablesPort } from '../client/variables/page-variables.js'
import type { Directory } from '../storage/lmdb/directory.js'
import { roomKeyOf } from '../storage/lmdb/identities.js'
import { keyPartOf } from '../storage/lmdb/records.js'

/** `room` is the local name. Rejects with a `StorageFault`. */
export async function leftoversIn(directory: Directory, room: string): Promise<VariablesPort['leftovers']> {
  const prefix = [...roomKeyOf(room), 'leftover']
  // A transaction, so that it comes after the last write of the life before.
  const found = await directory.transact(prefix, (records) => records.list<Leftover>(prefix))
  return {
    leave(key, batches) {
      if (batches.length === 0) return true
      const stored = directory.transact(prefix, (records) => records.put([...prefix, keyPartOf(key)], { key, batches }))
      return stored.then(
        () => true,
        () => false,
      )
    },
    watch(tell) {
      for (const { value } of found.splice(0)) tell(value)
      return () => {}
    },
    forget(keys) {
      const deleted = directory.transact(prefix, (records) => {
        for (const key of keys) records.delete([...prefix, keyPartOf(key)])
      })
      // A leftover that stays is found again, and is then applied only once.
      deleted.catch(() => {})
    },
  }
}
