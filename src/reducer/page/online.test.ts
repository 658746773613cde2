/** How soon the option `online` tells of silent pages, in virtual time. */

import { describe, expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import type { ReplicateOptions } from '../index.js'
import { type Player, Table } from '../test-pages.js'

const rules: ReplicateOptions<string[], string[]> = {
  initial: [],
  reduce: (_, users) => users,
  online: (users) => users,
}
const hurried = { partition: 'continue', continueAfter: 2_000 } as const
/** The longest wait of a player who is awake, ms. */
const waitMax = 6_000
/** How long the sleepers are away, ms: more than two leases. */
const away = 22_000

type Seated = Player<string[], string[]>

const usersOf = (players: readonly Seated[]): string[] => players.map(({ room }) => room.user).sort()

/** Players with their votes, of whom none has heard an action yet. The leader comes first. */
async function seat(table: Table, size: number): Promise<Seated[]> {
  const players = await table.seat(['ada', 'ben', 'cy', 'dee', 'eve', 'fay'].slice(0, size), rules)
  await table.network.advance(7_000)
  const { raftLeader } = await table.run((players[0] as Seated).room.metrics())
  for (const { heard } of players) heard.length = 0
  return [...players].sort((a, b) => Number(b.room.peerId === raftLeader) - Number(a.room.peerId === raftLeader))
}

describe('online', () => {
  it.each(
    everyNth(
      [
        ['one follower of five', 5, [4]],
        ['the leader of five', 5, [0]],
        ['three of five with the leader', 5, [0, 1, 2]],
        ['three of five without the leader', 5, [2, 3, 4]],
        ['all but a follower', 5, [0, 1, 2, 3]],
        ['all but a learner', 4, [0, 1, 2]],
        ['the leader of two', 2, [0]],
      ],
      2,
    ),
  )('tells within 6 s that %s fell silent, and then of their return', async (_which, size, places) => {
    const table = new Table(hurried)
    const players = await seat(table, size)
    const awake = players.filter((_, place) => !places.includes(place))
    for (const place of places) players[place]?.page.freeze(away)
    await table.network.advance(3_900)
    expect(awake.flatMap(({ heard }) => heard)).toEqual([])
    await table.network.advance(waitMax - 3_900)
    for (const { game } of awake) expect([...game.confirmed].sort()).toEqual(usersOf(awake))
    await table.network.advance(away)
    for (const { game } of players) expect([...game.confirmed].sort()).toEqual(usersOf(players))
    for (const { heard } of awake) {
      expect(heard.length).toBeLessThanOrEqual(2 * places.length)
      for (const users of heard) expect(users).toEqual(expect.arrayContaining(usersOf(awake)))
    }
  })

  it.each([
    ['a voter', 1],
    ['a learner', 3],
  ])('tells %s within 6 s of a learner that falls silent with the other voters', async (_which, place) => {
    const table = new Table(hurried)
    const players = await seat(table, 5)
    for (const { room } of players.slice(3)) await table.run(room.setRole('learner'))
    await table.network.advance(7_000)
    const [awake] = players.splice(place, 1)
    for (const { page } of players) page.freeze(away)
    await table.network.advance(waitMax)
    expect(awake?.game.confirmed).toEqual([awake?.room.user])
  })

  it('tells once of a silent page in an idle room', async () => {
    const table = new Table()
    const [sleeper, ...awake] = (await seat(table, 5)).reverse()
    await table.network.advance(20_000)
    sleeper?.page.freeze(2 * away)
    await table.network.advance(away)
    for (const { heard } of awake) expect(heard.map((users) => [...users].sort())).toEqual([usersOf(awake)])
  })

  it.each([
    ['a follower for 3.5 s', [2], 3_500],
    ['the leader for 3.5 s', [0], 3_500],
    ['all for 7 s', [0, 1, 2], 7_000],
    ['all for 22 s', [0, 1, 2], away],
  ])('tells nothing of a sleep of %s', async (_which, places, ms) => {
    const table = new Table(hurried)
    const players = await seat(table, 3)
    for (const place of places) players[place]?.page.freeze(ms)
    await table.network.advance(ms + 12_000)
    expect(players.flatMap(({ heard }) => heard)).toEqual([])
  })

  it('tells nothing after a long outage, although one page is back 3 s after the others', async () => {
    const table = new Table()
    const players = await seat(table, 3)
    table.network.partition(['ada'], ['ben'], ['cy'])
    await table.network.advance(away)
    table.network.partition(['cy'])
    await table.run(
      Promise.all(players.filter(({ room }) => room.user !== 'cy').map(({ room }) => room.store.get('a'))),
    )
    await table.network.advance(3_000)
    await table.meet()
    expect(players.flatMap(({ heard }) => heard)).toEqual([])
  })

  it('tells nothing if a learner reloads, to which another learner has no link', async () => {
    const table = new Table(hurried)
    const players = await seat(table, 4)
    const [one, other] = players.slice(2) as [Seated, Seated]
    for (const { room } of [one, other]) await table.run(room.setRole('learner'))
    await table.network.advance(14_000)
    one.page.close()
    await table.network.advance(3_000)
    await table.open(one.room.user, rules)
    await table.network.advance(10_000)
    expect(other.heard).toEqual([])
  })
})
