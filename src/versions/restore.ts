/** Writes the difference between two states of a room as new work, so that it outlasts a stale device. */
import { peerOf } from '../client/entry-peer.js'
import type { Lock } from '../client/locks/lock.js'
import type { Room } from '../client/room.js'
import { itemSize, transactionBytesMax, transactionOpsMax } from '../machine/store/limits.js'
import { compareStrings } from '../shared/codec.js'
import { decodeValue } from '../shared/value.js'
import { revert } from '../shared/yjs-revert.js'
import { type Change, type Changes, calendarOf } from './changes.js'

/** The most transactions under way together: far below the number that the worker lets wait. */
const transactionsAtOnce = 1_024

type AnyRoom = Room<unknown, unknown>

/** Writes all of `keys` that `writeBookings` does not. Like the others here, it rejects as the writes do, and with the loss of `lock`. */
export async function writeKeys(room: AnyRoom, lock: Lock, keys: readonly Change[]): Promise<void> {
  await transact(
    room,
    lock,
    keys.filter((change) => !guardOf(change) && !isGuard(change)),
    0,
  )
}

/**
 * Writes the bookings of `keys` that return or move. Resolves with false if it has left some out, because a page has
 * booked in their calendar after `revision`, and may have their slot.
 */
export async function writeBookings(
  room: AnyRoom,
  lock: Lock,
  keys: readonly Change[],
  revision: number,
): Promise<boolean> {
  const hasAll = await transact(room, lock, keys.filter(guardOf), revision)
  // The guards come last, since those comparisons would take their writes for bookings.
  return hasAll && transact(room, lock, keys.filter(isGuard), 0)
}

function isGuard({ name }: Change): boolean {
  return name.endsWith('booking:')
}

function guardOf({ name, was }: Change): string | undefined {
  return was && calendarOf(name)
}

async function transact(room: AnyRoom, lock: Lock, keys: readonly Change[], revision: number): Promise<boolean> {
  const batches = inBatches(keys)
  let hasAll = true
  for (let i = 0; i < batches.length; i += transactionsAtOnce) {
    const writes = batches.slice(i, i + transactionsAtOnce).map((batch) => {
      const guards = [...new Set(batch.flatMap((change) => guardOf(change) ?? []))]
      const compare = guards.map((key) => ({ key, is: '<', revision: revision + 1 }) as const)
      const then = batch.map(({ name, was }) => (was ? { set: name, value: decodeValue(was) } : { delete: name }))
      return room.store.transact({ compare, then }, { fence: lock })
    })
    if ((await Promise.all(writes)).some(({ succeeded }) => !succeeded)) hasAll = false
  }
  return hasAll
}

/** Writes the variables and the Yjs documents. */
export async function writeRest(room: AnyRoom, lock: Lock, { variables, documents }: Changes): Promise<void> {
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

/** The keys that a transaction sets ascend, so that they keep the order of their revisions. */
function inBatches(changes: readonly Change[]): Change[][] {
  const batches: Change[][] = []
  const nothing = new Uint8Array()
  let bytes = 0
  for (const change of changes) {
    const guard = guardOf(change)
    const size = itemSize(change.name, change.was ?? nothing) + (guard ? itemSize(guard, nothing) : 0)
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
