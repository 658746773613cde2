/** Merges a person's changes into the backend's record. A page loads this when the backend has changed one of her fields. */
import type { Side } from '../shared/three-text.js'
import { mergeValue, type Three } from '../shared/three-way.js'
import { type Draft, isProse } from './draft.js'
import { isAlike, isGroup, mapFields, type Values } from './values.js'

export { withoutApplied } from './lost-answer.js'

type Merged = ReturnType<typeof mergeValue>

export interface MergedRecord {
  /** The fields of `due`, merged. */
  readonly values: Values
  readonly overlaps: readonly string[]
}

export function mergeDue({ base, due = {}, prose }: Draft, saved: Values): MergedRecord {
  const fields = mapFields(due, (unsaved, field) =>
    mergeField({ base: base[field], current: saved[field], unsaved }, field, prose, 'unsaved'),
  )
  return { values: valuesOf(fields), overlaps: Object.keys(fields).filter((field) => fields[field]?.overlaps) }
}

/** The draft after her answer to the question about a field. In a text, the changes that do not overlap stay. */
export function answered(draft: Draft, field: string, side: Side): Draft {
  const { base, values, due, prose, asked, earlier } = draft
  const isOwn = field in (earlier ?? {})
  const { [field]: current, ...others } = (isOwn ? earlier : asked) ?? {}
  const three = { base: base[field], current, unsaved: values[field] }
  const merged = mergeField(three, field, prose, side)
  const value = merged.overlaps > 0 || side === 'both' ? merged.value : three[side]
  return {
    ...draft,
    ...(isOwn ? { earlier: others } : { asked: others, base: { ...base, [field]: current } }),
    values: { ...values, [field]: value },
    due: due && field in due ? { ...due, [field]: value } : due,
  }
}

function mergeField(three: Three, path: string, prose: readonly string[], side: Side): Merged {
  const { base, current, unsaved } = three
  if (isAlike(base, unsaved)) return { value: current, overlaps: 0 }
  if (isAlike(base, current)) return { value: unsaved, overlaps: 0 }
  // Equal new numbers overlap, since two sales both write 99.
  if (isAlike(current, unsaved) && typeof current !== 'number') return { value: current, overlaps: 0 }
  if (isProse(current, unsaved, path, prose)) return mergeValue(three, 'textarea', side)
  // An object may be a group of fields or the option of a select. The members of two options must not mix.
  if (isGroup(base) && isGroup(current) && isGroup(unsaved) && isAlike(current['id'], unsaved['id'])) {
    const members = mapFields({ ...current, ...unsaved }, (_, name) =>
      mergeField({ base: base[name], current: current[name], unsaved: unsaved[name] }, `${path}.${name}`, prose, side),
    )
    if (Object.values(members).every(({ overlaps }) => overlaps === 0)) return { value: valuesOf(members), overlaps: 0 }
  }
  return { value: side === 'current' ? current : unsaved, overlaps: 1 }
}

function valuesOf(fields: Readonly<Record<string, Merged>>): Values {
  return mapFields(fields, ({ value }) => value ?? null)
}
