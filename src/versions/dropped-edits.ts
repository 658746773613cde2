/** Finds the insertions that Yjs drops although no person has chosen to delete them. */
import { joinUpdates } from '../shared/join-updates.js'
import { covers, deletedIn, type Ranges, splitAll } from '../shared/yjs-revert.js'
import { itemsOf, type Lists, treeOf } from '../shared/yjs-tree.js'
import { kinds, readUpdate } from '../shared/yjs-update.js'

/**
 * True if `written` shows one of the insertions `own`, and `present` has deleted a type around it, such as its paragraph.
 * With `withValues` a replaced value of a map counts too. Both documents are lists of updates.
 */
export function hasDropped(
  written: readonly Uint8Array[],
  own: Ranges,
  present: readonly Uint8Array[],
  withValues: boolean,
): boolean {
  const read = (updates: readonly Uint8Array[]) => readUpdate(joinUpdates([], updates, false).updates[0] as Uint8Array)
  const old = read(written)
  const [wasDeleted, isDeleted] = [deletedIn(old), deletedIn(read(present))]
  const isIn = (lists: Lists | undefined, isGone: boolean): boolean =>
    [...(lists?.values() ?? [])].some((list) =>
      itemsOf(list).some((item) => {
        if (covers(wasDeleted, item)) return false
        const isLost = isGone || (withValues && list.key.length > 0 && covers(isDeleted, item))
        if (item.struct.kind === kinds.type) return isIn(item.children, isGone || covers(isDeleted, item))
        return isLost && covers(own, item)
      }),
    )
  return [...treeOf(splitAll(old.structs, [wasDeleted, own])).values()].some((lists) => isIn(lists, false))
}

export function overlap(one: Ranges, other: Ranges): boolean {
  return [...one].some(([client, ranges]) =>
    other.get(client)?.some(([from, to]) => ranges.some(([start, end]) => start < to && from < end)),
  )
}
