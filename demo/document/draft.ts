/** What a person types before the paragraph's lock has come, and how it joins the text that the lock comes with. */

export interface Draft {
  /** The paragraph's text when the person began to type. */
  readonly base: string
  readonly text: string
}

/** Replaces the characters of a base from `start` to before `end`. */
interface Change {
  readonly start: number
  readonly end: number
  readonly inserted: readonly string[]
}

/**
 * Returns `stored` with the draft's change. If both have added text at one place, the draft's comes second. Returns
 * null if the two changes overlap. Each change reaches from its first differing character to its last.
 */
export function applyDraft(draft: Draft, stored: string): string | null {
  if (stored === draft.base || stored === draft.text) return draft.text
  const characters = [...draft.base]
  const [theirs, mine] = [changeOf(characters, [...stored]), changeOf(characters, [...draft.text])]
  const [first, second] = theirs.end <= mine.start ? [theirs, mine] : [mine, theirs]
  if (first.end > second.start) return null
  return [
    ...characters.slice(0, first.start),
    ...first.inserted,
    ...characters.slice(first.end, second.start),
    ...second.inserted,
    ...characters.slice(second.end),
  ].join('')
}

function changeOf(before: readonly string[], after: readonly string[]): Change {
  const shorter = Math.min(before.length, after.length)
  let start = 0
  while (start < shorter && before[start] === after[start]) start++
  let kept = 0
  while (kept < shorter - start && before.at(-1 - kept) === after.at(-1 - kept)) kept++
  return { start, end: before.length - kept, inserted: after.slice(start, after.length - kept) }
}
