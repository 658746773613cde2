/** The copies of a game that ended histories have left in this browser, until the room's game has their actions. */
import type { EntryPeer } from '../../client/entry-peer.js'
import type { Unmerged } from '../../client/unmerged.js'
import { deletedPrefix, isCopyId, type ReducerCopy, reducerPrefixOf } from '../../shared/reducer-copy.js'
import { decodeValue, type Value } from '../../shared/value.js'
import { Game } from '../game/game.js'
import type { Engine } from '../game/rules.js'
import { type DeletedList, type Deletion, deletionsOf, listOf, newTo, tellOfDeleted } from '../stored/deleted.js'
import { headKey, prefixOf, stateKeys } from '../stored/format.js'
import { readOldState } from '../stored/format-1.js'
import { Mirror } from '../stored/mirror.js'
import { merge } from './merge.js'

interface Copy<S, A> extends Omit<ReducerCopy, 'entries'> {
  readonly id: string
  readonly mirror: Mirror<S, A>
  /** Undefined until it is needed. */
  game?: Game<S>
}

/** What the copies make of the room's game. */
export interface Merged<S> {
  /** The room's game itself if no copy changes it. */
  readonly game: Game<S>
  /** The copies that add nothing, before the first one that does. */
  readonly spent: ReadonlyMap<string, 'merged' | 'listed'>
  /** The deletions of this name that only ended histories have. */
  readonly added: readonly Deletion[]
}

/** Whether the reducer of this name takes a copy with this key. */
export function isCopyFor(name: string, key: string): boolean {
  return key === prefixOf(name) || key === deletedPrefix
}

export class Copies<S, A> {
  /** The ended histories' lists of deleted games, by the ids of their copies. */
  readonly lists: Map<string, readonly Deletion[]> = new Map()
  readonly #peer: Pick<EntryPeer, 'unmerged' | 'connection'>
  readonly #engine: Engine<S, A>
  /** A copy stays here after another tab has dismissed it, until this page has seen its actions in the room. */
  readonly #copies = new Map<string, Copy<S, A>>()
  /** For each copy that was taken, the ended history that has left it. Each is taken once. */
  readonly #origins = new Map<string, string | undefined>()
  #writes: readonly Unmerged[] = []

  constructor(peer: Pick<EntryPeer, 'unmerged' | 'connection'>, engine: Engine<S, A>) {
    this.#peer = peer
    this.#engine = engine
  }

  /** Those of the games. */
  get ids(): string[] {
    return [...this.#copies.keys()]
  }

  get isEmpty(): boolean {
    return this.#copies.size + this.lists.size === 0
  }

  /** The highest version among them, or 0. */
  get version(): number {
    return Math.max(0, ...[...this.#copies.values()].map(({ mirror }) => mirror.head?.version ?? 0))
  }

  /** Takes the new copies for this game from the browser's unmerged writes. Returns false if there is none. */
  take(writes: readonly Unmerged[]): boolean {
    const { unmerged } = this.#peer
    const news = writes.filter(({ id, key }) => {
      return unmerged.awaitsReducer(id) && isCopyFor(this.#engine.name, key) && !this.#origins.has(id)
    })
    for (const { id, key, value } of news) {
      this.#origins.set(id, unmerged.originOf(id))
      if (key === deletedPrefix) this.lists.set(id, deletionsIn(value))
      else this.#copies.set(id, this.#read(id, value))
    }
    this.#writes = writes
    return news.length > 0
  }

  /** Whether the browser has a copy of the game with this name that no reducer has merged yet. */
  isWaiting(name: string): boolean {
    return this.#writes.some(({ id, key }) => key === prefixOf(name) && this.#peer.unmerged.awaitsReducer(id))
  }

  /** `game` is that of the room's keys `stored`, and `list` is the room's too. Throws a `GameError` of `migrate`. */
  mergeInto(game: Game<S>, stored: Mirror<S, A>, list: DeletedList): Merged<S> {
    const isOwn = ({ name }: Deletion): boolean => name === this.#engine.name
    const added = newTo(list, [...this.lists.values()].flat().filter(isOwn))
    const imported = this.#imported()
    const inForce = (deletions: readonly Deletion[]): Deletion[] => deletions.filter(({ id }) => !imported.has(id))
    const all = inForce([...list.deletions.filter(isOwn), ...added])
    const isDeleted = deletionsOf(game, inForce(added)).length > 0
    const isListWhole = isDeleted || (all.length > 0 && !list.isCut)
    const spent = new Map<string, 'merged' | 'listed'>()
    let room = isDeleted ? new Game(this.#engine) : game
    // If the list names the room's present game, an import has restored that game, so those deletions no longer count.
    const against = all.filter((deletion) => deletionsOf(room, [deletion]).length === 0)
    const copies = [...this.#copies.values()].map((copy) => {
      const ended = this.#gameOf(copy)
      return { copy, ended, deletions: ended ? deletionsOf(ended, against) : [] }
    })
    // Deleted games come last. One may have taken in a game that lives, whose actions need no notice.
    for (const { copy, ended, deletions } of copies.sort((a, b) => a.deletions.length - b.deletions.length)) {
      const told = ended && deletions.length > 0 && tellOfDeleted(this.#engine, room, ended, deletions)
      const merged = told ? (told.isWhole ? told.game : null) : this.#merge(room, copy, isListWhole ? null : stored)
      if (room === game && (merged ?? game) === game) spent.set(copy.id, merged ? 'merged' : 'listed')
      room = merged ?? room
    }
    if (isDeleted) room = tellOfDeleted(this.#engine, room, game, deletionsOf(game, all)).game
    return { game: room, spent, added }
  }

  /** A merged copy is deleted from the browser. Any other one is left to the app, in `room.unmerged`. */
  end(id: string, as: 'merged' | 'listed'): void {
    this.#copies.delete(id)
    if (as === 'listed') this.#peer.unmerged.giveUp(id)
    else this.#dismiss([id])
  }

  /** The room's list has this game's deletions from that copy. `isWhole`: it also has those of all other games. */
  endList(id: string, isWhole: boolean): void {
    const { name } = this.#engine
    // The merge has listed the deleted keys if the room has written meanwhile. By now they may be those of a new game.
    const keys = this.#writes.filter(({ kind, key }) => kind === 'deletion' && reducerPrefixOf(key) === prefixOf(name))
    const hasDeleted = this.lists.get(id)?.some((deletion) => deletion.name === name)
    this.lists.delete(id)
    this.#dismiss([...(isWhole ? [id] : []), ...(hasDeleted ? keys.map((write) => write.id) : [])])
  }

  /** The states of the copies that were left to the app, and of the checkpoints that release 0.4.0 has listed. */
  statesIn(writes: readonly Unmerged[]): S[] {
    const prefix = prefixOf(this.#engine.name)
    const valuesOf = (key: string): Value[] =>
      writes.filter((write) => write.key === prefix + key).map(({ value }) => value)
    const old = valuesOf(headKey).map((head) => readOldState<S>(head, stateKeys.flatMap(valuesOf)))
    const copies = this.#among(writes).filter(({ reason }) => reason !== 'pending')
    const states = copies.map(({ id, value }) => this.#gameOf(this.#read(id, value))?.point.state)
    return [...old, ...states].filter((state) => state !== undefined)
  }

  #among(writes: readonly Unmerged[]): Unmerged[] {
    return writes.filter(({ id, key }) => isCopyId(id) && key === prefixOf(this.#engine.name))
  }

  #read(id: string, value: Value): Copy<S, A> {
    const mirror = new Mirror({ engine: this.#engine, writer: '', diverged: () => {} })
    try {
      const { entries, ...facts } = value as ReducerCopy
      for (const [i, [key, bytes]] of entries.entries()) mirror.set(key, decodeValue(bytes), i + 1)
      mirror.commit()
      return { id, mirror, ...facts }
    } catch {
      // Its head makes the copy unreadable, so it is left to the app.
      mirror.set(headKey, null, 1)
      mirror.commit()
      return { id, mirror, hadHead: false, wasKnown: false, basis: 0 }
    }
  }

  #gameOf(copy: Copy<S, A>): Game<S> | null {
    const { fault } = copy.mirror
    if (fault?.reason === 'migrate') throw fault
    if (!fault) copy.game ??= copy.mirror.settled()
    return copy.game ?? null
  }

  #dismiss(ids: string[]): void {
    // If that fails, the next page finds again that the room has the copy.
    if (ids.length > 0) this.#peer.connection.call({ type: 'dismiss', ids }).catch(() => {})
  }

  /** The ids of the deletions after which their own history has got the game again. */
  #imported(): Set<string> {
    const pairs = [...this.lists].flatMap(([id, deletions]) =>
      [...this.#copies.values()].flatMap((copy) => {
        const game = this.#origins.get(copy.id) === this.#origins.get(id) && this.#gameOf(copy)
        return game ? deletionsOf(game, deletions) : []
      }),
    )
    return new Set(pairs.map(({ id }) => id))
  }

  /**
   * Null if the copy has to be left to the app. `stored` is given if the list may lack a deletion, since an earlier
   * release or the app has deleted the keys, or the list has lost it.
   */
  #merge(room: Game<S>, copy: Copy<S, A>, stored: Mirror<S, A> | null): Game<S> | null {
    const ended = this.#gameOf(copy)
    if (!ended) return null
    if (stored && !room.isRelatedTo(ended)) {
      // That group has deleted the room's game and begun another, or the room has deleted that group's.
      if (copy.hadHead && room.ids.length > 0) return stored.lastRevision <= copy.basis ? ended : null
      if (copy.wasKnown) return null
    }
    return merge(this.#engine, room, ended)
  }
}

function deletionsIn(copy: Value): readonly Deletion[] {
  try {
    return (copy as ReducerCopy).entries.flatMap(([, bytes]) => listOf(decodeValue(bytes)).deletions)
  } catch {
    // A damaged copy names no game.
    return []
  }
}
