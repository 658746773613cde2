/**
 * Writes a game's keys: this page's batches, a checkpoint when one is due, and the whole game for a merge or a migration.
 *
 * A replacement has to cover every batch (G5). So the page first closes the gate in the game's head, which
 * makes later batches fail, and opens it again with the new game. If that page ends between
 * the two, the next page with an action opens the gate again.
 */
import { LimitExceededError } from '../../client/errors.js'
import type { Transaction } from '../../client/store/transaction.js'
import type { Timer } from '../../shared/instant.js'
import type { Action } from '../game/action.js'
import { freeze } from '../game/data.js'
import { isOutcomeUnknown, isStoreFull } from '../game/errors.js'
import type { Game } from '../game/game.js'
import { mixText } from '../game/hash.js'
import { patchOf } from '../game/patch.js'
import type { Result } from '../game/rules.js'
import { gameIdOf } from '../game/seed.js'
import { withList } from '../stored/deleted.js'
import {
  batchKey,
  encodeBatch,
  type Head,
  openGate,
  partsWithin,
  pastKeys,
  type StoredBatch,
} from '../stored/format.js'
import type { Covered, History } from '../stored/history.js'
import type { Mirror } from '../stored/mirror.js'
import { checkpointOf, gateOf, headOf, rewriteOf, setUnder } from '../stored/transactions.js'
import type { Context } from './context.js'
import type { Follower } from './follower.js'

/** A checkpoint is due at so many batches or bytes: few enough for a newcomer to apply at once. */
const due = { batches: 64, bytes: 256 * 1024 }
/** From then on the writer of each such batch writes one, so that pages seldom send the same checkpoint together. */
const tryEvery = 16
/** In a short game with a small state it is due sooner, so that many such games leave few keys if their pages close. */
const small = { batches: 8, actions: 64, stateBytes: 4 * 1024 }
/** At so many batches or bytes pages wait for a checkpoint, so that they cannot fill the store: an eighth of it. */
const full = { batches: 512, bytes: 2 * 1024 * 1024 }
/** Times until a checkpoint, ms. */
const after = {
  /** For the writer of the last batch if a result is not in the store: actions that raced arrive within it. */
  race: 50,
  /** For the writer of the last batch otherwise: longer than a round trip, so that a busy game is not at rest. */
  rest: 300,
  /** For a writer whose result is not in the store, in a game that goes on. Pages with other rules wait that long. */
  busy: 500,
  /** For any other page: the writer is gone if it has not written by then. */
  absent: 3_000,
  /** The same behind a closed gate, which makes pages write at once. */
  gate: 1_500,
}
/** A page with pending actions opens a gate that another page has closed after this long, ms. It doubles with each try. */
const reopenAfter = 2_000
/** Bytes of a state that add one ms to each of those times: 400 kbit/s, a slow line. */
const bytesPerMs = 50
/** The pause after the store has refused a write, ms. A pending action that needs the write ends it. */
const retryAfter = 10_000

export interface WriterPort<S, A> extends Context<S, A> {
  readonly follower: Pick<Follower<S, A>, 'view' | 'refresh'>
  readonly mirror: Mirror<S, A>
  mayWrite(): boolean
  hasPending(): boolean
  /** The seed for a game that has none, or needs a secret one. */
  seed(): string
  /** A write has ended. `error`: the store has refused it, and no action can be written without it. */
  wrote(error?: unknown): void
}

/** A transaction, for a limit on the keys of the past, and from when it is due, ms of monotonic time. */
interface Job {
  readonly at: number
  readonly make: (pastParts?: number) => Transaction
  readonly isRewrite?: true
}

/** Actions that go into the next replacement, since the store has no space for their batch. */
interface Squeezed {
  readonly actions: readonly Action[]
  readonly resolve: (isWritten: boolean) => void
  readonly reject: (error: unknown) => void
}

export class Writer<S, A> {
  readonly #port: WriterPort<S, A>
  /** When each batch was first seen, and first doubted, and when each head was. */
  readonly #seenAt = new WeakMap<object, number>()
  readonly #doubtedAt = new WeakMap<object, number>()
  #timer: Timer | undefined
  #isBusy = false
  /** The history for which the last job was made. The watch has yet to bring its result. */
  #doneFor: History<S, A> | null = null
  /** The revision of the list of deleted games for which it was made. */
  #doneWith: number | undefined
  #tornTimer: Timer | undefined
  /** The head that this page is writing for a game that has none. */
  #founding: Head | null = null
  /** The gates that this page has closed without finishing. */
  #tries = 0
  #retryAt = 0
  #squeezed: Squeezed[] = []
  #batches = 0
  /** The highest position in a key of this page. A merge can lower that of the game. */
  #position = 0

  constructor(port: WriterPort<S, A>) {
    this.#port = port
  }

  /** The head under which a batch may be written now, or null. Begins the game if it has no head. */
  openHead(): Head | null {
    const { clock, mirror, mayWrite, wrote } = this.#port
    if (!mayWrite() || this.#plan || this.#squeezed.length > 0) return null
    if (mirror.head) return mirror.head.gate === openGate && !this.#isFull ? mirror.head : null
    if (mirror.isTorn) {
      // An app that deletes the keys one by one would delete a new head too.
      const now = clock.now().monotonic
      const left = since(this.#seenAt, mirror.history, now) + partsWithin - now
      this.#tornTimer?.cancel()
      if (left > 0) this.#tornTimer = clock.after(left, () => wrote())
      if (left > 0) return null
    }
    if (this.#isFree) {
      // The batch follows at once, so the first action takes one round trip too.
      const game = this.#seeded(mirror.history.game)
      void this.#run({ at: 0, make: () => rewriteOf(this.#port.prefix, mirror, game), isRewrite: true })
      this.#founding = headOf(game)
    }
    if ((this.#founding?.format ?? 0) < this.#port.engine.format) return null
    return this.#isBusy && this.#doneFor === mirror.history ? this.#founding : null
  }

  /** `shift` is that of the game's clock. Resolves with false if the head has changed, so that nothing was written. */
  async writeBatch(actions: readonly Result<S>[], shift: number): Promise<boolean> {
    const { store, prefix, name, mirror } = this.#port
    const { position, chain, point, authors } = mirror.history.game
    const head = this.openHead()
    if (!head) return false
    const { state, hash } = actions.at(-1)?.point ?? point
    const value = encodeBatch({
      ...{ game: head.id, version: head.version, writer: name, shift, actions },
      saw: [chain, point.hash],
      after: authors.last,
      result: [hash, patchOf(point.state, state)],
    })
    this.#position = Math.max(this.#position, position)
    const set = prefix + batchKey(this.#position, name, this.#batches++)
    try {
      const transaction = setUnder(prefix, head, { set, value })
      return (await store.transact(transaction, { whenNoQuorum: 'wait' })).succeeded
    } catch (error) {
      if (!isStoreFull(error)) throw error
    }
    // A replacement needs no further key, so it can apply the actions in a full store.
    return new Promise((resolve, reject) => {
      this.#squeezed.push({ actions, resolve, reject })
      this.serve()
    })
  }

  /** Starts what is due. Called after each change. */
  serve(): void {
    const { room, clock, mirror, mayWrite, hasPending } = this.#port
    this.#timer?.cancel()
    if (!mayWrite() || !mirror.head) for (const { resolve } of this.#squeezed.splice(0)) resolve(false)
    // A call that waits makes a page with `partition: 'continue'` fork the room. Only an action is worth that.
    if (!this.#isFree || !mayWrite() || (room.status !== 'ready' && !hasPending())) return
    const now = clock.now().monotonic
    const job = this.#next(now)
    if (!job) return
    const at = hasPending() && this.#isNeeded ? job.at : Math.max(job.at, this.#retryAt)
    if (at <= now) void this.#run(job)
    else this.#timer = clock.after(at - now, () => this.serve())
  }

  /** The page stops following the game. It leaves a checkpoint if it can. */
  close(): void {
    const { room, store, prefix, mirror, mayWrite } = this.#port
    this.#timer?.cancel()
    const { certain } = mirror.history
    if (!mirror.head || certain.batches.length === 0 || !mayWrite() || this.#plan || room.status !== 'ready') return
    // Without it the next page that opens the game writes one.
    store.transact(checkpointOf(prefix, mirror, certain)).catch(() => {})
  }

  /** The game that has to replace the stored one, or null. */
  get #plan(): Game<S> | null {
    const { game, isPlan } = this.#port.follower.view
    return isPlan ? game : null
  }

  get #isFree(): boolean {
    const { mirror, follower } = this.#port
    return (
      !this.#isBusy && (this.#doneFor !== mirror.history || this.#doneWith !== follower.view.deleted?.list.revision)
    )
  }

  get #isFull(): boolean {
    const { length, bytes } = this.#port.mirror.history
    return length >= full.batches || bytes >= full.bytes
  }

  /** True if no batch can be written before this page's next job. */
  get #isNeeded(): boolean {
    return this.#port.mirror.head?.gate !== openGate || this.#plan !== null || this.#squeezed.length > 0 || this.#isFull
  }

  #next(now: number): Job | null {
    const { prefix, mirror, follower, hasPending, draw } = this.#port
    const { head, history } = mirror
    const isPlanned = this.#plan !== null || this.#squeezed.length > 0
    const rewrite = (at: number): Job => ({
      at,
      make: (parts) => {
        const { deleted } = follower.view
        const transaction = rewriteOf(prefix, mirror, this.#target(), parts)
        return deleted
          ? withList(transaction, deleted.list, deleted.added.length > 0 ? deleted.added : null)
          : transaction
      },
      isRewrite: true,
    })
    if (!head) return isPlanned ? rewrite(now) : null
    const slow = freeze(history.game.point.state, 'state').bytes / bytesPerMs
    if (head.gate === openGate) {
      if (!isPlanned) return this.#checkpoint(now, slow)
      return { at: now, make: () => gateOf(prefix, head, draw() + Math.min(this.#tries++, 5)) }
    }
    const closedAt = since(this.#seenAt, head, now)
    if (isPlanned) return rewrite(history.doubted ? closedAt + after.gate + slow : now)
    const { certain, open } = history
    if (open.some((batch) => certain.batches.includes(batch))) return this.#covering(now, () => certain)
    const at = closedAt + (reopenAfter + 2 * slow) * 2 ** (Number(head.gate.at(-1)) || 0)
    return hasPending() ? { at, make: () => gateOf(prefix, head, openGate) } : null
  }

  /** `slow`: the time that the state may take on a line, ms. */
  #checkpoint(now: number, slow: number): Job | null {
    const { mirror, name, hasPending } = this.#port
    const { certain, doubted, open, length, bytes } = mirror.history
    const absent = after.absent + 2 * slow + (mixText(0, name) % after.busy)
    const forced =
      doubted &&
      this.#covering(since(this.#doubtedAt, doubted, now) + absent, () => {
        return mirror.forced(({ writer }) => writer === doubted.writer).certain
      })
    const last = certain.batches.at(-1)
    if (!last) return forced ?? null
    const isLast = last.writer === name
    const isResting = isLast && !hasPending()
    const isShort = certain.game.position <= small.actions && slow * bytesPerMs <= small.stateBytes
    const isSmall = isResting && open.length === 0 && isShort
    const isDue = isSmall ? length >= small.batches : length >= due.batches && length % tryEvery === 0
    const lastAt = since(this.#seenAt, last, now)
    const times = [lastAt + (isResting ? slow + (open.length > 0 ? after.race : after.rest) : absent)]
    if ((isLast && (isDue || bytes >= due.bytes)) || (this.#isFull && hasPending())) times.push(now)
    const own = open.find(({ writer }: StoredBatch) => writer === name)
    if (own && own.revision <= last.revision) times.push(since(this.#seenAt, own, now) + after.busy + slow)
    const at = Math.min(...times)
    return forced && forced.at <= at ? forced : this.#covering(at, () => certain)
  }

  #covering(at: number, covered: () => Covered<S>): Job {
    const { prefix, mirror } = this.#port
    return { at, make: (pastParts) => checkpointOf(prefix, mirror, covered(), pastParts) }
  }

  #target(): Game<S> {
    const { engine, mirror } = this.#port
    const game = this.#seeded(this.#plan ?? mirror.settled())
    for (const action of this.#squeezed.flatMap(({ actions }) => actions))
      if (action.count === game.authors.next(action.author)) game.add(engine.step(game.point, action))
    return game
  }

  /** A copy that has a seed and an id. */
  #seeded(given: Game<S>): Game<S> {
    const game = given.clone()
    game.point = { ...game.point, seed: this.#port.engine.seedFor(game.point.seed, this.#port.seed) }
    if (game.ids.length === 0) game.ids = [gameIdOf(game.point.seed)]
    return game
  }

  async #run({ make, isRewrite }: Job): Promise<void> {
    const { store, clock, prefix, mirror, follower, wrote } = this.#port
    const { history, head } = mirror
    const squeezed = [...this.#squeezed]
    const isNeeded = this.#isNeeded
    const transact = (ops: Transaction): Promise<{ succeeded: boolean }> =>
      store.transact(ops, { whenNoQuorum: 'wait' })
    this.#isBusy = true
    this.#doneFor = history
    this.#doneWith = follower.view.deleted?.list.revision
    this.#founding = null
    let refusal: unknown
    try {
      const { succeeded } = await transact(make()).catch((error) => {
        // In a full store the past keeps the keys that it has.
        if (!isStoreFull(error) || !head || mirror.history !== history) throw error
        return transact(make(pastKeys.filter((key) => mirror.parts.has(key)).length || 1))
      })
      if (isRewrite && succeeded) this.#tries = 0
      else if (isRewrite) follower.refresh()
      if (isRewrite) this.#release(squeezed, ({ resolve }) => resolve(succeeded))
    } catch (thrown) {
      const error = withRemedy(thrown)
      this.#doneFor = null
      this.#release(squeezed, ({ reject }) => reject(error))
      if (!isOutcomeUnknown(error)) {
        this.#retryAt = clock.now().monotonic + retryAfter
        // After a refused checkpoint the batches stay, so nothing is lost.
        if (isNeeded) refusal = error
        if (isRewrite && head) {
          this.#tries = 0
          // If that fails too, the next page with an action opens the gate.
          await transact(gateOf(prefix, head, openGate)).catch(() => {})
        }
      }
    }
    this.#isBusy = false
    wrote(refusal)
  }

  #release(squeezed: readonly Squeezed[], end: (one: Squeezed) => void): void {
    this.#squeezed = this.#squeezed.filter((one) => !squeezed.includes(one))
    squeezed.forEach(end)
  }
}

function withRemedy(error: unknown): unknown {
  if (!isStoreFull(error)) return error
  const message = `the store has no space for the game, since ${error.message.replace(/^then\[\d+]: /, '')}: delete finished games or other keys`
  return new LimitExceededError(message, error.limit, error.value)
}

/** The time of the first call for this object. */
function since(times: WeakMap<object, number>, subject: object, now: number): number {
  if (!times.has(subject)) times.set(subject, now)
  return times.get(subject) ?? now
}
