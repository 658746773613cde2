import { type Author, authorOf, type Batch, type Dot } from './batch.js'
import { detached } from './gaps.js'
import {
  apply,
  hasSeen,
  hasSeenBatch,
  join,
  printWith,
  type Replica,
  type Seen,
  type State,
  stateFor,
  sumsOf,
  type Version,
} from './replica.js'
import { replaceUnread } from './unread.js'

/** The result of merging a peer's replica with its browser's disk. */
export interface Meeting {
  /**
   * The new state of the disk. Its clock leaves out authors without a version or tip on whom disk and
   * replica agree. Null: the value is on the disk and was not read.
   */
  readonly next: State
  /** The fingerprints of the whole state of the disk, after and before. */
  readonly print: number
  printBefore(): number
  /** Versions whose values only the disk has. */
  readonly missing: readonly Dot[]
}

/**
 * Computes the new state of the disk from what it has, what closing pages have left, and what the
 * peer has. Compares with the whole state of the disk, since another tab may have stored updates
 * that this one has not seen, or may have replaced them.
 */
export function meet(whole: Replica, disk: State, left: readonly Batch[]): Meeting {
  // A leftover may refer to any author. And if most authors have a version, few can be left out.
  const authors = left.length > 0 || whole.clock.size <= 2 * whole.versions.size ? null : authorsAtStake(whole, disk)
  const mine = authors ? { ...whole, clock: entriesOf(whole.clock, authors) } : whole
  const there = authors ? { ...disk, clock: entriesOf(disk.clock, authors) } : disk
  const [all, part] = [sumsOf(whole.clock), sumsOf(mine.clock)]
  const rest = { high: all.high - part.high, low: all.low - part.low }
  const next: Replica<Version | null> = {
    clock: new Map(there.clock),
    tips: new Set(there.tips),
    versions: new Map(there.versions),
  }
  // If the disk has seen the batch, the worker has saved it after all. A page leaves everything that
  // its worker has not confirmed, so the updates before it are there, unless the disk has lost them.
  for (const batch of inOrder(left)) {
    const isNext = (next.clock.get(batch.author)?.number ?? 0) >= batch.number - 1
    if (!isNext && hasSeenBatch(mine, batch)) continue
    for (const one of isNext ? [batch] : detached(batch)) {
      if (hasSeenBatch(next, one)) continue
      // A leftover may be found late, and must not replace what was set after it.
      apply(
        next,
        replaceUnread(one, versionsOf(next, mine), (update, version) => version.at <= update.at),
      )
    }
  }
  join(next, stateFor(mine, next.clock))
  const missing = [...next.versions].flatMap(([dot, version]) => (version || hasSeen(mine.clock, dot) ? [] : [dot]))
  return { next, print: printWith(next, rest), printBefore: () => printWith(there, rest), missing }
}

/** The authors whose entries differ, or who have a version or a tip. An old room has thousands of others. */
function authorsAtStake(mine: State, there: State): Set<Author> {
  const authors = new Set<Author>()
  let shared = 0
  mine.clock.forEach((seen, author) => {
    const theirs = there.clock.get(author)
    if (theirs) shared += 1
    if (theirs?.number !== seen.number || theirs.at !== seen.at) authors.add(author)
  })
  if (shared < there.clock.size)
    for (const author of there.clock.keys()) if (!mine.clock.has(author)) authors.add(author)
  for (const { tips, versions } of [mine, there])
    for (const dots of [tips, versions]) for (const dot of dots.keys()) authors.add(authorOf(dot))
  return authors
}

function entriesOf(clock: State['clock'], authors: ReadonlySet<Author>): Map<Author, Seen> {
  const entries = new Map<Author, Seen>()
  for (const author of authors) {
    const seen = clock.get(author)
    if (seen) entries.set(author, seen)
  }
  return entries
}

/**
 * What the peer's replica has not seen yet, together with the values that were read from the disk.
 */
export function stateOfDisk(next: State, read: ReadonlyMap<Dot, Version>): State {
  return {
    ...next,
    versions: new Map([...next.versions].map(([dot, version]) => [dot, version ?? read.get(dot) ?? null])),
  }
}

/** The versions on the disk, as far as their content is at hand. */
function* versionsOf(disk: State, mine: Replica): Generator<[Dot, Version | undefined]> {
  for (const [dot, version] of disk.versions) yield [dot, version ?? mine.versions.get(dot)]
}

/** Browsers list leftovers in any order. Sorts them by page load, and by number within each. */
function inOrder(left: readonly Batch[]): Batch[] {
  const began = new Map<Author, number>()
  const batches = [...left].sort((a, b) => a.number - b.number)
  for (const { author, updates } of batches) if (!began.has(author)) began.set(author, updates[0]?.at ?? 0)
  return batches.sort((a, b) => (began.get(a.author) ?? 0) - (began.get(b.author) ?? 0))
}
