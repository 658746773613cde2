import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { visit } from './index.js'
import type { ServingPlatform } from './platform.js'
import { createParty } from './test-party.js'

type Member = Awaited<ReturnType<Awaited<ReturnType<typeof createParty>>['member']>>

const linksOf = ({ guests }: Member) =>
  (guests as unknown as { inspection: { links: { isDirect: boolean }[] } }).inspection.links
const platformOf = ({ room }: Member) =>
  (Reflect.get(room, Symbol.for('comity.peer')).platform as ServingPlatform).guestPlatform()

/** Three members, and a guest of one of them. */
async function three(seed = 'three') {
  const party = await createParty({ seed })
  const members = [await party.member('ann'), await party.member('bob'), await party.member('cy')]
  await party.soon((members[0] as Member).room.store.set('title', 'first'))
  const ticket = await party.soon((members[0] as Member).guests.invite())
  const guest = await party.guest(ticket, 'eve')
  const title = guest.table.observe('title')
  await party.network.settle()
  const own = members.find((member) => linksOf(member).length > 0) as Member
  const [other, third] = members.filter((member) => member !== own) as [Member, Member]
  return { ...party, ...guest, ticket, title, own, other, third }
}

describe('a guest whose member', () => {
  const ends: [string, (member: Member) => unknown, number][] = [
    ['closes', ({ page }) => page.close(), 500],
    ['leaves the room', ({ room }) => room.leave(), 500],
    ['stops serving', ({ guests }) => guests.close(), 500],
    ['crashes', ({ page }) => page.crash(), 700],
    ['falls silent', ({ page }) => page.freeze(60_000), 5_500],
  ]
  it.for(everyNth(ends, 3))('[U5] %s keeps its view, and moves to another', async ([, end, within]) => {
    const { own, other, third, table, title, until, soon, errors } = await three()
    const statuses: string[] = []
    table.observeStatus().subscribe(({ status }) => statuses.push(status))
    const { user } = table

    end(own)
    await until(() => linksOf(other).length + linksOf(third).length === 1, within)
    expect(title.current).toBe('first')
    await soon(other.room.store.set('title', 'second'))
    await until(() => title.current === 'second' && table.status === 'ready')

    expect(statuses).toContain('waiting')
    expect([table.user, errors]).toEqual([user, []])
  })

  it('[U5] closes at any instant of the meeting finds the other', { timeout: 120_000 }, async () => {
    const { member, soon, knock, network, join } = await createParty()
    const { room } = await join('founder')
    await soon(room.store.set('title', 'first'))
    let present = await member('m0', { role: 'learner' })
    const ticket = await soon(present.guests.invite())
    for (let at = 0; at <= 200; at += isThorough ? 10 : 70) {
      const guest = knock(ticket)
      const title = guest.visiting.then((table) => table.observe('title'))
      await network.advance(at)
      if (at % 20 === 0) present.page.close()
      else present.page.crash()
      present = await member(`m${at + 1}`, { role: 'learner' })

      await soon(
        title.then(({ loaded }) => loaded),
        8_000,
      )
      expect((await title).current).toBe('first')
      guest.page.close()
    }
  })

  it('[U5] was the last one says so, and goes on when a member is back', async () => {
    const { member, guest, soon, until, network } = await createParty()
    const ann = await member('ann')
    await soon(ann.room.store.set('title', 'first'))
    const { table, waits } = await guest(await soon(ann.guests.invite()))
    const title = table.observe('title')
    await network.settle()

    ann.page.close()
    await network.advance(8 * 3_600_000)
    expect([table.status, table.waiting?.reason, title.current, waits]).toEqual([
      'waiting',
      'no-member',
      'first',
      ['no-member'],
    ])
    const again = await member('ann')
    await soon(again.room.store.set('title', 'second'))
    await until(() => title.current === 'second', 2_000)

    expect([table.status, table.waiting]).toEqual(['ready', null])
  })

  it('[U5] has no majority is told so, and still gets variables', async () => {
    const { own, table, waits, network, until } = await three()
    own.guests.share('color', own.room.variable('color'))
    const color = table.observe('color')

    network.partition([own.page.browser, 'eve'])
    await until(() => table.status === 'no-quorum')
    own.room.variable('color').set('red')
    await until(() => color.current === 'red')
    network.heal()
    await until(() => table.status === 'ready')

    expect(waits).toEqual(['no-quorum'])
  })
})

describe('a guest that comes', () => {
  it('[U5] hears that no member serves, that one does not answer, and is then admitted', async () => {
    const { member, knock, soon, until, network } = await createParty()
    const ann = await member('ann')
    const ticket = await soon(ann.guests.invite())
    network.partition(['ann'])
    const { waits, visiting } = knock(ticket)
    await until(() => waits.length > 0, 2_600)

    ann.page.freeze(20_000)
    network.heal()

    expect((await soon(visiting, 40_000)).status).not.toBe('waiting')
    expect(waits.slice(0, 2)).toEqual(['no-member', 'unreachable'])
  })

  it('stops with its signal', async () => {
    const { member, knock, soon, network } = await createParty()
    const ann = await member('ann')
    const ticket = await soon(ann.guests.invite())
    const stop = new AbortController()
    const { visiting } = knock(ticket, 'eve', { signal: stop.signal })

    stop.abort(new Error('enough'))
    await network.settle()

    await expect(visiting).rejects.toThrow('enough')
    expect(ann.guests.online.current).toEqual([])
  })

  it.runIf(isThorough)('[U5] in a crowd spreads over the members, and prefers visible ones', async () => {
    const { own, other, third, ticket, knock, soon, network } = await three()
    vi.spyOn(platformOf(third), 'isHidden').mockReturnValue(true)

    await soon(Promise.all(Array.from({ length: 30 }, () => knock(ticket).visiting)))
    await network.settle()

    expect(Math.min(linksOf(own).length, linksOf(other).length)).toBeGreaterThan(5)
    expect(linksOf(third)).toEqual([])
    expect([...linksOf(own), ...linksOf(other)].every(({ isDirect }) => isDirect)).toBe(true)
    for (const { guests } of [own, other, third]) expect(guests.online.current).toEqual(own.guests.online.current)
    expect(third.guests.online.current).toHaveLength(31)
  })

  it('[U5] takes a hidden member if there is no other', async () => {
    const { own, other, third, ticket, guest } = await three()
    for (const member of [own, other, third]) vi.spyOn(platformOf(member), 'isHidden').mockReturnValue(true)

    expect(await guest(ticket)).toMatchObject({ table: { status: 'ready' }, waits: [] })
  })

  it('[U4] has one user in all tabs of its browser, and another browser has another', async () => {
    const { own, ticket, guest, table, network } = await three()
    const [tab, stranger] = [await guest(ticket, 'eve'), await guest(ticket, 'joe')]
    await network.settle()

    expect(tab.table.user).toBe(table.user)
    expect(own.guests.online.current.map(({ user }) => user)).toEqual([table.user, stranger.table.user].sort())
  })

  it('through the entry uses an installed test page', async () => {
    const { ticket, network, soon, table } = await three()
    network.page('eve').install()

    expect((await soon(visit(ticket, { signaling: '/signal' }))).user).toBe(table.user)
  })
})

it('a member forgets a guest that has fallen silent, which comes back by itself', async () => {
  const { own, page, table, until } = await three()

  page.freeze(60_000)
  await until(() => own.guests.online.current.length === 0, 16_000)
  await until(() => own.guests.online.current.length === 1, 50_000)

  await until(() => table.status === 'ready', 1_000)
})
