import * as v from 'valibot'
import type { CommandOf, Shapes } from '../define.js'
import { bytes, integer, natural, positive } from '../schema.js'

/**
 * Values out of bounds pass the schema. The machine refuses them, so that the caller gets an error
 * that names the limit.
 */
export const commands = {
  /** Asks for the oldest free task whose key has this prefix. */
  'queue.take': {
    since: 3,
    kind: 'hold',
    takes: { prefix: v.string(), lease: integer },
    gives: { 'queue.taken': { key: v.string(), value: bytes, tries: positive, token: positive } },
  },
  /**
   * The page has received the task of the command `request`, so a crash counts as a try from now on.
   * The other fields are its `RetryTerms`.
   */
  'queue.start': {
    since: 4,
    kind: 'about',
    takes: { request: positive, prefix: v.string(), tries: positive, delay: natural },
    gives: { 'queue.noted': {} },
  },
  /** Gives the task back as a failed try. `after` replaces the delay of its terms, ms. */
  'queue.fail': {
    since: 4,
    kind: 'about',
    takes: { request: positive, after: v.nullable(natural) },
    gives: { 'queue.noted': {} },
  },
  /** Hands out resting tasks again: the one with this key, or all with this prefix. */
  'queue.retry': {
    since: 3,
    kind: 'write',
    takes: { prefix: v.string(), key: v.nullable(v.string()) },
    gives: { 'queue.retried': { count: natural } },
  },
} as const satisfies Shapes

export type QueueCommands = typeof commands
export type QueueCommand = CommandOf<QueueCommands>
