/**
 * V5: a room that was founded a second time has an entry in the clock of its variables. Each release stores and passes on
 * such an entry, and none forgets it (V1).
 */

/** No browser's id begins with this. */
const mark = '~'

/** The author that stands for a founding at that time, ms since 1970. */
export function authorOfFounding(at: number): string {
  return mark + at
}

/** Undefined for the author of a page. */
export function foundingOf(author: string): number | undefined {
  return author[0] === mark ? Number(author.slice(1)) : undefined
}
