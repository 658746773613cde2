/** Changes the browser's list of unmerged writes (N5). A failure of the disk stops the host. */

import type { MergeRecords, UnmergedRecord } from '../../contract/merges.js'
import { dotsCover } from '../../shared/dots.js'
import { isCopyId } from '../../shared/reducer-copy.js'
import { notesBeyond } from './edit-bases.js'

/**
 * Stores what is left of an ended store after a pass over it. The store itself and the notes of its edits are
 * dropped unless a record is `pending`. So are the earlier records for which `hasArrived` holds. Never rejects.
 */
export function settleStore(
  records: MergeRecords,
  id: string,
  left: readonly UnmergedRecord[],
  hasArrived?: (record: UnmergedRecord) => unknown,
): Promise<void> {
  return records
    .update((merges) => {
      // Another tab has finished this store.
      const settled = merges.ended.find((store) => store.id === id)
      if (!settled) return merges
      const others = merges.unmerged.filter(
        (one) => (one.from !== id || one.reason !== 'pending') && !hasArrived?.(one),
      )
      const isPending = left.some(({ reason }) => reason === 'pending')
      const ended = merges.ended
        .filter((store) => isPending || store.id !== id)
        .map((store) => (store.id === id ? { ...store, state: undefined } : store))
      const edits = !isPending && merges.edits && notesBeyond(settled.clock, merges.edits)
      return { ended, unmerged: newest(others, left), ...(edits && { edits }) }
    })
    .catch((error) => records.failed(error))
}

/** Notes that the room knows of the dismissal of these records. Never rejects. */
export function dropGroups(records: MergeRecords, ids: ReadonlySet<string>): Promise<void> {
  return records
    .update(({ unmerged }) => ({
      unmerged: unmerged.map((one) => (ids.has(one.id) ? { ...one, group: undefined } : one)),
    }))
    .catch((error) => records.failed(error))
}

/** Adds the records of a keeper. */
export function copyRecords(records: MergeRecords, added: readonly UnmergedRecord[]): void {
  records.update(({ unmerged }) => ({ unmerged: newest(unmerged, added) })).catch((error) => records.failed(error))
}

/** Dismisses the records that another peer has dismissed. */
export function dropDismissed(records: MergeRecords, ids: readonly string[]): void {
  const chosen = new Set(ids)
  // Without this check two peers would tell each other of a dismissal for ever.
  if (records.current.unmerged.some(({ id, reason }) => chosen.has(id) && reason !== 'dismissed'))
    records.dismiss(ids).catch((error) => records.failed(error))
}

/**
 * Each log of a browser brings its own state of a key. A write is listed once, and not beside a
 * write that replaced it. A pending record gives way to a decision on the same write.
 */
export function newest(listed: readonly UnmergedRecord[], added: readonly UnmergedRecord[]): UnmergedRecord[] {
  const byKey = new Map<string, UnmergedRecord[]>()
  for (const record of [...listed, ...added]) {
    const key = `${record.kind === 'counter'} ${isCopyId(record.id)} ${record.key}`
    const others = (byKey.get(key) ?? []).filter(({ id, reason }) => id !== record.id || reason !== 'pending')
    if (others.some(({ dots }) => dotsCover(dots, record.dots[0]))) continue
    byKey.set(key, [...others.filter(({ dots }) => !dotsCover(record.dots, dots[0])), record])
  }
  return [...byKey.values()].flat()
}
