/** Time that a page has shown stays used for the next visitor, who gets the room from the mailbox. */

import { expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { planTrip, TestStorage } from '../../mailbox/test-trip.js'
import { replicate } from '../index.js'

const rules = { initial: 0, reduce: (moves: number, _move: string) => moves + 1 }
/** What a closed tab may lose, ms: the time between two writes of the clock, a reading, and a seal. */
const lostByClose = 4_000
/** What a crash may lose, ms: the time between two copies of the clock, and as much as a close. */
const lostByCrash = 30_000 + lostByClose

/** Ben has moved and gone. These browsers then have the game open. */
async function begin(browsers: readonly string[]) {
  const storage = new TestStorage()
  const trip = await planTrip(storage)
  async function open(browser: string) {
    const person = await trip.enter(browser)
    const game = replicate(person.room, 'chess', rules)
    await trip.done(game.loaded)
    return { ...person, game }
  }
  const ben = await open('ben')
  await trip.done(ben.game.dispatch('e4'))
  await ben.saved()
  ben.page.close()
  const pages: (typeof ben)[] = []
  for (const browser of browsers) pages.push(await open(browser))
  /** Each page draws the clock for so many ms. Resolves with the latest time that a page has shown. */
  async function watch(ms: number): Promise<number> {
    const draw = (): number => Math.max(...pages.map(({ game }) => game.now()))
    for (let left = ms; left > 0; left -= 250, await trip.network.advance(250)) draw()
    return draw()
  }
  async function timeOf(browser: string): Promise<number> {
    await trip.network.advance(15_000)
    const { game, page } = await open(browser)
    const time = game.now()
    page.close()
    return time
  }
  return { trip, storage, pages, watch, timeOf }
}

it.each(everyNth([20_000, 20_500, 21_000, 21_500], isThorough ? 1 : 4))(
  '[X4] a page watches the clock for %i ms and closes, and no later visitor gets that time back',
  async (ms) => {
    const { pages, watch, timeOf } = await begin(['ann'])
    const shown = await watch(ms)
    for (const { page } of pages) page.close()
    for (const browser of ['ben', 'cy', 'ann'])
      expect(await timeOf(browser), browser).toBeGreaterThan(shown - lostByClose)
  },
)

it.each(
  everyNth<[string, string[]]>(
    [
      ['two tabs of one browser', ['ann', 'ann']],
      ['three browsers', ['ann', 'cy', 'dee']],
    ],
    2,
  ),
)('[X4] %s close at once, and the time stays used', async (_, browsers) => {
  const { pages, watch, timeOf } = await begin(browsers)
  const shown = await watch(25_000)
  for (const { page } of pages) page.close()
  expect(await timeOf('ben')).toBeGreaterThan(shown - lostByClose)
})

it.runIf(isThorough)(
  '[X4] a running clock costs two copies a minute and is no unsaved work, and a crash loses no more time',
  async () => {
    const { storage, pages, watch, timeOf } = await begin(['ann'])
    await watch(5_000)
    const [{ put }, unsaved] = [storage.calls, new Set<number>()]
    for (const { room } of pages) room.unsaved.subscribe((count) => unsaved.add(count))
    const shown = await watch(120_000)
    expect([storage.calls.put - put, [...unsaved]]).toEqual([expect.toBeOneOf([3, 4]), [0]])
    for (const { page } of pages) page.crash()
    expect(await timeOf('ben')).toBeGreaterThan(shown - lostByCrash)
  },
)

it('[X4] a page that shows its own older game first has the later time together with the later state', async () => {
  const { pages, watch, trip } = await begin(['ann'])
  for (const { game } of pages) await trip.done(game.dispatch('e5'))
  const shown = await watch(20_000)
  for (const { page } of pages) page.close()
  const { room } = await trip.open('ben')
  const game = replicate(room, 'chess', rules)
  const times: number[] = []
  game.subscribe((moves) => moves === 2 && times.push(game.now()))
  await trip.until(() => times.length > 0)
  for (let i = 0; i < 30; i++, await trip.network.advance(100)) times.push(game.now())
  expect(Math.min(...times)).toBeGreaterThan(shown - lostByClose)
  expect(Math.max(...times)).toBeLessThan(shown + 3_000 + lostByClose)
})
