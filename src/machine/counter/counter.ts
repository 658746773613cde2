import * as v from 'valibot'
import { compareStrings } from '../../shared/codec.js'
import { type CommandOf, type Definition, definePrimitive, type Failed, type Shapes } from '../define.js'
import { integer } from '../schema.js'
import { limitExceeded, type MachineState } from '../state.js'
import { noteCounter } from '../store/origins.js'
import { counterNameMax, countersMax } from './limits.js'

const name = v.string()
const commands = {
  'counter.add': {
    since: 2,
    kind: 'write',
    takes: { name, by: integer },
    gives: {
      /** `value`: the counter after the addition. */
      'counter.added': { value: integer },
      /** The sum is not a safe integer. The counter keeps `value`. */
      'counter.overflowed': { value: integer },
    },
  },
  /** Sets the counter to `next` if it is `expected`, as one step. */
  'counter.compareAndSet': {
    since: 2,
    kind: 'write',
    takes: { name, expected: integer, next: integer },
    gives: { 'counter.compared': { value: integer, swapped: v.boolean() } },
  },
} as const satisfies Shapes

export type CounterCommand = CommandOf<typeof commands>

/** The counters that are not 0, by name. */
type Counters = Map<string, number>

/** Sorted by name. */
const savedCounters = v.array(
  v.strictObject({
    name,
    value: v.pipe(
      integer,
      v.check((value) => value !== 0, 'a counter at 0'),
    ),
  }),
)

/** Counters belong to the room, not to a session. A counter at 0 is not stored. */
export const counter: Definition<'counter', Counters, typeof commands> = definePrimitive('counter', commands, {
  create: () => new Map(),
  apply: {
    'counter.add': ({ state, machine }, { name, by }) => {
      const refused = overlong(name)
      if (refused) return refused
      const value = state.get(name) ?? 0
      const sum = value + by
      if (!Number.isSafeInteger(sum)) return { type: 'counter.overflowed', value }
      return write(machine, state, name, sum) ?? { type: 'counter.added', value: sum }
    },
    'counter.compareAndSet': ({ state, machine }, { name, expected, next }) => {
      const refused = overlong(name)
      if (refused) return refused
      const value = state.get(name) ?? 0
      if (value !== expected) return { type: 'counter.compared', value, swapped: false }
      return write(machine, state, name, next) ?? { type: 'counter.compared', value: next, swapped: true }
    },
  },
  view: (state, name) => state.get(name) ?? 0,
  save: (state) =>
    state.size === 0
      ? undefined
      : [...state].sort(([a], [b]) => compareStrings(a, b)).map(([name, value]) => ({ name, value })),
  load: (saved) => new Map(v.parse(savedCounters, saved).map(({ name, value }) => [name, value])),
})

export function readCounter(machine: MachineState, name: string): number {
  return counter.in(machine).get(name) ?? 0
}

function overlong(name: string): Failed | null {
  if (name.length <= counterNameMax) return null
  return limitExceeded('counterName', counterNameMax, `the name of a counter has at most ${counterNameMax} code units`)
}

/**
 * Null if it was written, else the refusal. Zero is deleted, also -0: equal states must have equal
 * bytes.
 */
function write(machine: MachineState, counters: Counters, name: string, value: number): Failed | null {
  if (value === 0) counters.delete(name)
  else if (counters.has(name) || counters.size < countersMax) counters.set(name, value)
  else return limitExceeded('counters', countersMax, `${countersMax} counters of the room are not at 0 already`)
  noteCounter(machine, name)
  return null
}
