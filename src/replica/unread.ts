import type { Batch, Dot, Update } from './batch.js'
import type { Version } from './replica.js'

export function hasUnread({ updates }: Batch): boolean {
  return updates.some(({ isUnread }) => isUnread)
}

/**
 * Completes the updates whose page had not read their variable: each replaces the versions of that
 * variable among `saved`, as far as `mayReplace` agrees.
 */
export function replaceUnread(
  batch: Batch,
  saved: Iterable<readonly [Dot, Version | undefined]>,
  mayReplace: (update: Update, version: Version) => boolean = () => true,
): Batch {
  if (!hasUnread(batch)) return batch
  const updates = batch.updates.map((update) => ({ ...update, over: [...update.over] }))
  const unread = new Map(updates.filter(({ isUnread }) => isUnread).map((update) => [update.name, update]))
  for (const [dot, version] of saved) {
    const update = version && unread.get(version.name)
    if (update && mayReplace(update, version) && !update.over.includes(dot)) update.over.push(dot)
  }
  return { ...batch, updates }
}
