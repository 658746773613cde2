/** Fills a store, for the tests of what still works in a full one. */
import type { Room } from '../index.js'
import { largeStoreKeysMax, transactionOpsMax } from '../machine/store/limits.js'

/** Adds the keys `w0`, `w1` and so on, until the store takes no further key. */
export async function fillStore({ store }: Pick<Room, 'store'>): Promise<void> {
  const used = await Promise.all(['', 'comity:', 'reducer/'].map((prefix) => store.entries(prefix)))
  const keys = Array.from({ length: largeStoreKeysMax - used.flat().length }, (_, i) => ({ set: `w${i}`, value: 0 }))
  const writes: Promise<unknown>[] = []
  while (keys.length > 0) writes.push(store.transact({ then: keys.splice(0, transactionOpsMax) }, { merge: 'store' }))
  await Promise.all(writes)
}
