/** The answer that ends a comparison by ranges: all that the asker needs to join the answerer's state. */
import { type Author, authorOf, type Dot, numberOf } from './batch.js'
import { listsAuthor, type Outline } from './ranges.js'
import { hasSeen, printOf, type Replica, raise, type Seen, type Version } from './replica.js'

/** A clock entry that is ahead of the asker's, which had the number `from`. */
export interface Advance extends Seen {
  readonly from: number
}

export interface Delta {
  /** The fingerprint of the answerer's whole state. */
  readonly print: number
  readonly clock: ReadonlyMap<Author, Advance>
  /** All tips and versions among the updates by which `clock` advances. */
  readonly tips: ReadonlySet<Dot>
  readonly versions: ReadonlyMap<Dot, Version>
  /** The asker's tips and versions that the answerer has seen and does not have. */
  readonly goneTips: readonly Dot[]
  readonly goneVersions: readonly Dot[]
}

/** The answer to an outline for which `findingsOf` is null. */
export function deltaFor(mine: Replica, outline: Outline): Delta {
  const { listed } = outline
  const clock = new Map<Author, Advance>()
  for (const [author, { number, at }] of mine.clock) {
    if (!listsAuthor(outline, author)) continue
    const theirs = listed.clock.get(author)
    if (!theirs || theirs.number < number || theirs.at < at)
      clock.set(author, { number, at, from: theirs?.number ?? 0 })
  }
  return {
    print: printOf(mine),
    clock,
    tips: new Set([...mine.tips].filter((dot) => isInAdvance(clock, dot))),
    versions: new Map([...mine.versions].filter(([dot]) => isInAdvance(clock, dot))),
    goneTips: [...listed.tips].filter((dot) => hasSeen(mine.clock, dot) && !mine.tips.has(dot)),
    goneVersions: [...listed.versions].filter((dot) => hasSeen(mine.clock, dot) && !mine.versions.has(dot)),
  }
}

/**
 * Has the effect of `join` with the answerer's state, also if this replica has changed since it
 * asked. Ignores the answer to a replica that had seen more.
 */
export function joinDelta(mine: Replica, delta: Delta): void {
  const { clock, tips, versions } = mine
  for (const [author, { from }] of delta.clock) if ((clock.get(author)?.number ?? 0) < from) return
  for (const dot of delta.goneTips) tips.delete(dot)
  for (const dot of delta.goneVersions) versions.delete(dot)
  // These came after the question, and the answerer has seen them replaced.
  for (const dot of tips) if (isInAdvance(delta.clock, dot) && !delta.tips.has(dot)) tips.delete(dot)
  for (const dot of versions.keys()) if (isInAdvance(delta.clock, dot) && !delta.versions.has(dot)) versions.delete(dot)
  for (const dot of delta.tips) if (!hasSeen(clock, dot)) tips.add(dot)
  for (const [dot, version] of delta.versions) if (!hasSeen(clock, dot)) versions.set(dot, version)
  for (const [author, seen] of delta.clock) raise(clock, author, seen)
}

/** Whether the update is one of those by which the clock advances. */
export function isInAdvance(clock: Delta['clock'], dot: Dot): boolean {
  const advance = clock.get(authorOf(dot))
  return advance !== undefined && advance.from < numberOf(dot) && numberOf(dot) <= advance.number
}
