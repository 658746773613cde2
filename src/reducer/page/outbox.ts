/**
 * The actions of this page that the room has not confirmed, and their writes. Each write begins with
 * the oldest of them. So a lost write neither loses an action nor lets a later one overtake it, and
 * no action waits for the answer to an earlier one.
 */
import { OutcomeUnknownError } from '../../client/errors.js'
import { type Action, idOf, isAccepted, isOfGuest, type Played } from '../game/action.js'
import type { Authors } from '../game/authors.js'
import { ActionRefusedError, isOutcomeUnknown } from '../game/errors.js'
import type { Game } from '../game/game.js'
import { nameOf } from '../game/hash.js'
import type { Result } from '../game/rules.js'
import { hasAction } from '../stored/deleted.js'
import { stampBytes } from '../stored/mirror.js'
import type { Context } from './context.js'
import type { Follower } from './follower.js'
import type { Saved } from './saved.js'

/** Largest batch, bytes of its actions: with its patch it fits the 64 KiB of a value in the store. */
const batchBytesMax = 60 * 1024
/** Most bytes that a write repeats of those in flight. Larger actions wait for their answer, to spare the line. */
const repeatedMax = 4 * 1024
/** Most writes in flight: enough for 60 actions a second at a round trip of 250 ms. */
const writesMax = 16

export interface Pending<S> {
  /** Its time is 0 until the reducer has loaded. */
  action: Action
  /** The id of the game in which it was dispatched. Null if that had not begun or loaded. */
  game: string | null
  /** For a saved action without a game: `lastDeletionOf` as its page knew it, if that page had loaded. */
  readonly lastDeletion?: string | undefined
  /** For a saved action: when it was dispatched, ms of wall time. */
  readonly savedAt?: number
  /** The position of the game before its first write, or null before that. */
  sentAt: number | null
  /** Null until the reducer has loaded. */
  predicted: Result<S> | null
  /** `written`: the store has it, and the watch will bring it. */
  stage: 'unsent' | 'sent' | 'written'
  /** True if an earlier write of it may have been applied. */
  isInDoubt: boolean
  /** The history in which it was first written while the room was ready. Any other write waits in the worker. */
  history: string | undefined
  /** True while the gate of a draft keeps its first write in the page (X10). */
  isHeld?: boolean
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

export interface OutboxPort<S, A> extends Context<S, A> {
  readonly follower: Pick<Follower<S, A>, 'stored' | 'list'>
  readonly saved: Pick<Saved<S, A>, 'put' | 'remove' | 'amend'>
  /** Whether a batch may be written now. Begins the game if it has no head. */
  open(): boolean
  /** Resolves with false if the game's head has changed, so that nothing was written. */
  write(actions: readonly Result<S>[]): Promise<boolean>
  /** Reads the game from the majority, and calls `rejoin` with it. Never rejects. */
  review(): Promise<void>
  /** This history has refused the action, and its dispatch ends with an unknown outcome. */
  doubted(action: Action): void
  /** Some actions were given up. */
  dropped(): void
}

export class Outbox<S, A> {
  pending: Pending<S>[] = []
  /** How many of `pending` the app has dispatched. */
  dispatched = 0
  readonly #port: OutboxPort<S, A>
  /** The author and the count of this page's next action. */
  next: Pick<Action, 'author' | 'count'>
  #writes = 0
  /** Counts the calls of `repeat`. A write from before the last one proves nothing. */
  #round = 0
  /** What has failed. No further write starts until all others have ended. Without an error, the head had changed. */
  #failure: { readonly error?: unknown } | null = null
  /** True while the gate keeps a write of this game. */
  #isHeld = false

  constructor(port: OutboxPort<S, A>) {
    this.next = { author: port.name, count: 0 }
    this.#port = port
  }

  /** The point after the last pending action. Undefined without one, and before the load. */
  get predicted(): Result<S>['point'] | undefined {
    return this.pending.at(-1)?.predicted?.point
  }

  add(one: Pending<S>): void {
    const { author, count } = one.action
    if (author === this.next.author) this.next = { author, count: count + 1 }
    this.pending.push(one)
    if (isDispatch(one)) this.dispatched += 1
  }

  send(): void {
    const batch = this.#sendBatch()
    const { peer, prefix, saved } = this.#port
    const { gate } = peer.connection.calls
    if (!this.#isHeld && gate?.isWaiting) {
      this.#isHeld = true
      gate.afterHeld(prefix, () => this.#letOut())
    }
    // No history can have an action that has not left the page, so a later refusal of it is certain.
    for (const one of this.#isHeld ? this.pending : []) {
      if (one.history === undefined && !one.isHeld) saved.amend(one.action, { history: undefined })
      one.isHeld = one.history === undefined
    }
    for (const one of batch ?? []) if (!one.isHeld) one.history ??= this.#history
  }

  /** Undefined while the room is not ready. */
  get #history(): string | undefined {
    const { status } = this.#port.peer.connection
    return status?.phase === 'ready' ? status.history : undefined
  }

  #letOut(): void {
    this.#isHeld = false
    for (const one of this.pending.filter(({ isHeld }) => isHeld)) {
      Object.assign(one, { isHeld: false, history: this.#history })
      this.#port.saved.amend(one.action, { history: one.history })
    }
  }

  /** Returns the actions of the write that it has begun. */
  #sendBatch(): Pending<S>[] | undefined {
    if (this.pending.at(-1)?.stage !== 'unsent' || this.#failure || this.#writes >= writesMax) return
    const game = this.#port.follower.stored
    if (!game) return
    const batch: Pending<S>[] = []
    let bytes = 0
    for (const one of fitting(this.pending, game)) {
      bytes +=
        one.action.bytes.length + stampBytes + (typeof one.predicted?.dice === 'string' ? one.predicted.dice.length : 0)
      if (one.stage !== 'unsent' && bytes > repeatedMax) return
      if (bytes > batchBytesMax && batch.length > 0) break
      batch.push(one)
    }
    if (batch.length === 0) void this.#port.review()
    if (batch.at(-1)?.stage !== 'unsent' || !this.#port.open()) return
    for (const one of batch) {
      one.sentAt ??= game.position
      if (one.stage === 'unsent') one.stage = 'sent'
    }
    void this.#write(batch)
    return batch
  }

  /** True if a write of the action may have reached another history than the present one. */
  mayBeElsewhere({ history }: Pending<S>): boolean {
    return history !== undefined && history !== this.#port.peer.connection.status?.history
  }

  /** The store may have lost writes, as in a merge. All pending actions are written again. */
  repeat(): void {
    for (const one of this.pending) {
      one.isInDoubt ||= one.stage !== 'unsent'
      one.stage = 'unsent'
    }
    this.#round += 1
  }

  /** Ends the dispatches whose actions the game has. Returns them. */
  settle(game: Game<S>): Pending<S>[] {
    const { authors, recent } = game
    const settled = this.take(({ action }) => authors.has(action))
    const wanted = new Map(settled.map(({ action }): [string, Played | null] => [idOf(action), null]))
    for (let [i, left] = [recent.length - 1, wanted.size]; i >= 0 && left > 0; i--) {
      const played = recent[i] as Played
      if (wanted.get(idOf(played)) !== null) continue
      wanted.set(idOf(played), played)
      left -= 1
    }
    for (const one of settled) {
      const refusal = refusalOf(one, wanted.get(idOf(one.action)), game)
      if (!refusal) one.resolve()
      else if (wanted.get(idOf(one.action))?.outcome === 'dropped' || !this.mayBeElsewhere(one)) one.reject(refusal)
      else {
        if (one.action.kind === 'app') this.#port.doubted(one.action)
        one.reject(unknown(`it was on its way when the room split, and this group has refused it (${refusal.message})`))
      }
    }
    return settled
  }

  /**
   * Frees those of `asked` that can never follow in this game, which is the room's present one. An action
   * whose author's earlier actions are missing for good gets a new author. Returns false if nothing changed.
   */
  rejoin(asked: readonly Pending<S>[], game: Game<S>): boolean {
    const { authors, ids } = game
    const before = this.pending
    const chosen = new Set(asked.filter(({ action }) => !authors.has(action)))
    const deleted = new ActionRefusedError('the game was deleted before the action arrived')
    const isDeleted = (one: Pending<S>): boolean => chosen.has(one) && one.game !== null && !ids.includes(one.game)
    const { list } = this.#port.follower
    // A deletion names the actions that its game has had, unless that game had forgotten some.
    for (const one of this.pending.filter(isDeleted)) {
      const isListed = list.deletions.some(({ games, horizon }) => horizon === 0 && games.includes(one.game as string))
      one.isInDoubt &&= !isListed || hasAction(list, one.action) || this.mayBeElsewhere(one)
    }
    this.#reject(isDeleted, deleted)
    for (const one of this.take((one) => chosen.has(one) && isForgotten(one, authors)))
      one.reject(unknown('hundreds of other pages have acted since it was sent'))
    // Another member may have the action of a guest too, so it must keep its author.
    const strays = straysOf(this.pending, authors)
    for (const one of this.take((one) => chosen.has(one) && strays.includes(one)))
      one.reject(unknown('the game has lost the earlier actions of its guest'))
    const open = this.pending.filter(({ action }) => !authors.has(action))
    const stuck = open[fitting(open, game).length]
    if (stuck && chosen.has(stuck)) this.#rename(stuck)
    else if (this.pending === before) return false
    this.repeat()
    return true
  }

  /** Removes the chosen actions, without ending their dispatches. */
  take(isChosen: (one: Pending<S>) => boolean): Pending<S>[] {
    const chosen = this.pending.filter(isChosen)
    if (chosen.length > 0) this.pending = this.pending.filter((one) => !isChosen(one))
    this.dispatched -= chosen.filter(isDispatch).length
    return chosen
  }

  /** The store has refused what the actions need. They are given up, except those that writes in flight deliver. */
  fail(error: unknown): void {
    this.#failure = { error }
    if (this.#writes === 0) void this.#recover(error)
  }

  /** Rejects all dispatches. `isCertain`: no write of them has been applied in this history, or will be. */
  end(error: unknown, isCertain = false): void {
    this.repeat()
    if (isCertain) for (const one of this.pending) one.isInDoubt &&= this.mayBeElsewhere(one)
    this.#reject(() => true, error)
  }

  async #write(batch: readonly Pending<S>[]): Promise<void> {
    const round = this.#round
    this.#writes += 1
    try {
      const isWritten = await this.#port.write(batch.map(({ predicted }) => predicted as Result<S>))
      if (!isWritten) this.#failure ??= {}
      else if (round === this.#round) for (const one of batch) one.stage = 'written'
    } catch (error) {
      this.#failure = { error }
      if (isOutcomeUnknown(error)) for (const one of batch) one.isInDoubt = true
    }
    this.#writes -= 1
    if (this.#failure && this.#writes === 0) await this.#recover(this.#failure.error)
    this.send()
  }

  /** After a refusal of the store the actions are given up. Otherwise they are written again. */
  async #recover(error: unknown): Promise<void> {
    if (isOutcomeUnknown(error)) await this.#port.review()
    else if (error) this.#reject(({ stage }) => stage !== 'written', error)
    for (const one of this.pending) if (one.stage === 'sent') one.stage = 'unsent'
    this.#failure = null
    if (error) this.#port.dropped()
  }

  /** The new author follows from the old one, so that two tabs with the same saved actions choose the same. */
  #rename(first: Pending<S>): void {
    const old = first.action.author
    const author = old.charAt(0) + nameOf(idOf(first.action)).slice(1)
    const renamed = this.pending.slice(this.pending.indexOf(first)).filter(({ action }) => action.author === old)
    for (const [count, one] of renamed.entries()) {
      this.#port.saved.remove(one.action)
      Object.assign(one, { action: { ...one.action, author, count }, sentAt: null })
      this.#port.saved.put(one)
    }
    if (this.next.author === old) this.next = { author, count: renamed.length }
  }

  #reject(isChosen: (one: Pending<S>) => boolean, error: unknown): void {
    const why = error instanceof Error ? error.message : String(error)
    for (const { isInDoubt, reject } of this.take(isChosen))
      reject(isInDoubt ? Object.assign(unknown(why), { cause: error }) : error)
  }
}

function isDispatch<S>({ action }: Pending<S>): boolean {
  return action.kind === 'app' && !isOfGuest(action)
}

/** The first actions that can follow in this game: each belongs to it, and is the next one of its author. */
function fitting<S>(pending: readonly Pending<S>[], { authors, ids }: Game<S>): readonly Pending<S>[] {
  const counts = new Map<string, number>()
  const end = pending.findIndex((one) => {
    const { author, count } = one.action
    const next = counts.get(author) ?? authors.next(author)
    counts.set(author, count + 1)
    return count !== next || (one.game !== null && !ids.includes(one.game)) || isForgotten(one, authors)
  })
  return end < 0 ? pending : pending.slice(0, end)
}

/** The actions of guests that follow neither an action of the game nor a pending one. */
function straysOf<S>(pending: readonly Pending<S>[], authors: Authors): Pending<S>[] {
  const counts = new Map<string, number>()
  return pending.filter(({ action }) => {
    const { author, count } = action
    if (count > authors.next(author) && count !== counts.get(author)) return isOfGuest(action)
    counts.set(author, count + 1)
    return false
  })
}

/** A second write might apply such an action twice. */
function isForgotten<S>({ action, sentAt, isInDoubt }: Pending<S>, authors: Authors): boolean {
  return isInDoubt && sentAt !== null && authors.mayHaveDropped(action.author, sentAt)
}

/** `played` is absent if the game no longer has the action among its latest. */
function refusalOf<S>(
  { action, predicted }: Pending<S>,
  played: Partial<Result<S>> | null | undefined,
  { authors, notices }: Game<S>,
): Error | null {
  const wasRefused = played?.outcome ? !isAccepted(played.outcome) : authors.wasRefused(action.author, action.count)
  if (wasRefused === null) return unknown('the room has judged it while this page was away')
  if (!wasRefused) return null
  const notice = notices.find((one) => idOf(one.action) === idOf(action))
  if (notice) return new ActionRefusedError(notice.message)
  return played?.refusal ?? predicted?.refusal ?? new ActionRefusedError('reduce has refused the action')
}

function unknown(why: string): OutcomeUnknownError {
  return new OutcomeUnknownError(`the action may or may not have changed the state: ${why}`)
}
