/** Runs the app's `reduce` and `migrate`. Every page comes to the same result, also for a faulty function. */
import { type ComityError, LimitExceededError } from '../../client/errors.js'
import { type Action, contentOf, encodeContent, isOfGuest, type Played, reachesReduce } from './action.js'
import { freeze, isMutation } from './data.js'
import { isSecret, numbersOf, secretOf } from './dice.js'
import { ActionRefusedError, GameError, ReducerError } from './errors.js'
import { nameOf } from './hash.js'
import { advance, diceOf, firstPoint, isSuperseded, type Point } from './point.js'
import { formatOf, hasNoReroll, noRerollMark, unmarked } from './seed.js'

/** What `reduce` may depend on, besides the state and the action. It is the same on every page. */
export interface ActionContext {
  /** The `user` of the page that dispatched the action. */
  readonly user: string
  /** Set if that page is a guest, with the `role` of its ticket. The action may then be any data, so check it. */
  readonly guest?: { readonly role: string }
  /** `now()` of that page at the dispatch, ms. Never less than that of an earlier action. */
  readonly time: number
  /**
   * `now()` of that page at the dispatch, ms, also if a merge or a reload has put the action behind later ones.
   * Comity always gives it. It is optional only for a test that calls `reduce` with a context of its own.
   */
  readonly madeAt?: number
  /**
   * A number from 0 up to 1. Each call gives the next one.
   *
   * A pending action gets other numbers if an earlier one of its user is refused, or if another page begins the game
   * first.
   */
  readonly random: () => number
}

/** A state machine of the app. All pages with one `version` have to give the same rules. */
export interface Rules<S, A> {
  /** The state before the first action: JSON, `undefined`, bigints, Maps and Sets. It is copied. */
  readonly initial: S
  /**
   * Returns the state after an action, or throws to refuse the action. It has to be pure: it is
   * called on every page, and more than once on the page that dispatches. Its arguments are frozen.
   */
  readonly reduce: (state: S, action: A, context: ActionContext) => S
  /**
   * A whole number from 0, by default 0. Raise it with each release that changes `initial` or `reduce`.
   * The first page with a higher version migrates the game, and pages with a lower one are `outdated`.
   */
  readonly version?: number
  /**
   * With `'secret-no-reroll'`, no number of `random()` can be worked out from the others, and a refused action spends
   * no dice, so its user gets no others by trying again. Give it to a game that draws and is shared with guests.
   *
   * With `'secret'` the numbers are as secret, but a user's next try after a refusal has other dice.
   *
   * A stored game keeps its past dice. A change between these two values also keeps its next ones.
   *
   * Another text that begins with `secret` is a `TypeError`. Any other value is the app's own, and is ignored.
   */
  readonly dice?: unknown
  /**
   * Returns the state of this version for a frozen state of the version `from`. It has to be pure.
   * Default: the state stays as it is.
   */
  // biome-ignore lint/suspicious/noExplicitAny: only the app knows the shapes of its earlier versions
  readonly migrate?: (state: any, from: number) => S
  /**
   * Returns an action of this version for an action of the version `from`, which `reduce` then judges.
   * It is needed only for an action whose result cannot be kept: in a merge, after a crash, or for one
   * that was pending during the reload. Without it, or if it throws, that action goes to `dropped`.
   */
  // biome-ignore lint/suspicious/noExplicitAny: as above. With `A` as its result, these rules would not fit a narrower `A`
  readonly migrateAction?: (action: any, from: number) => any
}

/** What has become of an action. After a refusal, `point` has the state from before it. */
export interface Result<S> extends Played {
  readonly point: Point<S>
  readonly refusal: ComityError | null
}

/** Largest state, bytes as encoded. With its authors and deletions a checkpoint then fits one transaction. */
export const stateBytesMax = 200 * 1024

/** The options of `replicate` that a merge needs. */
export interface EngineRules<S, A> extends Rules<S, A> {
  readonly online?: (users: string[]) => A
}

/** The app's rules, as the other parts use them. */
export class Engine<S, A> {
  readonly name: string
  readonly version: number
  readonly initial: Point<S>
  /** The refusals of `reduce` that came after a call of `random()`, and have to spend those dice. */
  readonly refusedDraws: WeakSet<object> = new WeakSet()
  readonly online: EngineRules<S, A>['online']
  readonly hasSecretDice: boolean
  /** True once the game was shared with guests. Like secret dice, their actions need format 3. */
  hasGuests = false
  readonly #rules: Rules<S, A>
  readonly #hasNoReroll: boolean

  /** `rules.initial` is a copy that may be frozen. Throws `TypeError` or `LimitExceededError` for it, and `TypeError` for a misspelt `dice`. */
  constructor(name: string, rules: EngineRules<S, A>) {
    this.name = name
    this.version = rules.version ?? 0
    this.initial = firstPoint(rules.initial, checkState(rules.initial, 'options.initial'))
    this.#hasNoReroll = rules.dice === 'secret-no-reroll'
    this.hasSecretDice = rules.dice === 'secret' || this.#hasNoReroll
    if (!this.hasSecretDice && typeof rules.dice === 'string' && /^secret/i.test(rules.dice))
      throw new TypeError(`options.dice: expected 'secret' or 'secret-no-reroll', got ${JSON.stringify(rules.dice)}`)
    this.online = rules.online
    this.#rules = rules
  }

  /** The lowest format in which this page writes. */
  get format(): 2 | 3 | 4 {
    if (this.#hasNoReroll) return 4
    return this.hasSecretDice || this.hasGuests ? 3 : 2
  }

  /** The seed under which this page acts in a game with `seed`. A secret one is kept, so that the next dice stay the same. */
  seedFor(seed: string, fresh: () => string): string {
    if (seed !== '' && formatOf(seed) >= this.format) return seed
    return isSecret(seed) ? this.marked(seed) : fresh()
  }

  /** `random` returns 64 random bits as text. */
  newSeed(random: () => string): string {
    return this.marked(this.format > 2 ? secretOf(random() + random() + random()) : nameOf(random()))
  }

  /** The seed as these rules use it. It has to be secret if they have secret dice. */
  marked(seed: string): string {
    return unmarked(seed) + (this.#hasNoReroll ? noRerollMark : '')
  }

  /** Applies an action in the place where its write has arrived. */
  step(before: Point<S>, action: Action): Result<S> {
    if (!isSuperseded(before, action)) return this.run(before, action)
    return { ...action, outcome: 'refused', dice: null, point: before, refusal: null }
  }

  /** `dice`: the seed of `random()`, if the action has drawn before. */
  run(before: Point<S>, action: Action, dice: Played['dice'] = null): Result<S> {
    if (!reachesReduce(action.kind))
      return { ...action, outcome: 'same', dice: null, point: advance(before, action, 'same', false), refusal: null }
    const { reduce } = this.#rules
    let drawn: Played['dice'] = null
    let draw: (() => number) | undefined
    const random = (): number => {
      drawn ??= dice ?? diceOf(before, action.user)
      draw ??= numbersOf(drawn)
      return draw()
    }
    const context = { user: action.user, time: Math.max(before.time, action.time), madeAt: action.time, random }
    try {
      const state = callPure(() => {
        const { value, guest } = contentOf<A>(action)
        return reduce(before.state, value, guest ? { ...context, guest: { role: guest[1] } } : context)
      })
      const hash = checkResult(state)
      const outcome = hash === before.hash ? 'same' : 'changed'
      const point = { ...advance(before, action, outcome, drawn !== null), state, hash }
      return { ...action, outcome, dice: drawn, point, refusal: null }
    } catch (error) {
      if (hasNoReroll(before.seed)) drawn = null
      if (drawn !== null && error instanceof ActionRefusedError) this.refusedDraws.add(error)
      // A member's page spends the dice of its refusal by a further action. A guest could act before that one.
      const spent = isOfGuest(action) ? drawn : null
      const point = advance(before, action, 'refused', spent !== null)
      return { ...action, outcome: 'refused', dice: spent, point, refusal: error as ComityError }
    }
  }

  /** Throws a `GameError` with the reason `migrate`. */
  migrate(old: Point<S>, from: number): Point<S> {
    const before = this.#hasNoReroll ? old : { ...old, seed: unmarked(old.seed) }
    const { migrate } = this.#rules
    if (!migrate) return before
    try {
      const state = callPure(() => migrate(before.state, from))
      return { ...before, state, hash: checkResult(state) }
    } catch (error) {
      const { message, cause = error } = error as ComityError
      const why = error instanceof ReducerError ? message.replace(/^reduce/, 'migrate') : message
      const text = `migrate has failed from version ${from} to ${this.version}: ${why}. The stored game is unchanged: release a migrate that returns the new state`
      throw new GameError('migrate', text, { cause })
    }
  }

  /** The action for this version, or null if the app does not convert it. */
  convert<T extends Action>(action: T): T | null {
    const { version } = this
    const { migrateAction } = this.#rules
    if (action.version === version || !reachesReduce(action.kind)) return { ...action, version }
    if (!migrateAction || action.version > version) return null
    try {
      const content = contentOf(action)
      const value = callPure(() => migrateAction(content.value, action.version))
      return value === undefined ? null : { ...action, version, bytes: encodeContent({ ...content, value }) }
    } catch {
      return null
    }
  }
}

/** Freezes a state, and returns its hash. Throws `TypeError` or `LimitExceededError`. */
function checkState(state: unknown, name: string): number {
  const { bytes, hash } = freeze(state, name)
  if (bytes <= stateBytesMax) return hash
  const message = `${name}: expected at most ${stateBytesMax} bytes, got ${bytes}`
  throw new LimitExceededError(message, 'reducerState', stateBytesMax)
}

/**
 * `Math.random` is replaced during the call. A comparison of states would find its use only after
 * the pages have shown different ones.
 */
function callPure<S>(call: () => S): S {
  const { random } = Math
  let isRandom = false
  Reflect.set(Math, 'random', (): number => {
    isRandom = true
    return random()
  })
  let state: S | undefined
  let refusal: ComityError | undefined
  try {
    state = call()
  } catch (cause) {
    refusal = refusalOf(cause)
  }
  Reflect.set(Math, 'random', random)
  // The promise of an async `reduce` is dropped, so its rejection would be reported as unhandled.
  if (state instanceof Promise) state.catch(() => {})
  if (isRandom)
    throw new ReducerError('random', 'reduce called Math.random(), which differs by page: use random() of its context')
  if (refusal) throw refusal
  return state as S
}

function refusalOf(cause: unknown): ComityError {
  if (isMutation(cause))
    return new ReducerError('mutation', 'reduce tried to change its state or action: return a changed copy', { cause })
  const why = cause instanceof Error ? cause.message : typeof cause === 'string' ? cause : ''
  return new ActionRefusedError(why || 'reduce has refused the action', { cause })
}

function checkResult(state: unknown): number {
  if (state === undefined)
    throw new ReducerError(
      'no-state',
      'reduce returned undefined: return the next state, or throw to refuse the action',
    )
  if (state instanceof Promise) throw new ReducerError('async', 'reduce returned a promise: it must not be async')
  try {
    return checkState(state, 'state')
  } catch (cause) {
    if (cause instanceof LimitExceededError) throw cause
    throw new ReducerError('bad-state', `reduce returned a state that cannot be stored: ${cause}`, { cause })
  }
}
