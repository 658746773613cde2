/** Compares two states of a room, of which at least one comes from a mailbox (X3). */
import type { MachineState } from '../../machine/machine.js'
import { lastChange, originsSince } from '../../machine/store/origins.js'
import { clockCovers } from '../../shared/dots.js'
import { forgottenOf, receiptOf } from '../carry/marks.js'

/** Whether `one` has the last change of `other`'s store in its own log. */
export function descends(one: MachineState, other: MachineState): boolean {
  const last = lastChange(other.store.origins)
  if (last) return clockCovers(one.store.origins.clock, last)
  return (
    one.roomId !== null && (other.version >= originsSince || other.store.items.size === 0 || hasCommands(one, other))
  )
}

/** The same, or `one` has carried that store. */
export function contains(one: MachineState, other: MachineState): boolean {
  const last = lastChange(other.store.origins)
  return descends(one, other) || (last !== null && clockCovers(forgottenOf(one.store.origins), receiptOf(last)))
}

/** Whether `one` has the last command of `other`, such as a barrier's or a lock's, which the store does not show. */
function hasCommands(one: MachineState, { roomId, branches, lastCommand }: MachineState): boolean {
  const forks = branches.filter((branch) => branch.lastCommand.index < lastCommand.index).length
  const isOnWay = one.roomId === roomId && one.branches[forks - 1]?.forkId === branches[forks - 1]?.forkId
  return isOnWay && (one.branches[forks] ?? one).lastCommand.index >= lastCommand.index
}

/** Whether `other` is needless beside `one`. Between equal stores the commands decide, and then the higher tokens. */
export function covers(one: MachineState, other: MachineState): boolean {
  if (!contains(one, other)) return false
  if (!contains(other, one) || hasCommands(one, other)) return true
  return !hasCommands(other, one) && one.tokenBase >= other.tokenBase
}

/** Positive if more is lost by ending `one` than `other`. No carry takes a counter along, so counters weigh most. */
export function outweighs(one: MachineState, other: MachineState): number {
  const lengthOf = ({ store }: MachineState): number => lastChange(store.origins)?.[1] ?? 0
  return Number(hasCounted(one, other)) - Number(hasCounted(other, one)) || lengthOf(one) - lengthOf(other)
}

/** Whether `one` has changed a counter since the two parted. */
function hasCounted(one: MachineState, other: MachineState): boolean {
  return [...one.store.origins.counters.values()].some((dot) => !clockCovers(other.store.origins.clock, dot))
}

/** Whether the room has to go on from `copy` and not from `own`. */
export function isBehind(own: MachineState, copy: MachineState): boolean {
  return !covers(own, copy) && (covers(copy, own) || outweighs(copy, own) >= 0)
}
