/**
 * A reducer's keys in the store, formats 2 to 4. Under its prefix:
 *
 * - `state/head` has the game's id, version and gate. Each batch is written on the condition that it is unchanged.
 * - `log/POSITION-WRITER-NUMBER` is a batch of actions. Batches count in the order of their revisions,
 *   then of their keys. `POSITION` is the number of actions that the writer had seen.
 * - `state/0` to `state/3` and `past/0` to `past/2` are a checkpoint (`checkpoint.ts`).
 *
 * A game has format 3 if its seed is secret. Only then may a batch have dice as text, and the actions of guests.
 * Releases up to 0.17.0 also give the head format 3 with the first batch that spends the dice of a refusal.
 * Format 4 is format 3 with a marked seed, under which a refusal spends no dice.
 */
import * as v from 'valibot'
import type { Value } from '../../shared/value.js'
import { type ActionKind, contentOf, guestOf, isOfGuest, outcomes, type Played, reachesReduce } from '../game/action.js'

export const headKey = 'state/head'
export const stateKeys: readonly string[] = ['state/0', 'state/1', 'state/2', 'state/3']
export const pastKeys: readonly string[] = ['past/0', 'past/1', 'past/2']
/** Largest part of a checkpoint, bytes: a value of the store has at most 64 KiB. */
export const partBytes = 60 * 1024
/** The time in which an import writes a game's keys, or an app deletes them one by one, ms: several round trips. */
export const partsWithin = 3_000
/** The gate while batches may be written. It is as long as a closed one, so that a full store takes either. */
export const openGate = '-'.repeat(13)
/** The formats have only these kinds of action. They store `doubt` and `spend` as a `dismiss` with another content. */
export const storedKinds = ['app', 'online', 'dismiss'] as const

export const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
export const authorSchema = v.pipe(v.string(), v.maxLength(12))
export const bytesSchema = v.custom<Uint8Array>(ArrayBuffer.isView)

const headSchema = v.object({
  format: v.picklist([2, 3, 4]),
  id: v.string(),
  version: natural,
  /** A closed gate is 12 random characters, and a digit for the number of earlier tries. */
  gate: v.string(),
})
export type Head = v.InferOutput<typeof headSchema>

export interface Batch {
  /** The id of the game. */
  readonly game: string
  readonly version: number
  /** The result of `replicate` that has written it. Its actions may be of an earlier page. */
  readonly writer: string
  /** What the writer adds to the room's clock, ms. */
  readonly shift: number
  /** The chain of the actions that the writer had applied, and the hash of its state after them. */
  readonly saw: readonly [chain: number, hash: number]
  /** The last of those actions. The batch has no effect in a game that lacks it. */
  readonly after: readonly [author: string, count: number] | null
  /** Each with the outcome that the writer has predicted from there. All have one user, except those of guests. */
  readonly actions: readonly Played[]
  /** The hash of the predicted state, and the patch that leads to it. Null in format 1. */
  readonly result: readonly [hash: number, patch: Uint8Array | null] | null
}

export interface StoredBatch extends Batch {
  readonly key: string
  readonly revision: number
  readonly bytes: number
}

const batchSchema = v.object({
  game: v.string(),
  version: natural,
  writer: authorSchema,
  user: v.string(),
  shift: natural,
  saw: v.tuple([natural, natural]),
  after: v.nullable(v.tuple([authorSchema, natural])),
  /** Author, count, time, kind, outcome, dice and content. */
  played: v.array(
    v.tuple([
      authorSchema,
      natural,
      natural,
      natural,
      natural,
      v.nullable(v.union([natural, v.string()])),
      bytesSchema,
    ]),
  ),
  result: v.tuple([natural, v.nullable(bytesSchema)]),
})

export function prefixOf(name: string): string {
  return `reducer/${name.replaceAll('%', '%25').replaceAll('/', '%2F')}/`
}

export function batchKey(position: number, writer: string, number: number): string {
  return `log/${position.toString(36).padStart(8, '0')}-${writer}-${number.toString(36).padStart(7, '0')}`
}

export function isBatchKey(key: string): boolean {
  return /^log\/\w{8}-\w{12}-\w{7}$/.test(key)
}

export function isCheckpointKey(key: string): boolean {
  return key === headKey || stateKeys.includes(key) || pastKeys.includes(key)
}

export function readHead(value: Value): Head | null {
  return v.is(headSchema, value) ? value : null
}

/** Its index in `storedKinds`. */
export function encodeKind(kind: ActionKind): number {
  return storedKinds.indexOf(reachesReduce(kind) ? kind : 'dismiss')
}

/** `bytes` is empty for an action of a checkpoint that had no effect. Throws as `contentOf` does. */
export function readKind(index: number, bytes: Uint8Array): ActionKind {
  if (storedKinds[index] !== 'dismiss' || bytes.length === 0) return storedKinds[index] ?? 'app'
  const { value } = contentOf({ bytes })
  return value === null ? 'spend' : String(value).endsWith('?') ? 'doubt' : 'dismiss'
}

export function encodeBatch({ actions, ...rest }: Batch): Value {
  const played = actions.map(({ author, count, time, kind, outcome, dice, bytes }) => {
    return [author, count, time, encodeKind(kind), outcomes.indexOf(outcome), dice, bytes]
  })
  return { ...rest, user: actions.find((action) => !isOfGuest(action))?.user ?? '', played }
}

/** Null unless `encodeBatch` has written this value. */
export function readBatch(value: Value): Batch | null {
  if (!v.is(batchSchema, value)) return null
  const { game, version, writer, user, shift, saw, after, result } = value
  try {
    const actions = value.played.map(([author, count, time, kind, outcome, dice, bytes]): Played => {
      const judged = { kind: readKind(kind, bytes), outcome: outcomes[outcome] ?? 'refused' }
      return { author, count, user, time, version, dice, bytes, ...judged }
    })
    actions.forEach(contentOf)
    const named = actions.map((action) => ({ ...action, user: guestOf(action)?.[0] ?? user }))
    return { game, version, writer, shift, saw, after, actions: named, result }
  } catch {
    return null
  }
}
