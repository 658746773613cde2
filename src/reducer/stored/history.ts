/**
 * A checkpoint and the batches after it, and the game that they give.
 *
 * The writer of a batch decides its result, so pages with other rules do not change the past. A batch
 * that has arrived in the place that its writer saw brings that result along. For any other batch this
 * page first repeats the writer's prediction. If it gets another result, it waits for a checkpoint.
 */
import { isAccepted, type Played } from '../game/action.js'
import { isSecret } from '../game/dice.js'
import { chainAfter, type Game } from '../game/game.js'
import { patched } from '../game/patch.js'
import { advance, isSuperseded, type Point } from '../game/point.js'
import type { Engine, Result } from '../game/rules.js'
import type { StoredBatch } from './format.js'

export interface HistoryOptions<S, A> {
  readonly engine: Engine<S, A>
  /** This page. */
  readonly writer: string
  /** The revision of `state/head`. A batch of format 1 that came later has no effect. */
  readonly headRevision: number
  /** The points at which this page has been, by their chains. */
  readonly points: Map<number, Point<S>>
  /** True for a batch whose writer has not written its result in time, so that this page's rules judge it. */
  readonly isForced?: (batch: StoredBatch) => boolean
  /** Called when another page's rules are seen to differ. */
  readonly diverged: () => void
}

/** The first batches of a history, and the game after them. */
export interface Covered<S> {
  readonly game: Game<S>
  readonly batches: readonly StoredBatch[]
}

export class History<S, A> {
  readonly game: Game<S>
  /** The batches that `game` has. */
  readonly applied: StoredBatch[] = []
  /** Those of `applied` that do not have their results in the store. */
  readonly open: StoredBatch[] = []
  /** The first batch that these rules must not judge, and all later ones. */
  readonly waiting: StoredBatch[] = []
  /** The size of all batches. */
  bytes = 0
  readonly #options: HistoryOptions<S, A>
  /** The history before the first batch whose prediction this page could not repeat. */
  #tested: Covered<S> | null = null

  constructor(game: Game<S>, options: HistoryOptions<S, A>) {
    this.game = game
    this.#options = options
    this.#mark()
  }

  get length(): number {
    return this.applied.length + this.waiting.length
  }

  /** What this page may put into a checkpoint. */
  get certain(): Covered<S> {
    return this.#tested ?? { game: this.game, batches: this.applied }
  }

  /** The first batch after `certain`. */
  get doubted(): StoredBatch | undefined {
    return this.applied[this.certain.batches.length] ?? this.waiting[0]
  }

  append(batch: StoredBatch): void {
    this.bytes += batch.bytes
    if (this.waiting.length > 0 || !this.#apply(batch)) this.waiting.push(batch)
    else {
      this.applied.push(batch)
      this.game.shift = Math.max(this.game.shift, batch.shift)
      this.#mark()
    }
  }

  /** Migrates the game, and applies the batches that have waited for a page of their version. Throws a `GameError`. */
  migrate(): void {
    const { game } = this
    const waiting = this.waiting.splice(0).filter(({ version }) => version === game.version)
    game.migrate(this.#options.engine)
    for (const batch of waiting) this.#force(this.#freshOf(batch), 'refused')
  }

  /** Returns false if the batch has to wait. */
  #apply(batch: StoredBatch): boolean {
    const { game } = this
    const { engine, writer, headRevision, isForced, diverged } = this.#options
    const fresh = this.#freshOf(batch)
    const isCurrent = batch.game === game.ids[0] && batch.version === game.version
    if (!batch.result && (!isCurrent || batch.revision > headRevision)) {
      for (const action of fresh) game.drop(action, 'outdated', 'a page with an earlier release of Comity wrote it')
      return true
    }
    if (!isCurrent || fresh.length === 0) return true
    const results = engine.version === game.version ? this.#run(game.point, fresh) : null
    const isInPlace = this.#isInPlace(batch, fresh)
    const agrees = results && (isInPlace ? isResultOf(batch, results) : this.#repeats(batch))
    if (agrees === false) diverged()
    const taken = isInPlace && !agrees && this.#take(batch, fresh)
    if (taken) return this.#add(taken)
    if (!results) return false
    if (!agrees && batch.writer !== writer) {
      if (isForced?.(batch)) return this.#force(fresh, agrees === false ? 'diverged' : 'refused')
      if (agrees === false) return false
      this.#tested ??= { game: game.clone(), batches: [...this.applied] }
    }
    if (!isInPlace || !batch.result?.[1]) this.open.push(batch)
    return this.#add(results)
  }

  /** The actions that are the next ones of their authors. A later one waits until its page writes it again. */
  #freshOf({ actions, after, result }: StoredBatch): Played[] {
    const { authors } = this.game
    // The writer was in a history that has ended. It writes the actions again after its merge.
    if (after && authors.next(after[0]) <= after[1] && !authors.mayHaveDropped(after[0], 0)) return []
    const counts = new Map<string, number>()
    return actions.filter(({ author, count }) => {
      const next = counts.get(author) ?? authors.next(author)
      // Format 1 has gaps in its counts.
      const isFresh = result ? count === next : count >= next
      if (isFresh) counts.set(author, count + 1)
      return isFresh
    })
  }

  /** Whether no action has come between those that the writer saw and those of the batch. */
  #isInPlace({ saw: [chain, hash], actions, result }: StoredBatch, fresh: readonly Played[]): boolean {
    if (!result || (this.#options.points.get(chain)?.hash ?? hash) !== hash) return false
    // Each page that sends an action from before the load gives it a time. The first batch has decided that time.
    const repeated = actions.slice(0, -fresh.length)
    const timeOf = (i: number): number | undefined => this.game.recent.at(i - repeated.length)?.time
    if (repeated.some(({ time }, i) => time !== (timeOf(i) ?? time))) return false
    return actions.reduce(chainAfter, chain) === fresh.reduce(chainAfter, this.game.chain)
  }

  /** Whether these rules predict what the writer has predicted. Null if this page lacks the point that the writer saw. */
  #repeats(batch: StoredBatch): boolean | null {
    if (!batch.result) return true
    const origin = this.#originOf(batch)
    return origin ? isResultOf(batch, this.#run(origin, batch.actions)) : null
  }

  #originOf({ saw: [chain, hash] }: StoredBatch): Point<S> | null {
    const point = this.#options.points.get(chain)
    // A page that has missed the beginning of the game has its first point without the game's seed.
    return point?.hash === hash ? { ...point, seed: this.game.point.seed } : null
  }

  #run(from: Point<S>, actions: readonly Played[]): Result<S>[] {
    const { engine } = this.#options
    let point = from
    return actions.map((action) => {
      const result = hasOldDice(action) ? engine.run(point, action, action.dice) : engine.step(point, action)
      point = result.point
      return result
    })
  }

  /** The writer's results, from its patch. Each has the state after the whole batch. */
  #take(batch: StoredBatch, fresh: readonly Played[]): Result<S>[] | null {
    const [hash = 0, patch] = batch.result ?? []
    const origin = this.#originOf(batch)
    const state = origin && patch ? (patched(origin.state, patch, hash) as S | undefined) : undefined
    if (state === undefined) return null
    let point: Point<S> = { ...this.game.point, state, hash }
    return fresh.map((action) => {
      if (!isSuperseded(point, action)) point = advance(point, action, action.outcome, action.dice !== null)
      return { ...action, point, refusal: null }
    })
  }

  #add(results: readonly Result<S>[]): true {
    for (const result of results) this.game.add(result)
    return true
  }

  /** The author may have been told that each of these was accepted, also against its prediction. */
  #force(actions: readonly Played[], reason: 'refused' | 'diverged'): true {
    const { game } = this
    for (const action of actions) {
      const outcome = isSuperseded(game.point, action)
        ? 'refused'
        : isAccepted(action.outcome)
          ? action.outcome
          : 'same'
      const dice = hasOldDice(action) ? action.dice : null
      game.replay(this.#options.engine, { ...action, outcome, dice }, reason)
    }
    return true
  }

  #mark(): void {
    const { points } = this.#options
    points.delete(this.game.chain)
    points.set(this.game.chain, this.game.point)
  }
}

/** The dice of format 1 do not follow from the point. */
function hasOldDice({ dice }: Played): boolean {
  return typeof dice === 'string' && !isSecret(dice)
}

/** Whether the last actions of the batch have these results in the writer's prediction. */
function isResultOf({ actions, result }: StoredBatch, results: readonly Result<unknown>[]): boolean {
  const predicted = actions.slice(-results.length)
  return (
    results.at(-1)?.point.hash === result?.[0] && results.every(({ outcome }, i) => outcome === predicted[i]?.outcome)
  )
}
