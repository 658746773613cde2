/** Waits for the room's own saving, which comes before each version. */
import { peerOf } from '../client/entry-peer.js'
import { RoomLeftError } from '../client/errors.js'
import type { Room } from '../client/room.js'
import { MailboxError } from '../mailbox/error.js'
import type { PageMailbox } from '../mailbox/page-mailbox.js'

/** Throws `TypeError` for anything but a room, and `MailboxError` for one without a mailbox. */
export function mailboxOf(room: unknown): PageMailbox {
  const { mailbox } = peerOf(room)
  if (!mailbox) throw new MailboxError('no-mailbox', 'versions need a mailbox: join with the option mailbox')
  return mailbox as PageMailbox
}

export function hasKeeper(room: unknown): boolean {
  return mailboxOf(room).status.current.state === 'unused'
}

/** Throws `RoomLeftError`, the error of a room that has failed, or `MailboxError` in a room with a keeper. */
export function checkRoom(room: Room<unknown, unknown>): void {
  if (room.status === 'left' || room.error) throw room.error ?? new RoomLeftError()
  if (hasKeeper(room))
    throw new MailboxError('no-mailbox', 'a room with a keeper has no versions: back up the directory of its keeper')
}

/**
 * Resolves when the server has this browser's work, apart from conflicts. Rejects with what keeps it from that, and as
 * `checkRoom` throws. With `within`, ms, it also resolves after that time if the work is merely on its way.
 */
export function whenSaved(room: Room<unknown, unknown>, within?: number): Promise<void> {
  const { connection } = peerOf(room)
  const saving = mailboxOf(room).saving.status
  const stops: (() => void)[] = []
  return new Promise<void>((resolve, reject) => {
    function look(isLate = false): void {
      try {
        checkRoom(room)
      } catch (error) {
        reject(error)
      }
      const { state, error } = saving.current
      if (state === 'saved' || error?.code === 'conflict') resolve()
      else if (error && state !== 'loading' && !isLoss(error)) reject(error)
      else if (isLate && state === 'saving') resolve()
    }
    stops.push(
      saving.subscribe(() => look()),
      room.observeStatus().subscribe(() => look()),
    )
    const timer = within === undefined ? undefined : connection.clock.after(within, () => look(true))
    stops.push(() => timer?.cancel())
    look()
  }).finally(() => {
    for (const stop of stops) stop()
  })
}

/** True if the page has what the box had, and knows of nothing that keeps its work from the server. */
export function isInStep(room: unknown): boolean {
  const { status, saving } = mailboxOf(room)
  const { error } = saving.status.current
  const isRead = status.current.state === 'sending' || status.current.state === 'current'
  return isRead && (!error || error.code === 'conflict' || isLoss(error))
}

/** Such an error tells of an earlier copy, and keeps no work from being saved. */
function isLoss(error: unknown): boolean {
  return ['damaged', 'lost'].includes(Object(error).reason)
}
