import * as v from 'valibot'
import { bytes, id, natural, positive } from '../schema.js'

const fence = v.nullable(v.strictObject({ name: v.string(), token: natural }))

const dot = v.strictTuple([id, positive])
const dots = v.tupleWithRest([dot], dot)
const guard = v.union([v.picklist(['none', 'condition']), v.strictObject({ lock: v.string() })])
const narrow = v.exactOptional(
  v.strictObject({ wide: v.nullable(dot), runs: v.array(v.strictTuple([v.string(), positive, v.string()])) }),
)

const operations = v.array(
  v.variant('type', [
    v.strictObject({ type: v.literal('set'), key: v.string(), value: bytes, fence, ephemeral: v.boolean() }),
    v.strictObject({ type: v.literal('delete'), key: v.string(), fence }),
    v.strictObject({ type: v.literal('get'), key: v.string() }),
  ]),
)

/**
 * Keys and values out of bounds pass the schema. The machine refuses them, so that the caller gets
 * an error that names the limit.
 */
export const storeCommandSchema = v.variant('type', [
  v.strictObject({
    type: v.literal('store.set'),
    key: v.string(),
    value: bytes,
    fence,
    ephemeral: v.boolean(),
  }),
  v.strictObject({ type: v.literal('store.delete'), key: v.string(), fence }),
  v.strictObject({
    type: v.literal('store.compareAndSet'),
    key: v.string(),
    expected: v.union([v.strictObject({ revision: natural }), v.strictObject({ value: bytes })]),
    next: bytes,
  }),
  v.strictObject({
    type: v.literal('store.transact'),
    compare: v.array(
      v.union([
        v.strictObject({ key: v.string(), is: v.picklist(['=', '!=', '<', '>']), revision: natural }),
        v.strictObject({ key: v.string(), is: v.picklist(['=', '!=']), value: bytes }),
      ]),
    ),
    success: operations,
    failure: operations,
    fence,
    merge: v.exactOptional(v.literal('keys')),
  }),
  v.strictObject({
    type: v.literal('store.carry'),
    basis: natural,
    changes: v.array(v.strictObject({ key: v.string(), value: v.nullable(bytes), dots, guard, narrow })),
  }),
  v.strictObject({ type: v.literal('store.enlarge') }),
])

export const storeOutcomeSchema = v.variant('type', [
  v.strictObject({ type: v.literal('store.carried'), isApplied: v.boolean() }),
  v.strictObject({ type: v.literal('store.set'), revision: positive }),
  v.strictObject({ type: v.literal('store.deleted'), revision: positive, existed: v.boolean() }),
  v.strictObject({ type: v.literal('store.compared'), revision: positive, swapped: v.boolean() }),
  v.strictObject({
    type: v.literal('store.transacted'),
    revision: positive,
    succeeded: v.boolean(),
    results: v.array(
      v.variant('type', [
        v.strictObject({ type: v.literal('set') }),
        v.strictObject({ type: v.literal('delete'), existed: v.boolean() }),
        v.strictObject({
          type: v.literal('get'),
          record: v.nullable(v.strictObject({ value: bytes, revision: positive })),
        }),
      ]),
    ),
  }),
])

/** The items in a snapshot, sorted by key. */
export const savedStoreSchema = v.array(
  v.strictObject({ key: v.string(), value: bytes, revision: positive, fence, session: v.nullable(positive) }),
)

const origins = v.array(v.strictTuple([v.string(), v.strictObject({ dots, guard, narrow, revision: positive })]))

/** The store in a snapshot from version 4 on. Its maps are lists of entries. */
export const savedWithOriginsSchema = v.strictObject({
  items: savedStoreSchema,
  clock: v.array(dot),
  keys: origins,
  deleted: origins,
  forgotten: v.array(dot),
  counters: v.array(v.strictTuple([v.string(), dot])),
})
