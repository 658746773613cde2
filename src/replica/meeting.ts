import type { Author, Batch, Dot } from './batch.js'
import { detached } from './gaps.js'
import {
  apply,
  hasSeen,
  hasSeenBatch,
  join,
  printOf,
  type Replica,
  type State,
  stateFor,
  type Version,
} from './replica.js'
import { replaceUnread } from './unread.js'

/** The result of merging a peer's replica with its browser's disk. */
export interface Meeting {
  /** The new state of the disk. Null: the value is on the disk and was not read. */
  readonly next: State
  readonly print: number
  /** Versions whose values only the disk has. */
  readonly missing: readonly Dot[]
}

/**
 * Computes the new state of the disk from what it has, what closing pages have left, and what the
 * peer has. Compares with the whole state of the disk, since another tab may have stored updates
 * that this one has not seen, or may have replaced them.
 */
export function meet(mine: Replica, there: State, left: readonly Batch[]): Meeting {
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
  return { next, print: printOf(next), missing }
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
