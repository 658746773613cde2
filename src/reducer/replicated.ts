/// <reference lib="esnext.disposable" preserve="true" />
/** What `replicate` returns. */
import type { Loadable, Unsubscribe } from '../client/observable.js'
import type { Unmerged } from '../client/unmerged.js'

/** An action that the room has agreed on, and that `reduce` has accepted. */
export interface ConfirmedAction<S, A> {
  readonly action: A
  readonly user: string
  /** The `time` that `reduce` got, ms. */
  readonly time: number
  /** The state after this action. */
  readonly state: S
}

/**
 * The app's state machine in a room. As an observable it gives `current`: the confirmed state with
 * this page's pending actions on top, and `initial` until it has loaded. Subscribers are also called
 * when only `pending` has changed. All states are frozen.
 */
export interface Replicated<S, A> extends Loadable<S>, Disposable {
  /** The state after the actions that the room has agreed on. */
  readonly confirmed: S
  /** How many actions of this page the room has not confirmed yet. A reload drops those that were not sent. */
  readonly pending: number
  /**
   * Applies an action to `current` at once, and resolves when the room has agreed on it. Without a
   * quorum the action stays pending. The actions of one page are applied in the order of the calls.
   * It is bound to its object, so it can be passed on.
   *
   * Rejects with `ActionRefusedError` if `reduce` throws: at once for `current`, or later for the
   * state that the action meets in the room. Rejects with `ReducerError` for a faulty `reduce`, with
   * `TypeError` for an action that cannot be stored, and with `LimitExceededError` for an action of
   * more than 56 KiB, a state of more than 200 KiB, more than 10,000 pending actions, or a full store.
   * None of these changes the state. Rejects with `RoomLeftError` after `close()` or `leave()`, or
   * with `OutcomeUnknownError` if the action was on its way then.
   */
  dispatch(action: A): Promise<void>
  /**
   * The `time` that an action would get now, ms: the room's clock. Pages differ by about the delay
   * between them. It is no date, and stands still while no page or keeper has the room open.
   * A reload of the only voter sets it back by three seconds at most, if the app calls this often.
   */
  now(): number
  /**
   * Calls the listener for each action that is confirmed after the load, in the room's order. A page
   * that was away misses the actions that a checkpoint has covered meanwhile.
   */
  onAction(listener: (confirmed: ConfirmedAction<S, A>) => void, options?: { signal?: AbortSignal }): Unsubscribe
  /** The states of this reducer's checkpoints among `writes`, which is the list of `room.unmerged`. */
  unmergedStates(writes: readonly Unmerged[]): S[]
  /** Stops following the room, and ends all subscriptions. `leave()` does the same. The state stays in the room. */
  close(): void
}
