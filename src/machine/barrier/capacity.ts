/**
 * How many barriers and values a room holds (S19). From `capacitySince` on, a barrier never loses its phase, its last
 * result or a vote to make room. The call that would exceed a limit is refused.
 */
import type { Failed } from '../define.js'
import { limitExceeded, settingsOf } from '../state.js'
import { existing, isDeleted } from './deleted.js'
import { barrierBytesMax, capacitySince, rememberedBytesMax, rememberedMax, storedBarriersMax } from './limits.js'
import type { BarrierTurn } from './phase.js'
import type { Barrier, Barriers, RoundRecord } from './state.js'
import { bytesOf, valuesOf } from './values.js'

/** A merge brings work that its players saw as saved, so it may fill the room to this multiple of a limit. */
const mergeFactor = 2

/** Whether a page takes part in the barrier or waits there. A lasting vote alone does not count. */
export function hasPage({ seats }: Barrier): boolean {
  return seats.some(({ calls }) => !calls)
}

/** Null if the room has a barrier of this name, or may get another one. */
export function refuseNew({ state, machine }: BarrierTurn, name: string, isMerge: boolean): Failed | null {
  const { barriers } = settingsOf(machine).limits
  const [known, max] = [state.get(name), Math.max(storedBarriersMax, barriers)]
  const most = max * (isMerge ? mergeFactor : 1)
  if ((!known || isDeleted(known)) && state.size >= most && existing(state).length >= most) {
    const message = `the room keeps the phases of ${max} barriers already: go on with one of their names, or in another room`
    return limitExceeded('storedBarriers', max, message)
  }
  if (isMerge || (known && hasPage(known)) || [...state.values()].filter(hasPage).length < barriers) return null
  return limitExceeded('barriers', barriers, `the room uses ${barriers} barriers already`)
}

/**
 * Null if the values of that barrier's open phase may take so many bytes. A barrier counts with its open phase or its
 * last one, whichever is larger. So in a full room each game goes on with moves as large as its last ones.
 */
export function refuseBytes(turn: BarrierTurn, name: string, bytes: number, isMerge = false): Failed | null {
  const { state, machine } = turn
  if (machine.version < capacitySince) return null
  const sizeOf = ({ seats, last }: Barrier): number =>
    Math.max(seats.length > 0 ? bytesOf(valuesOf(machine, seats)) : 0, bytesOf(last?.values))
  const known = state.get(name)
  let total = bytes - (known ? sizeOf(known) : 0)
  if (total <= 0) return null
  for (const one of state.values()) total += sizeOf(one)
  if (total <= barrierBytesMax * (isMerge ? mergeFactor : 1)) return null
  const message = `the values of a room's barriers take at most ${barrierBytesMax} bytes, and this one would make ${total}: pass a smaller value, such as a key of the store`
  return limitExceeded('barrierBytes', barrierBytesMax, message)
}

/** Only the most recent barriers without a page keep their earlier rounds. The others keep the last one. */
export function trimRounds(state: Barriers): void {
  const whole = [...state.values()].filter((one) => one.rounds && one.rounds[0]?.values !== null && !hasPage(one))
  let bytes = 0
  for (const [i, one] of whole.sort((a, b) => b.token - a.token).entries()) {
    const { rounds = [] } = one
    for (const { values } of rounds) bytes += bytesOf(values)
    if (i >= rememberedMax || bytes > rememberedBytesMax)
      one.rounds = rounds.slice(0, 1).map((round) => ({ ...round, values: null }))
  }
}

/** The kept rounds, the latest first. A trimmed round has its values in `last`, so that a snapshot has them once. */
export function keptRounds({ rounds = [], last }: Pick<Barrier, 'rounds' | 'last'>): readonly RoundRecord[] {
  if (rounds[0]?.values !== null) return rounds
  return rounds.map(({ values: _, ...round }) => ({ ...round, ...(last?.values && { values: last.values }) }))
}
