/**
 * What a deleted barrier leaves (S19): its name with a `generation`, which counts towards no limit. The name's next
 * first round differs from each earlier one, so no merge and no late call brings an old vote back.
 */
import { deletedBarriersMax } from './limits.js'
import type { BarrierTurn } from './phase.js'
import type { Barrier, Barriers } from './state.js'
import { isRemembered } from './values.js'

/** Whether only the name's generation is left. */
export function isDeleted(one: Barrier): boolean {
  return one.generation !== undefined && one.seats.length === 0 && !one.stragglers && !isRemembered(one)
}

/** The barriers that are not deleted. */
export function existing(state: Barriers): Barrier[] {
  return [...state.values()].filter((one) => !isDeleted(one))
}

/** The barrier before its first phase, with nothing but its name, generation and token. */
export function emptied({ name, generation, token }: Barrier): Barrier {
  const options = { parties: 1, share: null, timeout: null, stages: [] }
  return { name, ...options, ...(generation && { generation }), phase: 1, token, size: 0, seats: [], last: null }
}

/** Removes a barrier. Its generation stays until `deletedBarriersMax` later ones are gone too. */
export function forget(turn: BarrierTurn, one: Barrier): void {
  const { state } = turn
  if (!one.generation) return void state.delete(one.name)
  state.set(one.name, emptied(one))
  const deleted = state.size > deletedBarriersMax ? [...state.values()].filter(isDeleted) : []
  if (deleted.length <= deletedBarriersMax) return
  const { name } = deleted.reduce((a, b) => (a.token < b.token ? a : b))
  state.delete(name)
  turn.changed(name)
}
