/** Warnings of options that a call ignores. They are no errors, since an app may pass on an object that has more in it. */
import { checkMembers } from './arguments.js'
import { warnOnce } from './options.js'

/** The options of each call that may have to wait. */
export const waitOptions = 'signal, whenNoQuorum'

/**
 * Checks that `options` is an object or undefined, and warns once of each member that is not in
 * `known`, a list with commas. `call` and `argument` are the names for that warning.
 */
export function optionsOf(
  options: unknown,
  call: string,
  known: string,
  argument = 'options',
): Readonly<Record<string, unknown>> {
  const given = checkMembers(options, argument)
  const names = known.split(', ')
  const forFence = names.includes('fence') ? 'Pass it as { fence: lock }' : 'For a fence, use room.store'
  if ('token' in given && 'name' in given) warnOnce(`${call} ignores a lock in the place of ${argument}. ${forFence}.`)
  else
    for (const key of Object.keys(given).filter((key) => !names.includes(key)))
      warnOnce(`${call} ignores ${argument}.${key}. ${key === 'fence' ? forFence : `It takes ${known || 'none'}`}.`)
  return given
}
