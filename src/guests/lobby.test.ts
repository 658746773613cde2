import { expect, it } from 'vitest'
import { inTurns, isThorough, range } from '../../test/thorough.js'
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

it('[U6] a later keepGuests can only shorten the list', async () => {
  const { member, guest, soon } = await createParty()
  const { guests } = await member('ann')
  const ticket = await soon(guests.invite())
  const [eve, joe, kim] = [await guest(ticket, 'eve'), await guest(ticket, 'joe'), await guest(ticket, 'kim')]

  await soon(guests.revoke(ticket, { keepGuests: [eve.table.user, joe.table.user] }))
  await soon(guests.revoke(ticket, { keepGuests: [eve.table.user, kim.table.user] }))

  await expect(guest(ticket, 'kim')).rejects.toMatchObject({ reason: 'revoked' })
  await expect(guest(ticket, 'joe')).rejects.toMatchObject({ reason: 'revoked' })
  expect((await guest(ticket, 'eve')).table.user).toBe(eve.table.user)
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

const instants = inTurns([0], range(30, 0, 10), 5)

it.for(instants.flatMap((ms) => [[ms, 'ready'] as const, [ms, 'local'] as const]))(
  "[U6] keepGuests: true keeps another member's guest, %i ms after the caller has joined until %s",
  async ([ms, until]) => {
    const { member, guest, knock, soon, network } = await createParty({ latency: 40 })
    const ticket = await soon((await member('ann')).guests.invite())
    const eve = await guest(ticket, 'eve')
    const bob = await member('bob', { until })
    await network.advance(ms)

    await soon(bob.guests.revoke(ticket, { keepGuests: true }))

    await expect(soon(knock(ticket).visiting)).rejects.toMatchObject({ reason: 'revoked' })
    await network.settle()
    expect(eve.table.status).toBe('ready')
  },
)

it.runIf(isThorough)('[U6] keepGuests: true keeps a crowd that has just come to two members', async () => {
  const { member, knock, soon, network } = await createParty()
  const [ann] = [await member('ann'), await member('bob')]
  const ticket = await soon(ann.guests.invite())
  await network.settle()
  const tables = await soon(Promise.all(Array.from({ length: 8 }, () => knock(ticket).visiting)))

  await soon(ann.guests.revoke(ticket, { keepGuests: true }))
  await network.settle()

  expect(tables.map(({ status }) => status)).toEqual(Array(8).fill('ready'))
})

it('[U6] keepGuests: true at a member that is cut off admits no newcomer, and keeps the guests of the majority', async () => {
  const { member, join, guest, knock, soon, until, network } = await createParty()
  const ticket = await soon((await member('ann')).guests.invite())
  const eve = await guest(ticket, 'eve')
  await join('cy')
  const bob = await member('bob')
  await network.settle()
  network.page('joe')
  network.partition(['bob', 'joe'])
  await until(() => bob.room.status === 'no-quorum' && bob.guests.online.current.length === 0)

  const closing = bob.guests.revoke(ticket, { keepGuests: true })
  const joe = knock(ticket, 'joe')
  await network.advance(3_000)
  expect(bob.guests.online.current).toEqual([])
  joe.page.close()
  network.heal()
  await soon(closing)
  await network.settle()

  expect(eve.table.status).toBe('ready')
})

it.runIf(isThorough)('[U6] keepGuests: true ends although a member has crashed, and keeps its guests', async () => {
  const { member, join, guest, soon, network } = await createParty()
  await join('cy')
  const ann = await member('ann')
  const ticket = await soon(ann.guests.invite())
  const eve = await guest(ticket, 'eve')
  const bob = await member('bob')
  await network.settle()
  ann.page.crash()

  await soon(bob.guests.revoke(ticket, { keepGuests: true }))
  await network.advance(15_000)

  expect(eve.table.status).toBe('ready')
})

it('[U6] keepGuests: true admits no later guest at any member while a third one sleeps', async () => {
  const { member, guest, knock, soon, network } = await createParty()
  const [ann, , cy] = [await member('ann'), await member('bob'), await member('cy')]
  const ticket = await soon(ann.guests.invite())
  const eve = await guest(ticket, 'eve')
  await network.settle()
  cy.page.freeze(20_000)

  const closing = ann.guests.revoke(ticket, { keepGuests: true })
  await network.advance(200)
  const late = Promise.allSettled(Array.from({ length: 4 }, () => knock(ticket).visiting))
  await soon(closing)

  expect(await soon(late)).toMatchObject(Array(4).fill({ reason: { reason: 'revoked' } }))
  expect((await guest(ticket, 'eve')).table.user).toBe(eve.table.user)
})

it.for(['close()', 'a reload'])('[U6] keepGuests: true closes the ticket although %s follows', async (end) => {
  const { member, guest, soon } = await createParty()
  const ann = await member('ann')
  const ticket = await soon(ann.guests.invite())
  const eve = await guest(ticket, 'eve')

  const closing = ann.guests.revoke(ticket, { keepGuests: true })
  if (end === 'close()') {
    ann.guests.close()
    await soon(closing)
  } else closing.catch(() => {})
  ann.page.close()
  await member('ann')

  await expect(guest(ticket, 'joe')).rejects.toMatchObject({ reason: 'revoked' })
  expect((await guest(ticket, 'eve')).table.user).toBe(eve.table.user)
})

it('[U6] keepGuests: true closes the ticket although it rejects for lack of a majority', async () => {
  const { member, join, guest, knock, soon, until, network } = await createParty()
  await join('bob')
  await join('cy')
  const ann = await member('ann', { whenNoQuorum: 'reject' })
  const ticket = await soon(ann.guests.invite())
  const eve = await guest(ticket, 'eve')
  await network.settle()
  network.partition(['bob', 'cy'])
  await until(() => ann.room.status === 'no-quorum')

  await expect(soon(ann.guests.revoke(ticket, { keepGuests: true }))).rejects.toMatchObject({ code: 'no-quorum' })
  const joe = knock(ticket, 'joe')
  await network.advance(3_000)
  expect(ann.guests.tickets.current).toMatchObject([{ isOpen: false }])
  network.heal()

  await expect(soon(joe.visiting)).rejects.toMatchObject({ reason: 'revoked' })
  await network.advance(5_000)
  expect(eve.table.status).toBe('ready')
  expect(ann.room.variables('comity:guests/').current.size).toBe(0)
})
