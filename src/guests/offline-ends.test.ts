/** A member with a mailbox ends a guest's access while it is cut off. */
import { expect, it, vi } from 'vitest'
import { planTrip, TestStorage } from '../mailbox/test-trip.js'
import { type Guests, serveGuests } from './index.js'

async function planEnds(storage?: TestStorage) {
  const trip = await planTrip(storage, {}, { onWaiting() {} })
  async function member(name: string) {
    const person = await trip.enter(name)
    const guests = serveGuests(person.room, { onError() {} })
    guests.share('title', person.room.store.observe('title'), { view: (found) => found?.value })
    return { ...person, guests }
  }
  const knock = (ticket: string, name: string) => trip.done(trip.network.page(name).visit(ticket, { onError() {} }))
  const ann = await member('ann')
  const ticket = await trip.done(ann.guests.invite({ user: 'eve' }))
  await ann.saved()
  return { ...trip, member, knock, ann, ticket }
}

const ends: Record<string, (guests: Guests, ticket: string) => Promise<void>> = {
  revoke: (guests, ticket) => guests.revoke(ticket),
  remove: (guests) => guests.remove('eve'),
}

it.each(Object.entries(ends))('[U6][X10] %s resolves only when her colleague has the end', async (_, end) => {
  const { ann, member, knock, ticket, network, done } = await planEnds()
  network.goOffline('ann')
  await ann.set('title', 'hers')
  const ended = vi.fn()
  const ending = end(ann.guests, ticket).then(ended)
  const ben = await member('ben')
  await ben.set('note', 'his')
  await knock(ticket, 'eve')
  await network.advance(20_000)
  expect(ended).not.toHaveBeenCalled()
  network.goOnline('ann')
  await done(ending)
  network.goOffline('ann')
  await network.advance(500)
  expect(ben.guests.online.current).toEqual([])
})

it('[U6][X10] an end that waits outlasts her tab', async () => {
  const { ann, member, knock, ticket, network } = await planEnds()
  network.goOffline('ann')
  ann.guests.remove('eve').catch(() => {})
  await network.advance(10_000)
  await ann.crash()
  network.goOnline('ann')
  await member('ann')
  await expect(knock(ticket, 'eve')).rejects.toMatchObject({ reason: 'removed' })
})

it('[U6][X10] it covers the tickets and guests that her colleague has got meanwhile', async () => {
  const { ann, member, knock, network, done } = await planEnds()
  const open = await done(ann.guests.invite())
  await ann.saved()
  network.goOffline('ann')
  await ann.set('title', 'hers')
  const ben = await member('ben')
  const [forEve, other] = await done(Promise.all([ben.guests.invite({ user: 'eve' }), ben.guests.invite()]))
  await knock(open, 'kim')
  const { guests } = ann
  const ending = Promise.all([guests.remove('eve'), guests.revoke(other), guests.revoke(open, { keepGuests: true })])
  await network.advance(20_000)
  network.goOnline('ann')
  await done(ending)
  await network.advance(5_000)
  expect(ben.guests.online.current).toHaveLength(1)
  await expect(knock(forEve, 'eve')).rejects.toMatchObject({ reason: 'removed' })
  await expect(knock(other, 'lee')).rejects.toMatchObject({ reason: 'revoked' })
})

it('[U6] a removal spares the ticket that she makes while it waits', async () => {
  const { ann, knock, done } = await planEnds()
  const [, again] = await done(Promise.all([ann.guests.remove('eve'), ann.guests.invite({ user: 'eve' })]))
  await knock(again, 'eve')
  expect(ann.guests.online.current).toHaveLength(1)
})

it('[U6][X13] a member who is alone waits for her mailbox', async () => {
  const storage = new TestStorage()
  const { ann, member, knock, ticket, network, done } = await planEnds(storage)
  storage.before = () => Promise.reject(new Error('down'))
  const ended = vi.fn()
  const ending = ann.guests.revoke(ticket).then(ended)
  await network.advance(30_000)
  expect(ended).not.toHaveBeenCalled()
  storage.before = () => {}
  await done(ending)
  await ann.crash()
  await member('ben')
  await expect(knock(ticket, 'eve')).rejects.toMatchObject({ reason: 'revoked' })
})
