/** The errors of `comity/reducer`. */
import { ComityError, type LimitExceededError } from '../../client/errors.js'

/** `reduce` has thrown for this action. The state is unchanged on every page. */
export class ActionRefusedError extends ComityError {
  override readonly name = 'ActionRefusedError'

  /** `cause` is what `reduce` threw. It is absent if this page learned of the refusal from a checkpoint. */
  constructor(message: string, options: { cause?: unknown } = {}) {
    super('action-refused', message, options)
  }
}

/**
 * What is wrong with a reducer.
 *
 * - `async`: `reduce` returned a promise.
 * - `mutation`: `reduce` tried to change its state or its action.
 * - `no-state`: `reduce` returned `undefined`.
 * - `random`: `reduce` called `Math.random()`.
 * - `bad-state`: the state that `reduce` returned has a part that cannot be stored.
 * - `diverged`: another page has other rules under the same `version`, or `reduce` is not pure.
 * - `foreign-key`: the store has a key under the reducer's prefix that no reducer wrote.
 * - `unreadable`: the checkpoint in the store is damaged, or a later release wrote it.
 *
 * After `diverged`, each action has the result that its own page computed. A foreign key is ignored. After
 * `unreadable` the page keeps its last state, and refuses to dispatch.
 */
export type ReducerFault =
  'async' | 'mutation' | 'no-state' | 'random' | 'bad-state' | 'diverged' | 'foreign-key' | 'unreadable'

/** A fault of the app's `reduce`, or of the reducer's keys in the store. The message has the remedy. */
export class ReducerError extends ComityError {
  override readonly name = 'ReducerError'
  readonly reason: ReducerFault

  constructor(reason: ReducerFault, message: string, options: { cause?: unknown } = {}) {
    super('reducer', message, options)
    this.reason = reason
  }
}

/**
 * What hinders a game although its `reduce` is sound.
 *
 * - `migrate`: `migrate` has thrown, is async, or has returned a state that cannot be stored.
 * - `outdated`: the stored game has a higher `version` than this page.
 * - `dropped`: `dropped` lists an action, and the app has not read that list.
 * - `unsaved`: the browser has not saved a pending action, so a reload would drop it.
 * - `inline`: the page calls `replicate` again and again, each time with a new `reduce`.
 *
 * After `migrate` and `outdated` the page keeps its last state, and refuses to dispatch. The stored game is unchanged.
 *
 * `unsaved` means that `localStorage` is full, forbidden or missing, or that the site's pending actions take 1,048,576
 * characters of it, and those of this game 81,920.
 */
export type GameFault = 'migrate' | 'outdated' | 'dropped' | 'unsaved' | 'inline'

/** A fault of a deploy, or of how the page keeps its game. The message has the remedy. */
export class GameError extends ComityError {
  override readonly name = 'GameError'
  readonly reason: GameFault

  constructor(reason: GameFault, message: string, options: { cause?: unknown } = {}) {
    super('reducer', message, options)
    this.reason = reason
  }
}

/** The errors with the code `reducer`. */
export type Fault = ReducerError | GameError

export function isFault(error: unknown): error is Fault {
  return error instanceof ReducerError || error instanceof GameError
}

/** The room's errors are told apart by their codes, since the reducer may be in a bundle of its own, with other classes. */
export function isOutcomeUnknown(error: unknown): boolean {
  return (error as Partial<ComityError> | null | undefined)?.code === 'outcome-unknown'
}

export function isStoreFull(error: unknown): error is LimitExceededError {
  const { code, limit } = (error ?? {}) as Partial<LimitExceededError>
  return code === 'limit-exceeded' && (limit === 'storeKeys' || limit === 'storeBytes')
}

/**
 * True if a guest may read the message of this refusal (U11). An error that JavaScript itself throws, and a fault
 * that Comity finds, can quote a part of the state.
 */
export function isMeantForGuest({ code, cause }: ComityError): boolean {
  return (
    code === 'action-refused' &&
    !/^(Type|Range|Reference|Syntax|URI|Internal)Error$/.test((cause as Error | null)?.name ?? '')
  )
}
