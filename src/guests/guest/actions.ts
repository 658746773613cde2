/** A guest's pending actions in one game. The oldest ones are on their way, and each keeps its id while a member may write it (U10). */
import { LimitExceededError, OutcomeUnknownError } from '../../client/errors.js'
import { ActionRefusedError, GameError } from '../../reducer/game/errors.js'
import { randomText } from '../../shared/random-text.js'
import { encodeValue } from '../../shared/value.js'
import { ShareError } from '../errors.js'
import { actionBytesMax, pendingMax } from '../limits.js'
import type { GuestMessage, Verdict } from '../messages.js'
import { idOf, type Saved, type SavedAction } from './saved.js'

export interface Caller {
  resolve(): void
  reject(error: unknown): void
}

interface Pending {
  saved: SavedAction
  /** True if a member may have got it. */
  wasSent: boolean
  /** What its last message has said. */
  isRepeat?: boolean
  /** True once another open tab is known to have it too. That tab may send it to another history. */
  isShared?: boolean
  /** How many actions right before it this page has given up, and no other page has. */
  skips?: number
  /** Absent for the action of another page. */
  readonly caller?: Caller
}

/** Takes the place of a refusal, since another history may have applied the action. */
const sentToSeveral = {
  outcome: 'unknown',
  message: 'it was on its way when the room split or the game was deleted',
} as const

/** Takes the place of `outdated`, which no log has and so no merge respects. */
const sentByTwoTabs = {
  outcome: 'unknown',
  message: 'another tab has it too, and the game has newer rules now',
} as const

export class Actions {
  /** The actions of other pages that have failed. No dispatch waits for them, so `dropped` lists them. */
  failed: readonly SavedAction[]
  readonly #name: string
  readonly #saved: Saved
  #pending: Pending[]
  #next = newAuthor()
  /** How many of the oldest pending actions are on their way. */
  #inFlight = 0
  /** How many the member allows, and how many this page sends. A stop halves the second, since the actions go out again. */
  #inFlightMax = 1
  #ahead = 1
  #run = 0

  constructor(name: string, saved: Saved) {
    const found = saved.read()
    this.#name = name
    this.#saved = saved
    this.failed = found.filter(({ failure }) => failure)
    this.#pending = found.filter(({ failure }) => !failure).map((one) => ({ saved: one, wasSent: true }))
    for (const one of this.#pending) this.#change(one, { isTakenOver: true })
  }

  get length(): number {
    return this.#pending.length
  }

  /** Throws `TypeError` or `LimitExceededError`. */
  add(value: unknown, madeIn: Pick<SavedAction, 'mark' | 'version' | 'epoch'>, caller: Caller): void {
    const action = encodeValue(value, 'action')
    if (action.length > actionBytesMax) {
      const message = `action: expected at most ${actionBytesMax} bytes from a guest, got ${action.length}`
      throw new LimitExceededError(message, 'actionBytes', actionBytesMax)
    }
    if (this.length >= pendingMax) {
      const message = `this guest has ${pendingMax} pending actions: wait for earlier ones, or send several moves as one action`
      throw new LimitExceededError(message, 'pendingActions', pendingMax)
    }
    const order = (this.#pending.at(-1)?.saved.order ?? 0) + 1
    const saved = { ...this.#next, ...madeIn, action, order, isTakenOver: false, failure: null }
    this.#next.count += 1
    this.#pending.push({ saved, wasSent: false, caller })
    this.#saved.put(saved)
  }

  /** The game may lack this page's earlier actions. Later ones need not follow them, which saves a round trip. */
  changeAuthor(): void {
    this.#next = newAuthor()
  }

  /** A member has begun to serve the game, and takes so many actions at once. */
  open(inFlightMax: number): void {
    this.#inFlightMax = inFlightMax
    this.#ahead = inFlightMax
    this.#rewind()
  }

  /** The message for the next action that may go, which then counts as sent. One that was made without a view belongs to this view. */
  offer(view: { readonly mark: string; readonly version: number; readonly epoch: string }): GuestMessage | null {
    const one = this.#pending[this.#inFlight]
    // Only the counts of one author keep actions in order.
    if (!one || this.#inFlight >= this.#ahead || one.saved.author !== this.#pending[0]?.saved.author) return null
    const { author, count, action } = one.saved
    const [mark, version] = [one.saved.mark ?? view.mark, one.saved.version ?? view.version]
    const isRepeat = this.#mayBeSent(one)
    // An epoch names the history, and grows by the game's id when that begins.
    const epoch = !isRepeat || view.epoch.startsWith(one.saved.epoch) ? view.epoch : 'several'
    if (epoch !== one.saved.epoch) this.#change(one, { mark, version, epoch })
    Object.assign(one, { wasSent: true, isRepeat })
    const place = { follows: this.#inFlight > 0, run: this.#run, skips: one.skips ?? 0 }
    this.#inFlight += 1
    return { type: 'act', name: this.#name, author, count, action, version, mark, isRepeat, ...place }
  }

  /** Ignores a verdict that does not answer the last message of the oldest action. */
  settle(verdict: Verdict): void {
    const [one, second] = this.#pending
    if (!one || idOf(one.saved) !== idOf(verdict) || (verdict.run ?? this.#run) !== this.#run) return
    const isApplied = verdict.outcome === 'applied'
    this.#land(verdict)
    // The member has judged it as sent only once. So it stays pending, and goes out again as a repeat.
    if (!isApplied && !one.isRepeat && this.#isShared(one)) {
      this.#rewind()
      return
    }
    // An earlier member may have the second action, so that keeps its count. Another tab would take a skipped one for applied.
    const isGivenUp = verdict.stops && !isApplied && one.caller && !this.#isShared(one)
    if (isGivenUp && second?.wasSent && second.saved.author === one.saved.author) second.skips = (one.skips ?? 0) + 1
    const told = verdict.outcome === 'outdated' && this.#isShared(one) ? sentByTwoTabs : verdict
    const { outcome, message } = isApplied || one.saved.epoch !== 'several' ? told : sentToSeveral
    const isUnwritten = !one.isRepeat && ['not-allowed', 'malformed', 'dice'].includes(outcome)
    if (!isUnwritten && outcome !== 'applied' && outcome !== 'refused' && outcome !== 'rules') this.changeAuthor()
    if (outcome === 'gap') {
      for (const own of this.#pending.filter(({ caller }) => caller)) {
        this.#change(own, this.#next)
        this.#next.count += 1
      }
      one.wasSent = false
      return
    }
    this.#pending.shift()
    this.#saved.remove(one.saved)
    if (isUnwritten) this.#moveUp(one.saved.author)
    if (outcome === 'applied') one.caller?.resolve()
    else {
      const error = errorOf(this.#name, outcome, message)
      const reason = outcome === 'unknown' || outcome === 'outdated' ? outcome : 'refused'
      if (one.caller) one.caller.reject(error)
      else this.#keep({ ...one.saved, failure: { reason, message: error.message } })
    }
  }

  dismiss(ids: readonly string[]): void {
    for (const one of this.failed) if (ids.includes(idOf(one))) this.#saved.remove(one)
    this.failed = this.failed.filter((one) => !ids.includes(idOf(one)))
  }

  /** Gives up the actions that no member has got. */
  rejectUnsent(error: Error): void {
    for (const one of this.#pending) one.wasSent = this.#mayBeSent(one)
    for (const { saved, caller } of this.#pending.filter(({ wasSent }) => !wasSent)) {
      this.#saved.remove(saved)
      caller?.reject(error)
    }
    this.#pending = this.#pending.filter(({ wasSent }) => wasSent)
    this.changeAuthor()
  }

  /** An action that is on its way stays saved, and the user's next page learns its verdict. */
  end(error: Error): void {
    this.rejectUnsent(error)
    for (const { caller } of this.#pending.splice(0)) caller?.reject(errorOf(this.#name, 'unknown', error.message))
  }

  /** The oldest action is no longer on its way. After a stop the others are not either, and this member has written none. */
  #land({ stops }: Verdict): void {
    this.#ahead = Math.min(this.#inFlightMax, stops ? Math.max(2, Math.floor(this.#ahead / 2)) : this.#ahead + 1)
    if (stops) {
      for (const later of this.#pending.slice(1, this.#inFlight)) later.wasSent = later.isRepeat === true
      this.#rewind()
    } else this.#inFlight = Math.max(0, this.#inFlight - 1)
  }

  /** The oldest action goes out next. */
  #rewind(): void {
    this.#inFlight = 0
    this.#run += 1
  }

  #mayBeSent(one: Pending): boolean {
    return this.#isShared(one) || one.wasSent
  }

  #isShared(one: Pending): boolean {
    one.isShared ||= this.#saved.isTouched(one.saved)
    return one.isShared
  }

  /** No log has this author's last action, so the next one takes its count. A member allows a page few new authors. */
  #moveUp(author: string): void {
    const later = this.#pending.filter(({ saved }) => saved.author === author)
    for (const one of later) this.#change(one, { author, count: one.saved.count - 1 })
    if (this.#next.author === author) this.#next.count -= 1
  }

  #keep(failed: SavedAction): void {
    this.failed = [...this.failed, failed]
    this.#saved.put(failed)
  }

  #change(one: Pending, changes: Partial<SavedAction>): void {
    if (changes.author !== undefined) this.#saved.remove(one.saved)
    one.saved = { ...one.saved, ...changes }
    this.#saved.put(one.saved)
  }
}

export function outdatedError(): GameError {
  return new GameError('outdated', 'the game has newer rules than this page: reload it')
}

function newAuthor(): { readonly author: string; count: number } {
  return { author: randomText(), count: 0 }
}

function errorOf(name: string, outcome: Exclude<Verdict['outcome'], 'applied' | 'gap'>, message: string): Error {
  if (outcome === 'refused') return new ActionRefusedError(message)
  if (outcome === 'unknown')
    return new OutcomeUnknownError(`the action may or may not have changed the state: ${message}`)
  if (outcome === 'malformed') return new TypeError(`the action cannot be stored: ${message}`)
  if (outcome === 'outdated')
    return new GameError(
      'outdated',
      'the action was made for older rules, and either no migrateAction converts it or its page had no view yet',
    )
  return new ShareError(outcome, name)
}
