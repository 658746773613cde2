/** Leader only: foresees that the store outgrows the limit of its machine version, so that the raise comes first (F5). */
import { ballot } from '../../machine/ballot/ballot.js'
import type { Instruction } from '../../machine/command.js'
import type { MachineState } from '../../machine/machine.js'
import { largeStoreSince, smallStoreKeysMax } from '../../machine/store/limits.js'

export class StoreGrowth {
  /** The keys that entries may set, each with the index of the last such entry. Some of these are applied already. */
  readonly #coming = new Map<string, number>()

  /**
   * Notes an instruction that is applied at `index` at the latest. Returns the machine version
   * in which its keys fit, if all entries before it set theirs and none deletes one.
   */
  versionFor(instruction: Instruction | null, index: number, machine: MachineState): number {
    const keys = machine.version < largeStoreSince ? keysSetBy(instruction) : []
    const { items } = machine.store
    const { open } = ballot.in(machine)
    const free = smallStoreKeysMax - items.size
    for (const key of keys) this.#coming.set(key, index)
    if (keys.length === 0 || this.#coming.size + open.size <= free) return 1
    for (const [key, at] of this.#coming) if (at <= machine.appliedIndex) this.#coming.delete(key)
    const all = [...this.#coming.keys(), ...[...open.values()].map(({ key }) => key)]
    return new Set(all.filter((key) => !items.has(key))).size > free ? largeStoreSince : 1
  }
}

function keysSetBy(instruction: Instruction | null): string[] {
  const command = instruction?.type === 'numbered' ? instruction.command : null
  switch (command?.type) {
    case 'store.set':
    case 'store.compareAndSet':
    case 'ballot.propose':
      return [command.key]
    case 'calendar.put':
      return [command.key, command.guard]
    case 'store.transact':
      return [...command.success, ...command.failure].flatMap(({ type, key }) => (type === 'set' ? key : []))
    case 'store.carry':
      return command.changes.flatMap(({ key, value }) => (value ? key : []))
    default:
      return []
  }
}
