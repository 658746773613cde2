/** Where a person's work is. `observeSaving` says `local` as long as no server answers, also if none of that work is new. */
import { peerOf } from '../client/entry-peer.js'
import { MailboxError, observeSaving, type SavingStatus } from '../mailbox/index.js'
import type { AnyRoom } from './any-room.js'

/** The state of `observeSaving`, but `saved` in an outage if a server has confirmed all work before. */
export function stateOfWork(room: AnyRoom): SavingStatus['state'] {
  const { state, error } = observeSaving(room).current
  const isOutage = state === 'local' && error instanceof MailboxError && error.reason === 'unreachable'
  return isOutage && peerOf(room).mailbox?.saving.hasSentAll.current ? 'saved' : state
}

/** Calls `look` at once, and whenever `observeSaving` or `stateOfWork` may have changed. */
export function followWork(room: AnyRoom, look: () => void, until: { readonly signal: AbortSignal }): void {
  peerOf(room).mailbox?.saving.hasSentAll.subscribe(look, until)
  observeSaving(room).subscribe(look, until)
}
