/** A guest's action that is sent more than once: by two tabs, or to two groups of a room that has split. */
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { inFlightMax } from './limits.js'
import { createTable, log } from './test-table.js'

const apart = { partition: 'continue', continueAfter: 2_000 } as const

/** The laptop and the tablet have played `a` together, and now each has a history of its own. Ann is at the laptop. */
async function split() {
  const table = await createTable(log)
  const { dealer, player, network, soon } = table
  const laptop = await dealer('laptop', {}, apart)
  const ann = await player(await laptop.invite('ann'), 'ann')
  const tablet = await dealer('tablet', {}, apart)
  await ann.act('a')
  await network.settle()
  network.partition(['laptop', 'ann'], ['tablet'])
  await network.advance(15_000)
  await soon(Promise.all([laptop.game.dispatch('left'), tablet.game.dispatch('right')]))
  await network.advance(1_000)
  return { ...table, laptop, tablet, ann }
}

it('[U10] a tab that leaves does not say of an action that it has failed, if a second tab sends it', async () => {
  const { dealer, player, guest, soon, network } = await createTable(log)
  const laptop = await dealer('laptop')
  const ann = await player(await laptop.invite('ann'), 'ann')
  const second = await guest(ann.ticket, 'ann')
  // The first tab does not send the last of these.
  const words = Array.from({ length: inFlightMax + 1 }, (_, i) => `move ${i}`)
  const results = words.map((word) => ann.game.dispatch(word).catch(({ code }) => code))
  second.table.game('game')
  results.push(ann.game.dispatch('c').catch(({ code }) => code))
  ann.table.leave()
  await network.advance(2_000)
  expect(laptop.game.confirmed).toEqual(words)
  expect(await soon(Promise.all(results))).toEqual([...words.map(() => 'outcome-unknown'), 'room-left'])
})

it('[U10] an action counts once if two tabs send it to two groups', async () => {
  const { network, player, until, laptop, ann } = await split()
  await ann.act('b')
  void Promise.allSettled(['c', 'd', 'e'].map(ann.game.dispatch))
  ann.page.freeze(20_000)
  const second = await player(ann.ticket, 'ann')
  await until(() => second.game.pending === 0)
  await network.advance(1_000)
  network.partition(['laptop'], ['tablet', 'ann'])
  await until(() => ann.game.pending === 0)
  network.heal()
  await network.advance(20_000)
  expect([...laptop.game.confirmed].sort()).toEqual(['a', 'b', 'c', 'd', 'e', 'left', 'right'])
})

it('[U10] an action that another group has applied is not called outdated in the group in which it was made', async () => {
  const { network, dealer, soon, until, laptop, tablet, ann } = await split()
  network.partition(['laptop'], ['tablet'], ['ann'])
  await until(() => ann.table.status === 'waiting')
  const result = ann.game.dispatch('b').catch((error) => error)
  tablet.game.subscribe((state) => state.includes('b') && tablet.guests.close())
  network.partition(['laptop'], ['tablet', 'ann'])
  await until(() => tablet.game.confirmed.includes('b'))
  laptop.page.close()
  await dealer('laptop', { version: 1 }, apart)
  network.partition(['laptop', 'ann'], ['tablet'])
  expect(await soon(result)).toMatchObject({ code: 'outcome-unknown' })
})

it('[U10] the first action of a game does not count again in the next game', async () => {
  const { dealer, player, network, until, soon } = await createTable(log)
  const laptop = await dealer('laptop')
  const ann = await player(await laptop.invite('ann'), 'ann')
  void ann.game.dispatch('a')
  ann.page.close()
  await until(() => laptop.game.confirmed.length > 0)
  await soon(laptop.game.delete())
  const { game } = await player(ann.ticket, 'ann')
  await network.advance(2_000)
  expect([laptop.game.confirmed, game.dropped]).toMatchObject([[], [{ action: 'a', reason: 'unknown' }]])
})

/** The tab that sends first, its member, and the option `partition` of the laptop after the deploy. */
const orders = [
  ['second', 'laptop', 'continue'],
  ['second', 'tablet', 'pause'],
  ['second', 'tablet', 'continue'],
  ['first', 'laptop', 'continue'],
  ['first', 'laptop', 'pause'],
  ['first', 'tablet', 'continue'],
  ['first', 'tablet', 'pause'],
] as const

it.runIf(isThorough).each(orders)(
  '[U10] no tab calls an action outdated that counts, if the %s tab begins at the %s (%s)',
  async (early, begins, partition) => {
    const { network, dealer, guest, soon, until, laptop, tablet, ann } = await split()
    const tabs = { first: ann, second: await guest(ann.ticket, 'ann') }
    const ends = begins === 'laptop' ? 'tablet' : 'laptop'
    await soon(Promise.all(['x', 'y', 'z'].map(tablet.game.dispatch)))
    network.partition(['laptop'], ['tablet'], ['ann'])
    await until(() => tabs.first.table.status === 'waiting' && tabs.second.table.status === 'waiting')
    const result = ann.game.dispatch('b').catch(({ reason }) => reason)
    const games = { first: ann.game, second: tabs.second.table.game('game') }
    laptop.page.close()
    const { game } = await dealer('laptop', { version: 1 }, { partition })
    tabs[early === 'first' ? 'second' : 'first'].page.freeze(30_000)
    network.partition([begins, 'ann'], [ends])
    await until(() => games[early].pending === 0)
    network.partition([ends, 'ann'], [begins])
    await until(() => games.first.pending + games.second.pending === 0, 90_000)
    const told = [await result, ...games.second.dropped.map(({ reason }) => reason)]
    network.heal()
    tablet.page.close()
    await dealer('tablet', { version: 1 }, apart)
    await until(() => game.confirmed.includes('b'))
    expect(told).not.toContain('outdated')
  },
)

it.runIf(isThorough)(
  '[U10] an action is not called outdated if its first member may have gone on alone with it',
  async () => {
    const { network, dealer, player, join, soon, until } = await createTable(log)
    await join('b', apart)
    await join('tablet', apart)
    const laptop = await dealer('laptop', {}, apart)
    const ann = await player(await laptop.invite('ann'), 'ann')
    await ann.act('a')
    await network.settle()
    network.partition(['laptop', 'ann'], ['b', 'tablet'])
    const result = ann.game.dispatch('b').catch((error) => error)
    await until(() => laptop.game.current.includes('b'))
    network.partition(['laptop'], ['b', 'tablet', 'ann'])
    const tablet = await dealer('tablet', { version: 1 }, apart)
    const error = await soon(result)
    await until(() => laptop.game.confirmed.includes('b'))
    network.heal()
    laptop.page.close()
    await dealer('laptop', { version: 1 }, apart)
    await until(() => tablet.game.confirmed.includes('b'))
    expect(error).toMatchObject({ code: 'outcome-unknown' })
  },
)
