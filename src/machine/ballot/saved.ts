import * as v from 'valibot'
import { bytes, natural, positive } from '../schema.js'
import { commands, user, verdict } from './commands.js'

const absence = v.union([v.strictObject({ at: natural, index: positive, isSilent: v.boolean() }), v.literal('gone')])
const claim = { session: positive, request: positive }
const { key, accept, fence, count } = commands['ballot.propose'].takes
const { ballot, ...vote } = commands['ballot.vote'].takes

/** The state in a snapshot, each list in its own order. */
export const savedBallots = v.strictObject({
  responders: v.array(v.strictObject({ ...claim, prefix: v.string() })),
  open: v.array(
    v.strictObject({
      ...{ id: ballot, session: natural, request: positive, key, value: bytes, accept, fence, count },
      ...{ revision: natural, endsAt: v.nullable(natural), index: positive },
      proposer: v.exactOptional(v.strictObject({ peerId: v.string(), user: v.string() })),
      voters: v.array(
        v.strictObject({
          peerId: v.string(),
          user,
          vote: v.nullable(v.strictObject(vote)),
          absence: v.exactOptional(absence),
        }),
      ),
    }),
  ),
  verdicts: v.array(v.strictObject({ ballot, ...verdict })),
})
