/** What remains of a room's identities after `forget()`: random ids and positions, and none of the room's data (N8). */
import type { LogEnd, StoredState, Tombstone } from './storage.js'

/** Most tombstones on one disk, for all its rooms. That is a year of three logouts a day, and about 200 KB. */
const tombstonesMax = 1_024

/** The stored tombstones with the new ones at their end, and without the oldest if there are too many. */
export function withTombstones(stored: readonly Tombstone[] | undefined, more: readonly Tombstone[]): Tombstone[] {
  return [...(stored ?? []), ...more].slice(-tombstonesMax)
}

/** The end of the room's log, or null if the log is empty. */
export function logEndOf({ lineage, groups }: StoredState): LogEnd | null {
  const { snapshot, entries = [] } = groups.get(0) ?? {}
  let last = snapshot?.meta
  for (const entry of entries) {
    const configuration = entry.type === 'configuration' ? entry.configuration : last?.configuration
    if (configuration && entry.index > (last?.index ?? 0)) last = { ...entry, configuration }
  }
  if (!lineage || !last) return null
  const { voters, outgoing } = last.configuration
  return { roomId: lineage.roomId, term: last.term, index: last.index, voters, outgoing }
}
