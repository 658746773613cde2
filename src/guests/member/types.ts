/// <reference lib="esnext.disposable" preserve="true" />
/** The public types of `serveGuests`. */
import type { ComityError } from '../../client/errors.js'
import type { Loadable, Observable, Subscription } from '../../client/observable.js'
import type { Room } from '../../client/room.js'
import type { Replicated } from '../../reducer/replicated.js'
import type { MeetingOptions } from '../places/ways.js'

declare module '../../signaling/server/served-room.js' {
  interface MemberTypes {
    room: Room
    guests: Guests
  }
}

/** A guest, as `view`, `mayEdit` and `mayAct` get it. The guest cannot choose either field. */
export interface Guest {
  /** The ticket's `user`, or else `guest:` and 32 hex digits, which are the same for all tabs of the guest's browser. */
  readonly user: string
  /** The ticket's `role`. */
  readonly role: string
}

export interface OnlineGuest extends Guest {
  /** The `id` of the ticket by which it has come. */
  readonly ticket: string
}

/** A ticket that still admits a guest. The room does not have its text. */
export interface Ticket {
  /** For `revoke`. It admits no guest. */
  readonly id: string
  readonly role: string
  readonly user?: string
  /** In ms since 1970. */
  readonly expires?: number
  readonly uses?: number
  /** With `uses`: how many users it has admitted. */
  readonly used?: number
  /** False after `revoke` with `keepGuests`. */
  readonly isOpen: boolean
}

/** Each option of meeting defaults to that of the room's `join`. */
export interface ServeOptions extends MeetingOptions {
  /**
   * Gets the faults that belong to no call: the `ShareError` of a `view` that fails, or the `SignalingError` or
   * `RoomAuthError` of a server at which guests cannot find this member. Default: the console shows them.
   */
  readonly onError?: ((error: ComityError) => void) | undefined
}

export interface InviteOptions {
  /** Tells the app's `view` and `mayEdit` what such a guest is: at most 64 code units. Default: `guest`. */
  readonly role?: string | undefined
  /** The `user` of each guest with this ticket, such as the id of an account: 1 to 128 code units. */
  readonly user?: string | undefined
  /** When the ticket ends, with its guests: a `Date`, or ms since 1970. Each member goes by its own clock. */
  readonly expires?: Date | number | undefined
  /** The most users that the ticket admits, 1 to 1,000. A user that comes again counts once. */
  readonly uses?: number | undefined
}

export interface RevokeOptions {
  /**
   * The users that keep their access: a list of at most 1,000, such as the seats of a game, or `true` for those that
   * are online now. A phone that sleeps or reloads is not online. A later call can only shorten the list.
   */
  readonly keepGuests?: boolean | readonly string[] | undefined
}

/** Any observable of Comity, or an object of your own, such as one that combines two of them. */
export interface Source<T> {
  readonly current: T
  /** Calls the listener after each change, until the result is called. */
  subscribe(listener: () => void): () => void
}

export interface ShareOptions<T> {
  /** Returns what this guest sees of the value: anything that the store takes, up to 1 MiB. Default: the whole value. */
  readonly view?: ((value: T, guest: Guest) => unknown) | undefined
}

export interface DocumentOptions {
  /** Asked for each edit and cursor of a guest. Only `true` allows them, for the whole document. Default: guests only read. */
  readonly mayEdit?: ((guest: Guest) => boolean) | undefined
}

export interface GameOptions<S, A> {
  /** Returns what this guest sees of a confirmed state: anything that the store takes, up to 1 MiB. */
  readonly view: (state: S, guest: Guest) => unknown
  /**
   * Only `true` lets the action reach `reduce`. The action may be any data, whatever its type says. Judge by these
   * two arguments alone, and leave rules about the state to `reduce`. Default: guests only watch.
   */
  readonly mayAct?: ((guest: Guest, action: A) => boolean) | undefined
  /**
   * Says which actions are for guests at all. Only `true` lets one go on to `mayAct`, so return `false` for those of
   * the option `online` and of the table. The action may be any data. Required beside `mayAct` if the game has
   * `online`. Default for other games: each action goes on to `mayAct`.
   */
  readonly isGuestAction?: ((action: A) => boolean) | undefined
}

/** A `ComityProvider` of `comity/yjs`. It is not named here, so that an app without Yjs needs none of its types. */
export interface SharedProvider {
  readonly doc: object
  readonly awareness: object
  readonly loaded: Promise<void>
}

/** The guests of a room, as one member serves them. */
export interface Guests extends Disposable {
  /** The guests of all members that this member reaches, sorted by `user`. Several tabs of one guest count once. */
  readonly online: Observable<readonly OnlineGuest[]>
  /** The tickets that have neither expired nor been revoked, the oldest first. */
  readonly tickets: Loadable<readonly Ticket[]>
  /**
   * Shows an observable to the guests that ask for this name, until the result is disposed. Each guest gets the
   * latest view, at most once in 50 ms while this page is visible.
   *
   * Throws `TypeError`, also for a game, `LimitExceededError` for a name of more than 200 code units, and the code
   * `conflict` for a name that is shared already.
   *
   * A source may change its value in place before it calls its listeners, and `view` may fill one object for each
   * guest. The keys of tickets and games are left out of a map of the store, also of one among the fields of your own
   * source, but not deeper or in another form.
   */
  share<T>(name: string, source: Source<T>, options?: ShareOptions<T>): Subscription
  /**
   * Shows a whole Yjs document and its cursors to the guests that open this name with a `GuestProvider`, until the
   * result is disposed or the provider is destroyed. Throws as `share` does.
   */
  shareDocument(name: string, provider: SharedProvider, options?: DocumentOptions): Subscription
  /**
   * Lets guests watch and play a game of `comity/reducer`, until the result is disposed or the game is closed.
   * `reduce` judges a guest's action under that guest's `user`, with the field `guest` in its context. The message
   * of a plain `Error` that it throws reaches that guest.
   *
   * Throws as `share` does, `RoomLeftError` for a closed game, and `TypeError` if a game with `online` has `mayAct`
   * but no `isGuestAction`. Give a game that calls `random()` the option `dice: 'secret-no-reroll'`. Without secret
   * dice it is not shown: that `ShareError` is thrown, or goes to `onError` if it is found later.
   */
  shareGame<S, A>(name: string, game: Replicated<S, A>, options: GameOptions<S, A>): Subscription
  /**
   * Asks each `view` and `mayEdit` of this member again, and tells the guests what has changed. Call it when these
   * functions read something beside their arguments, and that has changed. Does nothing after `close()`.
   */
  refresh(): void
  /**
   * Makes a ticket: 90 letters and digits, for the fragment of a link. Resolves when a majority has it. In a room with
   * 500 tickets it replaces the oldest without a guest online that is closed, or whose `user` has a later one.
   *
   * Rejects with `TypeError` or `RangeError` for a wrong option, with `LimitExceededError` if the room has 500 open
   * tickets, and as a write of the store does.
   */
  invite(options?: InviteOptions): Promise<string>
  /** The `id` that this ticket has in `tickets` and `online`. Throws `TypeError` and `TicketError`. */
  idOf(ticket: string): string
  /**
   * Ends a ticket, given as its text or its `id`, and with it its guests. They are cut off at once, at each member
   * in reach. With `keepGuests`, some users keep their access, and no other user gets any.
   *
   * Resolves when a majority has the end. With a mailbox it is a decision, so it waits while the page is offline. Rejects
   * with `TypeError`, `RangeError`, `TicketError`, and as a write of the store does.
   *
   * - Once a guest was told that its access has ended, a reload of the member does not undo that, even if the call has
   *   rejected. With `storage: 'memory'` that needs another member that has heard of it.
   * - With `keepGuests: true`, newcomers wait until the list is made. If the call rejects or its page closes, the next
   *   member with a majority makes it. Guests that a cut-off member admits meanwhile stay.
   * - An ended ticket that is not among the latest 50 is deleted, and then counts as `unknown`.
   */
  revoke(ticket: string, options?: RevokeOptions): Promise<void>
  /**
   * Ends this user's access by all present tickets, as `revoke` does. With another browser the person is a new user,
   * which an open ticket admits. Rejects with `TypeError`, and as a write of the store does.
   */
  remove(user: string): Promise<void>
  /** Stops serving, so that the guests move to another member. Leaving the room does the same. Tickets stay valid. */
  close(): void
}
