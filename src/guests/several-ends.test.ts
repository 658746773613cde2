/** Several ends of access in one room: none undoes another. */
import { expect, it } from 'vitest'
import { createParty } from './test-party.js'

async function createRoom() {
  const party = await createParty()
  const [ann, bob] = [await party.member('ann'), await party.member('bob')]
  await party.network.settle()
  const attempt = (ticket: string, browser: string) =>
    party.soon(party.knock(ticket, browser).visiting).then(
      () => 'admitted',
      ({ reason }) => reason,
    )
  /** Leaves the guests to a member that knows only what the room has stored. */
  async function serveByNewcomer(): Promise<void> {
    for (const { guests } of [ann, bob]) guests.close()
    await party.member('newcomer')
    await party.network.settle()
  }
  return { ...party, ann, bob, attempt, serveByNewcomer }
}

it('[U6] several removals last through later tickets, for shared and personal tickets', async () => {
  const { ann, bob, guest, soon, attempt, serveByNewcomer } = await createRoom()
  const [shared, personal] = [await soon(ann.guests.invite()), await soon(ann.guests.invite({ user: 'ida' }))]
  const [eve, joe] = [await guest(shared, 'eve'), await guest(shared, 'joe')]

  await soon(Promise.all([ann.guests.remove(eve.table.user), bob.guests.remove(joe.table.user)]))
  await soon(bob.guests.remove('ida'))
  const later = await soon(ann.guests.invite())
  await soon(bob.guests.remove(eve.table.user))
  await serveByNewcomer()

  const answers: Record<string, string[]> = {}
  for (const browser of ['eve', 'joe', 'max'])
    answers[browser] = [await attempt(shared, browser), await attempt(later, browser)]
  expect(answers).toEqual({ eve: ['removed', 'removed'], joe: ['removed', 'admitted'], max: ['admitted', 'admitted'] })
  expect(await attempt(personal, 'ida')).toBe('removed')
})

it('[U6] a removal covers a ticket that its member has not heard of yet', async () => {
  const { ann, member, soon, attempt, network } = await createRoom()
  const cy = await member('cy')
  await network.settle()
  network.partition(['cy'])
  const ticket = await soon(ann.guests.invite({ user: 'eve' }))

  const removing = cy.guests.remove('eve')
  network.heal()
  await soon(removing)
  await network.settle()

  expect(await attempt(ticket, 'eve')).toBe('removed')
})
