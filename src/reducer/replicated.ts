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
  /** The state after this action. For an action that this page has not applied itself, it may be a later state. */
  readonly state: S
}

/**
 * Why an action has no effect.
 *
 * - `refused`: in a merge or after a reload, `reduce` has refused it, or has left the state unchanged. Or another
 *   group has deleted the game.
 * - `outdated`: it was made for an older `version`, and `migrateAction` has not converted it.
 * - `diverged`: a page with other rules under the same `version` had to judge it.
 * - `unknown`: it was pending during a reload, and the game no longer remembers whether it was applied, or another
 *   group may have applied it.
 */
export type DropReason = 'refused' | 'outdated' | 'diverged' | 'unknown'

/** An action that was confirmed, or was pending during a reload, and is not in the state. */
export interface DroppedAction<A> {
  /** For `dismiss`. The same in all pages. */
  readonly id: string
  /** With the reason `outdated` it has the shape of its own version. */
  readonly action: A
  readonly reason: DropReason
  /** The cause in words, such as the message that `reduce` threw. */
  readonly message: string
}

/**
 * The app's state machine in a room. As an observable it gives `current`: the confirmed state with
 * this page's pending actions on top, and `initial` until it has loaded. Subscribers are also called
 * when only `pending`, `outdated` or `dropped` has changed. All states are frozen.
 */
export interface Replicated<S, A> extends Loadable<S>, Disposable {
  /** The state after the actions that the room has agreed on. */
  readonly confirmed: S
  /**
   * How many actions of this page the room has not confirmed yet. The browser saves them, so they survive a reload.
   *
   * A new tab also sends those of the browser's other tabs, and each counts once.
   */
  readonly pending: number
  /** True if the game has a higher `version` than this page. The page keeps its last state and needs a reload. */
  readonly outdated: boolean
  /** The dropped actions of this page's user, the oldest first. Each stays until `dismiss`, also through reloads. */
  readonly dropped: readonly DroppedAction<A>[]
  /**
   * Applies an action to `current` at once, and resolves when the room has agreed on it. Without a
   * quorum the action stays pending. The actions of one page are applied in the order of the calls.
   * It is bound to its object, so it can be passed on.
   *
   * Rejects with `ActionRefusedError` if `reduce` throws: at once for `current`, or later for the
   * state that the action meets in the room. A page that is just loading a newer state judges by that one, and later
   * actions wait for it. Rejects with `ReducerError` for faulty rules, with `GameError` on an
   * `outdated` page, with `TypeError` for an action that cannot be stored, and with `LimitExceededError` for an action of
   * more than 56 KiB, a state of more than 200 KiB, more than 10,000 pending actions, or a full store.
   * None of these changes the state. Rejects with `RoomLeftError` after `close()` or `leave()`, or
   * with `OutcomeUnknownError` if the action was on its way then, or at a split after which this group has refused it.
   * An action from before `leave()` goes on for 5 s. If it then rejects with `OutcomeUnknownError`, it stays saved.
   */
  dispatch(action: A): Promise<void>
  /**
   * Removes these entries from `dropped` at once, and resolves when the user's other pages lose them too.
   * Unknown ids are ignored. Rejects with `TypeError` unless `ids` is an array of strings, and as `dispatch` does.
   */
  dismiss(ids: readonly string[]): Promise<void>
  /**
   * Removes the game from the room, after this page's earlier actions. Open pages go back to `initial`, and
   * the next action begins a new game with other dice. Waits for a majority, and later dispatches of this page wait
   * for it. They reject if it fails. Rejects with `GameError`
   * on an `outdated` page, with `RoomLeftError`, or with `OutcomeUnknownError`, after which it can be repeated.
   */
  delete(): Promise<void>
  /**
   * The `time` that an action would get now, ms: the room's clock. Pages differ by about the delay
   * between them. It is no date, and stands still while no page or keeper has the room open.
   * If the app calls this often, a close of the last pages sets it back by about three seconds. After a crash of
   * the last page, a browser that gets the room from the mailbox lacks up to 30 s more.
   */
  now(): number
  /**
   * Calls the listener for each action that is confirmed after the load, in the room's order, and
   * never twice. A page that was away gets the last 1,000 at most.
   */
  onAction(listener: (confirmed: ConfirmedAction<S, A>) => void, options?: { signal?: AbortSignal }): Unsubscribe
  /**
   * The states of this game that merges could not join with the room's. `writes` is the list of `room.unmerged`.
   *
   * Such an entry has a key under `reducer/NAME/`, and the reason `changed`. Do not write these keys to the store. An
   * entry with the reason `pending` still waits for a page that calls `replicate`, and `room.dismiss` hides it only
   * until the next reload.
   */
  unmergedStates(writes: readonly Unmerged[]): S[]
  /** Stops following the room, and ends all subscriptions. Unlike `leave()`, it discards unsent actions. The state stays in the room. */
  close(): void
}
