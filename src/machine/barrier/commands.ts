import * as v from 'valibot'
import type { CommandOf, Shapes } from '../define.js'
import { bytes, countsUsers, integer, natural, positive } from '../schema.js'
import { deletedSince, lastingSince } from './limits.js'

export const lasting = v.exactOptional(v.literal(true))
/**
 * Values out of bounds pass the schema. The machine refuses them, so that the caller gets an error
 * that names the limit.
 */
const options = {
  name: v.string(),
  parties: integer,
  share: v.nullable(integer),
  /** Null: a phase waits without an end. */
  timeout: v.nullable(integer),
  count: countsUsers,
  lasting,
  /**
   * The barrier may have lasting votes beside other arrivals. A room of `openRoom` sets it for its defaults, so that its
   * machine version keeps out the pages in which the same code counts peers.
   */
  mixed: v.exactOptional(v.literal(true)),
  stages: v.pipe(v.array(v.string()), v.readonly()),
}
const open = { phase: positive, token: positive }
const ids = v.pipe(v.array(v.string()), v.readonly())
/** The value of an arrival, encoded. */
const value = v.exactOptional(bytes)
/** `Verdict` of `state.ts`. */
export const verdict = {
  phase: positive,
  arrived: ids,
  missing: ids,
  seed: v.exactOptional(natural),
  values: v.exactOptional(
    v.nullable(v.pipe(v.array(v.strictObject({ name: v.string(), value: bytes })), v.readonly())),
  ),
}
const round = { phase: positive, after: natural }
/** `RoundRecord` of `state.ts`. */
export const roundRecord = v.strictObject({
  ...verdict,
  ...round,
  calls: v.pipe(v.array(ids), v.readonly()),
  withdrawn: ids,
})
/**
 * A lasting vote. `call`: its id. `round`: the only one for which it may count. `withdrawn`: earlier calls of its page
 * that it takes back first.
 */
const cast = v.strictObject({ call: v.string(), round: v.exactOptional(v.strictObject(round)), withdrawn: ids })
/**
 * `next`: the phase that is open when the answer is given. `late`: the phase passed without this
 * party.
 */
const passed = { ...verdict, late: v.boolean(), next: v.strictObject(open) }

export const commands = {
  /**
   * Joins as a party. From then on each phase waits for it. Answered once the party is in a phase.
   */
  'barrier.join': {
    since: 3,
    kind: 'hold',
    takes: { ...options, lease: integer },
    gives: { 'barrier.joined': open },
  },
  /** The party that joined with the command `request` has finished this phase. */
  'barrier.arrive': {
    since: 3,
    kind: 'about',
    takes: { request: positive, phase: positive, value },
    gives: { 'barrier.passed': passed },
  },
  /** Arrives once, and leaves after the verdict. */
  'barrier.wait': {
    since: 3,
    kind: 'verdict',
    takes: { ...options, value, cast: v.exactOptional(cast) },
    gives: { 'barrier.passed': passed },
  },
  /** Takes back the lasting vote that has this call. */
  'barrier.withdraw': {
    since: lastingSince,
    kind: 'write',
    takes: { name: v.string(), call: v.string() },
    gives: { 'barrier.done': {} },
  },
  /** Brings a round of a history that has ended. It changes nothing unless that round is open. */
  'barrier.carry': {
    since: lastingSince,
    kind: 'write',
    takes: { ...options, round: roundRecord },
    gives: { 'barrier.done': {} },
  },
  /** Deletes the barrier. Each call that waits there fails, and each party is lost. */
  'barrier.delete': {
    since: deletedSince,
    kind: 'write',
    takes: { name: v.string() },
    gives: { 'barrier.done': {} },
  },
} as const satisfies Shapes

export type BarrierCommands = typeof commands
export type BarrierCommand = CommandOf<BarrierCommands>
export type Cast = v.InferOutput<typeof cast>
export type CarriedRound = CommandOf<BarrierCommands, 'barrier.carry'>
