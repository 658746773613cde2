import { ComityError } from '../client/errors.js'

/**
 * - `damaged`: the text is cut off, mistyped, or no ticket.
 * - `secret`: the text is the secret of a room.
 * - `other-room`: a member was given the ticket of another room.
 * - `unknown`: the room has no such ticket.
 * - `expired`, `revoked`: the ticket has ended.
 * - `used-up`: the ticket has admitted as many other users as it may.
 * - `removed`: a member has removed this guest.
 */
export type TicketReason =
  'damaged' | 'secret' | 'other-room' | 'unknown' | 'expired' | 'revoked' | 'used-up' | 'removed'

const ticketMessages: Readonly<Record<TicketReason, string>> = {
  damaged: 'this is not a ticket: copy the whole link, or make one with guests.invite()',
  secret: "this is a room's secret, which makes a member: pass it to join(), or make a ticket with guests.invite()",
  'other-room': 'this ticket is for another room: pass it to the guests of that room',
  unknown: 'the room does not know this ticket: ask a member for a new link',
  expired: 'this ticket has expired: ask a member for a new link',
  revoked: 'a member has ended this ticket: ask for a new link',
  'used-up': 'this ticket has admitted as many users as it may: ask a member for a new link',
  removed: 'a member has removed this guest: ask for a new link',
}

/** A ticket does not admit this page, or no longer does. Its `code` is `room-auth`, and its message has the remedy. */
export class TicketError extends ComityError {
  override readonly name = 'TicketError'
  readonly reason: TicketReason

  constructor(reason: TicketReason) {
    super('room-auth', ticketMessages[reason])
    this.reason = reason
  }
}

/**
 * - `not-shared`: the guest's member shares nothing of that kind under the name.
 * - `view`: the member's `view`, `mayEdit`, `mayAct` or `isGuestAction` has thrown, or a view cannot be sent. The member's error has the `cause`.
 * - `too-large`: the view or the document is above its limit.
 * - `read-only`: this guest may not edit the document.
 * - `not-allowed`: `mayAct` or `isGuestAction` does not allow the action.
 * - `rules`: `reduce` has failed on the action, or the room could not store it. The member's error has the `cause`.
 * - `dice`: the game has called `random()` without secret dice. Give it `dice: 'secret-no-reroll'`.
 * - `old-member`: the guest's member runs older rules than the game or this guest, or cannot read the game.
 */
export type ShareReason =
  'not-shared' | 'view' | 'too-large' | 'read-only' | 'not-allowed' | 'rules' | 'dice' | 'old-member'

const shareRemedies: Readonly<Record<ShareReason, string>> = {
  'not-shared': 'is not shared: check the name, and that each member which serves guests shares it',
  view: "has a view, a mayEdit, a mayAct or an isGuestAction that failed: mend that function, whose error the member's onError gets",
  'too-large': 'is too large for a guest: a view has at most 1 MiB and a document 32 MiB, so share it in parts',
  'read-only': 'is read-only for this guest, so its edit stays in this page: make the editor read-only',
  'not-allowed': 'does not take this action from this guest: mayAct and isGuestAction have to return true for it',
  rules:
    "has failed on a guest's action, which changed nothing: the member's onError gets the cause. To refuse an action, throw a plain Error",
  dice: "calls random(), whose numbers a guest could work out: give replicate() the option dice: 'secret-no-reroll'. A stored game keeps what it has drawn, so deal hidden cards again",
  'old-member': "waits for a member with the present rules: reload the members' pages",
}

/** A guest does not get a shared value, document or game, or may not change it. The visit goes on. Its `code` is `conflict`. */
export class ShareError extends ComityError {
  override readonly name = 'ShareError'
  readonly reason: ShareReason
  /** The name under which the value, the document or the game is shared. */
  readonly share: string

  constructor(reason: ShareReason, share: string, options: { cause?: unknown } = {}) {
    super('conflict', `${JSON.stringify(share)} ${shareRemedies[reason]}`, options)
    this.reason = reason
    this.share = share
  }
}
