/** The difference between two views (U7). A part that has not changed is not sent, and stays the same object for the guest. */
import { encodeValue, type Value } from '../shared/value.js'

/** A key and a value. The items of an array or a Set have no key. */
type Entry = readonly [key: Value, value: Value]

/** The entries of the new collection, in their order: a run of old entries, a changed one, or a new one. */
type Step =
  | readonly [type: 0, from: number, count: number]
  | readonly [type: 1, from: number, steps: readonly Step[]]
  | readonly [type: 2, key: Value, value: Value]

export type Patch = readonly Step[]

type Kind = 'Array' | 'Object' | 'Map' | 'Set'

/** The entries that each collection of a guest had when it came. So an app that sorts a view in place harms no later one. */
const received = new WeakMap<object, readonly Entry[]>()

/** Null unless both are collections of one kind. Takes decoded values. */
export function difference(before: Value, after: Value): Patch | null {
  const kind = kindOf(after)
  if (!kind || kind !== kindOf(before)) return null
  const [old, now] = [entriesOf(before), entriesOf(after)]
  const isKeyed = kind === 'Object' || kind === 'Map'
  const identity = (entry: Entry): Value => entry[isKeyed ? 0 : 1]
  const [findOld, findNew] = [finder(old.map(identity)), finder(now.map(identity))]
  const steps: Step[] = []
  // One old object in two places would be one item of a Set, or one key of a Map.
  const taken = new Set<number | undefined>()
  let next = 0
  for (const entry of now) {
    const expected = old[next]
    const isExpected = expected !== undefined && isSame(identity(expected), identity(entry))
    let from = isExpected ? next : findOld(identity(entry))
    // An item in the place of one that is gone is probably its new version.
    if (from === undefined && !isKeyed && expected && findNew(expected[1]) === undefined) from = next
    if (taken.has(from)) from = undefined
    if (kind !== 'Array') taken.add(from)
    const step = stepOf(from, old[from ?? -1], entry)
    const last = steps.at(-1)
    if (step[0] === 0 && last?.[0] === 0 && last[1] + last[2] === step[1])
      steps[steps.length - 1] = [0, last[1], last[2] + 1]
    else steps.push(step)
    if (from !== undefined) next = from + 1
  }
  return steps
}

/** Notes a value that has come from the member, so that `patched` can take it. */
export function noted(value: Value): Value {
  if (!kindOf(value)) return value
  const entries = entriesOf(value)
  for (const [, part] of entries) noted(part)
  received.set(value as object, entries)
  return value
}

/** Throws if the patch is for another value. */
export function patched(before: Value, patch: Patch): Value {
  const old = received.get(before as object) as readonly Entry[]
  const entries = patch.flatMap((step): readonly Entry[] => {
    if (step[0] === 0) return old.slice(step[1], step[1] + step[2])
    if (step[0] === 2) return [[step[1], noted(step[2])]]
    const [key, value] = old[step[1]] as Entry
    return [[key, patched(value, step[2])]]
  })
  const after = assemble(kindOf(before), entries)
  received.set(after, entries)
  return after as Value
}

/** The new value, with the objects of the old one for its unchanged parts. */
export function renewed(before: Value, after: Value): Value {
  if (!kindOf(before) || !received.has(before as object)) return noted(after)
  try {
    if (isSame(before, after)) return before
    const patch = difference(before, after)
    if (patch) return patched(before, patch)
  } catch {
    // The app has put something into the old value that cannot be compared.
  }
  return noted(after)
}

function stepOf(from: number | undefined, old: Entry | undefined, [key, value]: Entry): Step {
  if (from === undefined || !old) return [2, key, value]
  if (isSame(old[1], value)) return [0, from, 1]
  const inner = difference(old[1], value)
  return inner?.some(([type]) => type !== 2) ? [1, from, inner] : [2, key, value]
}

/** Finds the place of an equal value. Its index is made at the first call, which most changes never make. */
function finder(values: readonly Value[]): (value: Value) => number | undefined {
  let places: Map<string, number> | undefined
  return (value) => {
    places ??= new Map(values.map((one, place) => [textOf(one), place]))
    return places.get(textOf(value))
  }
}

/** Equal for equal values, and only for those. */
function textOf(value: Value): string {
  return typeof value === 'string' ? `"${value}` : encodeValue(value).join()
}

function isSame(a: Value, b: Value): boolean {
  if (Object.is(a, b)) return true
  if (typeof a !== 'object' || typeof b !== 'object' || kindOf(a) !== kindOf(b)) return false
  if (!kindOf(a)) return textOf(a) === textOf(b)
  const [these, those] = [entriesOf(a), entriesOf(b)]
  const isSameEntry = ([key, value]: Entry, i: number): boolean =>
    isSame(key, those[i]?.[0]) && isSame(value, those[i]?.[1])
  return these.length === those.length && these.every(isSameEntry)
}

function kindOf(value: Value): Kind | undefined {
  if (typeof value !== 'object' || value === null) return undefined
  if (Array.isArray(value)) return 'Array'
  if (value instanceof Map) return 'Map'
  if (value instanceof Set) return 'Set'
  return Object.getPrototypeOf(value) === Object.prototype ? 'Object' : undefined
}

function entriesOf(value: Value): readonly Entry[] {
  const known = received.get(value as object)
  if (known) return known
  const kind = kindOf(value)
  if (kind === 'Object') return Object.entries(value as object)
  return kind === 'Map'
    ? [...(value as ReadonlyMap<Value, Value>)]
    : Array.from(value as Iterable<Value>, (item) => [null, item])
}

function assemble(kind: Kind | undefined, entries: readonly Entry[]): object {
  if (kind === 'Object') return Object.fromEntries(entries as readonly (readonly [string, Value])[])
  if (kind === 'Map') return new Map(entries)
  const items = entries.map(([, item]) => item)
  return kind === 'Set' ? new Set(items) : items
}
