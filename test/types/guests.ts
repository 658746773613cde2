/** Calls of guests and their members that compile and calls that must not. Never run. */
import type { Doc } from 'yjs'
import { guestAddress, serveGuests, TicketError, type TicketReason, type Visit, visit } from '../../src/guests/index.js'
import type { Room } from '../../src/index.js'
import { visit as visitInNode } from '../../src/node/index.js'
import type { Replicated } from '../../src/reducer/index.js'
import { ComityProvider, GuestProvider } from '../../src/yjs/index.js'

export async function member(room: Room, doc: Doc): Promise<string> {
  using guests = serveGuests(room)
  guests.share('title', room.variable<string>('title'), { view: (title, { role }) => (role ? title?.trim() : null) })
  guests.share('notes', room.store.observeAll('note/'))
  guests.shareDocument('text', new ComityProvider(room, 'text', doc), { mayEdit: ({ role }) => role === 'author' })
  const ticket = await guests.invite({ role: 'author', expires: new Date(), uses: 1 })
  await guests.revoke(ticket, { keepGuests: true })
  for (const { user } of guests.online.current) await guests.remove(user)
  // @ts-expect-error a plain value cannot be observed
  guests.share('title', 'Minutes')
  // @ts-expect-error a view gets the type of its source
  guests.share('title', room.variable<string>('title'), { view: (title: number) => title })
  // @ts-expect-error a document is shared through its provider
  guests.shareDocument('text', doc)
  // @ts-expect-error a promise would not allow an edit
  guests.shareDocument('text', new ComityProvider(room, 'text', doc), { mayEdit: async () => true })
  return guestAddress(ticket)
}

export async function guest(ticket: string, signaling: string, room: Room, doc: Doc): Promise<TicketReason | null> {
  using table = await visit(ticket, { signaling, onWaiting: ({ reason }) => reason === 'no-member' })
  const provider = new GuestProvider(await visitInNode(ticket, { signaling, webrtc: false }), 'text', doc)
  table.observe<string>('title').subscribe((title) => title?.trim())
  // @ts-expect-error a guest needs signaling
  await visit(ticket, {})
  // @ts-expect-error a view is undefined until it has loaded
  table.observe<string>('title').current.trim()
  // @ts-expect-error a guest cannot set a view
  table.observe('title').set('Mine')
  // @ts-expect-error a guest cannot serve guests
  serveGuests(table)
  // @ts-expect-error a room needs a ComityProvider
  new GuestProvider(room, 'text', doc)
  // @ts-expect-error the member decides that
  provider.mayEdit = true
  return table.error instanceof TicketError ? table.error.reason : null
}

export async function cards(room: Room, game: Replicated<{ top: number }, 'draw'>, table: Visit): Promise<void> {
  const guests = serveGuests(room)
  guests.shareGame('cards', game, { view: ({ top }) => top.toFixed(), mayAct: (_, action) => action === 'draw' })
  await table.game<string, 'draw'>('cards', { version: 1 }).dispatch('draw')
  // @ts-expect-error a game needs a view
  guests.shareGame('cards', game, {})
  // @ts-expect-error a promise would not allow an action
  guests.shareGame('cards', game, { view: () => null, mayAct: async () => true })
  // @ts-expect-error the game has no such action
  await table.game<string, 'draw'>('cards').dispatch('peek')
}
