/** Tells rows that are named by their position, such as `contacts.0.phone`, from those that are named by an id. */

/**
 * True if these renames move rows up or down. Then each value belongs to its control and not to its name. With ids it
 * is the reverse, as when a framework reuses the control of `order-1` for `order-2`.
 *
 * `before` and `after` have all names of the form.
 */
export function areRowsMoved(
  renames: readonly (readonly [from: string, to: string])[],
  before: ReadonlySet<string>,
  after: ReadonlySet<string>,
): boolean {
  const [oldRows, newRows] = [rowsOf(before), rowsOf(after)]
  const isMove = ([from, to]: readonly [string, string]): boolean => {
    const [old, now] = [from.split(/(\d+)/), to.split(/(\d+)/)]
    const at = old.findIndex((piece, at) => piece !== now[at])
    if (at % 2 !== 1 || old.slice(at + 1).join('') !== now.slice(at + 1).join('')) return false
    const list = old.slice(0, at).join('')
    // Positions begin at 0 or 1, and have no gap.
    const isPosition = (number: number, rows: Set<string>): boolean => number <= 1 || rows.has(list + (number - 1))
    return isPosition(Number(old[at]), oldRows) && isPosition(Number(now[at]), newRows)
  }
  return renames.every(isMove) && renames.some(([from, to]) => before.has(to) || after.has(from))
}

/** Each beginning of a name that ends with a number. */
function rowsOf(names: ReadonlySet<string>): Set<string> {
  const rowsIn = (name: string): string[] =>
    [...name.matchAll(/\d+/g)].map((found) => name.slice(0, found.index + found[0].length))
  return new Set([...names].flatMap(rowsIn))
}
