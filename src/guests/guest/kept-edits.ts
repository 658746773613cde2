/** The keys of `localStorage` under which a guest's Yjs edits wait for a member (U8). `comity/yjs` writes them. */
import type { GuestPlatform } from '../platform.js'
import { addressOf, type TicketParts, ticketIdOf } from '../ticket.js'

/** What those keys begin with, for all tickets of a room. */
export function editsOf({ publicKey }: TicketParts): string {
  return `comity-guest/${addressOf(publicKey)}/edits/`
}

/** Deletes the edits that were made under this ticket. */
export function forgetEdits(platform: GuestPlatform, ticket: TicketParts): void {
  const [prefix, id] = [editsOf(ticket), `/${ticketIdOf(ticket)}/`]
  try {
    const storage = platform.storage()
    for (const key of Array.from({ length: storage?.length ?? 0 }, (_, i) => storage?.key(i)))
      if (key?.startsWith(prefix) && key.includes(id)) storage?.removeItem(key)
  } catch {
    // A browser that refuses `localStorage` has stored no edit.
  }
}
