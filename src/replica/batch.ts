/**
 * Numbers its updates 1, 2, 3. The id is random, and only one life of a page has it at a time, so no
 * two updates share a dot.
 */
export type Author = string

/** Identifies an update: its author, a colon, and the update's number. */
export type Dot = string

/** One `set` or `delete` of one variable. */
export interface Update {
  readonly name: string
  /** When it was made, ms since 1970. Decides between versions in conflict. */
  readonly at: number
  /** The encoded value; null: the variable was deleted. */
  readonly value: Uint8Array | null
  /** The versions that its page knew, which it replaces. */
  readonly over: readonly Dot[]
  /**
   * The page had not read the variable, so `over` lacks what its browser had saved (`unread.ts`).
   * Never sent to another peer.
   */
  readonly isUnread?: boolean
}

/** Everything that a page has set in one task. A replica applies all of it or nothing. */
export interface Batch {
  readonly author: Author
  /** The number of the first update; the others follow. An author numbers its updates from 1. */
  readonly number: number
  /**
   * The newest updates that its replica had seen from other authors. The batch can be applied only
   * where these were seen too.
   */
  readonly after: readonly Dot[]
  readonly updates: readonly Update[]
}

export function dotOf(author: Author, number: number): Dot {
  return `${author}:${number}`
}

export function authorOf(dot: Dot): Author {
  return dot.slice(0, dot.lastIndexOf(':'))
}

export function numberOf(dot: Dot): number {
  return Number(dot.slice(dot.lastIndexOf(':') + 1))
}

/** The number of the last update. */
export function lastNumberOf({ number, updates }: Batch): number {
  return number + updates.length - 1
}
