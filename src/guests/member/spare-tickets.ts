/** Which tickets give up their keys in the store, so that a room can make tickets for years (U13). */
import { LimitExceededError } from '../../client/errors.js'
import { endedMax, ticketsMax } from '../../shared/tickets.js'
import type { OnlineGuest, Ticket } from './types.js'

export interface Stock {
  /** The ids of the stored tickets that admit no guest, the oldest first. */
  readonly ended: readonly string[]
  /** The other stored tickets, the oldest first. */
  readonly valid: readonly Ticket[]
  /** The tickets that are being written. */
  readonly coming: readonly Pick<Ticket, 'user' | 'role'>[]
  readonly online: readonly OnlineGuest[]
}

/** The ids of the tickets that make way for the coming ones. Throws `LimitExceededError` if too few can. */
export function spareTickets(stock: Stock): string[] {
  const { ended, valid, coming } = stock
  const free = ticketsMax - valid.length - coming.length
  if (free >= 0) return ended.slice(0, Math.max(0, ended.length - Math.min(free, endedMax)))
  const replaced = replaceable(stock).slice(0, -free)
  if (replaced.length === -free) return [...ended, ...replaced]
  const message = `the room has ${ticketsMax} open tickets: revoke one, give them the option expires, or let one ticket admit many guests`
  throw new LimitExceededError(message, 'tickets', ticketsMax)
}

/** The tickets without a guest online that are closed, or whose user has a later one for the same role. */
function replaceable({ valid, coming, online }: Stock): string[] {
  const holderOf = ({ user, role }: Stock['coming'][number]): string => JSON.stringify([user, role])
  const latest = new Map(
    [...valid.filter(({ isOpen }) => isOpen), ...coming].map((ticket) => [holderOf(ticket), ticket]),
  )
  const inUse = new Set(online.map(({ ticket }) => ticket))
  const isOutdated = (ticket: Ticket): boolean => ticket.user !== undefined && latest.get(holderOf(ticket)) !== ticket
  return valid.filter((ticket) => !inUse.has(ticket.id) && (!ticket.isOpen || isOutdated(ticket))).map(({ id }) => id)
}
