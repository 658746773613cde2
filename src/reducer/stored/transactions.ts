/** The transactions by which a page changes a reducer's keys. */
import type { Store } from '../../client/store/store.js'
import type { Operation, Transaction } from '../../client/store/transaction.js'
import { Authors } from '../game/authors.js'
import { GameError } from '../game/errors.js'
import type { Game } from '../game/game.js'
import type { Engine } from '../game/rules.js'
import { formatOf } from '../game/seed.js'
import { encodeCheckpoint } from './checkpoint.js'
import { deletionOf, readList, transactAndList } from './deleted.js'
import { type Head, headKey, openGate, pastKeys, prefixOf, type StoredBatch, stateKeys } from './format.js'
import type { Covered } from './history.js'
import { Mirror } from './mirror.js'

/** Most keys that one transaction deletes: it has 128 operations. A covered batch that stays has no effect. */
const deletedMax = 100
/** The same for a replacement, whose transaction may also have the list of deleted games. */
const replacedMax = 40

type Keys = Pick<Mirror<unknown, unknown>, 'head' | 'parts' | 'batches'>

export function headOf<S>({ ids, version, point }: Game<S>): Head {
  return { format: formatOf(point.seed), id: ids[0] ?? '', version, gate: openGate }
}

/** Sets a key, unless the game has another head. */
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
  const batches = [...keys.batches.values()].slice(0, keys.head ? replacedMax : deletedMax)
  return {
    compare: [keys.head ? { key, value: keys.head } : { key, revision: keys.parts.get(headKey)?.revision ?? 0 }],
    then: [{ set: key, value: headOf(game) }, ...operationsOf(prefix, whole, batches, pastParts)],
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
 * Deletes all keys of the game, and adds it to the room's list of deleted games. `shown` is the game that the page
 * shows, which may be that of a merge or of an ended history. `id` is random. Resolves with the revision of the last deletion, or with 0 if
 * the game had no key. Rejects with a `GameError` if the game has a higher version.
 */
export async function deleteGame<S, A>(
  store: Store,
  engine: Engine<S, A>,
  shown: Game<S>,
  id: string,
): Promise<number> {
  const prefix = prefixOf(engine.name)
  for (let deletedAt = 0; ;) {
    const [mirror, list] = await Promise.all([readMirror(store, engine, ''), readList(store)])
    const { head, parts, batches, fault } = mirror
    const keys = [...parts.keys(), ...batches.keys()]
    // A head that follows the deletion is that of a new game.
    if (deletedAt > 0 && (keys.length === 0 || parts.has(headKey))) return deletedAt
    if (head && head.version > engine.version) throw outdatedError(head.version, engine.version)
    const stored = fault ? { ids: head ? [head.id] : [], authors: new Authors() } : mirror.forced(() => true).game
    const hasMore =
      shown.ids.some((id) => !stored.ids.includes(id)) ||
      shown.authors.records.some(([author, next]) => next > stored.authors.next(author))
    const games = [stored, ...(hasMore ? [shown] : [])].filter(({ ids }) => ids.length > 0)
    const added = games.map((game, i) => deletionOf(id + i, engine.name, game))
    if (keys.length + added.length === 0) return 0
    const compare = [{ key: prefix + headKey, revision: parts.get(headKey)?.revision ?? 0 }]
    const then = keys.slice(0, deletedMax).map((key) => ({ delete: prefix + key }))
    const { succeeded, revision } = await (deletedAt === 0 && added.length > 0
      ? transactAndList(store, { compare, then }, list, added)
      : store.transact({ compare, then }, { whenNoQuorum: 'wait' }))
    if (succeeded) deletedAt = revision
  }
}

/** Reads the keys of the game from the majority. */
export async function readMirror<S, A>(store: Store, engine: Engine<S, A>, writer: string): Promise<Mirror<S, A>> {
  const prefix = prefixOf(engine.name)
  const mirror = new Mirror({ engine, writer, diverged: () => {} })
  for (const { key, value, revision } of await store.entries(prefix, { whenNoQuorum: 'wait' }))
    mirror.set(key.slice(prefix.length), value, revision)
  mirror.commit()
  return mirror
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
