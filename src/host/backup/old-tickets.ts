/** Keeps an import from bringing back a ticket that has ended, and that the room has deleted since (U6). */
import type { NamedValues } from '../../contract/backup.js'
import { endedMax, ticketsMax } from '../../shared/tickets.js'

/**
 * Whether the room may have deleted a ticket of this backup. It deletes one only when it has 50 tickets that were
 * written later, or 500 in all. A room that has lost its data has neither, and gets its tickets back.
 */
export function mayHaveDeletedTickets(stored: NamedValues, backup: NamedValues): boolean {
  const earlier = new Map(backup)
  const tickets = stored.filter(([key]) => /^comity:guests\/[^/]*\/ticket\//.test(key))
  const later = tickets.filter(([key, value]) => earlier.get(key)?.join() !== value.join())
  return later.length >= endedMax || tickets.length >= ticketsMax
}
