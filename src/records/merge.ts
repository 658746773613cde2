/** Merges a person's changes into the backend's record. A page loads this when the backend has changed one of her fields. */
import type { Side } from '../shared/three-text.js'
import { mergeValue, type Three } from '../shared/three-way.js'
import { type Doubt, type Draft, isCount, isProse, type Kinds } from './draft.js'
import { isIndex, isRows, type Path } from './paths.js'
import { idOf } from './rows.js'
import { momentOf } from './spelling.js'
import { differences, isAlike, isGroup, only, type Values, without } from './values.js'
import { applied, type Rules, walk } from './walk.js'

export { withoutApplied } from './lost-answer.js'

interface Merged {
  readonly value: unknown
  /** Undefined if nothing overlaps. */
  readonly doubt: Doubt | undefined
  /** She has changed a member that the record no longer has. */
  readonly hasDropped: boolean
}

export interface MergedRecord {
  /** The fields of `due`, merged. */
  readonly values: Values
  readonly doubts: Readonly<Record<string, Doubt>>
  readonly hasDropped: boolean
}

/**
 * A member that the record has lost is a dropped column, or an empty value that the backend leaves out. So her change of
 * it is sent, unless `skipsDropped`.
 */
export function mergeDue(draft: Draft, saved: Values, skipsDropped: boolean): MergedRecord {
  const { base, due = {}, beside } = draft
  const fields = Object.entries(due).map(([field, unsaved]) => {
    const three = { base: base[field], current: saved[field], unsaved }
    return { field, ...mergeField(three, field, draft, 'unsaved', skipsDropped) }
  })
  const seen = { ...base, ...without(beside ?? {}, Object.keys(due)) }
  const crossed = crossedIn({ base: seen, current: saved, unsaved: { ...seen, ...due } })
  const doubts = fields.flatMap(({ field, doubt }) =>
    doubt || crossed.includes(field) ? [[field, doubt ?? { reason: 'dates' }]] : [],
  )
  return {
    values: Object.fromEntries(fields.map(({ field, value }) => [field, value ?? null])),
    doubts: Object.fromEntries(doubts),
    hasDropped: fields.some(({ hasDropped }) => hasDropped),
  }
}

/** The draft whose questions have the record's present values. A question whose overlap has gone is over. */
export function followed(draft: Draft, saved: Values): Draft {
  const [asked, doubts] = [{ ...draft.asked }, { ...draft.doubts }]
  for (const field of differences(asked, only(saved, Object.keys(asked)))) {
    const { reason = 'overlap' } = doubts[field] ?? {}
    const three = { base: draft.base[field], current: saved[field], unsaved: { ...draft.values, ...draft.due }[field] }
    const doubt = reason === 'overlap' ? mergeField(three, field, draft, 'unsaved', false).doubt : doubts[field]
    if (doubt) [asked[field], doubts[field]] = [saved[field] ?? null, doubt]
    else for (const part of [asked, doubts]) delete part[field]
  }
  return { ...draft, asked, doubts }
}

/** The draft after her answer to the question about a field. In a text or a list, the changes that do not overlap stay. */
export function answered(draft: Draft, field: string, side: Side): Draft {
  const { base, values, earlier = {}, withRows = {}, withoutRows = {}, asked = {}, doubts = {} } = draft
  const current = (field in earlier ? earlier : asked)[field]
  function merged(unsaved: unknown): unknown {
    const three = { base: base[field], current, unsaved }
    const { value, doubt } = mergeField(three, field, draft, side, false)
    // Without an overlap she has chosen between the two whole values.
    if (doubt || side === 'both') return value
    return side === 'unsaved' && !isAlike(three.base, unsaved) && !(field in earlier) ? value : three[side]
  }

  if (field in earlier) return { ...decided(draft, field, merged), earlier: without(earlier, [field]) }
  if (field in withRows) {
    const rows = (unsaved: unknown): unknown =>
      side === 'unsaved' ? applied(unsaved, withRows[field], withoutRows[field]) : unsaved
    const due = draft.due && { ...only(values, [field]), ...draft.due }
    const rest = { withRows: without(withRows, [field]), withoutRows: without(withoutRows, [field]) }
    return { ...decided({ ...draft, due }, field, rows), ...rest }
  }
  const rest = { asked: without(asked, [field]), doubts: without(doubts, [field]) }
  return { ...decided(draft, field, merged), ...rest, base: { ...base, [field]: current } }
}

/** She may have typed on in the field since her press of Save. */
function decided(draft: Draft, field: string, decide: (unsaved: unknown) => unknown): Draft {
  const { values, due, typed = {} } = draft
  const value = decide(values[field])
  const next = { ...draft, values: { ...values, [field]: value } }
  if (!due || !(field in due)) return next
  if (!(field in typed)) return { ...next, due: { ...due, [field]: value } }
  // That typing has not passed the resolver, so it needs her next Save.
  if (!isAlike(typed[field], values[field])) return { ...next, due: undefined, typed: undefined }
  return { ...next, due: { ...due, [field]: decide(due[field]) }, typed: { ...typed, [field]: value } }
}

function mergeField(whole: Three, field: string, kinds: Kinds, side: Side, skipsDropped: boolean): Merged {
  const overlaps: { readonly reason: Doubt['reason']; readonly path: Path }[] = []
  let hasDropped = false
  function overlap(three: Three, path: Path, reason: Doubt['reason'] = 'overlap'): unknown {
    overlaps.push({ reason, path })
    return three[side === 'current' ? side : 'unsaved']
  }

  const leaf: Rules['leaf'] = (three, path) => {
    const { base, current, unsaved } = three
    if (base !== undefined && current === undefined && !isIndex(path.at(-1))) {
      hasDropped = true
      return skipsDropped ? undefined : unsaved
    }
    if (isAlike(base, current)) return unsaved
    // Equal new numbers overlap, since two sales both write 99.
    if (isAlike(current, unsaved) && !isCount(current, path, kinds)) return current
    if (!isProse(current, unsaved, path, kinds)) return overlap(three, path)
    const merged = mergeValue(three, 'textarea', side)
    if (merged.overlaps > 0) overlap(three, path)
    return merged.value
  }

  const rules: Rules = {
    leaf,
    whole(three, path, walkParts) {
      const { base, current, unsaved } = three
      // Two people's changes of rows without ids could meet in the wrong row.
      if (Array.isArray(unsaved)) return [base ?? [], current ?? []].every(hasIds) ? walkParts() : leaf(three, path)
      const before = overlaps.length
      const members = walkParts()
      if (overlaps.length === before && crossedIn(three).length > 0) return overlap(three, path, 'dates')
      // One person's street does not go with another's town. Rows, and a group that has rows, merge by member.
      const isUnit = !isIndex(path.at(-1)) && overlaps.slice(before).some((one) => one.path.length === path.length + 1)
      return isUnit ? overlap(three, path) : members
    },
  }
  const value = walk(whole, rules, [field])
  const [first] = overlaps
  const rows = overlaps.map(({ path: [, at] }) => (isRows(whole.base) && at ? idOf(whole.base[+at]) : ''))
  return { value, hasDropped, doubt: first && { reason: first.reason, rows: rows.every(Boolean) ? rows : undefined } }
}

const hasIds = (rows: unknown): boolean => isRows(rows) && rows.every(idOf)

/**
 * Her dates that the merge would put on the other side of a date that someone else has moved, as a start behind its end.
 * Neither writer has seen the two in that order.
 */
function crossedIn({ base, current, unsaved }: Three): string[] {
  if (!isGroup(base) || !isGroup(current) || !isGroup(unsaved)) return []
  const movedIn = (side: Values): string[] =>
    Object.keys(side).filter((name) => momentOf(side[name]) !== undefined && !isAlike(base[name], side[name]))
  const orderOf = (one: unknown, other: unknown): number => Math.sign(Number(momentOf(one)) - Number(momentOf(other)))
  const theirs = movedIn(current).filter((name) => isAlike(base[name], unsaved[name]))
  return movedIn(unsaved).filter((mine) =>
    theirs.some((other) => {
      const seen = [orderOf(unsaved[mine], base[other]), orderOf(base[mine], current[other])]
      const known = seen.filter((order) => !Number.isNaN(order))
      return known.length > 0 && !known.includes(orderOf(unsaved[mine], current[other]))
    }),
  )
}
