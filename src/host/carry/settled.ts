/**
 * A dismissal *settles* a conflict: the key's present value has then replaced the listed write. The key's dots have to
 * say so, since an absent browser may still have that write as its value (N5).
 */
import type { UnmergedRecord } from '../../contract/merges.js'
import { hasResult } from '../../machine/store/carry.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { dotsMax, originOf } from '../../machine/store/origins.js'
import type { StoreState } from '../../machine/store/state.js'
import { clockCovers, type Dot, type Dots, dotsCover } from '../../shared/dots.js'
import { grouped } from './reducer-copies.js'

/** The groups whose writes are all dismissed, and of which the room may not know yet. */
export function dismissedGroups(unmerged: readonly UnmergedRecord[]): UnmergedRecord[][] {
  const groups = grouped(unmerged, ({ reason, group }) => (reason === 'dismissed' && group ? group.join() : null))
  return [...groups.values()].filter((records) => records.length === records[0]?.group?.[1])
}

/**
 * Whether each key of the group has a write that the listed one did not know. If only some keys counted as replaced, a
 * later merge would carry the rest of a transaction.
 */
export function isReplaced(group: readonly UnmergedRecord[], dotsOf: (key: string) => Dots | undefined): boolean {
  return group.every(({ key, dots }) => {
    const present = dotsOf(key)
    return present && !dotsCover(dots, present[0])
  })
}

/** The change that leaves a key as it is, and notes that it has replaced these writes. None if the room knows that. */
export function replacing({ origins, items }: StoreState, key: string, replaced: readonly Dot[]): CarriedChange[] {
  const origin = originOf(origins, key)
  if (!origin) return []
  const { dots, guard, narrow } = origin
  const added = replaced.filter((dot) => dot[0] !== dots[0][0] && !dotsCover(dots, dot))
  const value = (origins.keys.has(key) && items.get(key)?.value) || null
  return added.length > 0 ? [{ key, value, guard, dots: [dots[0], ...added], ...(narrow && { narrow }) }] : []
}

/** The room has had this write, but may not know that a conflict was settled in its favour. Returns what tells it. */
export function passedOn(store: StoreState, { key, dots }: CarriedChange): CarriedChange[] {
  const present = originOf(store.origins, key)?.dots
  // The dots that a full list of a later write lacks may just be old.
  if (present?.length === dotsMax && !dotsCover(dots, present[0])) return []
  const unknown = dots.slice(1).filter((dot) => !clockCovers(store.origins.clock, dot))
  return replacing(store, key, unknown)
}

/** Whether two histories have settled one conflict in opposite ways, so that each value has replaced the other. */
export function isOpposed(store: StoreState, change: CarriedChange): boolean {
  const present = originOf(store.origins, change.key)?.dots
  if (!present || present[0][0] === change.dots[0][0]) return false
  return dotsCover(present, change.dots[0]) && dotsCover(change.dots, present[0]) && !hasResult(store, change)
}
