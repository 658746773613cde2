/**
 * `store.carry`: applies writes of a history that has ended, all of them or none (N4). The sender
 * has compared the two histories (`host/carry/judge.ts`). The machine checks that the comparison
 * still holds, so several peers can send the same writes, and they are applied once.
 */
import { scopeOf } from '../lock/state.js'
import { namesAround, territoriesMeet } from '../lock/territory.js'
import type { Outcome } from '../outcome.js'
import type { Context, MachineState } from '../state.js'
import type { CarriedChange, StoreCommand } from './command.js'
import { emptied, type Fill, filled, fillOf, overfull, overlong, oversize, place, remove } from './items.js'
import { lastChange, noteKey, originOf } from './origins.js'
import type { StoreState } from './state.js'

type StoreCarry = Extract<StoreCommand, { type: 'store.carry' }>

export function carry(context: Context, command: StoreCarry): Outcome {
  const isApplied = canApply(context.state, command)
  if (isApplied) for (const change of command.changes) apply(context, change)
  return { type: 'store.carried', isApplied }
}

/** Whether the store has the result of this change already. An ephemeral key counts as absent. */
export function hasResult({ items }: StoreState, { key, value }: CarriedChange): boolean {
  const item = items.get(key)
  if (item?.session !== null || value === null) return item?.session !== null && value === null
  return item.value.length === value.length && item.value.every((byte, i) => byte === value[i])
}

/** Whether a page holds this lock, or a tree around it. */
export function isLocked({ locks }: MachineState, name: string): boolean {
  return namesAround(locks, name, 'exact').some((other) =>
    other.held.some((held) => territoriesMeet(other.name, scopeOf(held), name, 'exact')),
  )
}

/** How much the store would contain after these changes of different keys. */
export function fillAfter(store: StoreState, fill: Fill, changes: readonly CarriedChange[]): Fill {
  return changes.reduce((sum, change) => {
    const { key, value } = change
    if (hasResult(store, change)) return sum
    return value ? filled(sum, key, value, store.items.get(key)) : emptied(sum, key, store.items.get(key))
  }, fill)
}

function canApply(state: MachineState, { basis, changes }: StoreCarry): boolean {
  const { store } = state
  const isQuiet = (lastChange(store.origins)?.[1] ?? 0) <= basis
  const isValid = (change: CarriedChange): boolean => {
    const { key, value, guard } = change
    if (overlong(key) || (value && oversize(value))) return false
    const revision = Math.max(originOf(store.origins, key)?.revision ?? 0, store.items.get(key)?.revision ?? 0)
    if (revision > basis) return false
    if (hasResult(store, change)) return true
    return guard === 'none' || (guard === 'condition' ? isQuiet : !isLocked(state, guard.lock))
  }
  const isDistinct = new Set(changes.map(({ key }) => key)).size === changes.length
  return isDistinct && changes.every(isValid) && !overfull(fillAfter(store, fillOf(store), changes), state.version)
}

function apply(context: Context, change: CarriedChange): void {
  const { state } = context
  const { key, value, dots, narrow } = change
  const guard = narrow ? 'condition' : change.guard
  if (hasResult(state.store, change)) noteKey(state, key, guard, dots)
  else if (value) place(context, key, { value, fence: null, session: null }, guard, dots)
  else remove(context, key, guard, dots)
  const origin = originOf(state.store.origins, key)
  if (origin && narrow) origin.narrow = narrow
}
