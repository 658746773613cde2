import { checkMembers } from '../client/arguments.js'
import { encodeValue } from '../shared/value.js'

/**
 * A text that is equal for options of equal content. All functions count as equal, and `signal` does
 * not count. `valueKey` names the option that may be any value of the store. Throws `TypeError`.
 */
export function contentOf(options: unknown, valueKey: string): string {
  const given = Object.entries(checkMembers(options, 'options'))
  const counted = given.filter(([key, value]) => value !== undefined && key !== 'signal')
  const plain = counted.map(([key, value]) => [
    key,
    key === valueKey ? encodeValue(value, `options.${key}`).join() : value,
  ])
  return JSON.stringify(Object.fromEntries(plain), (_key, value: unknown) => {
    if (typeof value === 'function') return 'a function'
    // A transport may hold a client of its service, whose state changes.
    if (typeof (value as { publish?: unknown } | null)?.publish === 'function') return 'a transport'
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
  })
}
