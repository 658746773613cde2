import * as v from 'valibot'
import { bytes, countsUsers, natural, positive } from '../schema.js'
import { lasting, roundRecord, verdict } from './commands.js'
import type { Barrier } from './state.js'

const ids = v.array(v.string())

/** The barriers in a snapshot, sorted by name. */
export const savedBarriers: v.GenericSchema<unknown, Barrier[]> = v.array(
  v.strictObject({
    name: v.string(),
    generation: v.exactOptional(positive),
    parties: positive,
    share: v.nullable(positive),
    timeout: v.nullable(positive),
    count: countsUsers,
    lasting,
    stages: v.array(v.string()),
    phase: positive,
    token: positive,
    size: natural,
    seats: v.array(
      v.strictObject({
        session: natural,
        request: positive,
        lease: natural,
        once: v.boolean(),
        at: v.picklist(['next', 'due', 'arrived', 'absent']),
        arrival: v.nullable(v.strictObject({ request: positive, since: natural, index: positive })),
        counted: natural,
        user: v.exactOptional(v.string()),
        value: v.exactOptional(bytes),
        calls: v.exactOptional(ids),
        kept: v.exactOptional(
          v.strictObject({
            peerId: v.string(),
            at: natural,
            index: positive,
            isBack: v.exactOptional(v.literal(true)),
          }),
        ),
      }),
    ),
    last: v.nullable(v.strictObject(verdict)),
    earlier: v.exactOptional(v.array(v.strictObject({ ...verdict, token: positive }))),
    withdrawn: v.exactOptional(ids),
    rounds: v.exactOptional(v.array(roundRecord)),
    stragglers: v.exactOptional(
      v.strictObject({ verdict: v.strictObject(verdict), count: positive, told: ids, at: natural, index: positive }),
    ),
  }),
)
