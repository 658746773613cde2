import * as v from 'valibot'
import { byLiteral } from '../shared/by-literal.js'
import { ballot } from './ballot/ballot.js'
import { barrier } from './barrier/barrier.js'
import { barrierNames } from './barrier/view.js'
import { calendar } from './calendar/calendar.js'
import type { Command, SessionId } from './command.js'
import { counter } from './counter/counter.js'
import {
  type CommandOf,
  type CommandTraits,
  commandSchemas,
  type OutcomeOf,
  outcomeSchemas,
  type ReleaseOf,
  type SessionClaim,
  type WaitingOutcomeOf,
} from './define.js'
import { election } from './election/election.js'
import { lockPrimitive } from './lock/primitive.js'
import { lockCommandSchema, lockOutcomeSchema } from './lock/schema.js'
import type { MachineEvent, Outcome } from './outcome.js'
import type { Primitive } from './primitive.js'
import { queue } from './queue/queue.js'
import { failedOutcome } from './schema.js'
import { semaphorePrimitive } from './semaphore/primitive.js'
import { semaphoreCommandSchema, semaphoreOutcomeSchema } from './semaphore/schema.js'
import type { Caller, Context, MachineState } from './state.js'
import type { FenceCheck } from './store/command.js'
import { storePrimitive } from './store/primitive.js'
import { storeCommandSchema, storeOutcomeSchema } from './store/schema.js'
import type { Wait } from './waiting/graph.js'

/**
 * To add a primitive, add it to this list (`README.md`). When a session ends, the older primitives
 * below end its claims first, then these, in this order.
 */
export const defined = [counter, barrier, election, ballot, queue, calendar] as const

type Defined = (typeof defined)[number]
type Each<D> = D extends Defined
  ? {
      readonly command: CommandOf<D['commands']> | ReleaseOf<D['name'], D['commands']>
      readonly outcome: OutcomeOf<D['commands']> | WaitingOutcomeOf<D['name'], D['commands']>
    }
  : never
export type DefinedCommand = Each<Defined>['command']
export type DefinedOutcome = Each<Defined>['outcome']

/** The older primitives, which do not use `define.ts`, by the prefix of their commands. */
const older = { lock: lockPrimitive, store: storePrimitive, semaphore: semaphorePrimitive }

export const registered: readonly (readonly [name: string, Primitive<Command>])[] = [
  ...Object.entries(older),
  ...defined.map(({ name, primitive }) => [name, primitive] as const),
].map(([name, primitive]) => [name, primitive as Primitive<Command>])
const byName = new Map(registered)

export const commandSchema = byLiteral(
  v.variant('type', [
    lockCommandSchema,
    storeCommandSchema,
    semaphoreCommandSchema,
    ...defined.flatMap((one) => commandSchemas(one)),
  ]),
) as v.GenericSchema<unknown, Command>
export const outcomeSchema = byLiteral(
  v.variant('type', [
    failedOutcome,
    lockOutcomeSchema,
    storeOutcomeSchema,
    semaphoreOutcomeSchema,
    ...defined.flatMap((one) => outcomeSchemas(one)),
  ]),
) as v.GenericSchema<unknown, Outcome>

function primitiveOf(type: Command['type']): Primitive<Command> {
  return byName.get(type.slice(0, type.indexOf('.'))) as Primitive<Command>
}

export function traitsOf({ type }: Command): CommandTraits {
  return primitiveOf(type).commands[type]
}

export function applyCommand(context: Context, caller: Caller, command: Command): Outcome {
  return primitiveOf(command.type).apply(context, caller, command)
}

/** The requests that wait in all primitives but the one with this prefix. */
export function waitsOutside(state: MachineState, prefix: string): Wait[] {
  return registered.flatMap(([name, primitive]) => (name === prefix ? [] : (primitive.waits?.(state) ?? [])))
}

/**
 * Whether the session holds anything under this name and token (T2). Every hold can be a fence, not
 * only a lock.
 */
export function holdsFence(state: MachineState, fence: FenceCheck, session: SessionId): boolean {
  return registered.some(([, primitive]) => primitive.holds?.(state, fence, session))
}

/**
 * The thing with this name in that primitive, as a page observes it: plain data, or null if it does
 * not exist. The primitive `barriers` has the names of all barriers.
 */
export function viewOf(state: MachineState, primitive: string, name: string): unknown {
  if (primitive === 'barriers') return barrierNames(state)
  return byName.get(primitive)?.view?.(state, name) ?? null
}

/** Whether the event may have changed what `viewOf` returns. */
export function changesView(event: MachineEvent, primitive: string, name: string): boolean {
  const isPrefix = byName.get(primitive)?.hasPrefixes ?? false
  if (event.type === 'store.changed') return isPrefix && event.key.startsWith(name)
  if (event.type !== 'changed' || event.primitive !== primitive) return false
  return isPrefix ? event.name.startsWith(name) : event.name === name
}

/** Tells the primitives which keys of the store the entry has changed. */
export function followStore(context: Context): void {
  const keys = [...context.lateEvents.values()].flatMap((event) => (event.type === 'store.changed' ? [event.key] : []))
  if (keys.length > 0) for (const [, primitive] of registered) primitive.stored?.(context, keys)
}

/** Everything that the session holds or waits for. */
export function claimsOf(state: MachineState, session: SessionId): SessionClaim[] {
  return registered.flatMap(([, primitive]) => primitive.claims?.(state, session) ?? [])
}

/** Whether any session holds something or waits for it. */
export function isUsed(state: MachineState): boolean {
  return registered.some(([, primitive]) => primitive.isUsed?.(state))
}

export function leasesOf(state: MachineState, session: SessionId): number[] {
  return registered.flatMap(([, primitive]) => primitive.leases(state, session))
}
