/**
 * A machine remembers only its last deletions, and a key's dots have only the last write of each
 * term. So a history that lacks a key cannot always tell whether it has deleted that key or never
 * had it. This file narrows that doubt down to the writes of certain writers (N4).
 */
import { deletionsMax } from '../../machine/store/origins.js'
import type { Dot, DotClock } from '../../shared/dots.js'
import { isReceipt } from './marks.js'

/** The last write of a key in one history. */
export interface Seen {
  readonly isDeletion: boolean
  /** The other history has had it. */
  readonly isShared: boolean
}

/**
 * Whether a history may have forgotten a deletion that the other one lacks. That takes as many
 * later changes as it remembers deletions. `writes`: its deletions in their order, and its keys.
 */
export function hasForgotten(writes: readonly Seen[]): boolean {
  return (
    writes.find(({ isDeletion }) => isDeletion)?.isShared === false &&
    writes.filter(({ isShared }) => !isShared).length >= deletionsMax
  )
}

/**
 * The writers of which a history may have deleted a write, without the other history's knowledge.
 * `own`: the writers of its log that count. `isShared`: the other history knows that dot of `forgotten`.
 */
export function doubtedWriters(
  forgets: boolean,
  own: Iterable<string>,
  forgotten: DotClock,
  isShared: (dot: Dot) => boolean,
): readonly string[] {
  if (forgets) return [...own, ...forgotten.keys()]
  return [...forgotten].every((dot) => isReceipt(dot) || isShared(dot)) ? [] : [...forgotten.keys()]
}
