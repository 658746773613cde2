import type { MailboxStorage } from '../../shared/mailbox.js'

/**
 * Where a server keeps its boxes. A box's name has 64 hex digits here: `prefixOf` its room, and then the page's box.
 * `list` has the order of arrival (X5). `put` overwrites a copy of the same id, which may be damaged, and leaves it its
 * place. A `list` during a `put` shows the old copies, the new one, or both.
 * The store itself deletes the boxes that have had no `list` or `put` for the limit `unusedMs`, except those of passes.
 */
export interface BoxStore extends MailboxStorage {
  /** The bytes of all copies. */
  readonly bytes: number
  /** The bytes of each copy of the box, by its id. 0 if the store does not know them. */
  sizes(box: string): Promise<ReadonlyMap<string, number>>
  /** How many boxes with a copy have this `prefixOf`. Absent if the store cannot count them. */
  countBoxes?(prefix: string): Promise<number>
  /** The bytes by which the copies may grow before their disk is down to its reserve. Absent without a disk. */
  spareBytes?(): Promise<number>
  /**
   * Frees that many bytes by deleting boxes that have been unused for `dispensableMs`, the longest unused first. It deletes
   * none if they all have fewer bytes. The boxes of passes and those with this `prefixOf` stay. Absent if it cannot delete.
   */
  makeSpace?(bytes: number, keptPrefix: string): Promise<void>
}

/** What one network address has added since `began`, which is in ms since 1970. */
export interface Day {
  readonly began: number
  boxes: number
  bytes: number
}

/** Keeps the days of addresses for a server that often loses its memory. It may round a day's bytes up. */
export interface DayStore {
  read(address: string): Day | undefined
  write(address: string, day: Day): void
}

/** The hex digits of `prefixOf`. */
export const prefixLength = 32

/** The SHA-256 of bytes, or of a text's UTF-8, as 64 hex digits. */
export type Sha256 = (data: Uint8Array | string) => string

/** The 32 hex digits that begin the names of a room's boxes. So a token for one room opens no box of another. */
export function prefixOf(room: string, sha256: Sha256): string {
  // Unlike UTF-8, JSON keeps two names apart that differ in a lone surrogate.
  return sha256(JSON.stringify(room)).slice(0, prefixLength)
}

/** The prefix of the boxes that hold the passes of rooms. No room has it, since no name has such a hash. */
export const passPrefix: string = 'f'.repeat(prefixLength)

/** The box with the pass of the room that has this `prefixOf`, or with the mark of its deletion. It never expires. */
export function passBoxOf(prefix: string): string {
  return passPrefix + prefix
}

/** The operator's line for a box that `makeSpace` has deleted. */
export function displacedLine(box: string): string {
  return `deleted the box ${box}, which was unused for over a year, since the mailboxes are full`
}

/** The operator's line for a box that a store has deleted at the limit `unusedMs`. */
export function unusedLine(box: string, unusedMs: number): string {
  return `deleted the unused box ${box} (mailbox limit unusedMs=${unusedMs})`
}
