import type { ComityError } from '../client/errors.js'

/**
 * What `observeMailbox` tells. After a failure the page tries again within 30 s, and at once when signaling answers
 * again. `room.unsaved` leaves out the work that a failing box lacks, so show this state beside it.
 */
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

/**
 * What `observeSaving` tells of all of this browser's work in a room, also that of earlier visits and other tabs.
 *
 * Writes, lasting votes, variables and Yjs edits go out by themselves. The following work does not, and keeps the state
 * at `local`:
 *
 * - The edits of a disconnected Yjs provider wait until it connects or ends.
 * - An entry of `room.unmerged` waits until the app dismisses it, and a `pending` one until its lock is free.
 * - A game's stored action waits until a page of its `user` and `version` calls `replicate`. A page that has called
 *   `replicate` counts only the actions of its own games, while `hasUnsentWork` counts all.
 *
 * Work that no disk has stays `saving`: that of a room in memory, and of a provider with `persist: false`. The page
 * that sends for all is also `saving` while the changes of the others go out. If iOS suspends a tab while a write
 * waits in it, another tab can say `saved` until the first one resumes or ends.
 *
 * With a keeper, `saved` means that the keeper has acknowledged all of it. Without a mailbox, a page's first call of
 * `observeSaving` sends the keeper each stored document.
 */
export interface SavingStatus {
  /**
   * - `loading`: the page has not read the box yet.
   * - `saving`: a change is only in memory, or on its way to the box or to a keeper.
   * - `local`: all is on this browser's disk, and no server confirms it. That includes an entry of `room.unmerged`.
   * - `saved`: the server has all of it, and the next visit gets it. The state stays if the page goes offline.
   */
  readonly state: 'loading' | 'saving' | 'local' | 'saved'
  /**
   * Why no server confirms the work. It is absent in a room with neither a mailbox nor a keeper. With `loading` and
   * `saved`: the box had a `damaged` or `lost` copy, so the room may lack the work of an absent person.
   * The code `conflict` means that the server has all else. The rest is an entry of `room.unmerged`, a stored action of
   * a game that is not open, or an edit of a disconnected Yjs provider, and `message` says which.
   */
  readonly error?: ComityError
}
