/** An action whose author was told that it is refused or dropped is never applied later. */
import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { ReplicateOptions } from '../index.js'
import { apart, Table, words } from '../test-pages.js'

/** Gives each key to the first user that asks for it. */
const seats: ReplicateOptions<Record<string, string>, string> = {
  initial: {},
  reduce(state, seat, { user }) {
    if (state[seat]) throw new Error('taken')
    return { ...state, [seat]: user }
  },
}
const five = ['ann', 'bob', 'cy', 'dee', 'eve'] as const
const instants = Array.from({ length: isThorough ? 16 : 4 }, (_, i) => i * (isThorough ? 4 : 12))

const answerOf = (call: Promise<void>) =>
  call.then(
    () => 'confirmed',
    ({ code }) => code,
  )

// Which of two waiting writes a new history takes first depends on its leader, so each of the two pages asks once.
const cases = instants.flatMap(
  (ms) =>
    [
      [ms, 'dee', 'stays'],
      [ms, 'eve', 'stays'],
      [ms, 'eve', 'reloads'],
    ] as const,
)

it.each(everyNth(cases, isThorough ? 1 : cases.length, 8))(
  'a request that is in flight at a split after %i ms gets no refusal: %s %s',
  async (ms, user, page) => {
    const table = new Table(apart)
    const [ann, , , dee, eve] = await table.seat(five, seats)
    const [asking, rival] = user === 'dee' ? [dee, eve] : [eve, dee]
    await table.play(ann, ['first'])
    const asked = answerOf(asking.game.dispatch('seat'))
    await table.network.advance(ms)
    table.network.partition(['dee', 'eve'])
    if (page === 'reloads') asking.page.close()
    // The rival asks just before the fork. A page can also join that fork without a change of its status.
    for (let left = 3_000; left > 0 && rival.room.status === 'ready'; left -= 50) await table.network.advance(50)
    const answered = answerOf(rival.game.dispatch('seat'))
    await table.network.advance(8_000)
    const again = page === 'reloads' ? await table.open(user, seats) : asking
    await table.play(ann, words(5))
    const told = page === 'stays' ? await table.run(asked) : again.game.dropped[0]?.reason
    // Another page drops the write of a closed page if it has to judge that itself. That verdict then decides the base.
    const isDropped = told === 'refused'
    if (!isDropped) expect(told).toBeOneOf(['confirmed', 'outcome-unknown', 'unknown', undefined])
    const isRivalRefused = (await table.run(answered)) === 'action-refused'
    const before = ann.game.current
    await table.meet()
    // Otherwise the larger group has acted more, so its game is the base.
    if (isDropped) expect(ann.game.current['seat']).toBe(rival.room.user)
    else expect(Object.entries(ann.game.current).slice(0, Object.keys(before).length)).toEqual(Object.entries(before))
    if (isRivalRefused) expect(ann.game.current['seat']).toBe(user)
    expect(again.game.current).toEqual(ann.game.current)
  },
)

it.runIf(isThorough).each(instants)(
  'a refusal stays if a leader that was cut off after %i ms has accepted the action',
  async (ms) => {
    const table = new Table(apart)
    const players = await table.seat(five, seats)
    await table.play(players[0], ['first'])
    const { raftLeader } = await table.run(players[0].room.metrics())
    const leader = players.find(({ room }) => room.peerId === raftLeader) ?? players[0]
    const [one = leader, other = leader] = players.filter((player) => player !== leader)
    const late = answerOf(one.game.dispatch('seat'))
    await table.network.advance(ms)
    table.network.partition([leader.room.user])
    const rival = answerOf(other.game.dispatch('seat'))
    const told = await table.run(Promise.all([late, rival]))
    await table.play(leader, words(10))
    await table.meet()
    const refused = [one, other].filter((_, i) => told[i] === 'action-refused').map(({ room }) => room.user)
    expect(refused).toHaveLength(1)
    expect(refused).not.toContain(one.game.current['seat'])
  },
)

it('[G7] a late browser with more actions does not bring a dropped action back', async () => {
  const table = new Table(apart)
  const [ann, bob, cy] = await table.seat(five, seats)
  await table.play(cy, ['first'])
  table.network.partition(['ann', 'bob'])
  await table.play(ann, ['seat 1'])
  await table.play(cy, ['seat 1', 'c1', 'c2'])
  table.network.partition(['ann'], ['bob'])
  await table.play(bob, words(20))
  table.network.partition(['bob'])
  await table.network.advance(10_000)
  expect(ann.game.dropped).toMatchObject([{ action: 'seat 1' }])
  await table.play(ann, ['seat 2'])
  await table.meet()
  expect(bob.game.current).toMatchObject({ 'seat 1': 'cy', 'seat 2': 'ann', w19: 'bob' })
  expect([ann.game.dropped.map(({ action }) => action), cy.game.dropped]).toEqual([['seat 1'], []])
})

it('[G7] a page lists a dropped action only once the room has that merge', async () => {
  const table = new Table(apart)
  const [ann, , cy] = await table.seat(['ann', 'bob', 'cy'], seats)
  await table.play(ann, ['first'])
  table.network.partition(['cy'])
  await table.play(cy, ['seat'])
  await table.play(ann, ['seat', 'more'])
  const isMerged = new Promise((resolve) => cy.game.subscribe((state) => state['more'] && resolve(true)))
  table.network.heal()
  await table.run(isMerged.then(() => table.network.partition(['cy'])))
  expect(cy.game.dropped).toEqual([])
  await table.meet()
  expect(cy.game.dropped).toMatchObject([{ action: 'seat' }])
})
