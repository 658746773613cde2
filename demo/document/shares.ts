/** What the members of the document share with its readers. A reader's page gets nothing else of the room. */
import type { Shown } from '../frame/person.js'
import type { Stored } from './stored.js'

/** The name of the share that has `Texts`. */
export const textsShare = 'texts'
/** One for each of `parts`. */
export type Texts = readonly Stored[]

/** The name of the share that has the `Editor` of each of `parts`. */
export const editorsShare = 'editors'
/** The member that holds a paragraph's lock; null while the lock is free. */
export type Editor = Omit<Shown, 'you'> | null

/** A guest has no name, so all pages call it by the end of its `user`. */
export function readerOf(user: string): Shown {
  return { name: `Reader ${user.slice(-4)}`, color: null, you: false }
}
