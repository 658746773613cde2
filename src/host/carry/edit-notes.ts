/** Notes the value under each write of this browser's edits. A merge takes its base from these notes (N13). */
import type { EditNote } from '../../contract/merges.js'
import type { MachineState } from '../../machine/machine.js'
import type { Applied } from '../../machine/outcome.js'
import { originOf } from '../../machine/store/origins.js'

/** The note of the entry that `machine` has just applied, or null if that is no write of an edit of this browser. */
export function editNoteOf({ answer, events }: Applied, machine: MachineState, browserId?: string): EditNote | null {
  const [event] = events
  if (event?.type !== 'store.changed' || !answer || machine.sessions.get(answer.session)?.browserId !== browserId)
    return null
  const { key, item, previous } = event
  const hold = machine.locks.resources.get(key)?.held[0]
  if (hold?.extensions?.owner !== 'comity:edit' || hold.session !== answer.session) return null
  const { dots, narrow } = originOf(machine.store.origins, key) ?? {}
  const [author, number = 0, replaced] = narrow?.runs[0] ?? []
  // A key that was deleted before has no value that could be the base.
  if (!dots || !author || hold.token !== item?.fence?.token || (!previous && replaced)) return null
  const [writer, index] = dots[0]
  const write = { index, number }
  return { key, value: previous?.value, revision: previous?.revision ?? 0, writer, author, first: write, last: write }
}
