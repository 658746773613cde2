/**
 * Lists what `resize` and `retry` have done in an ended history, and the room lacks (N5). These calls
 * leave no dot, so the saved store has them as the log had them.
 */

import type { Calls, EndedStore, LoggedCall, UnmergedRecord } from '../../contract/merges.js'
import type { MachineState } from '../../machine/machine.js'
import { queue } from '../../machine/queue/queue.js'
import { isResting } from '../../machine/queue/retries.js'
import { hasResult } from '../../machine/store/carry.js'
import type { CarriedChange } from '../../machine/store/command.js'
import { clockCovers } from '../../shared/dots.js'
import { encodeValue } from '../../shared/value.js'

/** What is known of the room's log. */
export interface RoomLog {
  /** The entries up to this index were in the ended log too. Later ones may have been. */
  readonly shared: number
  /** The term of an entry, or null if this peer does not have it. */
  entryTerm(index: number): number | null
}

/** The ended history's side of the comparison. */
interface Apart extends Calls {
  /** The last index whose call is unknown, since the log was compacted after the parting; else 0. */
  readonly unknownUpTo: number
}

/** A record without the fields that all of these records share. `index`: the entry of its call. */
type Finding = Pick<UnmergedRecord, 'id' | 'kind' | 'key' | 'value'> & { readonly index: number }

/**
 * One record for each semaphore that was resized to another number than the room has, and for each
 * task that got new tries and is dead-lettered in the room. If the log no longer tells which
 * history has made such a difference, the difference is listed.
 */
export function unmatchedCalls(ended: EndedStore, machine: MachineState, log: RoomLog): UnmergedRecord[] {
  const { calls, lineage } = ended
  if (!calls) return []
  // A cut-off leader takes entries into its fork that lie before `partsAt` and that the room lacks.
  const isShared = ({ index, term }: LoggedCall): boolean =>
    index <= log.shared || (index < calls.partsAt && lineage.roomId === machine.roomId && log.entryTerm(index) === term)
  const apart: Apart = {
    ...calls,
    logged: calls.logged.filter((call) => !isShared(call)),
    unknownUpTo: calls.firstIndex - 1 > log.shared ? calls.firstIndex - 1 : 0,
  }
  const history = lineage.forkId || lineage.roomId
  return [...resizes(apart, machine), ...retries(apart, ended.changes, machine)].map(({ id, index, ...record }) => ({
    ...record,
    id: `${id}:${history}:${record.key}`,
    reason: 'conditional',
    // With these dots the record of a longer log replaces that of a shorter one.
    dots: [[history, index]],
    from: ended.id,
  }))
}

function resizes({ logged, semaphores, unknownUpTo }: Apart, machine: MachineState): Finding[] {
  const inRoom = machine.semaphores.byName
  const last = new Map<string, { readonly index: number; readonly declared: number }>()
  for (const { name, size, declared } of unknownUpTo > 0 ? [...inRoom.values(), ...semaphores] : [])
    if (size !== declared) last.set(name, { index: unknownUpTo, declared })
  for (const { index, command } of logged)
    if (command.type === 'semaphore.resize') last.set(command.name, { index, declared: command.permits })
  return [...last].flatMap(([name, { index, declared }]): Finding[] => {
    // A machine forgets an unused semaphore that has its declared size.
    const size = semaphores.find((other) => other.name === name)?.size ?? declared
    if (size === (inRoom.get(name)?.size ?? declared)) return []
    return [{ id: `semaphore:${size}`, kind: 'counter', key: `semaphore/${name}`, value: encodeValue(size), index }]
  })
}

function retries(apart: Apart, changes: readonly CarriedChange[], machine: MachineState): Finding[] {
  const { store } = machine
  const { tasks } = queue.in(machine)
  return changes.flatMap((change): Finding[] => {
    const { key, value, dots } = change
    const task = tasks.get(key)
    // A task with another value is carried or listed like any key.
    if (!task || !isResting(task) || !value || !hasResult(store, change)) return []
    const retry = apart.logged.find(
      ({ command }) => command.type === 'queue.retry' && key.startsWith(command.prefix) && (command.key ?? key) === key,
    )
    // A carry only notes a write of the same value, so the room's task gets no new tries by it.
    const isRewritten =
      !clockCovers(store.origins.clock, dots[0]) && store.origins.keys.get(key)?.revision !== task.revision
    const unknown = apart.tasks.includes(key) ? 0 : apart.unknownUpTo
    const index = retry?.index ?? (isRewritten ? dots[0][1] : unknown)
    return index > 0 ? [{ id: 'task', kind: 'key', key, value, index }] : []
  })
}
