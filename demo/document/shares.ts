/** What the members of the document share with its readers. A reader's page gets nothing else of the room. */

/** The name of the share that has a `SharedParagraph` for each paragraph. */
export const paragraphsShare = 'paragraphs'

export interface SharedParagraph {
  readonly text: string
  /** The person who holds its lock, or null. */
  readonly editor: { readonly name: string; readonly color: string } | null
}

/** A guest has no name, so all pages call it by the end of its `user`. */
export function readerOf(user: string): string {
  return `Reader ${user.slice(-4)}`
}
