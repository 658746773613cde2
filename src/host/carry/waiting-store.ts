/** Turns the writes that have waited in an ended page into a store, which the carrier copies or lists (X10). */
import type { EndedStore } from '../../contract/merges.js'
import type { WaitingWork } from '../../contract/waiting-work.js'
import type { MachineState } from '../../machine/machine.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { originOf, tagLength } from '../../machine/store/origins.js'
import { type Dot, dotsCover } from '../../shared/dots.js'
import { hashOf } from '../../shared/value-hash.js'

/** A write replaces the room's value if that is the one under it, or one of the page's own results. */
export function waitingStoreOf({ id, nonce, writes }: WaitingWork, { store }: MachineState): EndedStore {
  const changes = writes.map(({ key, value, guard, values, revision }): CarriedChange => {
    const [origin, dot] = [originOf(store.origins, key), [`${id}.1`, revision] as Dot]
    const at = values.indexOf(hashOf(store.items.get(key)?.value))
    // Another page's update may have come to the same result: two sales from a stock of 100 both write 99.
    const isOwn = origin?.narrow?.runs[0]?.[0].startsWith(nonce.slice(-tagLength)) ?? true
    const replaces = origin && (at === 0 || (at > 0 && isOwn)) && !dotsCover(origin.dots, dot)
    return { key, value, guard, dots: replaces ? [dot, origin.dots[0]] : [dot] }
  })
  return { id, lineage: { roomId: id, epoch: 0, forkId: '' }, clock: new Map(), changes, counters: [] }
}
