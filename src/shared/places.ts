/**
 * Each place in a browser where a person's work can wait (X8). While any of them has work, `observeSaving` does not say
 * `saved`, `hasUnsentWork` is true, and `forget` with `ifSaved` rejects. A new place belongs in this list.
 *
 * | place                                      | an open page asks | a closed room has | the work leaves                |
 * |--------------------------------------------|-------------------|-------------------|--------------------------------|
 * | an unsettled write, dispatch or vote       | `room.unsaved`    | a mark            | by itself                      |
 * | the same, stored by a page that has ended  | its second mark   | that (S26)        | by itself                      |
 * | the log, the variables and Yjs documents   | the box or keeper | a mark            | by itself                      |
 * | the same of other tabs and earlier visits  | their marks       | their marks       | by itself                      |
 * | the edits of a disconnected Yjs provider   | `withheld`        | a mark            | when it connects or ends       |
 * | a `pending` entry of `room.unmerged`       | `unmerged`        | that, and a mark  | when its lock is free          |
 * | any other entry of `room.unmerged`         | `unmerged`        | that              | when the app dismisses it      |
 * | the stored actions of a reducer            | `storage`         | that              | when the app calls `replicate` |
 *
 * The last two need no mark, since the disk itself shows them. The conflicts of a variable and the dropped actions in a
 * game are part of the room, so they are saved with it.
 *
 * Two kinds of work do not keep a page from `saved`. A page that has opened a game ignores the stored actions that none
 * of its games has taken, which may be of a name, a version or a user that the app never opens again. And the `draft`
 * of `editKey` is in no place, unless `useEdit` lists it.
 */
import { isCopyId } from './reducer-copy.js'

/** The places whose work does not leave by itself. */
export interface Places {
  /** The name of a document whose provider is disconnected and has edits. */
  readonly withheld?: string | undefined
  readonly unmerged: readonly Entry[]
  /** The only keys of stored actions that count. Default: all of the room. */
  readonly ownActions?: ReadonlySet<string> | undefined
  /** Returns the browser's `localStorage`. It may throw. */
  readonly storage: () => Pick<Storage, 'length' | 'key' | 'getItem'> | undefined
}

/** An entry of `room.unmerged`, or its stored record. */
export interface Entry {
  readonly id: string
  readonly reason: string
}

/** Names the first of these places that has work, with the remedy. `room` is the room's local name. */
export function whyWaiting(room: string, { withheld, unmerged, storage, ownActions }: Places): string | undefined {
  if (withheld !== undefined) return `the provider of the Yjs document ${JSON.stringify(withheld)} is disconnected`
  if (unmerged.some((entry) => !isPending(entry))) return 'room.unmerged lists a conflict. Resolve or dismiss it'
  if (unmerged.length > 0) return 'room.unmerged has a pending write. Keep the room open'
  return hasActions(room, storage, ownActions) ? 'a game has stored actions. Call replicate()' : undefined
}

export function isPending({ reason }: Entry): boolean {
  return reason === 'pending'
}

/** False for a dismissed record, and for the copy of a game, which goes into the box with the room. */
export function isOutsideBox({ id, reason }: Entry): boolean {
  return reason !== 'dismissed' && !isCopyId(id)
}

/** `reducer/page/saved.ts` writes these keys. Its seeds, its own kinds of action and dropped actions wait for nothing. */
function hasActions(room: string, open: Places['storage'], only: Places['ownActions']): boolean {
  try {
    const storage = open()
    for (const key of only ?? Array.from({ length: storage?.length ?? 0 }, (_, i) => storage?.key(i))) {
      const record = key?.startsWith(`comity:actions:${room.length}:${room}:`) ? storage?.getItem(key) : null
      if (record?.includes('"kind":"app"') && !record.includes('"isDropped":true')) return true
    }
  } catch {
    // A browser that refuses `localStorage` has stored no action.
  }
  return false
}
