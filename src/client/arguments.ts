import { ownerMax, priorityMax } from '../machine/waiting/limits.js'
import { encodeValue, valueBytesMax } from '../shared/value.js'
import { LimitExceededError } from './errors.js'

// Checks of arguments. The errors begin with the name of the argument, and are thrown before
// anything is sent.

/** The longest delay that browser timers accept, ms. */
const timeoutMax = 2 ** 31 - 1

export function typeOf(value: unknown): string {
  if (Array.isArray(value)) return 'an array'
  return value === null ? 'null' : typeof value
}

/** Accepts any object but an array, which would pass as an object without members. */
export function checkObject(value: unknown, argument: string): Readonly<Record<string, unknown>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Record<string, unknown>
  throw new TypeError(`${argument}: expected an object, got ${typeOf(value)}`)
}

/** `limit` is the name of the limit in the error. */
export function checkText(value: unknown, argument: string, limit: string, max: number): string {
  if (typeof value !== 'string') throw new TypeError(`${argument}: expected a string, got ${typeOf(value)}`)
  if (value.length <= max) return value
  const message = `${argument}: expected at most ${max} code units, got ${value.length}`
  throw new LimitExceededError(message, limit, max)
}

/** Accepts an integer. Returns 0 for -0. */
export function checkInteger(
  value: unknown,
  argument: string,
  min: number = Number.MIN_SAFE_INTEGER,
  max: number = Number.MAX_SAFE_INTEGER,
): number {
  if (typeof value !== 'number') throw new TypeError(`${argument}: expected a number, got ${typeOf(value)}`)
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value + 0
  throw new RangeError(`${argument}: expected a whole number from ${min} to ${max}, got ${value}`)
}

/** Accepts any number but NaN and the infinities. Returns 0 for -0. */
export function checkFinite(value: unknown, argument: string, min: number = -Number.MAX_VALUE): number {
  if (typeof value !== 'number') throw new TypeError(`${argument}: expected a number, got ${typeOf(value)}`)
  if (Number.isFinite(value) && value >= min) return value + 0
  const range = min === 0 ? 'a finite number from 0 on' : 'a finite number'
  throw new RangeError(`${argument}: expected ${range}, got ${value}`)
}

/** Accepts undefined, or a time from `min` to `max` ms. */
export function checkDuration(value: unknown, argument: string, min: number, max: number): number | undefined {
  if (value === undefined) return undefined
  if (typeof value !== 'number') throw new TypeError(`${argument}: expected a number of ms, got ${typeOf(value)}`)
  if (value >= min && value <= max) return value
  throw new RangeError(`${argument}: expected ${min} to ${max} ms, got ${value}`)
}

/** Checks `timeout` of a barrier or a ballot. Returns whole ms, or null for `Infinity`. */
export function checkEnd(value: unknown, max: number): number | null {
  return value === Infinity ? null : Math.floor(checkDuration(value, 'options.timeout', 1, max) as number)
}

/** Checks `count` of a barrier or a ballot. Returns the field of the command, which has none for peers. */
export function checkCount(given: unknown, countsUsers: boolean): { readonly count?: 'users' } {
  const count = given === undefined ? (countsUsers ? 'users' : 'peers') : given
  if (count === 'peers') return {}
  if (count === 'users') return { count }
  throw new TypeError(`options.count: expected 'users' or 'peers', got ${String(count)}`)
}

/** Accepts undefined, which counts as an object without members. */
export function checkMembers(value: unknown, argument: string): Readonly<Record<string, unknown>> {
  return value === undefined ? {} : checkObject(value, argument)
}

const abortedOf = Object.getOwnPropertyDescriptor(AbortSignal.prototype, 'aborted')?.get

/** Accepts signals of other windows, and no objects that only look like a signal. */
export function checkSignal(value: unknown, argument: string): AbortSignal | undefined {
  if (value === undefined || isSignal(value)) return value
  throw new TypeError(`${argument}: expected an AbortSignal`)
}

function isSignal(value: unknown): value is AbortSignal {
  try {
    return typeof abortedOf?.call(value) === 'boolean'
  } catch {
    return false
  }
}

/** Accepts undefined or a time-out, ms. */
export function checkTimeout(value: unknown): number | undefined {
  return checkDuration(value, 'options.timeout', 0, timeoutMax)
}

/**
 * An owner must be well-formed Unicode, since other pages show it (`LockInfo`, `DeadlockError`).
 * Names and keys can be any string.
 */
export function checkOwner(value: unknown): string | undefined {
  if (value === undefined) return undefined
  if (typeof value === 'string' && /\p{Surrogate}/u.test(value)) {
    throw new TypeError('options.owner: expected well-formed Unicode, got a lone surrogate')
  }
  return checkText(value, 'options.owner', 'owner', ownerMax)
}

/** Undefined counts as 0. */
export function checkPriority(value: unknown = 0): number {
  return checkInteger(value, 'options.priority', -priorityMax, priorityMax)
}

/** Encodes `options.attributes`. Null if there are none. */
export function encodeAttributes(value: unknown): Uint8Array | null {
  if (value === undefined) return null
  const attributes = encodeValue(value, 'options.attributes')
  if (attributes.byteLength <= valueBytesMax) return attributes
  const message = `options.attributes: expected at most ${valueBytesMax} bytes encoded, got ${attributes.byteLength}`
  throw new LimitExceededError(message, 'valueBytes', valueBytesMax)
}

export function checkWhenNoQuorum(value: unknown): 'wait' | 'reject' | undefined {
  if (value === undefined || value === 'wait' || value === 'reject') return value
  throw new TypeError(`options.whenNoQuorum: expected 'wait' or 'reject', got ${String(value)}`)
}
