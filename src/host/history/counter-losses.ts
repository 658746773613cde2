import type { LoggedCall } from '../../contract/merges.js'
import type { CounterLoss } from '../../contract/messages.js'
import { counter, readCounter } from '../../machine/counter/counter.js'
import { decodeInstruction } from '../../machine/instruction.js'
import type { MachineState } from '../../machine/machine.js'
import type { Entry } from '../../raft/entry.js'

/** The commands of pages among these entries. */
export function callsIn(log: readonly Entry[]): LoggedCall[] {
  return log.flatMap((entry) => {
    const instruction = entry.type === 'command' ? decodeInstruction(entry.data) : null
    const command = instruction?.type === 'numbered' && instruction.command
    return command ? { index: entry.index, term: entry.term, command } : []
  })
}

/**
 * The counters that may have been changed at `index` or later. The machine keeps no revision of
 * counters, so their last change is read from `log`. A counter that `log` does not mention was last
 * changed before the log begins, at `firstIndex - 1` at the latest.
 */
export function countersSince(
  index: number,
  machine: MachineState,
  log: readonly Entry[],
  firstIndex: number,
): CounterLoss[] {
  const revisions = new Map([...counter.in(machine).keys()].map((name) => [name, firstIndex - 1]))
  for (const { command, index } of callsIn(log))
    if (command.type === 'counter.add' || command.type === 'counter.compareAndSet') revisions.set(command.name, index)
  return [...revisions]
    .filter(([, revision]) => revision >= index)
    .map(([key, revision]) => ({ key, value: readCounter(machine, key), revision }))
}
