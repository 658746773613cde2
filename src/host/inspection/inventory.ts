/** A bounded extract of this peer's copy of the room, for the inspector. */

import type { Inventory, InventoryQuery, Item, KeyRecord, LimitUse, Listing } from '../../contract/inspection.js'
import type { HostMetrics } from '../../contract/records.js'
import { ballot } from '../../machine/ballot/ballot.js'
import { ballotsMax } from '../../machine/ballot/limits.js'
import { barrier } from '../../machine/barrier/barrier.js'
import { hasPage } from '../../machine/barrier/capacity.js'
import { counter } from '../../machine/counter/counter.js'
import { countersMax } from '../../machine/counter/limits.js'
import { election } from '../../machine/election/election.js'
import { electionsMax } from '../../machine/election/limits.js'
import type { MachineState } from '../../machine/machine.js'
import { semaphoresMax } from '../../machine/semaphore/limits.js'
import { settingsOf } from '../../machine/state.js'
import { storeBytesMax, storeKeysMaxAt } from '../../machine/store/limits.js'
import { compareStrings } from '../../shared/codec.js'
import { listItems, listWaits, type WholeItem } from './items.js'

/** The most holders or waiters listed for one item, and the most waits of the page: what fits a table's cell. */
const claimsShown = 8

/** `waitingMax`: how many commands of the page may wait to be sent, unless the room allows more. */
export function takeInventory(
  machine: MachineState,
  metrics: HostMetrics,
  waitingMax: number,
  query: InventoryQuery,
): Inventory {
  const items = listItems(machine, metrics.clusterTime)
  const counters = matching([...counter.in(machine)], ([name]) => name, query)
  return {
    items: firstOfEachKind(items, query),
    waits: firstOf(metrics.session === null ? [] : listWaits(machine, items, metrics.session), claimsShown),
    keys: listKeys(machine, query),
    counters: firstOf(
      counters.map(([name, value]) => ({ name, value })),
      query.rows,
    ),
    limits: listLimits(machine, metrics, waitingMax),
    metrics,
  }
}

function firstOf<T>(all: readonly T[], count: number): Listing<T> {
  return { rows: all.slice(0, count), total: all.length }
}

/** Sorted by name. */
function matching<T>(all: readonly T[], nameOf: (one: T) => string, { filter }: InventoryQuery): T[] {
  return all.filter((one) => nameOf(one).includes(filter)).sort((a, b) => compareStrings(nameOf(a), nameOf(b)))
}

function firstOfEachKind(all: readonly WholeItem[], query: InventoryQuery): Listing<Item> {
  const found = matching(all, ({ name }) => name, query)
  const rows = [...new Set(all.map(({ kind }) => kind))]
    .flatMap((kind) => found.filter((item) => item.kind === kind).slice(0, query.rows))
    .map((item) => ({
      ...item,
      holders: firstOf(item.holders, claimsShown),
      waiters: firstOf(item.waiters, claimsShown),
    }))
  return { rows, total: found.length }
}

function listKeys({ store }: MachineState, query: InventoryQuery): Listing<KeyRecord> {
  const known = new Map(query.known)
  const found = matching([...store.items], ([key]) => key, query)
  const rows = found.slice(0, query.rows).map(([key, { value, revision, session }]) => ({
    key,
    revision,
    bytes: value.length,
    ephemeral: session !== null,
    // A copy, since a view would take the whole buffer of a snapshot to the page.
    value: known.get(key) === revision ? null : value.slice(),
  }))
  return { rows, total: found.length }
}

function listLimits(machine: MachineState, metrics: HostMetrics, waitingMax: number): LimitUse[] {
  const { limits } = settingsOf(machine)
  const queues = [...machine.locks.resources.values()].map(({ queue }) => queue.length)
  return [
    { limit: 'locks', used: queues.length, max: limits.locks },
    { limit: 'lockQueue', used: queues.reduce((a, b) => Math.max(a, b), 0), max: limits.lockQueue },
    { limit: 'semaphores', used: machine.semaphores.byName.size, max: semaphoresMax },
    { limit: 'barriers', used: [...barrier.in(machine).values()].filter(hasPage).length, max: limits.barriers },
    { limit: 'elections', used: election.in(machine).size, max: electionsMax },
    { limit: 'ballots', used: ballot.in(machine).open.size, max: ballotsMax },
    { limit: 'counters', used: counter.in(machine).size, max: countersMax },
    { limit: 'storeKeys', used: machine.store.items.size, max: storeKeysMaxAt(machine.version) },
    { limit: 'storeBytes', used: machine.store.size, max: storeBytesMax },
    { limit: 'pendingProposals', used: metrics.pendingCommands, max: Math.max(waitingMax, limits.pendingProposals) },
  ]
}
