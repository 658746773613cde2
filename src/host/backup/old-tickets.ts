/** Keeps an import from bringing back a ticket that has ended, and that the room has deleted since (U6). */
import type { NamedValues } from '../../contract/backup.js'
import type { MachineState } from '../../machine/state.js'
import { deletionsMax, originsSince } from '../../machine/store/origins.js'
import { endedMax, ticketsMax } from '../../shared/tickets.js'
import { decodeValue } from '../../shared/value.js'

const isTicket = ([key]: NamedValues[number]): boolean => /^comity:guests\/[^/]*\/ticket\//.test(key)

/**
 * Whether the room may have deleted a ticket of this backup. It deletes one only when 50 tickets that were written later
 * have ended, or when it has 500 in all. This asks no clock, since the deleting member's may be ahead.
 */
export function mayHaveDeletedTickets(machine: MachineState, stored: NamedValues, backup: NamedValues): boolean {
  const earlier = new Map(backup)
  const tickets = stored.filter(isTicket)
  const { keys, deleted } = machine.store.origins
  // A deleted key that is set again only changes its list. So the sum stays high once a deletion is forgotten.
  const knowsAll = machine.version >= originsSince && keys.size + deleted.size < deletionsMax
  const hasDeleted = backup.filter(isTicket).some(([key]) => deleted.has(key))
  const mayHaveEnded = (value: unknown): boolean =>
    hasDeleted || value === 'revoked' || (!knowsAll && 'expires' in Object(value))
  const later = tickets.filter(
    ([key, value]) => earlier.get(key)?.join() !== value.join() && mayHaveEnded(decodeValue(value)),
  )
  return later.length >= endedMax || tickets.length >= ticketsMax
}
