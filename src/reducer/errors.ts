/** The errors of `comity/reducer`. */
import { ComityError } from '../client/errors.js'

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
 * - `diverged`: another page has computed another state from the same actions.
 * - `foreign-key`: the store has a key under the reducer's prefix that no reducer wrote.
 * - `unreadable`: the checkpoint in the store is damaged, or a later release wrote it.
 */
export type ReducerFault =
  | 'async'
  | 'mutation'
  | 'no-state'
  | 'random'
  | 'bad-state'
  | 'diverged'
  | 'foreign-key'
  | 'unreadable'

/** A fault of the app's `reduce`, or of the reducer's keys in the store. The message has the remedy. */
export class ReducerError extends ComityError {
  override readonly name = 'ReducerError'
  readonly reason: ReducerFault

  constructor(reason: ReducerFault, message: string, options: { cause?: unknown } = {}) {
    super('reducer', message, options)
    this.reason = reason
  }
}
