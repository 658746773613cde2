import type { Calls, EndedStore, ForkBase, Merges, Tie } from '../../contract/merges.js'
import { counter, readCounter } from '../../machine/counter/counter.js'
import type { MachineState } from '../../machine/machine.js'
import type { Applied } from '../../machine/outcome.js'
import { beginOrigins, lastChange, originOf, originsSince } from '../../machine/store/origins.js'
import type { Lineage } from '../../storage/storage.js'
import { sameLineage } from '../wire/frame.js'
import { forgottenOf } from './marks.js'

/**
 * What a peer takes along from a history that has ended (N4), or null if it has nothing to merge.
 * `machine` has to be a copy, since a machine of an older version is changed. `isNeeded`: also an empty store counts.
 */
export function endedStoreOf(
  machine: MachineState,
  lineage: Lineage,
  ties: readonly Tie[],
  calls?: Calls,
  isNeeded = false,
): EndedStore | null {
  const inUse = [...counter.in(machine).keys()]
  if (machine.version < originsSince) beginOrigins(machine, inUse)
  const { origins, items } = machine.store
  const lastCall = calls && (calls.logged.at(-1)?.index ?? calls.firstIndex - 1)
  const last = lastChange(origins) ?? (lastCall || isNeeded ? ([lineage.forkId || lineage.roomId, 0] as const) : null)
  if (!last) return null
  const all = [...origins.deleted, ...origins.keys]
  const narrow = new Map(all.flatMap(([key, { narrow }]) => (narrow ? [[key, narrow] as const] : [])))
  const changes = all
    .sort(([, a], [, b]) => a.revision - b.revision)
    .map(([key, { dots, guard }]) => {
      const item = items.get(key)
      // A copy, since a view would take its whole buffer to the disk.
      return { key, value: item?.session === null ? item.value.slice() : null, dots, guard }
    })
  const counters = [...new Set([...origins.counters.keys(), ...inUse])].map((name) => {
    return { name, value: readCounter(machine, name), dots: [origins.counters.get(name) ?? last] as const }
  })
  const id = [...last, lastCall].join('.')
  return { id, lineage, clock: origins.clock, changes, narrow, forgotten: forgottenOf(origins), counters, ties, calls }
}

/**
 * The ended store whose state a page shows until the carry is done. Its history is the first that ended, since
 * pages write nothing in later ones until then. Of the logs of that history, the longest counts.
 */
export function savedStateOf({ ended }: Merges): EndedStore | undefined {
  let best: EndedStore | undefined
  for (const one of ended)
    if ((one.state?.index ?? 0) > (best?.state?.index ?? 0) && sameLineage(one.lineage, (best ?? one).lineage))
      best = one
  return best
}

/** The tie of the entry that `machine` has just applied, or null if the entry tied no keys. */
export function tieOf({ answer, events }: Applied, { store, appliedIndex }: MachineState): Tie | null {
  const keys = events.flatMap((event) =>
    event.type === 'store.changed' && originOf(store.origins, event.key)?.revision === appliedIndex ? event.key : [],
  )
  // A carry packs unrelated deletions into one command.
  const isTied =
    keys[1] !== undefined && (answer?.outcome?.type !== 'store.carried' || keys.some((key) => store.items.has(key)))
  const dot = isTied ? lastChange(store.origins) : null
  return dot && { dot, keys }
}

/** The base of a fork that begins in this state, or null if no write has an origin. */
export function forkBaseOf({ store: { origins } }: MachineState): ForkBase | null {
  const dot = lastChange(origins)
  return dot && { dot, keys: [...origins.keys.keys()] }
}
