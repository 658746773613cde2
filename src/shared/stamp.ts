/** The last part of the stamp of a letter that release 0.12.0 cannot read (X7). It is part of a copy's format. */
export const closedMark = '!8'

/** The part of a stamp by which its writer tells a holder that the room goes on without it (S20). */
export function missMark(writer: string, holder: string): string {
  return `${writer} misses ${holder}`
}

export function writerThatMisses(stamp: string, holder: string): string | undefined {
  const end = missMark('', holder)
  const mark = stamp.split(',').find((part) => part.endsWith(end))
  return mark?.slice(0, -end.length)
}
