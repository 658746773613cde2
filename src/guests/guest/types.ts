/// <reference lib="esnext.disposable" preserve="true" />
/** The public types of `visit`. */
import type { ComityError } from '../../client/errors.js'
import type { Loadable, Observable } from '../../client/observable.js'
import type { DroppedAction } from '../../reducer/replicated.js'
import type { Value } from '../../shared/value.js'
import type { MeetingOptions } from '../places/ways.js'

/** Why a guest has no member, or gets no news. */
export interface GuestWaiting {
  /**
   * - `signaling`: no server or transport is reached, or the server has no seat at present.
   * - `no-member`: no member that serves guests is online, or the guest's member has older rules (see `cause`).
   * - `unreachable`: a member is there, and does not answer, or no link to it comes up.
   * - `full`: each member has as many guests or handshakes as it takes.
   * - `no-quorum`: too few of the room's voters are online.
   */
  readonly reason: 'signaling' | 'no-member' | 'unreachable' | 'full' | 'no-quorum'
  /** Set with `no-member` if the guest's member runs older rules than this page or the game, and has to reload. */
  readonly cause?: 'old-member'
  /** A sentence for the developer, with the remedy. */
  readonly message: string
}

export interface VisitOptions extends MeetingOptions {
  readonly signaling: NonNullable<MeetingOptions['signaling']>
  /**
   * Called when the guest has no member 2.5 s after `visit`, or a second after it has lost one, when its member has
   * no majority, and when the reason changes. The wait is over when `status` is `ready`. Default: the console shows it.
   */
  readonly onWaiting?: ((why: GuestWaiting) => void) | undefined
  /**
   * Gets the faults that belong to no call: a `ShareError`, or the error that ends the visit, such as the
   * `TicketError` after `revoke`. Default: the console shows them.
   */
  readonly onError?: ((error: ComityError) => void) | undefined
  /** Aborts the call of `visit`. Does nothing after it has resolved. */
  readonly signal?: AbortSignal | undefined
}

/**
 * - `ready`: the guest has a member, and that has a majority.
 * - `no-quorum`: its member has none, so the store and the locks that it shows may be out of date.
 * - `waiting`: it has lost its member, keeps its last views, and looks for another. Or its member has older
 *   rules of a game, which then stands still.
 * - `left`, `failed`: the visit is over, by `leave()` or with `error`.
 */
export type VisitStatus = 'ready' | 'no-quorum' | 'waiting' | 'left' | 'failed'

/** The state of a visit, for a user interface. */
export interface VisitState {
  readonly status: VisitStatus
  /** What `onWaiting` has heard last, until the wait is over. */
  readonly waiting: GuestWaiting | null
  /** Why the visit has failed, such as a `TicketError`. */
  readonly error: ComityError | null
}

export interface GuestGameOptions {
  /**
   * The `version` of the rules that this page was built for. Default: that of the first view.
   *
   * An action that a deploy overtakes goes through `migrateAction`, unless it was made before the page's first view.
   */
  readonly version?: number | undefined
}

/**
 * A guest's side of a shared game. As an observable it gives this guest's view of the confirmed state, and
 * `undefined` until that has loaded. Subscribers are also called when only `pending`, `outdated` or `dropped` has
 * changed. Its functions are bound to it, so they can be passed on.
 */
export interface GuestGame<V, A> extends Loadable<V | undefined> {
  /** How many actions of this page have no verdict yet. The browser saves them, so they survive a reload. */
  readonly pending: number
  /** True if the game has a higher `version` than this page. The page keeps its last view and needs a reload. */
  readonly outdated: boolean
  /** This user's actions that a merge has refused, or that have failed after a reload. Each stays until `dismiss`. */
  readonly dropped: readonly DroppedAction<A>[]
  /**
   * Sends an action, and resolves when the room has agreed on it and the view has its result. It counts once, also
   * through a reload or a change of member. Actions count in the order of the calls, up to 20 a second. They wait
   * without a member or a majority, and the visit's `onWaiting` says so.
   *
   * Rejects with `ActionRefusedError` and the message that `reduce` has thrown, with `ShareError` if the action is
   * not allowed or `reduce` fails on it, with `GameError` on an `outdated` page, with `TypeError` for an action that
   * cannot be stored, with `LimitExceededError` for more than 8 KiB or 100 pending actions, and with the error that
   * ends the visit. None of these changes the state. Only after `OutcomeUnknownError` may the action have counted.
   *
   * An action is sent again after a reload or a change of member. A fixed text may then stand in for the message of
   * `reduce`. Its outcome is unknown if meanwhile the room has split, the game was deleted, or `mayAct` or
   * `isGuestAction` has begun to refuse it. With `partition: 'continue'` or a second open tab, newer rules have that
   * effect too. If `recover()`, or the `'continue'` of only some members, has split the room, such an action may have
   * counted although it rejects as `outdated`.
   */
  dispatch(action: A): Promise<void>
  /**
   * Removes these entries from `dropped` at once, and resolves when the room has lost them too. Unknown ids are
   * ignored. Rejects with `TypeError` unless `ids` is an array of strings, and with the error that ends the visit.
   */
  dismiss(ids: readonly string[]): Promise<void>
  /**
   * The game's clock, ms. It is behind the member's by the delay between them, and 0 until the game has loaded. It
   * stands still while this page has no member. After the first call the member stores it, so its reload keeps the time.
   */
  now(): number
}

/** A guest's stay in a room. It lasts through changes of its member. */
export interface Visit extends VisitState, Disposable {
  /** The name by which members know this guest. It lasts through reloads, and is the same in all tabs of this browser. */
  readonly user: string
  /** The ticket's `role`. */
  readonly role: string
  /** Observes `status`, `waiting` and `error`. Each call returns the same observable. */
  observeStatus(): Observable<VisitState>
  /**
   * This guest's view of what members share under the name: `undefined` until it has loaded. Each call returns the
   * same observable, whose unchanged parts stay the same objects. It keeps its last value while the guest waits.
   *
   * `loaded` rejects with a `ShareError` if the name is not shared or its view fails, and with the error that ends
   * the visit. A later value arrives all the same. Throws `TypeError`, and `LimitExceededError` for a name of more
   * than 200 code units or for the 257th name.
   */
  observe<T = Value>(name: string): Loadable<T | undefined>
  /**
   * The game that members share under the name. Each call returns the same object, and the first call's options
   * count. It loads and throws as `observe` does, and `loaded` also rejects with `GameError` on an `outdated` page.
   */
  game<V = Value, A = Value>(name: string, options?: GuestGameOptions): GuestGame<V, A>
  /** Ends the visit and its observables. Later calls do nothing. */
  leave(): void
}
