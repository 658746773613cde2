import { isKeyUnder } from '../../shared/library-keys.js'
import type { Watched, WatchTarget } from '../page/connection/watches.js'
import type { FirstCopy } from './copy.js'

/**
 * What the copy has for a watch (R4). Undefined if the watch has to wait for the room. The page of an ephemeral key may
 * be gone, and an app would give an absent key its first value. An optimistic view is one that a person types in, so it
 * also loads without its key.
 */
export function viewOf({ store }: FirstCopy, target: WatchTarget): Watched | undefined {
  if ('current' in target) return undefined
  const mayBeEmpty = 'optimistic' in target
  if (target.type === 'store') {
    const item = store.get(target.key)
    if (item ? item.session !== null : !mayBeEmpty) return undefined
    return { type: 'store', record: item ? { value: item.value, revision: item.revision } : null }
  }
  if (target.type !== 'entries' && !(target.type === 'changes' && target.from?.revision === 0)) return undefined
  const items = [...store].filter(([key]) => isKeyUnder(target.prefix, key))
  if (items.length > 0 ? items.some(([, { session }]) => session !== null) : !mayBeEmpty) return undefined
  const records = items.map(([key, { value, revision }]) => [key, { key, value, revision, ephemeral: false }] as const)
  if (target.type === 'entries') return { type: 'entries', isAll: true, records }
  // The watch stays at revision 0, so the room begins with a second resync, as in R2.
  const position = { revision: 0, place: 0 }
  const changes = records.map(([key, now], i) => ({
    key,
    revision: now.revision,
    now,
    previous: null,
    position,
    last: i === records.length - 1,
  }))
  return { type: 'changes', resync: true, changes, until: position }
}
