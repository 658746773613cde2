import * as v from 'valibot'
import { natural, positive } from '../schema.js'
import type { Barrier } from './state.js'

const ids = v.array(v.string())
const verdict = { phase: positive, arrived: ids, missing: ids }

/** The barriers in a snapshot, sorted by name. */
export const savedBarriers: v.GenericSchema<unknown, Barrier[]> = v.array(
  v.strictObject({
    name: v.string(),
    parties: positive,
    share: v.nullable(positive),
    timeout: positive,
    stages: v.array(v.string()),
    phase: positive,
    token: positive,
    size: natural,
    seats: v.array(
      v.strictObject({
        session: positive,
        request: positive,
        lease: natural,
        once: v.boolean(),
        at: v.picklist(['next', 'due', 'arrived', 'absent']),
        arrival: v.nullable(v.strictObject({ request: positive, since: natural, index: positive })),
        counted: natural,
      }),
    ),
    last: v.nullable(v.strictObject(verdict)),
    earlier: v.exactOptional(v.array(v.strictObject({ ...verdict, token: positive }))),
    stragglers: v.exactOptional(
      v.strictObject({ verdict: v.strictObject(verdict), count: positive, told: ids, at: natural, index: positive }),
    ),
  }),
)
