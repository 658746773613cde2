/**
 * Marks are deletions of keys that do not exist. The machine remembers them like any other deletion,
 * and no page sees them. With them a carry tells later carries what a machine of version 4 has no
 * field for (N4).
 */
import type { CarriedChange } from '../../machine/store/command.js'
import type { Origin, Origins } from '../../machine/store/state.js'
import { clockCovers, type Dot, type DotClock } from '../../shared/dots.js'

const prefix = '\0comity:'
/** Begins the writer of a receipt. No history's id has this character, so a receipt covers no write. */
const receiptPrefix = '~'

/**
 * Part of the last `store.carry` of each round. Since a command needs its keys unchanged, it is refused if another
 * carry came after its comparison, which may have brought a mark.
 */
export const turnMark: CarriedChange = { key: prefix, value: null, guard: 'none', dots: [['-', 1]] }

/** Says that an ended history had the writes up to this dot, and has forgotten which of them it deleted. */
export function forgottenMark(dot: Dot): CarriedChange {
  return { ...turnMark, key: prefix + dot.join(), dots: [dot] }
}

/** As the dot of a mark, this says that the writes up to `dot` are all carried or listed. */
export function receiptOf([writer, index]: Dot): Dot {
  return [receiptPrefix + writer, index]
}

/** Whether `receiptOf` has made this dot. */
export function isReceipt([writer]: Dot): boolean {
  return writer.startsWith(receiptPrefix)
}

/** Whether a deletion of this key is a mark. */
export function isMark(key: string): boolean {
  return key.startsWith(prefix)
}

/** The deletions that `forgottenMark` has made. */
export function marksOf({ deleted }: Origins): Origin[] {
  return [...deleted].flatMap(([key, origin]) => (isMark(key) && key !== prefix ? origin : []))
}

/** The writes of other histories that a forgotten deletion may have replaced, and the receipts. */
export function forgottenOf(origins: Origins): DotClock {
  const all = new Map(origins.forgotten)
  for (const { dots } of marksOf(origins)) if (!clockCovers(all, dots[0])) all.set(...dots[0])
  return all
}
