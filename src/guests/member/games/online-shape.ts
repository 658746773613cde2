/** Guesses the action of the option `online`, for an app that gives no `isGuestAction`. The guess can err in both directions. */

type Fields = Readonly<Record<string, unknown>>

/** Compares the action with two results of `online`: what both have in common names the action, and the rest has the users. */
export function looksLikeOnline(online: (users: string[]) => unknown, action: unknown): boolean {
  return resembles(action, online(['a']), online(['b', 'c']))
}

function resembles(action: unknown, one: unknown, other: unknown): boolean {
  if (typeof one === 'string' && typeof other === 'string') {
    const common = [...one].findIndex((letter, i) => letter !== other[i])
    return textOf(action).startsWith(one.slice(0, common < 0 ? undefined : common))
  }
  if (!isObject(one) || !isObject(other)) return typeof action === typeof one
  if (!isObject(action)) return false
  const keys = Object.keys(one)
  const fixed = keys.filter((key) => !isObject(one[key]) && one[key] === other[key])
  const tags = fixed.includes('type') ? ['type'] : fixed
  // Rules may use a tag as a key, which turns `['online']` into `'online'`.
  if (tags.some((key) => key in action && textOf(action[key]) === textOf(one[key]))) return true
  if (brandOf(one) !== brandOf({})) return tags.length === 0 && brandOf(action) === brandOf(one)
  // Rules may take each unknown tag for that of `online`. In the style of Redux, all actions have a `payload`.
  return keys.some((key) => !fixed.includes(key) && key in action && (key !== 'payload' || tags.length === 0))
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null
}

function brandOf(value: object): string {
  return Object.prototype.toString.call(value)
}

/** As `String`, which throws for an object with a key `toString`. */
function textOf(value: unknown): string {
  if (Array.isArray(value)) return value.map(textOf).join()
  return isObject(value) ? brandOf(value) : String(value)
}
