import type { ComityError } from '../client/errors.js'

/** What `observeMailbox` tells. */
export interface MailboxStatus {
  /**
   * - `reading`: the visit has begun, and the page does not have the box's copies yet.
   * - `sending`: the box lacks a change, and will get it within seconds.
   * - `current`: the box has this page's work, apart from what `room.unsaved` counts.
   * - `unreachable`: the storage does not answer. The page goes on, and tries again.
   * - `refused`: the storage refuses the page or its copy, or has a copy that the page cannot use.
   * - `unused`: the room has no mailbox, or has a keeper.
   */
  readonly state: 'reading' | 'sending' | 'current' | 'unreachable' | 'refused' | 'unused'
  /**
   * With `unreachable` and `refused`: a `MailboxError`, or an `IncompatiblePeerError` for a copy of a newer release.
   * With another state: the box had a `damaged` or `lost` copy, so the room may lack the work of an absent person.
   */
  readonly error?: ComityError
}
