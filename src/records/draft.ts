/** A person's unsaved changes of one record, and how the backend's answers change them. All functions are pure. */
import { isIndex, type Path, shapeOf, valueAt } from './paths.js'
import { idOf } from './rows.js'
import type { DraftState, FieldConflict, RecordId, RecordVersion, Unconfirmed } from './types.js'
import { differences, isAlike, mapFields, only, pick, type Values, without } from './values.js'
import { applied, type Rules, walk } from './walk.js'

/** What a page without the form has to know of its controls. Each list has shapes, such as `contacts.*.phone`. */
export interface Kinds {
  /** The textareas, whose texts merge by sentence and line. */
  readonly prose: readonly string[]
  readonly secrets?: readonly string[] | undefined
  /** The selects, radios and checkboxes, whose numbers are no counts. */
  readonly choices?: readonly string[] | undefined
}

export interface Draft extends Kinds {
  readonly id: RecordId
  /** For each field, the saved value that her form showed before she changed it. */
  readonly base: Values
  /** What her form shows. */
  readonly values: Values
  /** The record's dates as she saw them when she changed one. */
  readonly beside?: Values | undefined
  /** What goes to the backend, as of her press of Save. Later typing is not sent. */
  readonly due?: Values | undefined
  /** The time of that press, or of her last answer, ms since 1970. */
  readonly dueAt?: number | undefined
  /** Why that save waits for her yes. */
  readonly unconfirmed?: Unconfirmed | undefined
  /** What her form had then, in the fields that a resolver or the argument of `save` has changed. */
  readonly typed?: Values | undefined
  /** The requests that the backend may have applied. */
  readonly sent?: readonly Attempt[] | undefined
  /** The backend's values of the fields that she is asked about. */
  readonly asked?: Values | undefined
  /** Why she is asked about each of those. Default: an overlap of the whole field. */
  readonly doubts?: Readonly<Record<string, Doubt>> | undefined
  /** Her stored values of the fields that she changed again before the page had read this draft. */
  readonly earlier?: Values | undefined
  /** Her fields with and without the rows that have left a plain form, which she may or may not have removed. */
  readonly withRows?: Values | undefined
  readonly withoutRows?: Values | undefined
  readonly fault?: Fault | undefined
  /** Since when the backend has denied the record, ms since 1970. A proxy does that too, during a deploy. */
  readonly missingAt?: number | undefined
  /** True once that counts as a deletion. */
  readonly isDeleted?: boolean | undefined
  /** When a page last had the record for this draft, ms since 1970. */
  readonly seenAt?: number | undefined
  /** The path of the page on which she has changed it. */
  readonly page?: string | undefined
  /** The name and value of the button that she has pressed in a form that posts. */
  readonly button?: readonly [name: string, value: string] | undefined
  /** The options that she has chosen, and that a page which the server renders lacks. */
  readonly options?: readonly Choice[] | undefined
  /** True if only her page can send what is due, as with a chosen file. */
  readonly needsPage?: boolean | undefined
  /** True for a stored draft whose secrets were left out. */
  readonly lacksSecrets?: boolean | undefined
}

/** An option of a select, whose name has `#` in place of each row's number. */
export type Choice = readonly [name: string, value: string, text: string]

export interface Fault {
  readonly state: 'waiting' | 'login' | 'refused'
  readonly message: string
  /** True if the request had a secret, which the backend's reason may repeat. */
  readonly mayHaveSecret?: boolean | undefined
  /** No page tries again before that time, ms since 1970. */
  readonly retryAt?: number | undefined
}

/** A save that has waited longer asks before it goes out, ms. */
export const oldAfter = 24 * 3_600_000

export interface Doubt {
  readonly reason: FieldConflict['reason']
  /** The ids of the rows that overlap, if the field is a list that merges by row. */
  readonly rows?: readonly string[] | undefined
}

/** One call of `save`, by the fields that she has changed. */
export interface Attempt {
  readonly version: RecordVersion
  /** What the backend had. */
  readonly over: Values
  /** What was due. */
  readonly mine: Values
  /** What her form had, where that differs. */
  readonly typed?: Values | undefined
  /** The merge of `over` and `mine`. */
  readonly values: Values
  /** It has got a 409. */
  readonly isRefused?: boolean | undefined
  /** When the browser has posted it as a form, ms since 1970. No page sends it again by itself. */
  readonly postedAt?: number | undefined
}

/** The fields that do not simply follow the backend. A draft without any is over. */
export function touchedIn(draft: Draft): string[] {
  return [...new Set([...differences(draft.base, draft.values), ...heldIn(draft)])]
}

/** The fields of a save or a question. Those parts of the draft count as changes of its base, which therefore stays. */
function heldIn({ due, sent = [], asked, earlier, withRows }: Draft): string[] {
  return Object.keys(Object.assign({}, due, asked, earlier, withRows, ...sent.map(({ mine }) => mine)))
}

export function questionsOf({ asked, earlier, withRows }: Draft): Values {
  return { ...asked, ...withRows, ...earlier }
}

export function stateOf(draft: Draft): DraftState {
  if (Object.keys(questionsOf(draft)).length > 0) return 'conflict'
  if (draft.due && draft.isDeleted) return 'refused'
  if (draft.due && draft.unconfirmed) return 'unconfirmed'
  return draft.fault?.state ?? (draft.due ? 'saving' : 'unsaved')
}

/** True for two texts that merge by sentence and line. */
export function isProse(current: unknown, unsaved: unknown, path: Path, { prose }: Kinds): boolean {
  if (typeof current !== 'string' || typeof unsaved !== 'string') return false
  return prose.includes(shapeOf(path)) || `${current}${unsaved}`.includes('\n')
}

/** True for a number that two writers can each reach from the old one, as two sales both write 99. */
export function isCount(value: unknown, path: Path, { choices }: Kinds): boolean {
  return typeof value === 'number' && path.at(-1) !== 'id' && !choices?.includes(shapeOf(path))
}

export function joinKinds(one: Kinds, other: Kinds): Kinds {
  const join = (kind: keyof Kinds): string[] => [...new Set([...(one[kind] ?? []), ...(other[kind] ?? [])])]
  return { prose: join('prose'), secrets: join('secrets'), choices: join('choices') }
}

/** Changes each part of a draft that has values of the record. */
export function mapParts(draft: Draft, map: (values: Values) => Values): Draft {
  const each = (parts: Record<string, Values | undefined>): object => mapFields(parts, (part) => part && map(part))
  const { base, values, beside, due, typed, asked, earlier, withRows, withoutRows, sent } = draft
  return {
    ...draft,
    ...each({ base, values, beside, due, typed, asked, earlier, withRows, withoutRows }),
    sent: sent?.map((one) => ({
      ...one,
      ...each({ over: one.over, mine: one.mine, typed: one.typed, values: one.values }),
    })),
  }
}

/**
 * The draft with the backend's values in all fields that she has not touched. The others get its new rows, and lose a
 * deleted one that she has not changed.
 */
export function refreshed(draft: Draft, saved: Values): Draft {
  const [touched, held] = [touchedIn(draft), heldIn(draft)]
  const [base, values] = [{ ...draft.base }, { ...draft.values }]
  for (const field of touched.filter((one) => one in base && !held.includes(one))) {
    const old = base[field]
    const leaf: Rules['leaf'] = ({ base: row, current, unsaved }, path) => {
      if (!isIndex(path.at(-1))) return current
      if (row === undefined) return idOf(unsaved) ? unsaved : current
      const hers = [valueAt(values[field], path.slice(0, -1))].flat()
      return unsaved === undefined && idOf(row) && hers.some((one) => isAlike(one, row)) ? undefined : current
    }
    base[field] = walk({ base: old, current: old, unsaved: saved[field] }, { leaf })
    if (base[field] !== old) values[field] = applied(values[field], old, base[field])
  }
  const fresh = (part: Values): Values => {
    const all = { ...without(saved, touched), ...only(part, touched) }
    // In the record's order.
    return { ...only(all, Object.keys(saved)), ...all }
  }
  return { ...draft, base: fresh(base), values: fresh(values) }
}

/** Her stored draft, with the changes on top that she has made without seeing it. */
export function combined(stored: Draft, early: Draft): Draft {
  const [before, since] = [touchedIn(stored), touchedIn(early)]
  const twice = since.filter((field) => before.includes(field) && !isAlike(stored.values[field], early.values[field]))
  return {
    ...early,
    ...stored,
    ...joinKinds(stored, early),
    base: { ...stored.base, ...only(early.base, since), ...only(stored.base, before) },
    values: { ...stored.values, ...pick(early.values, since) },
    due: (stored.due ?? early.due) && { ...stored.due, ...early.due },
    dueAt: early.dueAt ?? stored.dueAt,
    typed: { ...stored.typed, ...early.typed },
    sent: [...(stored.sent ?? []), ...(early.sent ?? [])],
    earlier: { ...stored.earlier, ...pick(stored.values, twice) },
  }
}

/**
 * The draft as her form has shown it, which is `seen`, before she changes those fields to the values of `to`. So a save
 * asks about a colleague's value that she has not seen, and the banner about an earlier one of her own.
 */
export function asSeen(draft: Draft, seen: Values, to: Values): Draft {
  const [fields, touched] = [differences(only(draft.values, Object.keys(seen)), seen), touchedIn(draft)]
  const twice = fields.filter((field) => touched.includes(field) && !isAlike(draft.values[field], to[field]))
  if (fields.length === 0) return draft
  return {
    ...draft,
    base: { ...draft.base, ...without(only(seen, fields), touched) },
    values: { ...draft.values, ...only(seen, fields) },
    earlier: { ...pick(draft.values, twice), ...draft.earlier },
  }
}

/** Her form at her press of Save: the saved values, those with her changes, and what the app has made of those. */
export interface Submitted {
  readonly base: Values
  readonly input: Values
  readonly output: Values
}

/** These fields are due. What the argument of an earlier save has set stays due, unless she has changed that field since. */
export function pressed(draft: Draft, fields: readonly string[], submitted: Submitted): Draft {
  const [due, typed] = [{ ...draft.due }, { ...draft.typed }]
  const keepLater: Rules['leaf'] = ({ base, current, unsaved }) => (isAlike(base, current) ? unsaved : current)
  for (const field of fields) {
    let [input, output] = [submitted.input[field] ?? null, submitted.output[field] ?? null] as unknown[]
    // An answer has come since her press, so her input lacks its rows and ids.
    if (!isAlike(submitted.base[field], draft.base[field])) {
      output = walk({ base: input, current: draft.values[field] ?? null, unsaved: output }, { leaf: keepLater })
      input = draft.values[field] ?? null
    }
    if (field in due && field in typed && isAlike(typed[field], input) && isAlike(input, output)) continue
    due[field] = output
    if (isAlike(input, output)) delete typed[field]
    else typed[field] = input
  }
  return { ...draft, due, typed, fault: undefined, unconfirmed: undefined }
}

/**
 * The backend has these fields of the attempt, and has made `answer` of them. Typing since then stays a change, in the
 * rows that now have their ids. Her next save merges it with what others have done to that field.
 */
export function landed(draft: Draft, attempt: Attempt, fields: readonly string[], answer: Values): Draft {
  const [base, values] = [{ ...draft.base }, { ...draft.values }]
  const [due, typed] = [{ ...draft.due }, { ...draft.typed }]
  for (const field of fields) {
    const [mine, now] = [attempt.mine[field], answer[field] ?? null]
    const input = { ...attempt.mine, ...attempt.typed }[field]
    if (isAlike(due[field], mine)) for (const part of [due, typed]) delete part[field]
    const isOver = !(field in due) && isAlike(values[field], input)
    const hers = isOver ? now : applied(now, attempt.values[field], mine)
    if (field in answer) base[field] = hers
    else delete base[field]
    values[field] = applied(hers, input, values[field])
    if (field in due) due[field] = applied(hers, mine, due[field])
    if (field in typed) typed[field] = applied(hers, input, typed[field])
  }
  const isDue = Object.keys(due).length > 0
  return { ...draft, base, values, due: isDue ? due : undefined, typed, sent: undefined, fault: undefined }
}
