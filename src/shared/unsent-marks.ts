/** The stored marks of unsent work (X8). They are further keys in the database that has a browser's last sealed copy. */

/** The object store of that database. */
export const mailboxStore = 'copies'
/** What the key of each mark begins with. */
export const markPrefix = 'unsent:'
/** This key says that all work from before the first mark has gone out. Release 0.11.0 has set no marks. */
export const trackedKey = 'tracked'

/** What the keys of a room's urgent marks in `localStorage` begin with. `room` is its local name. */
export const lastMarksOf = (room: string): string => `comity:unsent:${room.length}:${room}:`

/** What a page stores while a server may lack its work. */
export interface Mark {
  /** The Yjs documents that it has edited. `keepsDeleted`: the document has `gc: false`. */
  readonly documents: readonly (readonly [name: string, keepsDeleted: boolean])[]
  /** The peer whose log has its writes, and the history of that log. */
  readonly peerId: string
  readonly history: string | undefined
  /** Some of its work waits in its memory, so no other tab may say `local`. */
  readonly isInMemory?: true
  /** When its first unsent work was done, ms since 1970 (V4). Release 0.15.0 sets none. */
  readonly since?: number
  /**
   * Present if it has set a variable (V4). Has the names and prefixes, behind `=` or `*`, of those written variables whose
   * conflicts the app settles. Release 0.16.0 sets none.
   */
  readonly ownRules?: readonly string[]
  /** The `WaitingWork` of a page's second mark, which has only this. */
  readonly waiting?: object
}

export interface StoredMarks {
  readonly isTracked: boolean
  /** `isOrphan`: its page has ended, is suspended, or has stood still when it was asked. */
  readonly marks: readonly { readonly key: string; readonly mark: Mark; readonly isOrphan: boolean }[]
}

/** One page's access to the marks of its browser in one room. */
export interface MarkStore {
  /** Returns a new key. Its mark is an orphan after `release`, after the page's end, and when `onlost` is called. */
  claim(onlost: () => void): string
  release(): void
  /** Asks the page of that mark to show that it runs. */
  ask(key: string): void
  /** Makes that mark an orphan, unless its page has run since it was asked. The page hears of that when it runs again. */
  takeIfSilent(key: string): void
  read(): Promise<StoredMarks>
  /** Resolves with the keys that have this prefix, and their values. `comity/versions` keeps such records beside the marks. */
  readRecords(prefix: string): Promise<(readonly [key: string, value: unknown])[]>
  /**
   * Begins within the call, and resolves when all changes are on the disk. Null deletes a key. `isUrgent`: these marks
   * of waiting work count even if the page ends right after the call.
   */
  write(changes: readonly (readonly [key: string, value: object | true | null])[], isUrgent?: boolean): Promise<void>
  /** Calls the listener when another page has written, and when a mark that `read` has shown becomes an orphan. */
  watch(listener: () => void): void
  close(): void
}

/** The options of `hasUnsentWork`. */
export interface UnsentWorkOptions {
  /** The secret of a private room. */
  secret?: string | undefined
}

/** `hasUnsentWork` of the pages that `comity/testing` has installed. The last one stands in for the browser's page. */
export const installed: ((name: string, options?: UnsentWorkOptions) => Promise<boolean>)[] = []

/** `keys`: those of the object store. `hasRoom`: the browser has stored anything of the room. */
export function isUnsent(keys: readonly unknown[], hasRoom: boolean): boolean {
  return keys.some((key) => String(key).startsWith(markPrefix)) || (hasRoom && !keys.includes(trackedKey))
}
