import { expect, it } from 'vitest'
import { createParty } from './test-party.js'

it('[U6] keepGuests keeps the listed users although they are away, and no other', async () => {
  const { member, guest, soon, network } = await createParty()
  const ann = await member('ann')
  const ticket = await soon(ann.guests.invite())
  const [eve, joe] = [await guest(ticket, 'eve'), await guest(ticket, 'joe')]
  eve.page.close()
  await network.settle()

  await soon(ann.guests.revoke(ticket, { keepGuests: [eve.table.user] }))

  expect((await guest(ticket, 'eve')).table.user).toBe(eve.table.user)
  expect(joe.table.error).toMatchObject({ reason: 'revoked' })
})

it.for([
  ['eve', 'options.keepGuests: expected a boolean or an array'],
  [['eve', undefined], 'options.keepGuests[1]'],
  [[{ user: 'eve' }], 'options.keepGuests[0]'],
  [Array.from({ length: 1_001 }, (_, i) => `${i}`), 'at most 1000 users'],
] as const)('a wrong keepGuests is refused, and ends nothing (%#)', async ([keepGuests, message]) => {
  const { member, soon } = await createParty()
  const { guests } = await member('ann')
  const ticket = await soon(guests.invite())

  await expect(guests.revoke(ticket, { keepGuests: keepGuests as never })).rejects.toThrow(message)

  expect(guests.tickets.current).toMatchObject([{ isOpen: true }])
})
