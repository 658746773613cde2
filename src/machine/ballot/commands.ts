import * as v from 'valibot'
import type { CommandOf, Shapes } from '../define.js'
import { bytes, countsUsers, integer, natural, positive } from '../schema.js'
import { outlastsSince } from './limits.js'

const vote = {
  vote: v.picklist(['accept', 'reject', 'abstain']),
  /** From 0 to 1. Null: not given. */
  confidence: v.nullable(v.number()),
  rationale: v.nullable(v.string()),
}

/** The user of a voter, from machine version 5 on. */
export const user = v.exactOptional(v.string())

/** The end of a ballot, as the proposer and the voters are told. */
export const verdict = {
  outcome: v.picklist(['accepted', 'rejected', 'undecided', 'void']),
  /**
   * What prevented a decision: another write of the key, the end of the fence, a full store, or the
   * proposer, which has withdrawn the ballot. Null: nothing.
   */
  reason: v.nullable(v.picklist(['key-changed', 'fence-lost', 'store-full', 'withdrawn'])),
  /** In the order of the voters. */
  votes: v.pipe(v.array(v.strictObject({ peerId: v.string(), user, ...vote })), v.readonly()),
  /** The voters that have not voted: peers, or users if the ballot counts them. */
  silent: v.pipe(v.array(v.string()), v.readonly()),
}

/**
 * Values out of bounds pass the schema. The machine refuses them, so that the caller gets an error
 * that names the limit.
 */
export const commands = {
  /**
   * The page votes on keys with this prefix. The command waits until it is released, and is never
   * answered: so it ends with the session, and the host sends it again in the next one.
   */
  'ballot.respond': { since: 3, kind: 'hold', takes: { prefix: v.string() }, gives: {} },
  'ballot.propose': {
    since: 3,
    kind: 'verdict',
    takes: {
      key: v.string(),
      value: bytes,
      /** The share of the votes that accepts the value: above 0.5, up to 1. */
      accept: v.number(),
      parties: integer,
      /** Null: the ballot is open until it is decided or withdrawn. */
      timeout: v.nullable(integer),
      count: countsUsers,
      fence: v.nullable(v.strictObject({ name: v.string(), token: natural })),
    },
    gives: { 'ballot.decided': verdict },
  },
  /**
   * Answered at once. The first vote of a peer counts, so a page can send its vote again. A command
   * of the kind `verdict` is accepted however many writes of the page are under way.
   */
  'ballot.vote': { since: 3, kind: 'verdict', takes: { ballot: positive, ...vote }, gives: { 'ballot.voted': {} } },
  /** Waits for the verdict in place of a proposal whose session has ended. It may be sent any number of times. */
  'ballot.follow': {
    since: outlastsSince,
    kind: 'verdict',
    takes: { ballot: positive },
    gives: { 'ballot.decided': verdict },
  },
  /** Withdraws the ballot if it is open, from any session. */
  'ballot.withdraw': { since: outlastsSince, kind: 'write', takes: { ballot: positive }, gives: { 'ballot.done': {} } },
  /** The page was asked, and has left without a vote. */
  'ballot.leave': { since: outlastsSince, kind: 'write', takes: { ballot: positive }, gives: { 'ballot.done': {} } },
} as const satisfies Shapes

export type BallotCommands = typeof commands
export type BallotCommand = CommandOf<BallotCommands>
