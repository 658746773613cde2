import { expect, it, onTestFinished, vi } from 'vitest'
import { roomAddress } from '../../client/secret.js'
import { createParty } from '../../guests/test-party.js'
import { mailbox } from '../../mailbox/index.js'
import { newFolder, start } from '../../signaling/mailbox/test-mailbox.js'
import type { AnyRoom } from '../any-room.js'
import { openWindow } from '../test-window.js'
import { Door } from './door.js'
import { findRoom, listAsLatest } from './known-rooms.js'

/** Eve has the leaked link, and has made a ticket. The passes are on a real server, and the pages on a simulated network. */
async function leak() {
  onTestFinished(() => void vi.unstubAllGlobals())
  const { url } = await start({ mailbox: { directory: newFolder() } })
  const party = await createParty()
  const [ann, eve] = [await party.member('ann'), await party.member('eve')]
  const ticket = await party.soon(eve.guests.invite())
  eve.guests.close()
  openWindow('/', async () => {})
  const address = await roomAddress('party', party.secret)
  const doorOf = (room?: AnyRoom): Door => {
    const known = findRoom(party.secret) ?? listAsLatest('party', party.secret)
    const door = Door.of('party', known, address, { signaling: url, mailbox: mailbox(url) }) ?? expect.fail('no door')
    if (room) door.guard(room)
    return door
  }
  /** Lets both real and virtual time pass. */
  const settle = async <T>(promise: Promise<T>): Promise<T> => {
    let isSettled = false
    promise.catch(() => {}).finally(() => (isSettled = true))
    while (!isSettled) await Promise.all([party.network.advance(5), new Promise(setImmediate)])
    return promise
  }
  const attempt = (ticket: string): Promise<string> =>
    party.soon(party.knock(ticket).visiting).then(
      () => 'admitted',
      ({ reason }) => reason,
    )
  return { ...party, ann, eve, ticket, doorOf, settle, attempt }
}

it("a replaced link ends the guests' links, also without a majority", async () => {
  const { ann, eve, ticket, guest, doorOf, settle, until, attempt } = await leak()
  const { table } = await guest(ticket)
  eve.page.crash()
  await settle(doorOf(ann.room).replace())
  expect(ann.guests.tickets.current).toEqual([])
  await until(() => table.status === 'failed')
  expect([table.error, await attempt(ticket)]).toMatchObject([{ reason: 'revoked' }, 'revoked'])
})

it('the next visit ends them if the page has closed too early, and spares later tickets', async () => {
  const { ann, eve, ticket, secret, doorOf, settle, soon, until, attempt } = await leak()
  await soon(eve.room.leave())
  await settle(doorOf().replace())
  const door = doorOf(ann.room)
  await settle(door.try(''))
  await until(() => findRoom(secret)?.endsTickets === undefined)
  const later = await soon(ann.guests.invite())
  await settle(door.try(''))
  expect([await attempt(ticket), await attempt(later)]).toEqual(['revoked', 'admitted'])
})
