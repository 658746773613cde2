/** Puts the changes between two values onto a third, at any depth. The form, the resolver, the answer and the merge use it. */
import type { Three } from '../shared/three-way.js'
import { isRows, type Path, valueAt } from './paths.js'
import { idOf, type Pairing, pairRows } from './rows.js'
import { isAlike, isGroup, type Values } from './values.js'

/** In a path, a row has its place in `base`, and a new row its place in `unsaved`. */
export interface Rules {
  /**
   * Decides a changed value that has no parts. A member or row that a side lacks is undefined there, and the result
   * undefined leaves it out.
   */
  leaf(three: Three, path: Path): unknown
  /** True if the member that `unsaved` lacks there is unchanged, and not deleted. */
  leavesOut?(path: Path): boolean
  /** Default: `isAlike`. */
  isSame?(base: unknown, unsaved: unknown): boolean
  /** How the rows of `unsaved` find those of `base`. Default: `new`. */
  pairing?: Pairing
  /** Decides a group or a list, whose parts `walkParts` decides. */
  whole?(three: Three, path: Path, walkParts: () => unknown): unknown
}

/** Gives `current` with the changes from `base` to `unsaved`. A part without changes is the same object as before. */
export function walk(three: Three, rules: Rules, path: Path = []): unknown {
  const { base, current, unsaved } = three
  if ((unsaved === undefined && rules.leavesOut?.(path)) || (rules.isSame ?? isAlike)(base, unsaved)) return current
  const walkParts = partsOf(three, rules, path)
  if (!walkParts) return rules.leaf(three, path)
  return rules.whole ? rules.whole(three, path, walkParts) : walkParts()
}

/** Where `current` has a change of its own, that of `unsaved` wins. */
export function applied<T>(current: T, base: unknown, unsaved: unknown, pairing: Pairing = 'new'): T {
  return walk({ base, current, unsaved }, { leaf: (three) => three.unsaved, pairing }) as T
}

/** Calls `visit` for each value, member and row that differs. */
export function eachChange(base: unknown, unsaved: unknown, visit: Rules['leaf']): void {
  walk({ base, current: base, unsaved }, { leaf: visit })
}

/** The path in `to` of what has this path in `from`, or undefined if its row is gone. */
export function movedPath([key, ...rest]: Path, from: unknown, to: unknown): Path | undefined {
  if (key === undefined) return []
  const moved = isRows(from) && isRows(to) ? `${pairRows(from, to, 'any')[+key] ?? -1}` : key
  const below = moved === '-1' ? undefined : movedPath(rest, valueAt(from, [key]), valueAt(to, [moved]))
  return below && [moved, ...below]
}

function partsOf({ base, current, unsaved }: Three, rules: Rules, path: Path): (() => unknown) | undefined {
  const isAbsent = (value: unknown): boolean => value === undefined || value === null
  if (isRows(unsaved) && [base, current].every((one) => isRows(one) || isAbsent(one)) && (base ?? current))
    return () => walkRows((base ?? []) as Values[], (current ?? []) as Values[], unsaved, rules, path)
  if (!isGroup(current) || !isGroup(unsaved) || !(isGroup(base) || base === undefined)) return undefined
  // An object may be the option of a select. The members of two options must not mix.
  const isOne = path.length === 0 || new Set([base, current, unsaved].map(idOf).filter(Boolean)).size < 2
  return isOne ? () => walkMembers(base ?? {}, current, unsaved, rules, path) : undefined
}

function walkMembers(base: Values, current: Values, unsaved: Values, rules: Rules, path: Path): Values {
  const members = Object.keys({ ...current, ...base, ...unsaved }).map((name) => {
    const three = { base: valueAt(base, [name]), current: valueAt(current, [name]), unsaved: valueAt(unsaved, [name]) }
    const isChanged = three.base !== undefined || three.unsaved !== undefined
    return [name, isChanged ? walk(three, rules, [...path, name]) : three.current] as const
  })
  return Object.fromEntries(members.filter(([, value]) => value !== undefined))
}

function walkRows(base: Values[], current: Values[], unsaved: Values[], rules: Rules, path: Path): unknown[] {
  const froms = pairRows(unsaved, base, rules.pairing ?? 'new')
  const places = pairRows(base, current, 'any')
  const byId = new Map(current.map((row, place) => [idOf(row), place]))
  /** The rows of `current` that no row of `unsaved` stands for. */
  const others = new Map(current.entries())

  const mine = unsaved.map((row, at) => {
    const from = froms[at] ?? -1
    const found = from < 0 ? (idOf(row) ? byId.get(idOf(row)) : undefined) : places[from]
    const place = found !== undefined && others.delete(found) ? found : -1
    const three = { base: base[from], current: current[place], unsaved: row }
    const below = [...path, `${from < 0 ? at : from}`]
    const { base: old, current: now } = three
    if ((rules.isSame ?? isAlike)(old, row)) return { place, value: now }
    if (!old || !now) return { place, value: rules.leaf(three, below) }
    const walkParts = (): Values => walkMembers(old, now, row, rules, below)
    return { place, value: rules.whole ? rules.whole(three, below, walkParts) : walkParts() }
  })
  const theirs = [...others].map(([place, row]) => {
    const from = places.indexOf(place)
    const removal = { base: base[from], current: row, unsaved: undefined }
    return { place, value: from < 0 ? row : rules.leaf(removal, [...path, `${from}`]) }
  })

  // Her order counts only if she has changed it. A new row stays behind the row that she has put it behind.
  const isReordered = froms.filter((from) => from >= 0).some((from, at, all) => from < (all[at - 1] ?? -1))
  let end = mine.length
  while (mine[end - 1]?.place === -1) end -= 1
  let last = -1
  const ranked = [...mine.slice(0, end), ...theirs].map(({ place, value }) => {
    if (place >= 0) last = place
    return { value, rank: last }
  })
  if (!isReordered) ranked.sort((a, b) => a.rank - b.rank)
  return [...ranked, ...mine.slice(end)].flatMap(({ value }) => (value === undefined ? [] : [value]))
}
