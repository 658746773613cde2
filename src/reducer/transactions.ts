/** The transactions by which a page changes a reducer's keys. */
import type { Store } from '../client/store/store.js'
import type { Operation, Transaction } from '../client/store/transaction.js'
import { encodeCheckpoint } from './checkpoint.js'
import { GameError } from './errors.js'
import {
  type Head,
  headKey,
  isBatchKey,
  isCheckpointKey,
  openGate,
  pastKeys,
  readHead,
  type StoredBatch,
  stateKeys,
} from './format.js'
import type { Game } from './game.js'
import type { Covered } from './history.js'
import type { Mirror } from './mirror.js'

/** Most keys that one transaction deletes: it has 128 operations. A covered batch that stays has no effect. */
const deletedMax = 100

type Keys = Pick<Mirror<unknown, unknown>, 'head' | 'parts' | 'batches'>

export function headOf<S>({ ids, version }: Game<S>): Head {
  return { format: 2, id: ids[0] ?? '', version, gate: openGate }
}

/** Sets one key, unless the game has another head. */
export function setUnder(prefix: string, head: Head, set: Operation): Transaction {
  return { compare: [{ key: prefix + headKey, value: head }], then: [set] }
}

export function gateOf(prefix: string, head: Head, gate: string): Transaction {
  return setUnder(prefix, head, { set: prefix + headKey, value: { ...head, gate } })
}

/** Stores the game and deletes the batches that it covers, unless another page has written a checkpoint first. */
export function checkpointOf<S>(prefix: string, keys: Keys, covered: Covered<S>, pastParts?: number): Transaction {
  const state = { key: 'state/0', revision: keys.parts.get('state/0')?.revision ?? 0 }
  // The last batch shows that the transaction is applied in the history in which it was made.
  const compared = [state, ...covered.batches.slice(-1)]
  return {
    compare: compared.map(({ key, revision }) => ({ key: prefix + key, revision })),
    then: operationsOf(prefix, covered.game, covered.batches, pastParts),
  }
}

/** Replaces the whole game and opens its gate. That has to be closed, unless the game has no head of format 2. */
export function rewriteOf<S>(prefix: string, keys: Keys, game: Game<S>, pastParts?: number): Transaction {
  const key = prefix + headKey
  const whole = Object.assign(game.clone(), { past: null })
  return {
    compare: [keys.head ? { key, value: keys.head } : { key, revision: keys.parts.get(headKey)?.revision ?? 0 }],
    then: [{ set: key, value: headOf(game) }, ...operationsOf(prefix, whole, [...keys.batches.values()], pastParts)],
  }
}

/** Writes `state/0` again, if the store still has these keys. Null if the game has no checkpoint. */
export function touchOf(prefix: string, { parts, batches }: Keys): Transaction | null {
  const key = `${prefix}state/0`
  const value = parts.get('state/0')?.value
  if (value === undefined) return null
  const last = [...batches.values()].sort((a, b) => a.revision - b.revision).slice(-1)
  return {
    compare: [{ key, value }, ...last.map(({ key, revision }) => ({ key: prefix + key, revision }))],
    then: [{ set: key, value }],
  }
}

/**
 * Deletes all keys of the game. Resolves with the revision of the last deletion, or with 0 if it had none.
 * Rejects with a `GameError` if the game has a higher version.
 */
export async function deleteGame(store: Store, prefix: string, version: number): Promise<number> {
  for (let deletedAt = 0; ; ) {
    const entries = await store.entries(prefix, { whenNoQuorum: 'wait' })
    const stored = entries.find(({ key }) => key === prefix + headKey)
    const own = entries.map(({ key }) => key.slice(prefix.length))
    const keys = [...own.filter(isCheckpointKey), ...own.filter(isBatchKey)]
    // A head that follows the deletion is that of a new game.
    if (keys.length === 0 || (deletedAt > 0 && stored)) return deletedAt
    const head = readHead(stored?.value)
    if (head && head.version > version) throw outdatedError(head.version, version)
    const compare = [{ key: prefix + headKey, revision: stored?.revision ?? 0 }]
    const then = keys.slice(0, deletedMax).map((key) => ({ delete: prefix + key }))
    const { succeeded, revision } = await store.transact({ compare, then }, { whenNoQuorum: 'wait' })
    if (succeeded) deletedAt = revision
  }
}

export function outdatedError(stored: number, own: number): GameError {
  const message = `the game has version ${stored}, and this page has version ${own}: reload it. After a rollback, release the older rules with a version above ${stored} and a migrate`
  return new GameError('outdated', message)
}

function operationsOf<S>(
  prefix: string,
  game: Game<S>,
  batches: readonly StoredBatch[],
  pastParts?: number,
): Operation[] {
  const { state, past } = encodeCheckpoint(game, pastParts)
  const fill = (keys: readonly string[], parts: readonly Uint8Array[]): Operation[] =>
    keys.map((key, i) => (parts[i] ? { set: prefix + key, value: parts[i] } : { delete: prefix + key }))
  return [
    ...batches.slice(0, deletedMax).map(({ key }) => ({ delete: prefix + key })),
    ...fill(stateKeys, state),
    ...(past ? fill(pastKeys, past) : []),
  ]
}
