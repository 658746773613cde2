/** What an import adds to a Yjs document. A merge alone brings back nothing that the room has deleted since the export. */
import { joinUpdates } from './join-updates.js'
import { type Reverted, refill } from './yjs-revert.js'

/** Both are lists of updates. Damaged ones are left out. */
export function refillDocument(exported: readonly Uint8Array[], present: readonly Uint8Array[]): Reverted {
  const [old, now] = [exported, present].map((updates) => joinUpdates([], updates, false).updates[0])
  return refill(old, now)
}
