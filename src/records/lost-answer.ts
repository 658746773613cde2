/** Finds out from a record whether the backend has applied a request that had no answer. */
import { type Attempt, type Draft, isProse, landed } from './draft.js'
import { differences, encode, isAlike, isGroup, pick, type Values } from './values.js'

/**
 * The draft without the changes that the record has from such a request, or undefined if it has none. A field counts only
 * by its own value, since a colleague may have made one of her changes too.
 *
 * `refused` has got a 409. It counts if the record has all of it, since a browser repeats a request by itself on a broken
 * connection.
 */
export function withoutApplied(draft: Draft, saved: Values, refused: Attempt | undefined): Draft | undefined {
  let best: { attempt: Attempt; fields: string[]; score: number } | undefined
  for (const attempt of draft.sent ?? []) {
    const fields = keptIn(saved, attempt, draft.prose)
    if (encode(attempt) === encode(refused) && fields.length < differences(attempt.over, attempt.values).length)
      continue
    const score = fields.length + fields.filter((field) => isAlike(attempt.values[field], saved[field])).length
    if (score > 0 && score >= (best?.score ?? 0)) best = { attempt, fields, score }
  }
  if (!best) return undefined
  const { attempt, fields } = best
  const { over, values } = attempt
  // Either a colleague has taken these changes back, or the other fields agree by chance.
  const doubtful = differences(over, values).filter((field) => isAlike(over[field], saved[field]))
  const agreed = Object.keys(values).filter((field) => isAlike(over[field], values[field]))
  return { ...landed(draft, attempt, [...fields, ...agreed], saved, isEcho), asked: pick(saved, doubtful) }
}

function keptIn(saved: Values, { over, values }: Attempt, prose: readonly string[]): string[] {
  return differences(over, values).filter(
    (field) =>
      !isAlike(over[field], saved[field]) &&
      isKept(over[field], values[field], saved[field], isProse(saved[field], values[field], field, prose)),
  )
}

/** True if `now` is the value that was sent, or for prose a text that has gone on from it. */
function isKept(over: unknown, sent: unknown, now: unknown, isText: boolean): boolean {
  if (isEcho(sent, now)) return true
  return isText && typeof sent === 'string' && `${now}`.includes(sent.trim()) && !`${over ?? ''}`.includes(sent.trim())
}

/** True if a backend can have made `now` of `sent`, as by trimming a text or by giving a row an id. */
function isEcho(sent: unknown, now: unknown): boolean {
  if (isAlike(sent, now)) return true
  if (typeof sent === 'string' && typeof now === 'string') return sent.trim().toLowerCase() === now.trim().toLowerCase()
  if (typeof sent === 'string' && typeof now === 'number') return Number(sent) === now
  if (typeof sent === 'boolean') return Number(sent) === now
  if (Array.isArray(sent) && Array.isArray(now))
    return sent.length === now.length && sent.every((row, at) => isEcho(row, now[at]))
  if (!isGroup(sent) || !isGroup(now)) return false
  return Object.keys(sent).every((name) => (name === 'id' && !sent[name]) || isEcho(sent[name], now[name]))
}
