import { isLock, optionsOf } from '../client/ignored-options.js'

const ofWrites = ['fence', 'lock', 'ephemeral', 'merge', 'batch', 'signal', 'whenNoQuorum', 'replaces', 'acks']

/**
 * A hook's setter has no options. Throws `TypeError` if its second argument is a lock, or has an option of a write. Any
 * other object passes, since many inputs call `onChange` with a second argument of their own.
 */
export function checkSetterOptions(more: unknown, hook: string): void {
  if (isLock(more) || ofWrites.some((name) => Object.hasOwn(Object(more), name)))
    optionsOf(more, `the setter of ${hook}()`, '')
}
