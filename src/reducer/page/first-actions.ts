/**
 * A first action is one that was dispatched before its page knew a game, so it names none. If its page misses the
 * whole life of that game, only the room's list of deleted games keeps the action out of the next one.
 */
import { isOfGuest } from '../game/action.js'
import { type DeletedList, type Deletion, hasAction, readList } from '../stored/deleted.js'
import type { Pending } from './outbox.js'
import type { Player } from './player.js'

export class FirstActions<S, A> {
  readonly #player: Player<S, A>
  /** The read of the majority's list of deleted games. */
  #listRead: 'due' | 'running' | 'fresh' = 'due'

  constructor(player: Player<S, A>) {
    this.#player = player
  }

  noteDeleted(list: DeletedList): void {
    assignToDeleted(this.#player.outbox.pending, list, this.#player.context.engine.name)
    this.#player.saved.forgetUsedSeed(list)
  }

  /**
   * Whether the pending actions may begin a game. The watch may be behind the whole life of one. So a first action
   * that may have been written before waits for the majority's list of deleted games.
   */
  mayBegin(): boolean {
    const { pending } = this.#player.outbox
    if (this.#listRead === 'fresh' || !pending.some((one) => one.isInDoubt && isFirst(one))) return true
    if (this.#listRead === 'due') void this.#readList()
    return false
  }

  async #readList(): Promise<void> {
    this.#listRead = 'running'
    // The watch tells of a room that has ended, and of another history.
    const list = await readList(this.#player.context.store).catch(() => null)
    if (list && this.#player.follower.mayWrite) {
      this.#listRead = 'fresh'
      this.noteDeleted(list)
      this.#player.predictor.predictAll()
      this.#player.serve()
    }
    this.#listRead = 'due'
  }
}

/** The actions of guests do not count, since their referee looks at the list. */
export function isFirst<S>({ game, action }: Pending<S>): boolean {
  return game === null && action.kind !== 'online' && !isOfGuest(action)
}

/** The id of the latest deletion of a game with this name, or an empty text. */
export function lastDeletionOf({ deletions }: DeletedList, name: string): string {
  return deletions.filter((deletion) => deletion.name === name).at(-1)?.id ?? ''
}

/** Gives each first action that belongs to a deleted game the id of that game, so that it fits into no other. */
function assignToDeleted<S>(pending: readonly Pending<S>[], list: DeletedList, name: string): void {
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
