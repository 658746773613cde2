import type { Room } from '../../../src/index.js'
import * as entry from '../../../src/mailbox/index.js'

/** What a page tells its person about her work (X8). */
export type Saving = 'loading' | 'saving' | 'local' | 'saved'

type ObserveSaving = (room: Room) => { readonly current: { readonly state: Saving } }

/** Reads `observeSaving`. In a tree without it, such as release 0.11.0, it reads what that release promises. */
export function savingOf(room: Room): Saving {
  const { observeSaving } = { ...entry } as { observeSaving?: ObserveSaving }
  if (observeSaving) return observeSaving(room).current.state
  const { state } = entry.observeMailbox(room).current
  if (state === 'reading') return 'loading'
  if (room.unsaved.current > 0 || state === 'sending') return 'saving'
  return state === 'current' ? 'saved' : 'local'
}
