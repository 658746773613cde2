/** The public types of `comity/versions`. Times are ms since 1970. */

export interface VersionsOptions {
  /**
   * The least time between two versions that work causes, ms, from 1,000 to a day. A large room waits longer: a second
   * for each 500 bytes of its last version. Default: 120,000.
   *
   * Of several large deletions within this time, the largest and the latest are filed at its end or at `list()`, and
   * "Saved" waits only for the disk. One that is twice as large is filed at once. If the deleting page keeps no
   * versions, each other open page files its last capture before the loss.
   */
  every?: number | undefined
  /**
   * How long a version stays after the next one was filed, ms, from 1,000 to `Infinity`. Default: 30 days.
   *
   * It stays for at least a tenth of that time after the next visit. Time is the server's `Date` header where the page
   * can read that.
   */
  keep?: number | undefined
  /** Gets each failure that no call rejects with, and each damaged version. Default: `console.warn`. */
  onError?: ((error: Error) => void) | undefined
}

export interface Version {
  readonly id: string
  /** When the room had this state: by the server's clock if the page can read that, and else by the page's. */
  readonly at: number
  /** The `user` of the page that has filed it. The work in it may be another person's. */
  readonly user: string
  /** That of `save`, `'before a restore'`, `'with offline edits'`, or empty. Any member can write any text here. */
  readonly label: string
  /** Its size on the server. */
  readonly bytes: number
  /** True if the next version had lost more than a fifth of the content. */
  readonly isBeforeLoss: boolean
}

export interface RestoreOptions {
  /** Gets the name of each key, variable and Yjs document that differs. Those for which it returns false stay as they are. */
  only?: ((name: string) => boolean) | undefined
}

/**
 * The versions of one room. Each call needs the server, and rejects with `MailboxError` if that fails or refuses. Its reason
 * is `no-mailbox` in a room with a keeper. A call also rejects with the code `conflict` for a version that is gone, with
 * `RoomLeftError`, and with `TypeError` for wrong arguments.
 */
export interface Versions {
  /**
   * Resolves when the page has captured the room as it has found it, or cannot, as when it is offline. Await it before
   * a migration. Never rejects.
   */
  readonly ready: Promise<void>
  /** Resolves with the versions, the newest first. Files the room before a recent loss first, if that is still due. */
  list(): Promise<Version[]>
  /**
   * Files the room as it is now, and resolves with the version's id. That is the newest version's if the room has not
   * changed, unless the label is new. Rejects with `LimitExceededError` for a label of more than 200 code units.
   */
  save(label?: string): Promise<string>
  /** Resolves with the version as a backup, which `room.import` takes. It is not encrypted. */
  export(id: string): Promise<Uint8Array>
  /** Deletes these versions for all members. No page files an earlier capture afterwards. Ignores unknown ids. */
  delete(ids: readonly string[]): Promise<void>
  /**
   * Takes keys, variables and Yjs documents back to that version, by new writes and deletions. Counters, games, queues
   * and the tickets of guests stay as they are. An `editKey` of a key that changes ends as `lost`. Files the room first,
   * and resolves with that version's id once the server has all writes: a restore of that id is the undo. It is not
   * atomic. If it rejects, as a write or a lock can, repeat it. The code is `update-refused` if others book without a
   * pause in a calendar that it changes.
   *
   * Within an hour on the same page, a repeat gives the undo of the first try. A booking that is made in the restore's
   * last round trip is cancelled and kept in a version, so no slot gets double.
   */
  restore(id: string, options?: RestoreOptions): Promise<string>
}
