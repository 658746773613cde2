/** Makes the records that stand for the reducers of an ended store (N4). */

import type { EndedStore, UnmergedRecord } from '../../contract/merges.js'
import type { MachineState } from '../../machine/machine.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { dotsMax } from '../../machine/store/origins.js'
import type { Origin } from '../../machine/store/state.js'
import { compareStrings } from '../../shared/codec.js'
import { clockCovers, type Dots } from '../../shared/dots.js'
import { type ReducerCopy, reducerPrefixOf } from '../../shared/reducer-copy.js'
import { encodeValue } from '../../shared/value.js'

/** What the two histories know of each other's writes. */
export interface Knowledge {
  /** The ended history had this write of the room. */
  had(key: string, origin: Origin): boolean
  /** The room has had this write of the ended history. */
  isKnown(change: CarriedChange): boolean
}

/** The items of each key that `keyOf` gives, in their order. Items without a key are left out. */
export function grouped<T>(items: Iterable<T>, keyOf: (item: T) => string | null): Map<string, T[]> {
  const groups = new Map<string, T[]>()
  for (const item of items) {
    const key = keyOf(item)
    if (key !== null && !groups.get(key)?.push(item)) groups.set(key, [item])
  }
  return groups
}

/** One record for each reducer that has a key in the ended store, and a write that the room has not had. */
export function reducerCopies(ended: EndedStore, { store }: MachineState, knowledge: Knowledge): UnmergedRecord[] {
  const inRoom = grouped(store.origins.keys, ([key]) => reducerPrefixOf(key))
  return [...grouped(ended.changes, ({ key }) => reducerPrefixOf(key))].flatMap(([prefix, changes]) => {
    if (!changes.some(({ value }) => value) || changes.every(knowledge.isKnown)) return []
    const headKey = `${prefix}state/head`
    const head = changes.find(({ key }) => key === headKey)
    const roomHead = store.origins.keys.get(headKey)
    const deletion = store.origins.deleted.get(headKey)
    // The room had an earlier head, and has forgotten its deletion. A mark is no such proof: this carry may have set it.
    const isGone = !roomHead && !!head?.dots.some((dot) => clockCovers(store.origins.clock, dot))
    const isDeleted = deletion ? !knowledge.had(headKey, deletion) : isGone
    const own = inRoom.get(prefix) ?? []
    const hadAll = own.every(([key, origin]) => knowledge.had(key, origin))
    const copy: ReducerCopy = {
      entries: [...grouped(changes, ({ dots }) => dots[0].join()).values()]
        .flatMap((revision) => revision.sort((a, b) => compareStrings(a.key, b.key)))
        .flatMap(({ key, value }): ReducerCopy['entries'] => (value ? [[key.slice(prefix.length), value]] : [])),
      hadHead: !!roomHead && knowledge.had(headKey, roomHead),
      wasKnown: isDeleted || (!!head && knowledge.isKnown(head)),
      basis: hadAll ? Math.max(0, ...own.map(([, { revision }]) => revision)) : 0,
    }
    const dots = dotsOf(ended, changes)
    const id = `reducer:${dots[0].join('.')}:${prefix}`
    return [{ id, kind: 'key', key: prefix, value: encodeValue(copy), reason: 'conditional', dots, from: ended.id }]
  })
}

/**
 * First an entry of the ended log at which the copy was complete, then the end of that log. So a
 * copy covers another one only if its log had all of the other one's writes.
 */
function dotsOf({ clock }: EndedStore, changes: readonly CarriedChange[]): Dots {
  const latest = [...clock].slice(-dotsMax).reverse()
  const last = changes.at(-1)?.dots[0]
  // A carried write has the dot of another log, which says nothing about the keys beside it.
  const first = last && clockCovers(clock, last) ? last : latest[0]
  if (!first) throw new Error('an ended store has no clock')
  return [first, ...latest]
}
