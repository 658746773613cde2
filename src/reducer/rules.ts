/** Runs the app's `reduce` for one action. Every page comes to the same result, also for a faulty `reduce`. */
import { type ComityError, LimitExceededError } from '../client/errors.js'
import { freeze, isMutation } from './data.js'
import { ActionRefusedError, ReducerError } from './errors.js'
import { randomOf } from './hash.js'

/** What `reduce` may depend on, besides the state and the action. It is the same on every page. */
export interface ActionContext {
  /** The `user` of the page that dispatched the action. */
  readonly user: string
  /** `now()` of that page at the dispatch, ms. Never less than that of an earlier action. */
  readonly time: number
  /** A number from 0 up to 1. Each call gives the next one. */
  readonly random: () => number
}

/** A state machine of the app. All pages of a room have to give the same rules. */
export interface Rules<S, A> {
  /** The state before the first action: JSON, `undefined`, bigints, Maps and Sets. It is copied. */
  readonly initial: S
  /**
   * Returns the state after an action, or throws to refuse the action. It has to be pure: it is
   * called on every page, and more than once on the page that dispatches. Its arguments are frozen.
   */
  readonly reduce: (state: S, action: A, context: ActionContext) => S
}

/** A state, with the time of its last action and its hash. */
export interface Point<S> {
  readonly state: S
  readonly time: number
  readonly hash: number
}

/** An action with what its context is made from. */
export interface Stamped<A> {
  readonly action: A
  readonly user: string
  readonly time: number
  readonly author: string
  /** How many actions its author had dispatched before. */
  readonly count: number
}

/** After a refusal, `point` is that before the action. */
export interface Result<S> {
  readonly point: Point<S>
  readonly refusal: ComityError | null
}

export type Step<S, A> = (before: Point<S>, stamped: Stamped<A>) => Result<S>

/** Largest state, bytes as encoded. With its authors and deletions a checkpoint then fits one transaction. */
export const stateBytesMax = 200 * 1024

export function stepOf<S, A>(name: string, reduce: Rules<S, A>['reduce']): Step<S, A> {
  return (before, { action, user, time: stamp, author, count }) => {
    const time = Math.max(before.time, stamp)
    const context = { user, time, random: randomOf(`${name}/${author}/${count}`) }
    try {
      const state = callPure(() => reduce(before.state, action, context))
      return { point: { state, time, hash: checkResult(state) }, refusal: null }
    } catch (error) {
      return { point: before, refusal: error as ComityError }
    }
  }
}

/** Freezes a state, and returns its hash. Throws `TypeError` or `LimitExceededError`. */
export function checkState(state: unknown, name: string): number {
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
