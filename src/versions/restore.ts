/** Writes the difference between two states of a room as new work, so that it outlasts a stale device. */
import { peerOf } from '../client/entry-peer.js'
import type { Lock } from '../client/locks/lock.js'
import type { Room } from '../client/room.js'
import type { NamedValues } from '../contract/backup.js'
import { itemSize, transactionBytesMax, transactionOpsMax } from '../machine/store/limits.js'
import { compareStrings } from '../shared/codec.js'
import { isSameBytes } from '../shared/same-bytes.js'
import { decodeValue } from '../shared/value.js'
import { readBackup } from './state.js'
import { revert } from './yjs-revert.js'

interface Change {
  readonly name: string
  /** The encoded values in the version and now. */
  readonly was: Uint8Array | undefined
  readonly is: Uint8Array | undefined
}

/** The tickets of guests have to stay revoked, and a game's keys belong to its reducer. */
const ofLibrary = /^(comity:|reducer\/)/
/** The most transactions under way together: far below the number that the worker lets wait. */
const transactionsAtOnce = 1_024

/** `old` and `present` are bodies of states. Rejects as the writes do, and with the loss of `lock`. */
export async function writeBack(
  room: Room<unknown, unknown>,
  lock: Lock,
  [old, present]: readonly [Uint8Array, Uint8Array],
  only: (name: string) => boolean,
): Promise<void> {
  const [from, to] = [readBackup(present), readBackup(old)]
  const [keys = [], variables = [], documents = []] = (['keys', 'variables', 'documents'] as const).map((part) =>
    changesOf(to[part], from[part]).filter(({ name }) => (part === 'documents' || !ofLibrary.test(name)) && only(name)),
  )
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

/** Those that free space come first, so that a room that fits in the end fits on the way. */
function changesOf(old: NamedValues = [], present: NamedValues = []): Change[] {
  const [before, now] = [new Map(old), new Map(present)]
  const grows = ({ was, is }: Change): number => Number((was?.length ?? 0) >= (is?.length ?? 0)) + Number(Boolean(was))
  return [...new Set([...before.keys(), ...now.keys()])]
    .map((name) => ({ name, was: before.get(name), is: now.get(name) }))
    .filter(({ was, is }) => !(was && is && isSameBytes(was, is)))
    .sort((a, b) => grows(a) - grows(b))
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
