/// <reference lib="esnext.disposable" preserve="true" />
/** The public types of `visit`. */
import type { ComityError } from '../../client/errors.js'
import type { Loadable, Observable } from '../../client/observable.js'
import type { Value } from '../../shared/value.js'
import type { MeetingOptions } from '../places/ways.js'

/** Why a guest has no member, or gets no news. */
export interface GuestWaiting {
  /**
   * - `signaling`: no server or transport is reached, or the server has no seat at present.
   * - `no-member`: no member that serves guests is online.
   * - `unreachable`: a member is there, and does not answer, or no link to it comes up.
   * - `full`: each member has as many guests or handshakes as it takes.
   * - `no-quorum`: too few of the room's voters are online.
   */
  readonly reason: 'signaling' | 'no-member' | 'unreachable' | 'full' | 'no-quorum'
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
 * - `waiting`: it has lost its member, keeps its last views, and looks for another.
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
  /** Ends the visit and its observables. Later calls do nothing. */
  leave(): void
}
