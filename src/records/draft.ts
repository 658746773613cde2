/** A person's unsaved changes of one record, and how the backend's answers change them. All functions are pure. */
import type { DraftState, RecordId, RecordVersion } from './types.js'
import { differences, isAlike, pick, type Values } from './values.js'

export interface Draft {
  readonly id: RecordId
  /** For each field, the saved value that her form showed before she changed it. */
  readonly base: Values
  /** What her form shows. */
  readonly values: Values
  /** The names of the form's textareas, so that a page without the form can merge. */
  readonly prose: readonly string[]
  /** Her changed fields as of her press of Save. Later typing is not sent. */
  readonly due?: Values | undefined
  /** The requests that the backend may have applied. */
  readonly sent?: readonly Attempt[] | undefined
  /** The backend's values of the fields that overlap. */
  readonly asked?: Values | undefined
  /** Her stored values of the fields that she changed again before the page had read this draft. */
  readonly earlier?: Values | undefined
  readonly fault?: { readonly state: 'waiting' | 'login' | 'refused'; readonly message: string } | undefined
}

/** One call of `save`, by the fields that she has changed. */
export interface Attempt {
  readonly version: RecordVersion
  /** What the backend had. */
  readonly over: Values
  /** What her form had. */
  readonly mine: Values
  /** The merge of the two. */
  readonly values: Values
}

/** The fields that do not simply follow the backend. A draft without any is over. */
export function touchedIn({ base, values, due, sent = [], asked, earlier }: Draft): string[] {
  const held = Object.assign({}, due, asked, earlier, ...sent.map(({ mine }) => mine))
  return [...new Set([...differences(base, values), ...Object.keys(held)])]
}

export function questionsOf({ asked, earlier }: Draft): Values {
  return { ...asked, ...earlier }
}

export function stateOf(draft: Draft): DraftState {
  if (Object.keys(questionsOf(draft)).length > 0) return 'conflict'
  return draft.fault?.state ?? (draft.due ? 'saving' : 'unsaved')
}

/** True for two texts that merge by sentence and line. */
export function isProse(current: unknown, unsaved: unknown, field: string, prose: readonly string[]): boolean {
  if (typeof current !== 'string' || typeof unsaved !== 'string') return false
  return prose.includes(field) || `${current}${unsaved}`.includes('\n')
}

/** The draft with the backend's values in all fields that she has not touched. */
export function refreshed(draft: Draft, saved: Values): Draft {
  const touched = touchedIn(draft)
  const [base, values] = [pick(draft.base, touched), pick(draft.values, touched)]
  return { ...draft, base: { ...saved, ...base }, values: { ...saved, ...values } }
}

/** Her stored draft, with the changes on top that she has made without seeing it. */
export function combined(stored: Draft, early: Draft): Draft {
  const [before, since] = [touchedIn(stored), touchedIn(early)]
  const twice = since.filter((field) => before.includes(field) && !isAlike(stored.values[field], early.values[field]))
  return {
    ...stored,
    base: { ...stored.base, ...pick(early.base, since), ...pick(stored.base, before) },
    values: { ...stored.values, ...pick(early.values, since) },
    due: (stored.due ?? early.due) && { ...stored.due, ...early.due },
    sent: [...(stored.sent ?? []), ...(early.sent ?? [])],
    earlier: { ...stored.earlier, ...pick(stored.values, twice) },
  }
}

/**
 * The backend has these fields of the attempt, and `saved` is its record. Typing since then stays a change, and her next
 * save merges it with what else the field has got. `isHers` is false for a value that a colleague has gone on with.
 */
export function landed(
  draft: Draft,
  attempt: Attempt,
  fields: readonly string[],
  saved: Values,
  isHers: (sent: unknown, now: unknown) => boolean = () => true,
): Draft {
  const [base, values, due] = [{ ...draft.base }, { ...draft.values }, { ...draft.due }]
  for (const field of fields) {
    const [mine, sent, now] = [attempt.mine[field], attempt.values[field], saved[field] ?? null]
    if (isAlike(due[field], mine)) delete due[field]
    const isOver = !(field in due) && isAlike(values[field], mine)
    const isAllHers = isAlike(sent, mine) && isHers(sent, now)
    base[field] = isOver || isAllHers ? now : mine
    if (isOver) values[field] = now
  }
  const isDue = Object.keys(due).length > 0
  return { ...draft, base, values, due: isDue ? due : undefined, sent: undefined, fault: undefined }
}
