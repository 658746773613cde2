/**
 * The room's list of deleted games, in one key for all reducers. It lets a merge tell a game that was deleted from
 * one that the room never had.
 *
 * One transaction deletes a game's head and adds the game to this list (G9). If the store has a game that the list
 * names, `room.import()` has therefore restored it since, and a merge must not delete it again.
 */
import * as v from 'valibot'
import type { EntryPeer } from '../../client/entry-peer.js'
import type { ReadOptions, Store } from '../../client/store/store.js'
import type { Transaction, TransactionOutcome } from '../../client/store/transaction.js'
import { deletedPrefix } from '../../shared/reducer-copy.js'
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { type Action, idOf, isAccepted, isObserver } from '../game/action.js'
import type { Game } from '../game/game.js'
import { nameOf } from '../game/hash.js'
import type { Engine } from '../game/rules.js'
import { authorSchema, natural } from './format.js'

/** It looks like a reducer's key, so a merge of histories lists a copy of it and does not carry it. */
const deletedKey = `${deletedPrefix}state/0`
/** Most bytes of the list: about 100 games of five pages, and it fits into a transaction beside a checkpoint. */
const listBytesMax = 16 * 1024

const listSchema = v.object({
  /** The oldest comes first. */
  deletions: v.array(
    v.object({
      /** Random, since a game that was imported can be deleted again. */
      id: v.string(),
      name: v.string(),
      /** The ids of the game. */
      games: v.array(v.string()),
      /** How many actions of each author the game had. */
      authors: v.array(v.tuple([authorSchema, natural])),
      /** The last position at which an author acted that the game had forgotten. */
      horizon: natural,
    }),
  ),
  /** True once the list has lost a deletion. */
  isCut: v.boolean(),
})

type StoredList = v.InferOutput<typeof listSchema>

export type Deletion = StoredList['deletions'][number]

export interface DeletedList extends StoredList {
  /** That of its key, or 0. */
  readonly revision: number
}

export const emptyList: DeletedList = { deletions: [], isCut: false, revision: 0 }

/** A value that no reducer wrote counts as a list that has lost everything. */
export function listOf(value: Value, revision = 0): DeletedList {
  return v.is(listSchema, value) ? { ...value, revision } : { deletions: [], isCut: true, revision }
}

export async function readList(store: Store, options: ReadOptions = {}): Promise<DeletedList> {
  const found = await store.get(deletedKey, { whenNoQuorum: 'wait', ...options })
  return found ? listOf(found.value, found.revision) : emptyList
}

/** The list in the copy of a first visit. */
export function listIn({ store }: NonNullable<EntryPeer['copy']>): DeletedList {
  const found = store.get(deletedKey)
  return found ? listOf(decodeValue(found.value), found.revision) : emptyList
}

/** True if one of the deleted games had this action. */
export function hasAction({ deletions }: DeletedList, id: Pick<Action, 'author' | 'count'>): boolean {
  return deletions.some(({ authors }) => authors.some(([author, next]) => author === id.author && id.count < next))
}

/** Those of the deletions that the list lacks, each once. */
export function newTo(list: DeletedList, deletions: readonly Deletion[]): Deletion[] {
  const known = new Set(list.deletions.map(({ id }) => id))
  return deletions.filter(({ id }) => !known.has(id) && known.add(id))
}

/** The transaction, on the condition that the list is unchanged. With `added` it also writes the list. */
export function withList(
  { compare = [], then = [] }: Transaction,
  list: DeletedList,
  added: readonly Deletion[] | null,
): Transaction {
  const unchanged = [...compare, { key: deletedKey, revision: list.revision }]
  return { compare: unchanged, then: added ? [...then, { set: deletedKey, value: extended(list, added) }] : then }
}

/** By store, what the list will be after this page's deletions that are on their way. */
const expectedLists = new WeakMap<Store, StoredList>()

/**
 * Runs the transaction, and adds to the list in the same step. It builds on this page's deletions that are on their
 * way, and fails if one of them does. Otherwise only one of many deletions would succeed in each round trip.
 */
export async function transactAndList(
  store: Store,
  { compare = [], then = [] }: Transaction,
  list: DeletedList,
  added: readonly Deletion[],
): Promise<TransactionOutcome> {
  const expected = expectedLists.get(store)
  const value = extended(expected ?? list, added)
  const unchanged = expected ? { key: deletedKey, value: expected } : { key: deletedKey, revision: list.revision }
  const transaction = { compare: [...compare, unchanged], then: [...then, { set: deletedKey, value }] }
  let result: TransactionOutcome | undefined
  expectedLists.set(store, value)
  try {
    result = await store.transact(transaction, { whenNoQuorum: 'wait' })
    return result
  } finally {
    if (!result?.succeeded || expectedLists.get(store) === value) expectedLists.delete(store)
  }
}

function extended(list: StoredList, added: readonly Deletion[]): StoredList {
  const all = [...list.deletions, ...added]
  let bytes = 0
  const kept = [...all].reverse().filter((deletion) => {
    bytes += encodeValue(deletion).length
    return bytes <= listBytesMax
  })
  return { deletions: kept.reverse(), isCut: list.isCut || kept.length < all.length }
}

export function deletionOf<S>(id: string, name: string, game: Pick<Game<S>, 'ids' | 'authors'>): Deletion {
  const { authors, horizon } = game.authors.save()
  const counts = authors.flatMap(([author, next]): Deletion['authors'] => (isObserver(author) ? [] : [[author, next]]))
  return { id, name, games: [...game.ids], authors: counts, horizon }
}

export function deletionsOf<S>({ ids }: Game<S>, deletions: readonly Deletion[]): Deletion[] {
  return deletions.filter(({ games }) => games.some((id) => ids.includes(id)))
}

/**
 * Gives `game` a notice for each action of `dead` that its `deletions` did not have. Returns `game` itself if it has
 * them all. `isWhole` is false if `dead` no longer remembers each of those actions.
 */
export function tellOfDeleted<S, A>(
  engine: Engine<S, A>,
  game: Game<S>,
  dead: Game<S>,
  deletions: readonly Deletion[],
): { readonly game: Game<S>; readonly isWhole: boolean } {
  const had = new Map<string, number>()
  for (const [author, next] of deletions.flatMap(({ authors }) => authors))
    had.set(author, Math.max(next, had.get(author) ?? 0))
  const horizon = Math.max(...deletions.map(({ horizon }) => horizon))
  const hadOf = (author: string, position: number): number =>
    isObserver(author) ? Infinity : (had.get(author) ?? (position <= horizon ? Infinity : 0))
  const start = dead.position - dead.recent.length + 1
  const lacking = dead.recent.filter(({ author, count }, i) => count >= hadOf(author, start + i))
  const expected = dead.authors.records.map(([author, next, position]) => Math.max(0, next - hadOf(author, position)))
  const notices = new Map(dead.notices.map((notice) => [idOf(notice.action), notice]))
  const firstCounts = new Map([...lacking].reverse().map(({ author, count }) => [author, count]))
  const told = game.clone()
  for (const played of lacking) {
    // Each browser of that group gives the action the same id in the new game, so it is listed once.
    const first = firstCounts.get(played.author) ?? 0
    const id = { author: nameOf(`deleted ${played.author}/${first}`), count: played.count - first }
    if (told.authors.has(id)) continue
    const isNew = !game.authors.has(played)
    const earlier = isNew && notices.get(idOf(played))
    const isLost = isNew && isAccepted(played.outcome)
    const converted = isLost && engine.convert(played)
    const message = 'the game was deleted before the action arrived'
    if (earlier) told.drop({ ...earlier.action, ...id }, earlier.reason, earlier.message)
    else if (isLost) told.drop({ ...(converted || played), ...id }, converted ? 'refused' : 'outdated', message)
    else told.skip({ ...played, ...id }, 'dropped')
  }
  return {
    game: told.notices === game.notices ? game : told,
    isWhole: expected.reduce((sum, count) => sum + count, 0) <= lacking.length,
  }
}
