/** Finds out from a record what became of a POST. A redirect alone proves nothing, since a refusal can redirect too. */
import { type Attempt, type Draft, type Kinds, landed } from '../records/draft.js'
import { isKept } from '../records/lost-answer.js'
import { isEcho } from '../records/spelling.js'
import { differences, isAlike, type Values } from '../records/values.js'

export type Request = Pick<Attempt, 'over' | 'values'>

/** `unknown`: no page has seen the answer in time, so others may have written since. */
export type Answer = 'redirect' | 'page' | 'unknown'

/** The fields of the request that count as saved. */
export function savedIn({ over, values }: Request, saved: Values, answer: Answer, kinds: Kinds): string[] {
  const fields = Object.keys(values)
  const changed = differences(over, values)
  const moved = changed.filter((field) => !isAlike(over[field], saved[field]))
  const kept = fields.filter(
    (field) =>
      isKept(over[field], values[field], saved[field], [field], kinds) ||
      (answer !== 'unknown' && moved.includes(field) && isEcho(values[field], saved[field])),
  )
  const isTrimmed = (field: string): boolean =>
    typeof values[field] === 'string' && values[field].trim() === saved[field]
  // The server may spell a value in its own way, or leave one out.
  const isTaken =
    answer === 'redirect'
      ? moved.length > 0 || changed.every(isTrimmed)
      : answer === 'page' && moved.some((field) => kept.includes(field))
  return isTaken ? fields : kept
}

/** The draft without what its POST has saved. It is the same object while that POST may still pass. */
export function settled(draft: Draft, post: Attempt, saved: Values, answer: Answer, isOver: boolean): Draft {
  const fields = savedIn(post, saved, answer, draft)
  return isOver || fields.length === Object.keys(post.values).length ? landed(draft, post, fields, saved) : draft
}
