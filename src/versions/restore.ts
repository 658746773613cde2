/** Writes the difference between two states of a room as new work, so that it outlasts a stale device. */
import { peerOf } from '../client/entry-peer.js'
import type { Lock } from '../client/locks/lock.js'
import type { Room } from '../client/room.js'
import { itemSize, transactionBytesMax, transactionOpsMax } from '../machine/store/limits.js'
import { compareStrings } from '../shared/codec.js'
import { decodeValue } from '../shared/value.js'
import type { Change, Changes } from './changes.js'
import { revert } from './yjs-revert.js'

/** The most transactions under way together: far below the number that the worker lets wait. */
const transactionsAtOnce = 1_024

/** Rejects as the writes do, and with the loss of `lock`. */
export async function writeBack(room: Room<unknown, unknown>, lock: Lock, changes: Changes): Promise<void> {
  const { keys, variables, documents } = changes
  const batches = inBatches(keys)
  for (let i = 0; i < batches.length; i += transactionsAtOnce) {
    const writes = batches.slice(i, i + transactionsAtOnce).map((batch) => {
      const then = batch.map(({ name, was }) => (was ? { set: name, value: decodeValue(was) } : { delete: name }))
      return room.store.transact({ then }, { fence: lock })
    })
    await Promise.all(writes)
  }
  lock.signal.throwIfAborted()
  const all = room.variables('')
  await Promise.all(
    variables.map(({ name, was }) => (was ? all.get(name).set(decodeValue(was)) : all.get(name).delete())),
  )
  const updateIn = (bytes?: Uint8Array): Uint8Array | undefined => bytes && (decodeValue(bytes) as Uint8Array[])[0]
  for (const { name, was, is } of documents) {
    lock.signal.throwIfAborted()
    const edits = revert(updateIn(was), updateIn(is))
    if (edits) await peerOf(room).documents.merge(name, [edits])
  }
}

/** The keys that a transaction sets ascend, so that the tasks of a queue return in their order. */
function inBatches(changes: readonly Change[]): Change[][] {
  const batches: Change[][] = []
  let bytes = 0
  for (const change of changes) {
    const size = itemSize(change.name, change.was ?? new Uint8Array())
    const last = batches.at(-1) ?? []
    const before = last.at(-1)
    const ascends = before && (!before.was || compareStrings(before.name, change.name) < 0)
    const fits = ascends && last.length < transactionOpsMax && bytes + size <= transactionBytesMax
    if (fits) last.push(change)
    else batches.push([change])
    bytes = fits ? bytes + size : size
  }
  return batches
}
