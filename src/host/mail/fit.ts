/** Decides which of two histories is carried into the other, where only one way lists nothing (X7). */
import type { Merges, Tie } from '../../contract/merges.js'
import type { MachineState } from '../../machine/machine.js'
import { originsSince } from '../../machine/store/origins.js'
import type { Lineage } from '../../storage/storage.js'
import { Judge } from '../carry/judge.js'
import { endedStoreOf } from '../carry/taken-along.js'
import { contains, hasVoted } from './order.js'

interface Side {
  readonly machine: MachineState
  readonly lineage: Lineage
  readonly ties: readonly Tie[]
}

/** Whether a carry of `letter` into `own` would lose nothing, while the reverse would. */
export function fitsInto(letter: Side, own: Side, merges: Merges): boolean {
  if (own.machine.version < originsSince || contains(letter.machine, own.machine)) return false
  return !loses(letter, own.machine, merges) && loses(own, letter.machine, merges)
}

function loses({ machine, lineage, ties }: Side, into: MachineState, merges: Merges): boolean {
  const store = endedStoreOf(machine, lineage, ties)
  const judge = store && new Judge(store, into, { ...merges, unmerged: [] })
  for (let at: number | null = 0; judge && at !== null;) {
    const { left, next } = judge.batch(into, at, () => null)
    if (left.length > 0) return true
    at = next
  }
  return hasVoted(machine, into)
}
