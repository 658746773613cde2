/** The values that arrivals carry: their limits, and how long a room keeps them. */
import { valueBytesMax } from '../../shared/value.js'
import type { Failed } from '../define.js'
import { limitExceeded, type MachineState } from '../state.js'
import { phaseBytesMax, rememberedBytesMax, rememberedMax } from './limits.js'
import { nameOf } from './seats.js'
import type { Barrier, Barriers, Seat, Verdict } from './state.js'

type Values = NonNullable<Verdict['values']>

/** One value for each name among these seats. */
export function valuesOf(machine: MachineState, seats: readonly Seat[]): Values {
  const byName = new Map(seats.flatMap((seat) => (seat.value ? [[nameOf(machine, seat), seat.value] as const] : [])))
  return [...byName].map(([name, value]) => ({ name, value }))
}

export function bytesOf(values: Verdict['values']): number {
  return (values ?? []).reduce((sum, { value }) => sum + value.length, 0)
}

/** The bytes of the values of these seats, once a party of this name has given that value. */
export function bytesWith(machine: MachineState, seats: readonly Seat[], name: string, value: Uint8Array): number {
  return bytesOf(valuesOf(machine, seats).filter((one) => one.name !== name)) + value.length
}

/** Null if a party of this name may add the value. Values that wait for the next phase count too. */
export function refuseValue(
  machine: MachineState,
  seats: readonly Seat[],
  name: string,
  value: Uint8Array | undefined,
): Failed | null {
  if (!value) return null
  if (value.length > valueBytesMax)
    return limitExceeded(
      'valueBytes',
      valueBytesMax,
      `a value takes at most ${valueBytesMax} bytes, got ${value.length}`,
    )
  const total = bytesWith(machine, seats, name, value)
  if (total <= phaseBytesMax) return null
  const message = `the values of a phase take at most ${phaseBytesMax} bytes, and this one would make ${total}`
  return limitExceeded('phaseBytes', phaseBytesMax, message)
}

/** Whether the barrier outlives its parties. Otherwise a page could never observe a phase that `wait()` has passed. */
export function isRemembered({ last, count, withdrawn }: Barrier): boolean {
  return Boolean(withdrawn || (last && (count || last.values)))
}

/** The remembered barriers without parties that exceed the limits below `capacitySince`. They are those with the oldest tokens. */
export function overLimit(state: Barriers): Barrier[] {
  const unused = [...state.values()].filter((one) => one.seats.length === 0 && isRemembered(one))
  let bytes = 0
  return unused
    .sort((a, b) => b.token - a.token)
    .filter(({ last, rounds }, i) => {
      for (const verdict of rounds ?? [last]) bytes += bytesOf(verdict?.values)
      return i >= rememberedMax || bytes > rememberedBytesMax
    })
}
