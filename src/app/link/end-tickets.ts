/**
 * Revokes all tickets after this browser has replaced the link, since the link's holder may have made any of them (U6).
 * It writes the keys of `guests/member/ends.ts` itself, because the page need not serve guests.
 */
import { peerOf } from '../../client/entry-peer.js'
import type { AnyRoom } from '../any-room.js'
import { findRoom, remember } from './known-rooms.js'

const prefix = 'comity:guests/'

/** The rooms in which the work is under way. */
const ending = /* @__PURE__ */ new WeakSet<AnyRoom>()

/**
 * Does nothing unless the listed room's `endsTickets` is this pass. Resolves when the tickets that the page knows have
 * ended, which needs no majority. The others follow, and `endsTickets` stays until they have. Never rejects.
 */
export async function endTickets(name: string, secret: string, pass: string, room: AnyRoom): Promise<void> {
  const isDue = (): boolean => findRoom(secret)?.endsTickets === pass
  if (!isDue() || ending.has(room)) return
  ending.add(room)
  endInStore(room).then(
    () => {
      const listed = findRoom(secret)
      if (listed && isDue()) remember(name, { ...listed, endsTickets: undefined })
      ending.delete(room)
    },
    () => {
      ending.delete(room)
      room.addEventListener('statuschange', () => room.error || endTickets(name, secret, pass, room), { once: true })
    },
  )
  // The store gets these ends too.
  await endInVariables(room).catch(() => {})
}

async function endInVariables(room: AnyRoom): Promise<void> {
  const known = room.store.observeAll(prefix)
  await known.loaded
  const keys = [...known.current].filter(([key, { value }]) => isTicket(key, value))
  await Promise.all(keys.map(([key]) => room.variable(key, { until: 'local' }).set('revoked')))
}

/** The read is ahead of each later `invite` of this page, so that ticket stays. */
async function endInStore(room: AnyRoom): Promise<void> {
  const tickets = (await room.store.entries(prefix)).filter(({ key, value }) => isTicket(key, value))
  await Promise.all(tickets.map(({ key }) => room.store.set(key, 'revoked')))
  if (tickets.length > 0) await peerOf(room).mailbox?.flush()
}

function isTicket(key: string, value: unknown): boolean {
  return key.split('/')[2] === 'ticket' && value !== 'revoked'
}
