/** Tells a page of the restores of other pages, also of those that it has missed while it was offline. */
import type { Room } from '../client/room.js'
import { restoreLock } from './restorer.js'
import { isInStep, mailboxOf } from './room-saving.js'
import { Shelf } from './shelf.js'
import { type Entry, restoreLabel } from './thin.js'

/**
 * Calls `listener` after such a restore, with the version that it has replaced. Of several it gets the last one.
 * Works until this handle leaves the room.
 */
export function followRestores(room: Room<unknown, unknown>, listener: (replaced: Entry) => void): void {
  const mailbox = mailboxOf(room)
  const spare = mailbox.spare()
  const startedAt = spare[0].connection.clock.now().wall
  // This shelf only reads, and `keepVersions` reports the damaged copies.
  const shelf = new Shelf(spare, Number.POSITIVE_INFINITY, () => {})
  const lock = room.locks.observe(restoreLock)
  const known = new Set<string>()
  let [isDue, isOwn, wasInStep] = [false, false, false]

  async function read(isSilent: boolean): Promise<void> {
    const [all, since] = [await shelf.list(), await shelf.timeOf(startedAt)]
    const added = all.filter(({ id, label, at }) => label === restoreLabel && at > since && !known.has(id))
    // The next restore may have filed its version already.
    if (lock.current.holder !== null) return
    for (const { id } of added) known.add(id)
    const last = added.at(-1)
    if (!last || (isSilent && last.user === room.user)) return
    // The restoring page may have sent the edits of a document that it has not open only to the box.
    await spare[0].documents.mailbox?.read()
    if (room.status !== 'left') listener(last)
  }

  function look(): void {
    if (room.status === 'left') return
    const [{ holder }, isNow] = [lock.current, isInStep(room)]
    if (holder !== null) isOwn = holder === room.peerId
    isDue ||= holder !== null || (wasInStep && !isNow)
    wasInStep = isNow
    if (!isDue || !isNow || holder !== null) return
    const isSilent = isOwn
    isDue = isOwn = false
    // The next change of the status tries again.
    read(isSilent).catch(() => {
      isDue = true
      isOwn ||= isSilent
    })
  }

  for (const source of [lock, mailbox.status, mailbox.saving.status]) source.subscribe(look)
}
