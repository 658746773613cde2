import { expect, it, vi } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import { spareTickets } from './member/spare-tickets.js'
import { createParty } from './test-party.js'

vi.setConfig({ testTimeout: 300_000 })

const times = <T>(length: number, make: (index: number) => Promise<T>) =>
  Promise.all(Array.from({ length }, (_, index) => make(index)))
/** Rounds of 20 tickets. */
const rounds = 55

it.runIf(isThorough)(
  '[U13] a ticket at each login goes on past 500, and ends neither the last one of a user nor one in use',
  async () => {
    const { member, guest, soon } = await createParty()
    const { guests } = await member('ann')
    const rare = await soon(guests.invite({ user: 'rare' }))
    const author = await soon(guests.invite({ user: 'user 0', role: 'author' }))
    const online = await guest(await soon(guests.invite({ user: 'user 0' })))
    let latest: string[] = []

    for (let round = 0; round < rounds; round++)
      latest = await soon(times(20, (i) => guests.invite({ user: `user ${i}` })))

    expect(guests.tickets.current).toHaveLength(500)
    for (const ticket of [rare, author, ...latest.slice(0, 1)]) expect((await guest(ticket)).table.status).toBe('ready')
    expect(online.table.status).toBe('ready')
  },
)

it.runIf(isThorough)('[U13] closed lobbies go on past 500, and a replaced one admits no guest', async () => {
  const { member, guest, knock, soon } = await createParty()
  const { guests } = await member('ann')
  const open = await soon(guests.invite())
  const { user } = (await guest(open, 'eve')).table
  const lobby = async () => {
    const ticket = await guests.invite()
    await guests.revoke(ticket, { keepGuests: [user] })
    return ticket
  }
  const playing = await guest(await soon(lobby()), 'eve')
  const oldest = await soon(lobby())

  for (let round = 0; round < rounds; round++) await soon(times(20, lobby))

  for (const ticket of [open, await soon(lobby())]) expect((await guest(ticket, 'eve')).table.status).toBe('ready')
  expect(playing.table.status).toBe('ready')
  await expect(soon(knock(oldest).visiting)).rejects.toMatchObject({ name: 'TicketError' })
})

it('[U13] expired tickets give their keys back to the app, and the latest still say why they have ended', async () => {
  const { member, knock, soon, network } = await createParty()
  const { guests, room } = await member('ann')
  const expires = peerOf(room).connection.clock.now().wall + 60_000
  const tickets = await soon(times(isThorough ? 500 : 100, () => guests.invite({ uses: 1, expires })))
  await network.advance(90_000)

  await soon(guests.invite({ uses: 1 }))

  expect((await soon(room.store.entries('comity:guests/'))).length).toBe(3 * 51)
  await expect(soon(knock(tickets.at(-1) ?? '').visiting)).rejects.toMatchObject({ reason: 'expired' })
  if (isThorough) await soon(times(3_900, (i) => room.store.set(`key/${i}`, 0)))
})

it.for([
  { hours: 48, left: 50 },
  { hours: 2, left: 70 },
])('[U13] without an invite, $left of 70 tickets stay that have expired $hours h ago', async ({ hours, left }) => {
  const { member, soon, network } = await createParty()
  const { guests, room } = await member('ann')
  await soon(times(70, () => guests.invite()))
  const stored = () => soon(room.store.entries('comity:guests/'))
  const record = { role: 'guest', expires: peerOf(room).connection.clock.now().wall - hours * 3_600_000 }
  await soon(Promise.all((await stored()).map(({ key }) => key.includes('/ticket/') && room.store.set(key, record))))

  await network.advance(5_000)

  expect((await stored()).length).toBe(2 * left)
})

it('[U13] at 500 tickets, only closed and outdated ones without a guest online make way', () => {
  const open = { role: 'guest', isOpen: true }
  const valid = [
    { ...open, id: 'playing', isOpen: false },
    { ...open, id: 'other role', user: 'eve', role: 'author' },
    { ...open, id: 'closed', isOpen: false },
    { ...open, id: 'outdated', user: 'eve' },
    { ...open, id: 'latest', user: 'eve' },
    ...Array.from({ length: 495 }, (_, i) => ({ ...open, id: `${i}` })),
  ]
  const stock = { valid, ended: [], online: [{ user: 'joe', role: 'guest', ticket: 'playing' }] }

  expect(spareTickets({ ...stock, coming: [open, open] })).toEqual(['closed', 'outdated'])
  expect(() => spareTickets({ ...stock, coming: [open, open, open] })).toThrow('500 open tickets')
})
