/**
 * A reducer's keys in the store. Under its prefix:
 *
 * - `log/POSITION-AUTHOR-NUMBER` is a batch of actions. Batches count in the order of their revisions,
 *   then of their keys. A merge or an import gives several batches one revision; `POSITION`, the number
 *   of actions that the author had seen, then keeps an action behind those that it answers.
 * - `state/0` to `state/3` are the parts of a checkpoint's state, and `state/head` has the rest of it.
 */
import * as v from 'valibot'
import { decodeValue, encodeValue, type Value } from '../shared/value.js'
import { freeze, pack, unpack } from './data.js'
import type { Point } from './rules.js'

export const headKey = 'state/head'
export const partKeys: readonly string[] = ['state/0', 'state/1', 'state/2', 'state/3']
/** Largest part of a state, bytes: a value of the store has at most 64 KiB. */
const partBytes = 60 * 1024

const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0))
const authorSchema = v.pipe(v.string(), v.maxLength(12))

const batchSchema = v.object({
  author: authorSchema,
  user: v.string(),
  /** What the author adds to the room's clock, ms. */
  shift: natural,
  /** The `chain` of the actions that the author had applied, and the hash of its state after them. */
  saw: v.tuple([natural, natural]),
  /** Each with the author's count and its time. */
  actions: v.array(v.tuple([natural, natural, v.unknown()])),
})
export type Batch = v.InferOutput<typeof batchSchema>

const recordSchema = v.tuple([authorSchema, natural, natural, v.array(v.tuple([natural, natural]))])
/**
 * An author, the position after its last action, the count after its last refused action, and the
 * counts that were applied, as ranges without their ends.
 */
export type AuthorRecord = v.InferOutput<typeof recordSchema>

const headSchema = v.object({
  format: v.literal(1),
  time: natural,
  hash: natural,
  shift: natural,
  position: natural,
  chain: natural,
  authors: v.array(recordSchema),
  /** The last position at which an author acted that `authors` has dropped. */
  horizon: natural,
})
export type Head = v.InferOutput<typeof headSchema>

/** `chain` is that of its head, since `room.unmerged` can list the parts of several checkpoints. */
const partSchema = v.object({
  chain: natural,
  index: natural,
  bytes: v.custom<Uint8Array>(ArrayBuffer.isView),
})
type Part = v.InferOutput<typeof partSchema>

export function prefixOf(name: string): string {
  return `reducer/${name.replaceAll('%', '%25').replaceAll('/', '%2F')}/`
}

export function batchKey(position: number, author: string, number: number): string {
  return `log/${position.toString(36).padStart(8, '0')}-${author}-${number.toString(36).padStart(7, '0')}`
}

/** The batch with its actions frozen, and its size in bytes. Null if no reducer wrote this key. */
export function readBatch(key: string, value: Value): { readonly batch: Batch; readonly bytes: number } | null {
  if (!/^log\/\w{8}-\w{12}-\w{7}$/.test(key) || !v.is(batchSchema, value)) return null
  try {
    return { batch: value, bytes: freeze(value, 'batch').bytes }
  } catch {
    return null
  }
}

export function readHead(value: Value): Head | null {
  return v.is(headSchema, value) ? value : null
}

export function partsOf({ chain }: Head, state: unknown): Part[] {
  const all = encodeValue(pack(state))
  const length = Math.ceil(all.length / partBytes)
  return Array.from({ length }, (_, index) => ({
    chain,
    index,
    bytes: all.slice(index * partBytes, (index + 1) * partBytes),
  }))
}

/** Null unless `values` has all parts of the state that `head` describes. */
export function readPoint<S>({ time, hash, chain }: Head, values: readonly Value[]): Point<S> | null {
  const all = new Uint8Array(partKeys.length * partBytes)
  let length = 0
  try {
    for (const part of values) {
      if (!v.is(partSchema, part) || part.chain !== chain) continue
      all.set(part.bytes, part.index * partBytes)
      length = Math.max(length, part.index * partBytes + part.bytes.length)
    }
    const state = unpack(decodeValue(all.subarray(0, length))) as S
    return freeze(state, 'state').hash === hash ? { state, time, hash } : null
  } catch {
    return null
  }
}
