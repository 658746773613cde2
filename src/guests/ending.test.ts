import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import type { JoinOptions } from '../index.js'
import { fillStore } from '../testing/test-full-store.js'
import { createParty } from './test-party.js'

async function two(options: JoinOptions = {}) {
  const party = await createParty()
  const [ann, bob] = [await party.member('ann', options), await party.member('bob', options)]
  await party.network.settle()
  /** The reason for which a new visit is refused, or its user. */
  const attempt = (ticket: string, browser?: string) =>
    party.soon(party.knock(ticket, browser).visiting).then(
      () => 'admitted',
      ({ reason }) => reason,
    )
  return { ...party, ann, bob, attempt }
}

describe('revoke', () => {
  it('[U6] shuts out the guests of all members at once, and tells them why', async () => {
    const { ann, bob, guest, soon, until, attempt, network } = await two()
    const [ticket, another] = [await soon(ann.guests.invite()), await soon(ann.guests.invite({ role: 'author' }))]
    const ended: Awaited<ReturnType<typeof guest>>[] = []
    for (let count = 0; count < 6; count++) ended.push(await guest(ticket))
    const titles = ended.map(({ table }) => table.observe('title'))
    const stays = await guest(another)
    await network.settle()

    const revoking = bob.guests.revoke(ticket)
    const writing = bob.room.store.set('title', 'secret')
    await until(() => ended.every(({ table }) => table.status === 'failed'), 100)
    await soon(Promise.all([revoking, writing]))
    await network.settle()

    for (const { errors, table } of ended)
      expect([table.error, ...errors]).toMatchObject([{ reason: 'revoked' }, { name: 'TicketError' }])
    expect(titles.map(({ current }) => current)).not.toContain('secret')
    expect([stays.table.status, await attempt(ticket)]).toEqual(['ready', 'revoked'])
    for (const { guests } of [ann, bob]) {
      expect(guests.tickets.current).toEqual([{ id: expect.any(String), role: 'author', isOpen: true }])
      expect(guests.online.current).toEqual([
        { user: stays.table.user, role: 'author', ticket: guests.tickets.current[0]?.id },
      ])
    }
  })

  it('takes the id of the list, which has a ticket as soon as invite resolves', async () => {
    const { ann, bob, soon, attempt } = await two()
    for (const { guests } of [ann, bob]) {
      const ticket = await soon(guests.invite().then((ticket) => ({ ticket, id: guests.tickets.current[0]?.id ?? '' })))

      expect(guests.idOf(ticket.ticket)).toBe(ticket.id)
      await soon(guests.revoke(ticket.id))

      expect(await attempt(ticket.ticket)).toBe('revoked')
    }
  })

  it.runIf(isThorough)('[U6] with keepGuests admits only the users that were online', async () => {
    const { ann, bob, guest, soon, attempt, network } = await two()
    const ticket = await soon(ann.guests.invite())
    const [eve, joe] = [await guest(ticket, 'eve'), await guest(ticket, 'joe')]
    joe.page.close()
    await network.settle()

    await soon(bob.guests.revoke(ticket, { keepGuests: true }))
    await network.settle()

    expect([
      eve.table.status,
      await attempt(ticket, 'eve'),
      await attempt(ticket, 'joe'),
      await attempt(ticket),
    ]).toEqual(['ready', 'admitted', 'revoked', 'revoked'])
    expect(ann.guests.tickets.current).toMatchObject([{ isOpen: false }])
    await soon(ann.guests.revoke(ticket))
    expect(await attempt(ticket, 'eve')).toBe('revoked')
  })

  it('[U6] cuts the links without a majority, and is written when that is back', async () => {
    const { ann, bob, member, guest, soon, until, network, attempt } = await two()
    const others = [await member('cy'), await member('dee'), await member('fay')]
    for (const { guests } of [ann, ...others]) guests.close()
    const serving = await member('ann')
    const ticket = await soon(bob.guests.invite())
    await network.settle()
    const { table } = await guest(ticket, 'eve')
    network.partition(['ann', 'bob', 'eve'])
    await until(() => table.status === 'no-quorum')

    const revoking = serving.guests.revoke(ticket)
    await until(() => table.status === 'failed', 100)
    expect(await attempt(ticket, 'eve')).toBe('revoked')
    network.heal()

    await soon(revoking.catch((error) => expect(error.outcomeUnknown).toBe(true)))
    await network.settle()
    await network.settle()
    expect((await soon(bob.room.store.entries('comity:guests/'))).map(({ value }) => value)).toContain('revoked')
  })

  it('[U6] works in a store that is full', { timeout: 120_000 }, async () => {
    const { ann, guest, soon, attempt } = await two()
    const ticket = await soon(ann.guests.invite())
    await guest(ticket, 'eve')
    await soon(fillStore(ann.room))
    await expect(soon(ann.guests.invite())).rejects.toMatchObject({ code: 'limit-exceeded' })

    await soon(ann.guests.revoke(ticket, { keepGuests: true }))
    await soon(ann.guests.revoke(ticket))

    expect(await attempt(ticket, 'eve')).toBe('revoked')
  })
})

describe('an ended access', () => {
  it('[U6] does not come back with a browser that has slept through its end', async () => {
    const { ann, bob, member, soon, knock, until, network } = await two()
    const ticket = await soon(ann.guests.invite())
    await network.settle()
    bob.page.close()
    await network.settle()
    await soon(ann.guests.revoke(ticket))
    ann.page.close()

    await member('bob', { until: 'local' })
    const { waits, visiting } = knock(ticket)
    await until(() => waits.includes('no-quorum'))
    await member('ann')

    await expect(soon(visiting)).rejects.toMatchObject({ reason: 'revoked' })
  })

  it.for(everyNth(['ann', 'bob'], 2))('[U6] stays ended through a merge, when %s has ended it apart', async (name) => {
    const options = { partition: 'continue' } as const
    const { ann, bob, member, guest, soon, network, attempt } = await two(options)
    const [own, other] = name === 'ann' ? [ann, bob] : [bob, ann]
    const [revoked, closed, shared] = [
      await soon(ann.guests.invite()),
      await soon(ann.guests.invite()),
      await soon(ann.guests.invite()),
    ]
    const joe = await guest(shared, 'joe')
    await guest(closed, 'eve')
    await guest(closed, 'ida')
    network.partition([own.page.browser, 'eve'], [other.page.browser, 'ida', 'joe'])
    await soon(
      Promise.all([own.room.store.set('a', 1), other.room.store.set('b', 1)]).catch(() => {}),
      60_000,
    )
    await network.settle()

    // Both groups close one ticket, each with its own guest. So the merge lists one of those writes.
    await soon(
      Promise.all([
        own.guests.revoke(revoked),
        own.guests.remove(joe.table.user),
        own.guests.revoke(closed, { keepGuests: true }),
      ]),
    )
    await soon(other.guests.revoke(closed, { keepGuests: true }))
    for (const { page } of [ann, bob]) page.close()
    network.heal()
    const back = [await member('ann', options), await member('bob', options)]
    await network.advance(20_000)
    await network.settle()
    for (const { room } of back) expect(await soon(room.unmerged.loaded.then(() => room.unmerged.current))).toEqual([])
    await member('cy', options)
    await network.settle()
    for (const { guests } of back) guests.close()

    const attempts = [
      await attempt(revoked),
      await attempt(shared, 'joe'),
      await attempt(closed, 'eve'),
      await attempt(closed, 'ida'),
      await attempt(shared),
    ]
    expect(attempts).toEqual(['revoked', 'removed', 'revoked', 'revoked', 'admitted'])
  })
})

it('[U6] remove ends one user, whom only a later ticket admits again', async () => {
  const { ann, bob, guest, soon, attempt, until } = await two()
  const [ticket, second] = [await soon(ann.guests.invite()), await soon(ann.guests.invite())]
  const [eve, joe] = [await guest(ticket, 'eve'), await guest(ticket, 'joe')]

  const removing = bob.guests.remove(eve.table.user)
  await until(() => eve.table.status === 'failed', 100)
  await soon(removing)

  expect([eve.table.error, joe.table.status]).toMatchObject([{ reason: 'removed' }, 'ready'])
  expect([await attempt(ticket, 'eve'), await attempt(second, 'eve')]).toEqual(['removed', 'removed'])
  expect(await attempt(await soon(ann.guests.invite()), 'eve')).toBe('admitted')
})

it('[U2] a ticket that expires ends its guests, and leaves the list', async () => {
  const { ann, guest, soon, attempt, until, network } = await two()
  const expires = new Date(peerOf(ann.room).connection.clock.now().wall + 120_000)
  const ticket = await soon(ann.guests.invite({ expires, user: 'eve@example.org' }))
  const { table } = await guest(ticket)
  await network.advance(60_000)
  expect([table.status, table.user]).toEqual(['ready', 'eve@example.org'])
  expect(ann.guests.tickets.current).toMatchObject([{ expires: expires.getTime() }])

  await until(() => table.status === 'failed', 120_000)

  expect([table.error, await attempt(ticket), ann.guests.tickets.current]).toMatchObject([
    { reason: 'expired' },
    'expired',
    [],
  ])
})

it('[U2] a ticket admits as many users as it has uses, also if all come at once to two members', async () => {
  const { ann, knock, soon, attempt, network } = await two()
  const ticket = await soon(ann.guests.invite({ uses: 3 }))
  const browsers = Array.from({ length: 10 }, (_, i) => `guest ${i}`)

  const outcomes = await soon(Promise.allSettled(browsers.map((browser) => knock(ticket, browser).visiting)))
  await network.settle()

  const admitted = browsers.filter((_, i) => outcomes[i]?.status === 'fulfilled')
  expect(outcomes.flatMap((outcome) => (outcome.status === 'rejected' ? outcome.reason.reason : []))).toEqual(
    Array(7).fill('used-up'),
  )
  expect([await attempt(ticket, admitted[0]), await attempt(ticket)]).toEqual(['admitted', 'used-up'])
  expect(ann.guests.tickets.current).toMatchObject([{ uses: 3, used: 3 }])
})

it('[U13] a room has 500 open tickets, and an ended one gives up its keys for a new one', {
  timeout: 120_000,
}, async () => {
  const { member, soon, knock } = await createParty()
  const { guests, room } = await member('ann')
  const outcomes = await soon(Promise.allSettled(Array.from({ length: 501 }, () => guests.invite())))
  const [first = ''] = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? outcome.value : []))
  expect(outcomes.filter(({ status }) => status === 'rejected')).toMatchObject([
    { reason: { limit: 'tickets', value: 500 } },
  ])

  await soon(guests.revoke(first))
  await soon(guests.invite())

  expect(await soon(room.store.entries('comity:guests/'))).toHaveLength(1_000)
  await expect(soon(knock(first).visiting)).rejects.toMatchObject({ name: 'TicketError' })
})
