/**
 * A first action is one that was dispatched before its page knew a game, so it names none. If its page misses the
 * whole life of that game, only the room's list of deleted games keeps the action out of the next one.
 */
import { isOfGuest } from '../game/action.js'
import { type DeletedList, type Deletion, hasAction } from '../stored/deleted.js'
import type { Pending } from './outbox.js'

/** The actions of guests do not count, since their referee looks at the list. */
export function isFirst<S>({ game, action }: Pending<S>): boolean {
  return game === null && action.kind !== 'online' && !isOfGuest(action)
}

/** The id of the latest deletion of a game with this name, or an empty text. */
export function lastDeletionOf({ deletions }: DeletedList, name: string): string {
  return deletions.filter((deletion) => deletion.name === name).at(-1)?.id ?? ''
}

/** Gives each first action that belongs to a deleted game the id of that game, so that it fits into no other. */
export function assignToDeleted<S>(pending: readonly Pending<S>[], list: DeletedList, name: string): void {
  const deletions = list.deletions.filter((deletion) => deletion.name === name)
  const byAuthor = new Map<string, Deletion>()
  for (const one of pending.filter(isFirst)) {
    const found =
      deletions.find((deletion) => hasAction({ ...list, deletions: [deletion] }, one.action)) ??
      byAuthor.get(one.action.author) ??
      deletionAfter(one.lastDeletion, deletions, list.isCut)
    if (!found) continue
    byAuthor.set(one.action.author, found)
    one.game = found.games[0] ?? null
  }
}

function deletionAfter(id: string | undefined, deletions: readonly Deletion[], isCut: boolean): Deletion | undefined {
  const known = deletions.findIndex((deletion) => deletion.id === id) + 1
  // A whole list that lacks the id is that of another history, whose deletions may be older.
  if (id === undefined || (id !== '' && known === 0 && !isCut)) return undefined
  // Two pages that delete one game can each add an entry.
  const ended = new Set(deletions.slice(0, known).flatMap(({ games }) => games))
  return deletions.slice(known).find(({ games }) => !games.some((game) => ended.has(game)))
}
