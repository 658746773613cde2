import { ComityError } from '../client/errors.js'

/**
 * - `unreachable`: the storage does not answer, or has failed.
 * - `no-mailbox`: the address answers, but has no mailboxes.
 * - `denied`: the server refuses this page's origin, token or user.
 * - `too-large`: the room's copy has more bytes than the server takes, or than a page unpacks. Another
 *   browser's note in the box says so too, until that browser has saved its work, or for 30 days.
 * - `limit`: another limit of the server, which the message names.
 * - `damaged`: a copy is torn or altered. A member replaces it, and a newcomer that finds no other copy waits for one.
 * - `lost`: the box has lost a copy, as when its server was restored from a backup. Only a browser that has seen
 *   a later copy can tell, and it restores what it had.
 */
export type MailboxReason = 'unreachable' | 'no-mailbox' | 'denied' | 'too-large' | 'limit' | 'damaged' | 'lost'

/** A page could not read or write its room's mailbox. Its `code` is `signaling`. */
export class MailboxError extends ComityError {
  override readonly name = 'MailboxError'
  readonly reason: MailboxReason
  /** The server's name for its refusal. At a limit it is the name of that limit, such as `bytes` for a full server. */
  readonly refusal?: string | undefined

  constructor(reason: MailboxReason, message: string, options: { cause?: unknown; refusal?: string | undefined } = {}) {
    super('signaling', message, options)
    this.reason = reason
    this.refusal = options.refusal
  }
}
