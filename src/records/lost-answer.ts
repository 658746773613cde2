/** Finds out from a record whether the backend has applied a request that had no answer, and asks where it cannot. */
import { partsOf } from '../shared/three-text.js'
import type { Loaded } from './backend.js'
import { type Attempt, type Draft, isCount, isProse, type Kinds, landed } from './draft.js'
import { isRows, type Path } from './paths.js'
import { idOf, pairRows } from './rows.js'
import { isEcho } from './spelling.js'
import { differences, isAlike, isGroup, mapFields, only, pick, type Values } from './values.js'
import { applied, type Rules, walk } from './walk.js'

/**
 * The draft without the changes that the record has from such a request, and with a question about each of its other
 * changes. Undefined if no request can have passed. A field counts only by its own value, since a colleague may have made
 * one of her changes too.
 */
export function withoutApplied(draft: Draft, { values: saved, version }: Loaded): Draft | undefined {
  let best: { attempt: Attempt; kept: string[]; score: number } | undefined
  for (const attempt of draft.sent ?? []) {
    const { over, values } = attempt
    const changed = differences(over, values)
    const kept = changed.filter((field) => isKept(over[field], values[field], saved[field], [field], draft))
    // A browser repeats a request by itself on a broken connection, so a refused one may have passed just before.
    if (attempt.isRefused ? kept.length < changed.length : hasNotPassed(attempt, { values: saved, version })) continue
    const score = kept.length + changed.filter((field) => isEcho(values[field], saved[field])).length
    if (changed.length > 0 && score >= (best?.score ?? 0)) best = { attempt, kept, score }
  }
  if (!best) return undefined
  const { attempt, kept } = best
  const { over, values } = attempt
  const doubtful = differences(over, values).filter((field) => !kept.includes(field))
  const settled = Object.keys(values).filter((field) => !doubtful.includes(field))
  const rest = doubtful.reduce(
    (one, field) => withArrivedRows(one, attempt.mine[field], saved[field], field),
    landed(draft, attempt, settled, answerTo(values, saved) as Values),
  )
  // Either her write has not passed, or a colleague has changed these again.
  const asked = pick(saved, doubtful)
  return { ...rest, asked, doubts: mapFields(asked, () => ({ reason: 'unanswered' as const })) }
}

/** True if the record has no write since, or only one that has left her fields alone. */
function hasNotPassed({ version: before, over }: Attempt, { values, version }: Loaded): boolean {
  if (version !== null && version === before) return true
  return typeof version === 'number' && before === version - 1 && isAlike(over, pick(values, Object.keys(over)))
}

/** True if `now` has each change from `over` to `sent`, and none is a number that another writer could have reached. */
export function isKept(over: unknown, sent: unknown, now: unknown, path: Path, kinds: Kinds): boolean {
  if (isAlike(over, sent)) return true
  if (isAlike(over, now)) return false
  if (isGroup(over) && isGroup(sent) && isGroup(now))
    return differences(over, sent).every((name) => isKept(over[name], sent[name], now[name], [...path, name], kinds))
  if (isRows(over) && isRows(sent) && isRows(now) && [...over, ...now].every(idOf)) {
    const [froms, places] = [pairRows(sent, over, 'new'), pairRows(over, now, 'equal')]
    const others = now.filter((_, place) => !places.includes(place))
    const added = sent.filter((_, at) => froms[at] === -1)
    return (
      !pairRows(added, others, 'equal').includes(-1) &&
      over.every((old, from) => {
        const [row, found] = [sent[froms.indexOf(from)], now[places[from] ?? -1]]
        return row ? isKept(old, row, found, [...path, '0'], kinds) : !found
      })
    )
  }
  if (isEcho(sent, now)) return !isCount(now, path, kinds)
  return isProse(now, sent, path, kinds) && hasSentences(`${over ?? ''}`, `${sent}`, `${now}`)
}

/** True if `now` has gone on from `sent`: it has each sentence that she has added, and none that she has removed. */
function hasSentences(over: string, sent: string, now: string): boolean {
  const [old = [], hers = [], found = []] = [over, sent, now].map((text) =>
    partsOf(text).flatMap((part) => part.trim() || []),
  )
  const added = hers.filter((part) => !old.includes(part))
  const isGone = (part: string): boolean => hers.includes(part) || !found.includes(part)
  return added.length > 0 && added.every((part) => found.includes(part)) && old.every(isGone)
}

/** What the backend has probably answered: `sent` with its spelling and its ids, but without later writes. */
function answerTo(sent: unknown, now: unknown): unknown {
  const leaf: Rules['leaf'] = ({ current, unsaved }) => (isEcho(unsaved, current) ? current : unsaved)
  const leavesOut = (): boolean => true
  return walk({ base: now, current: now, unsaved: sent }, { leaf, leavesOut, pairing: 'equal' })
}

/** Her new rows that the record has are saved ones from now on, so that no answer of hers makes them twice. */
function withArrivedRows(draft: Draft, mine: unknown, now: unknown, field: string): Draft {
  const old = draft.base[field]
  const withIds = withIdsOf(now, mine, old)
  const leaf: Rules['leaf'] = ({ base, current, unsaved }) => (base === undefined && idOf(unsaved) ? unsaved : current)
  const adopt = (part: Values): Values =>
    field in part ? { ...part, [field]: applied(part[field], mine, withIds, 'any') } : part
  if (isAlike(withIds, mine)) return draft
  return {
    ...draft,
    base: { ...draft.base, [field]: walk({ base: old, current: old, unsaved: withIds }, { leaf }) },
    values: adopt(draft.values),
    due: draft.due && adopt(draft.due),
    typed: draft.typed && adopt(draft.typed),
  }
}

function withIdsOf(now: unknown, mine: unknown, old: unknown): unknown {
  if (isGroup(mine) && isGroup(now)) return mapFields(mine, (one, name) => withIdsOf(now[name], one, Object(old)[name]))
  if (!isRows(mine) || !isRows(now)) return mine
  const known = new Map((isRows(old) ? old : []).map((row) => [idOf(row), row]))
  const others = now.filter((row) => !known.has(idOf(row)) || mine.some((one) => idOf(one) === idOf(row)))
  const places = pairRows(mine, others, 'equal')
  return mine.map((row, at) => {
    const found = others[places[at] ?? -1]
    if (!found) return row
    return { ...(withIdsOf(found, row, known.get(idOf(row))) as Values), ...(!idOf(row) && only(found, ['id'])) }
  })
}
