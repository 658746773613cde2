/**
 * A copy of a reducer's keys. The confirmed state follows from those keys alone, so a page that has
 * heard each change and a page that has just come agree on it.
 */
import type { Revised } from '../../client/store/store.js'
import { compareStrings } from '../../shared/codec.js'
import type { Value } from '../../shared/value.js'
import type { Played } from '../game/action.js'
import { type Fault, isFault, ReducerError } from '../game/errors.js'
import { Game, type Past } from '../game/game.js'
import type { Point } from '../game/point.js'
import { readCheckpoint, readPast } from './checkpoint.js'
import {
  type Head,
  headKey,
  isBatchKey,
  isCheckpointKey,
  pastKeys,
  prefixOf,
  readBatch,
  readHead,
  type StoredBatch,
  stateKeys,
} from './format.js'
import { isOldHead, readOldBatch, readOldGame } from './format-1.js'
import { History, type HistoryOptions } from './history.js'

export interface MirrorOptions<S, A> extends Pick<HistoryOptions<S, A>, 'engine' | 'writer' | 'diverged'> {
  /** Called for a key, without its prefix, that no reducer wrote. */
  readonly foreign?: (key: string) => void
}

/** The most that its stamp adds to an action in a batch, bytes. */
export const stampBytes = 48

export class Mirror<S, A> {
  history: History<S, A>
  /** Null if the game has not begun, or has format 1. */
  head: Head | null = null
  /** True if the store has a head without a state, as while an app deletes the keys one by one. The game has not begun. */
  isTorn = false
  /** Set while the keys give no game. The last history stays, and nothing is written. */
  fault: Fault | null = null
  /** The keys of the checkpoint, without their prefix. */
  readonly parts: Map<string, Revised<Value>> = new Map()
  readonly batches: Map<string, StoredBatch> = new Map()
  readonly #options: MirrorOptions<S, A>
  readonly #points = new Map<number, Point<S>>()
  /** The chains that `#points` had at the last call of `forgetOldPoints`. */
  #oldChains: readonly number[] = []
  /** The game before the first batch. */
  #base: Game<S>
  /** Undefined if those keys have changed since they were read. */
  #past: Past | null | undefined
  /** The batches that are new since `commit`. Null if more has changed, so that all is computed again. */
  #added: StoredBatch[] | null = null

  constructor(options: MirrorOptions<S, A>) {
    this.#options = options
    this.#base = new Game(options.engine)
    this.history = this.#build(this.#points)
  }

  /** The last revision at which an action or a checkpoint was written. */
  get lastRevision(): number {
    return Math.max(0, ...[this.parts.get('state/0'), ...this.batches.values()].map((one) => one?.revision ?? 0))
  }

  clear(): void {
    this.parts.clear()
    this.batches.clear()
    this.#past = undefined
    this.#added = null
  }

  delete(key: string): void {
    if (this.parts.delete(key) || this.batches.delete(key)) this.#added = null
    if (pastKeys.includes(key)) this.#past = undefined
  }

  set(key: string, value: Value, revision: number): void {
    this.delete(key)
    if (isCheckpointKey(key)) {
      this.parts.set(key, { value, revision })
      this.#added = null
      return
    }
    const batch = isBatchKey(key) && (readBatch(value) ?? readOldBatch(value, this.#options.engine.name))
    if (!batch) {
      this.#options.foreign?.(key)
      return
    }
    const bytes = batch.actions.reduce(
      (sum, { bytes }) => sum + bytes.length + stampBytes,
      batch.result?.[1]?.length ?? 0,
    )
    const stored = { ...batch, key, revision, bytes }
    this.batches.set(key, stored)
    this.#added?.push(stored)
  }

  /** Applies the changes since the last call. Returns the game's latest actions, among them all that are new. */
  commit(): readonly Played[] {
    const added = this.#added
    this.#added = []
    if (added && this.head && !this.fault) {
      const { recent } = this.history.game
      const from = recent.length
      for (const batch of inOrder(added)) this.history.append(batch)
      return recent.slice(from)
    }
    try {
      this.#base = this.#readBase()
    } catch (error) {
      if (!isFault(error)) throw error
      this.fault = this.fault?.reason === error.reason ? this.fault : error
      return []
    }
    this.fault = null
    this.history = this.#build(this.#points)
    return this.history.game.recent
  }

  /** A history of its own, in which this page's rules judge the chosen batches. */
  forced(isForced: (batch: StoredBatch) => boolean): History<S, A> {
    return this.#build(new Map(this.#points), isForced)
  }

  /** The game after all batches, in the version of this page. Throws a `GameError` of `migrate`. */
  settled(): Game<S> {
    const history = this.forced(() => true)
    history.migrate()
    return history.game
  }

  /**
   * Frees the points that are older than the previous call. A batch that is on its way names a later one. The point
   * that a stored batch names stays, or else only the writer of that batch could put it into a checkpoint.
   */
  forgetOldPoints(): void {
    const kept = new Set([this.#base.chain, this.history.game.chain])
    for (const { saw } of this.batches.values()) kept.add(saw[0])
    for (const chain of this.#oldChains) if (!kept.has(chain)) this.#points.delete(chain)
    this.#oldChains = [...this.#points.keys()]
  }

  /** Frees all points, once the page follows the game no longer. */
  forgetPoints(): void {
    this.#points.clear()
  }

  #readBase(): Game<S> {
    const { engine, diverged } = this.#options
    const found = this.parts.get(headKey)?.value
    this.isTorn = !this.parts.has('state/0') && (readHead(found) !== null || isOldHead(found))
    const stored = this.isTorn ? undefined : found
    const parts = this.#valuesOf(stateKeys)
    const head = readHead(stored)
    this.head = head
    if (this.#past === undefined) this.#past = readPast(this.#valuesOf(pastKeys))
    const old = head ? [] : inOrder([...this.batches.values()].filter(({ result }) => !result))
    const game = head
      ? readCheckpoint<S>(head, parts, this.#past, (chain) => this.#points.get(chain))
      : readOldGame(engine, { head: stored, parts, batches: old }, diverged)
    if (!game) {
      const message = `the checkpoint under ${prefixOf(engine.name)} is damaged, or of a later release. Reload for newer code, or call delete() to begin again`
      throw new ReducerError('unreadable', message)
    }
    if (game.version === engine.version && game.initialHash !== engine.initial.hash) diverged()
    return game
  }

  #valuesOf(keys: readonly string[]): Value[] {
    return keys.filter((key) => this.parts.has(key)).map((key) => this.parts.get(key)?.value)
  }

  #build(points: Map<number, Point<S>>, isForced?: (batch: StoredBatch) => boolean): History<S, A> {
    const headRevision = this.parts.get(headKey)?.revision ?? 0
    const history = new History(this.#base.clone(), {
      ...this.#options,
      headRevision,
      points,
      ...(isForced && { isForced }),
    })
    for (const batch of inOrder([...this.batches.values()])) history.append(batch)
    return history
  }
}

function inOrder(batches: StoredBatch[]): StoredBatch[] {
  return batches.sort((a, b) => a.revision - b.revision || compareStrings(a.key, b.key))
}
