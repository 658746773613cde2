import { checkObject } from '../client/arguments.js'
import { checkRoomName } from '../client/options.js'
import { keysOf } from '../client/secret.js'
import { addressOf, membersKeyOf, readTicket } from './ticket.js'

/**
 * The name by which signaling servers know the place where the guests of a room meet its members: 32 hex digits.
 * Use it for tokens. Takes a ticket, or the room's name and secret. Also runs in Node.
 *
 * Rejects with `TypeError`, with `TicketError` for a wrong ticket, and with `RoomAuthError` for a wrong secret.
 */
export async function guestAddress(of: string | { readonly name: string; readonly secret: string }): Promise<string> {
  if (typeof of === 'string') return addressOf(readTicket(of).publicKey)
  const { name, secret } = checkObject(of, 'of')
  checkRoomName(name)
  if (typeof secret !== 'string') throw new TypeError('of.secret: expected the text that createSecret made')
  return addressOf(membersKeyOf(await keysOf(name, secret)).publicKey)
}
