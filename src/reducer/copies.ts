/** The copies of a game that ended histories have left in this browser, until the room's game has their actions. */
import type { SharedRoom } from '../client/room-handle.js'
import type { Unmerged } from '../client/unmerged.js'
import { isCopyId, type ReducerCopy } from '../shared/reducer-copy.js'
import { decodeValue, type Value } from '../shared/value.js'
import { headKey, prefixOf, stateKeys } from './format.js'
import { readOldState } from './format-1.js'
import type { Game } from './game.js'
import { merge } from './merge.js'
import { Mirror } from './mirror.js'
import type { Engine } from './rules.js'

interface Copy<S, A> extends Omit<ReducerCopy, 'entries'> {
  readonly id: string
  readonly mirror: Mirror<S, A>
  /** Undefined until it is needed. */
  game?: Game<S>
}

export class Copies<S, A> {
  readonly #peer: Pick<SharedRoom, 'unmerged' | 'connection'>
  readonly #engine: Engine<S, A>
  /** A copy stays here after another tab has dismissed it, until this page has seen its actions in the room. */
  readonly #copies = new Map<string, Copy<S, A>>()
  /** The ids of the copies that were taken. Each is taken once. */
  readonly #taken = new Set<string>()

  constructor(peer: Pick<SharedRoom, 'unmerged' | 'connection'>, engine: Engine<S, A>) {
    this.#peer = peer
    this.#engine = engine
  }

  get ids(): string[] {
    return [...this.#copies.keys()]
  }

  /** The highest version among them, or 0. */
  get version(): number {
    return Math.max(0, ...[...this.#copies.values()].map(({ mirror }) => mirror.head?.version ?? 0))
  }

  /** Takes the new copies of this game from the browser's unmerged writes. Returns false if there is none. */
  take(writes: readonly Unmerged[]): boolean {
    const news = this.#among(writes).filter(({ id, reason }) => reason === 'pending' && !this.#taken.has(id))
    for (const { id, value } of news) {
      this.#taken.add(id)
      this.#copies.set(id, this.#read(id, value))
    }
    return news.length > 0
  }

  /**
   * `game` after all merges, which is `game` itself if no copy adds to it. `spent` has the copies that add
   * nothing before the first one that does. `stored` has the room's keys. Throws a `GameError` of `migrate`.
   */
  mergeInto(game: Game<S>, stored: Mirror<S, A>): { game: Game<S>; spent: Map<string, 'merged' | 'listed'> } {
    const spent = new Map<string, 'merged' | 'listed'>()
    let all = game
    for (const copy of this.#copies.values()) {
      const merged = this.#merge(all, copy, stored)
      if (all === game && (merged ?? game) === game) spent.set(copy.id, merged ? 'merged' : 'listed')
      all = merged ?? all
    }
    return { game: all, spent }
  }

  /** A merged copy is deleted from the browser. Any other one is left to the app, in `room.unmerged`. */
  end(id: string, as: 'merged' | 'listed'): void {
    this.#copies.delete(id)
    if (as === 'listed') this.#peer.unmerged.giveUp(id)
    // If that fails, the next page finds again that the room has the copy.
    else this.#peer.connection.call({ type: 'dismiss', ids: [id] }).catch(() => {})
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

  /** Null if the copy has to be left to the app. */
  #merge(room: Game<S>, copy: Copy<S, A>, stored: Mirror<S, A>): Game<S> | null {
    const ended = this.#gameOf(copy)
    if (!ended) return null
    if (!room.isRelatedTo(ended)) {
      // That group has deleted the room's game and begun another, or the room has deleted that group's.
      if (copy.hadHead && room.ids.length > 0) return stored.lastRevision <= copy.basis ? ended : null
      if (copy.wasKnown) return null
    }
    return merge(this.#engine, room, ended)
  }
}
