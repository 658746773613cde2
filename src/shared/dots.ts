/** Names for writes to the store that mean the same in every history of a room (N4). */

/**
 * One write. `writer` names a term of one history, and `index` the entry. A term has one leader,
 * so a log with this entry has all earlier entries of that writer.
 */
export type Dot = readonly [writer: string, index: number]

/** A write, followed by the writes of other writers that it has replaced, the latest first. */
export type Dots = readonly [Dot, ...Dot[]]

/** The highest index of each writer. */
export type DotClock = ReadonlyMap<string, number>

/** Whether `dots` has this write or a later one of its writer. */
export function dotsCover(dots: readonly Dot[] | undefined, [writer, index]: Dot): boolean {
  return dots?.some((dot) => dot[0] === writer && dot[1] >= index) ?? false
}

/** Whether the clock has this write or a later one of its writer. */
export function clockCovers(clock: DotClock, [writer, index]: Dot): boolean {
  return (clock.get(writer) ?? 0) >= index
}
