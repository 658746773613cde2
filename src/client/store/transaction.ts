/** `store.transact()`: its types, and the checks of its arguments. */

import type { AnswerTo } from '../../machine/answers.js'
import type { Comparison, TransactionOperation } from '../../machine/store/command.js'
import { itemSize, transactionBytesMax, transactionOpsMax } from '../../machine/store/limits.js'
import { decodeValue, type Value } from '../../shared/value.js'
import { checkObject, typeOf } from '../arguments.js'
import { LimitExceededError } from '../errors.js'
import { optionsOf } from '../ignored-options.js'
import { checkFence, checkKey, checkRevision, checkValue } from './arguments.js'
import type { Revised, SetOptions, WriteOptions } from './store.js'

/**
 * A condition on one key. `is` defaults to `=`.
 *
 * - `revision`: the revision of the last write, or 0 if the key does not exist.
 * - `value`: compared as in `compareAndSet`. For a key that does not exist, no comparison holds,
 *   not even `!=` (as in etcd).
 * - `exists`: whether the key exists.
 */
export type Compare =
  | {
      readonly key: string
      readonly revision: number
      readonly is?: '=' | '!=' | '<' | '>'
      readonly value?: never
      readonly exists?: never
    }
  | {
      readonly key: string
      readonly value: Value
      readonly is?: '=' | '!='
      readonly revision?: never
      readonly exists?: never
    }
  | {
      readonly key: string
      readonly exists: boolean
      readonly is?: never
      readonly revision?: never
      readonly value?: never
    }

/**
 * One operation, which does the same as the store's method of that name. Operations run in order,
 * so a `get` sees the writes before it.
 */
export type Operation =
  | ({
      readonly set: string
      readonly value: Value
      readonly delete?: never
      readonly get?: never
    } & Readonly<Omit<SetOptions, 'whenNoQuorum'>>)
  | ({ readonly delete: string; readonly set?: never; readonly get?: never } & Readonly<
      Omit<WriteOptions, 'whenNoQuorum'>
    >)
  | { readonly get: string; readonly set?: never; readonly delete?: never }

/**
 * Conditions and two lists of operations. Each list has at most 128 items. All keys and values have
 * at most 256 KiB together, and so have the values that are read.
 */
export interface Transaction {
  /** The conditions. An empty list counts as true. */
  readonly compare?: readonly Compare[]
  /** The operations to run if all conditions hold. */
  readonly then?: readonly Operation[]
  /** The operations to run if a condition does not hold. */
  readonly else?: readonly Operation[]
}

/** The result of one operation. */
export type OperationResult =
  | { readonly set: string; readonly revision: number }
  | { readonly delete: string; readonly existed: boolean }
  | { readonly get: string; readonly found: Revised<Value> | undefined }

export interface TransactionOutcome {
  /** Whether all conditions held, so that the list `then` ran. */
  readonly succeeded: boolean
  /** The revision of all keys that the transaction wrote. */
  readonly revision: number
  /** The results of the list that ran, in its order. */
  readonly results: readonly OperationResult[]
}

export interface Checked {
  readonly compare: readonly Comparison[]
  readonly success: readonly TransactionOperation[]
  readonly failure: readonly TransactionOperation[]
}

export function checkTransaction(ops: unknown): Checked {
  const given = optionsOf(checkObject(ops, 'ops'), 'store.transact()', 'compare, then, else', 'ops')
  const { compare, success, failure } = {
    compare: listOf(given['compare'], 'ops.compare'),
    success: listOf(given['then'], 'ops.then'),
    failure: listOf(given['else'], 'ops.else'),
  }
  const checked: Checked = {
    compare: compare.map((one, i) => checkCompare(checkObject(one, `ops.compare[${i}]`), `ops.compare[${i}]`)),
    success: checkOperations(success, 'ops.then'),
    failure: checkOperations(failure, 'ops.else'),
  }
  const parts = [...checked.compare, ...checked.success, ...checked.failure]
  const bytes = parts.reduce((sum, part) => sum + itemSize(part.key, 'value' in part ? part.value : nothing), 0)
  if (bytes <= transactionBytesMax) return checked
  const message = `ops: expected at most ${transactionBytesMax} bytes of keys and values, got ${bytes}`
  throw new LimitExceededError(message, 'transactionBytes', transactionBytesMax)
}

const nothing = new Uint8Array()

type Given = Readonly<Record<string, unknown>>

function checkCompare(given: Given, at: string): Comparison {
  const key = checkKey(given['key'], `${at}.key`)
  const kinds = ['revision', 'value', 'exists'].filter((kind) => kind in given)
  const [kind] = kinds
  if (kinds.length !== 1 || kind === undefined) {
    const got = kinds.length === 0 ? 'none of them' : kinds.join(' and ')
    throw new TypeError(`${at}: expected one of revision, value and exists, got ${got}`)
  }
  optionsOf(given, 'store.transact()', `key, is, ${kind}`, 'comparison')
  const { is = '=' } = given
  // Read once, since it may be an accessor.
  const what = given[kind]
  if (kind === 'exists') {
    if (typeof what !== 'boolean') throw new TypeError(`${at}.exists: expected a boolean, got ${typeOf(what)}`)
    if ('is' in given) throw new TypeError(`${at}.is: expected nothing beside exists`)
    return { key, is: what ? '!=' : '=', revision: 0 }
  }
  if (is === '=' || is === '!=') {
    return kind === 'value'
      ? { key, is, value: checkValue(what, `${at}.value`) }
      : { key, is, revision: checkRevision(what, `${at}.revision`) }
  }
  if (kind === 'revision' && (is === '<' || is === '>')) {
    return { key, is, revision: checkRevision(what, `${at}.revision`) }
  }
  const comparisons = kind === 'value' ? "'=' or '!='" : "'=', '!=', '<' or '>'"
  throw new TypeError(`${at}.is: expected ${comparisons}, got ${String(is)}`)
}

function checkOperations(given: readonly unknown[], list: string): TransactionOperation[] {
  const written = new Set<string>()
  return given.map((one, i) => {
    const operation = checkOperation(checkObject(one, `${list}[${i}]`), `${list}[${i}]`)
    const { type, key } = operation
    if (type !== 'get' && written.has(key)) {
      const shown = JSON.stringify(key.slice(0, 100))
      throw new TypeError(`${list}[${i}].${type}: the key ${shown} is written twice in one list`)
    }
    if (type !== 'get') written.add(key)
    return operation
  })
}

function checkOperation(given: Given, at: string): TransactionOperation {
  const kinds = ['set', 'delete', 'get'].filter((kind) => kind in given)
  const [kind] = kinds
  if (kinds.length !== 1 || kind === undefined) {
    const got = kinds.length === 0 ? 'none of them' : kinds.join(' and ')
    throw new TypeError(`${at}: expected one of set, delete and get, got ${got}`)
  }
  const key = checkKey(given[kind], `${at}.${kind}`)
  const known = kind === 'set' ? 'set, value, fence, ephemeral' : kind === 'delete' ? 'delete, fence' : kind
  optionsOf(given, 'store.transact()', known, 'operation')
  if (kind === 'get') return { type: 'get', key }
  const fence = checkFence(given['fence'], `${at}.fence`)
  if (kind === 'delete') return { type: 'delete', key, fence }
  if (!('value' in given)) throw new TypeError(`${at}.value: expected a value, got nothing`)
  const value = checkValue(given['value'], `${at}.value`)
  return { type: 'set', key, value, fence, ephemeral: Boolean(given['ephemeral']) }
}

function listOf(given: unknown, at: string): readonly unknown[] {
  if (given === undefined) return []
  if (!Array.isArray(given)) throw new TypeError(`${at}: expected an array, got ${typeOf(given)}`)
  if (given.length <= transactionOpsMax) return Array.from(given)
  const message = `${at}: expected at most ${transactionOpsMax} items, got ${given.length}`
  throw new LimitExceededError(message, 'transactionOps', transactionOpsMax)
}

/** Converts the machine's answer for the caller. */
export function outcomeOf(
  { success, failure }: Checked,
  { succeeded, revision, results }: AnswerTo<'store.transact'>,
): TransactionOutcome {
  const operations = succeeded ? success : failure
  return {
    succeeded,
    revision,
    results: operations.map(({ key }, i): OperationResult => {
      const result = results[i]
      if (result?.type === 'get') {
        const { record } = result
        const found = record ? { value: decodeValue(record.value), revision: record.revision } : undefined
        return { get: key, found }
      }
      return result?.type === 'delete' ? { delete: key, existed: result.existed } : { set: key, revision }
    }),
  }
}
