import { expect, it } from 'vitest'
import { inTurns, isThorough, range } from '../../test/thorough.js'
import { fillStore } from '../testing/test-full-store.js'
import type { Guests } from './index.js'
import { createParty } from './test-party.js'

const ends = {
  revoke: (guests: Guests, ticket: string) => guests.revoke(ticket),
  keepGuests: (guests: Guests, ticket: string) => guests.revoke(ticket, { keepGuests: [] }),
  remove: (guests: Guests, _ticket: string, user: string) => guests.remove(user),
}
const instants = inTurns([0], range(11, 0, 1_000), 4)

it.for(instants.flatMap((ms) => Object.entries(ends).map(([name, end]) => ({ name, end, ms }))))(
  '[U6] $name, $ms ms after a split, lasts if the member crashes as soon as the guest is told',
  async ({ end, ms }) => {
    const { member, join, guest, knock, soon, until, network } = await createParty()
    await join('bob')
    await join('cy')
    const ann = await member('ann')
    const ticket = await soon(ann.guests.invite())
    const { table } = await guest(ticket, 'eve')
    await network.settle()
    network.partition(['ann', 'eve'])
    await network.advance(ms)

    end(ann.guests, ticket, table.user).catch(() => {})
    await until(() => table.status === 'failed', 1_000)
    ann.page.crash()
    network.heal()
    const back = await member('ann')

    await expect(soon(knock(ticket, 'eve').visiting)).rejects.toEqual(table.error)
    await network.advance(5_000)
    expect(back.room.variables('comity:guests/').current.size).toBe(0)
    back.page.close()
    await member('dee')
    await expect(soon(knock(ticket, 'eve').visiting)).rejects.toEqual(table.error)
  },
)

it('[U6] a guest gets no further view while its end is being saved', async () => {
  const { member, join, guest, soon, until, network } = await createParty()
  await join('bob')
  const ann = await member('ann')
  ann.guests.share('note', ann.room.variable('note', { initial: 'open' }))
  const ticket = await soon(ann.guests.invite())
  const { table } = await guest(ticket, 'eve')
  const note = table.observe('note')
  await network.settle()
  network.partition(['ann', 'eve'])

  ann.guests.revoke(ticket).catch(() => {})
  void ann.room.variable('note').set('secret')
  const title = table.observe('title')
  await until(() => table.status === 'failed', 1_000)

  expect(note.current).toBe('open')
  expect(title.isLoaded).toBe(false)
})

it.runIf(isThorough)(
  '[U6] remove in a full store lasts, also at a later member, and is in no list of the app',
  {
    timeout: 120_000,
  },
  async () => {
    const { member, guest, knock, soon, until } = await createParty()
    const ann = await member('ann')
    const ticket = await soon(ann.guests.invite())
    const { table } = await guest(ticket, 'eve')
    await soon(fillStore(ann.room))

    await expect(soon(ann.guests.remove(table.user))).rejects.toMatchObject({ code: 'limit-exceeded' })
    await until(() => table.status === 'failed')
    ann.page.close()
    const back = await member('ann')

    await expect(soon(knock(ticket, 'eve').visiting)).rejects.toMatchObject({ reason: 'removed' })
    expect([...back.room.variables('').current.keys()]).toEqual([])
    back.guests.close()
    await member('bob')
    await expect(soon(knock(ticket, 'eve').visiting)).rejects.toMatchObject({ reason: 'removed' })
  },
)
