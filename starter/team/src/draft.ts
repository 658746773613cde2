/** A summary that is not saved yet. It stays in this browser, with its base: the summary that it was made of. */
import { readNote, writeNote } from './notes.ts'

export const readDraft = (id: string): string | null => readNote(`draft/${id}`)

/** True if saving the draft would replace a summary that it was not made of. A draft without a base fits only an empty one. */
export function isOutdated(id: string, summary: string): boolean {
  const draft = readDraft(id)
  return draft !== null && draft !== summary && (readNote(`base/${id}`) ?? '') !== summary
}

/** A new draft takes the shown summary as its base. An outdated one stays outdated. */
export function writeDraft(id: string, text: string, summary: string): void {
  if (!isOutdated(id, summary)) setBase(id, summary)
  writeNote(`draft/${id}`, text)
}

/** The draft may replace this summary. */
export function setBase(id: string, summary: string): void {
  writeNote(`base/${id}`, summary)
}

export function deleteDraft(id: string): void {
  writeNote(`draft/${id}`, null)
  writeNote(`base/${id}`, null)
}
