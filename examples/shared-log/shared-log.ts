/**
 * A log that every page appends to, and that all pages read in the same order: that of the store's
 * revisions. Each event takes one of the room's 65,536 keys, so delete the old ones of a long log.
 */
import type { Room, SetChange, Value } from 'comity'

/** Resolves with the event's revision, when a quorum has it. */
export function append(room: Room, log: string, event: Value): Promise<number> {
  return room.store.set(`${log}/${crypto.randomUUID()}`, event)
}

/**
 * Yields each event after the revision `after` once, and then waits for new ones. After a `reset`
 * event of the room, read from 0 again.
 */
export async function* read<T>(room: Room, log: string, after = 0): AsyncGenerator<SetChange<T>> {
  let batch: SetChange<T>[] = []
  for await (const change of room.store.watch<T>(`${log}/`, { from: after })) {
    if (change.type === 'set' && change.revision > after) batch.push(change)
    if (!change.last) continue
    // A watch that has to catch up yields all keys again, sorted by key.
    yield* batch.sort((a, b) => a.revision - b.revision)
    after = batch.at(-1)?.revision ?? after
    batch = []
  }
}
