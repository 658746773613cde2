import type { Room } from '../../../src/index.js'
import { observeSaving, type SavingStatus } from '../../../src/mailbox/index.js'

/** What a page tells its person about her work (X8). */
export type Saving = SavingStatus['state']

export function savingOf(room: Room): Saving {
  return observeSaving(room).current.state
}
