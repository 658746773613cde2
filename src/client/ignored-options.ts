/** Refuses the options that a call would ignore. A misspelt `fence` or `secret` would silently drop its protection. */
import { checkMembers, typeOf } from './arguments.js'

/** The options of each call that may have to wait. */
export const waitOptions = 'signal, whenNoQuorum'

/**
 * Returns the members of `options`, which may be undefined. Throws `TypeError` if it is no object, if it is a lock, or
 * if it has a member that is not in `known`, a list with commas. `call` and `argument` are the names for that error.
 */
export function optionsOf(
  options: unknown,
  call: string,
  known: string,
  argument = 'options',
): Readonly<Record<string, unknown>> {
  const given = checkMembers(options, argument)
  const names = known.split(', ')
  const forFence = names.includes('fence') ? 'Pass the lock as { fence: lock }' : 'For a fence, use room.store'
  if (isLock(given)) throw new TypeError(`${argument}: ${call} takes no lock here. ${forFence}`)
  const key = Object.keys(given).find((key) => !names.includes(key))
  if (key === undefined) return given
  const hint = key === 'fence' || key === 'lock' ? forFence : `It takes ${known || 'none'}`
  throw new TypeError(`${argument}.${key}: ${call} has no such option. ${hint}`)
}

/**
 * For a write without options: throws as `optionsOf` does for a plain object or a lock. Other further arguments, such
 * as an event or the index of `map`, are no mistake.
 */
export function checkNoOptions(options: unknown, call: string): void {
  if (isLock(options) || (typeOf(options) === 'object' && (options as object).constructor?.name === 'Object'))
    optionsOf(options, call, '')
}

/** True for a lock, for each other hold, and for the name and token of one. */
export function isLock(value: unknown): boolean {
  const { name, token } = Object(value)
  return typeof name === 'string' && typeof token === 'number'
}
