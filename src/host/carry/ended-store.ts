import type { EndedStore, ForkBase, Merges, Tie } from '../../contract/merges.js'
import type { MachineState } from '../../machine/machine.js'
import type { Applied } from '../../machine/outcome.js'
import { lastChange, originOf } from '../../machine/store/origins.js'
import { sameLineage } from '../wire/frame.js'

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
