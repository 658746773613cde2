/** What the bar lists of a draft that needs her. */
import type { Listed } from '../app/drafts.js'
import { type Draft, oldAfter, stateOf } from './draft.js'
import { newId } from './ids.js'
import { inWords, nameInWords } from './in-words.js'
import { differences } from './values.js'

/** `draft` is without its secrets. A save that waits needs her when it is old, also if no page sends its kind. */
export function listedOf(draft: Draft, kind: string): Listed | undefined {
  const { id, base, values, page, fault, dueAt = 0, isDeleted } = draft
  const state = stateOf(draft)
  if (state === 'unsaved' && !isDeleted) return undefined
  const named = Object.keys(values).filter((field) => /\[(name|title)\]$/.test(field))
  const name = ['name', 'title', ...named]
    .map((field) => values[field])
    .find((one): one is string => typeof one === 'string')
    ?.slice(0, 100)
  const row = { kind, id: id === newId ? undefined : `${id}`, name, page }
  if (isDeleted) {
    const changes = differences(base, values).map((field) => [nameInWords(field), inWords(values[field])] as const)
    return { ...row, why: 'deleted', changes }
  }
  if (state === 'refused') return { ...row, why: 'refused', message: fault?.message }
  return {
    ...row,
    why: 'question',
    from: state === 'conflict' || state === 'unconfirmed' ? undefined : dueAt + oldAfter,
  }
}
