import type { Progress } from '../contract/messages.js'
import type { ConnectionReason } from '../shared/failure.js'

/** Why the room is not ready. */
export interface Waiting {
  /**
   * - `no-quorum`: too few of the room's voters are online. With an empty `missing`, a decision waits in an offline
   *   draft or for a failing mailbox, and `message` says which.
   * - `no-member`: this browser does not have the room, and has found no peer that has it.
   * - `unreachable`: a peer is there, and the links to it fail.
   * - `loading`: the worker is starting, connects to a member or receives the room from one, or the page's last peer
   *   is leaving. With `continueAfter` or `partition: 'reopen'` also:
   *   the page has started or woken up, and looks for the others. With a mailbox also: a decision waits for a slow mailbox.
   */
  readonly reason: 'no-quorum' | 'no-member' | 'unreachable' | 'loading'
  /** With `loading`, during a long download: its bytes, about twice a second. */
  readonly progress?: Progress
  /** The ids of the absent voters, or of the unreachable peers. `room.members` has their `user` and last `state`. */
  readonly missing: readonly string[]
  /** With `unreachable`: why no link comes up, and a sentence with the remedy. */
  readonly cause?: ConnectionReason
  /**
   * Also set with `no-member` if a server or the lack of storage keeps the peer from founding the room, and with that or `no-quorum` if the
   * page uses pairing.
   */
  readonly message?: string
  /** For the developer, not for users: names `continueAfter` if `partition: 'continue'` does not go on, since no call waits. */
  readonly hint?: string
}
