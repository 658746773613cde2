/**
 * The keys by which the store knows tickets and their ends (U2, U6). Each end is a plain `set`, which a merge carries.
 * Two values of one key can always be joined into one that admits no more guests than either.
 *
 * - `ticket/ID`: the ticket, or `'revoked'`.
 * - `kept/ID`: null, or the only users that the ticket still admits. `invite` reserves it, for a store that is full later.
 * - `users/ID`: the users that a ticket with `uses` has admitted.
 * - `removed/USER`: the tickets that no longer admit this user.
 *
 * `closing/ID` is never in the store, only on the members' channel and in a variable. It has the users that were known to
 * be online at a call with `keepGuests: true`. Other newcomers wait until a member has made `kept/ID` of it.
 */
import * as s from '../../shared/shape.js'

const record = s.object({
  role: s.text(),
  user: s.optional(s.text()),
  expires: s.optional(s.number()),
  uses: s.optional(s.integer(1)),
})
export type TicketRecord = s.Of<typeof record>

/** What a key says beyond a new ticket. */
export type End = 'revoked' | readonly string[]

const texts = s.list(s.text())

export function recordOf(value: unknown): TicketRecord | undefined {
  return s.fitting(record, value)
}

/** Undefined if the value ends nothing. */
export function endOf(key: string, value: unknown): End | undefined {
  if (key.startsWith('ticket/')) return value === 'revoked' ? value : undefined
  return /^(kept|closing|users|removed)\//.test(key) ? s.fitting(texts, value) : undefined
}

/** The ids of the tickets that an end is about. */
export function ticketsOf(key: string, end: End): string[] {
  return key.startsWith('removed/') ? [...end] : [key.slice(key.indexOf('/') + 1)]
}

/** Whether `known` says all that `end` says. */
export function covers(key: string, known: End | undefined, end: End): boolean {
  return joined(key, known, end) === known
}

/** `known` itself if `more` adds nothing to it. */
export function joined(key: string, known: End | undefined, more: End): End {
  if (known === undefined || known === 'revoked' || more === 'revoked') return known ?? more
  const others = new Set(more)
  const both = key.startsWith('kept/') ? known.filter((user) => others.has(user)) : [...new Set([...known, ...more])]
  return both.length === known.length ? known : both
}
