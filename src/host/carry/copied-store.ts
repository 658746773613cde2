/**
 * Prepares the store of a copied disk for a carry (N10). A copy that has a majority by itself commits entries under the
 * same terms and indexes as the room. Those writes need other dots, or the room would take them for its own.
 */
import type { EndedStore } from '../../contract/merges.js'
import type { MachineState } from '../../machine/machine.js'
import { writerOf } from '../../machine/store/origins.js'
import { votersOf } from '../../raft/configuration.js'
import type { Configuration, Entry, PeerId } from '../../raft/entry.js'
import type { Dot, Dots } from '../../shared/dots.js'

/**
 * The first index that this browser may have written after the copy was made. `own` are its identities, and `machine`
 * and `configuration` are those after the whole `log`. A term in which another browser took part is the room's own,
 * since a copy begins a new term.
 */
export function aloneFrom(
  machine: MachineState,
  configuration: Configuration,
  log: readonly Entry[],
  own: readonly PeerId[],
): number {
  const needsOthers = (one: Configuration): boolean => votersOf(one).some((peerId) => !own.includes(peerId))
  if (needsOthers(configuration)) return machine.appliedIndex + 1
  let shared = Math.max(0, ...[...machine.peers].map(([peerId, { session }]) => (own.includes(peerId) ? 0 : session)))
  let neededOthers = false
  let term = 0
  for (const entry of log) {
    if (neededOthers || entry.index <= shared) term = entry.term
    if (entry.term === term) shared = Math.max(shared, entry.index)
    if (entry.type === 'configuration') neededOthers = needsOthers(entry.configuration)
  }
  return shared + 1
}

/** The store of `machine` as that of a fork with this random id, which has begun at the index `from`. */
export function asFork(ended: EndedStore, machine: MachineState, from: number, forkId: string): EndedStore {
  const history = writerOf(machine, machine.branches.length, 0).slice(0, -1)
  const isApart = ([writer, index]: Dot): boolean => index >= from && writer.startsWith(history)
  const renamed = (dot: Dot): Dot => (isApart(dot) ? [forkId.slice(-history.length) + dot[0], dot[1]] : dot)
  const withDots = <T extends { readonly dots: Dots }>(item: T): T => ({ ...item, dots: item.dots.map(renamed) })
  // A term may have begun before that index.
  const clock = [...ended.clock].flatMap((dot): Dot[] => (isApart(dot) ? [[dot[0], from - 1], renamed(dot)] : [dot]))
  return {
    ...ended,
    // Its machine has the old dots.
    state: undefined,
    id: forkId + ended.id,
    lineage: { ...ended.lineage, forkId },
    clock: new Map(clock.filter(([, index]) => index > 0)),
    forgotten: new Map([...(ended.forgotten ?? [])].map(renamed)),
    changes: ended.changes.map(withDots),
    narrow: new Map(
      [...(ended.narrow ?? [])].map(([key, { wide, runs }]) => [key, { wide: wide && renamed(wide), runs }]),
    ),
    counters: ended.counters.map(withDots),
    ties: (ended.ties ?? []).map((tie) => ({ ...tie, dot: renamed(tie.dot) })),
  }
}
