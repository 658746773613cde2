/** The limits on a guest's actions do not slow down honest play. All times are virtual. */
import { expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { authorRate, userAuthorRate } from './limits.js'
import { Pace } from './member/games/pace.js'
import type { Seat } from './member/shares/shares.js'
import { createTable, log } from './test-table.js'

const mayAct = (_guest: unknown, word: string): boolean => word !== 'forbidden'
const words = Array.from({ length: authorRate.burst + 5 }, (_, i) => `move ${i}`)

it.each([
  ['mayAct', 'forbidden'],
  ['the check of its data', new Date(0) as never],
])('[U13] refusals by %s do not slow down the moves that follow', async (_by, refused) => {
  const { dealer, player, soon } = await createTable(log, { mayAct })
  const laptop = await dealer('laptop')
  const { game, act } = await player(await laptop.invite('ann'))
  for (const word of words) {
    await expect(act(refused)).rejects.toThrow()
    await soon(game.dispatch(word), 500)
  }
  for (const word of words) await soon(Promise.allSettled([refused, word].map(game.dispatch)), 500)
  expect(laptop.game.confirmed).toEqual([...words, ...words])
})

it.each(['reloads', 'opens a second tab'])(
  '[U10] a move behind a refusal by mayAct counts once or is reported, if its guest %s',
  async (fault) => {
    for (let at = 0; at < 200; at += isThorough ? 3 : 37) {
      const { dealer, player, network } = await createTable(log, { mayAct })
      const laptop = await dealer('laptop')
      const ann = await player(await laptop.invite('ann'), 'ann')
      await ann.act('a')
      const reported = new Set<string>()
      for (const word of ['forbidden', 'b', 'c']) ann.game.dispatch(word).catch(() => reported.add(word))
      await network.advance(at)
      if (fault === 'reloads') ann.page.close()
      const { game } = await player(ann.ticket, 'ann')
      await network.advance(2_000)
      for (const { action } of game.dropped) reported.add(action)
      expect([...laptop.game.confirmed, ...reported].sort(), `at ${at}`).toEqual(['a', 'b', 'c', 'forbidden'])
      await network.close()
    }
  },
)

it('[U13] a new game for each round does not slow down the moves', async () => {
  const { dealer, player, soon, until } = await createTable(log)
  const laptop = await dealer('laptop')
  const { game } = await player(await laptop.invite('ann'))
  for (const word of words) {
    await soon(game.dispatch(word), 500)
    await soon(laptop.game.delete())
    await until(() => game.current?.length === 0)
  }
})

it("[U13] 40 phones with one ticket's user vote within a second, three times", { timeout: 120_000 }, async () => {
  const { dealer, player, soon, network } = await createTable(log)
  const laptop = await dealer('laptop')
  const ticket = await laptop.invite('audience')
  const phones = []
  while (phones.length < 40) phones.push(await player(ticket))
  for (const vote of ['red', 'green', 'blue']) {
    await soon(Promise.all(phones.map(({ game }) => game.dispatch(vote))), 1_000)
    await network.advance(2_000)
  }
  expect(laptop.game.confirmed).toHaveLength(120)
})

it("[U13] a new link for each action keeps a guest within its user's rate of authors", () => {
  const pace = new Pace()
  const newLink = (user: string) => ({ guest: { user, role: 'player' } }) as Seat
  let authors = 0
  for (let now = 0; now < 60_000; now += 40) if (pace.take(newLink('eve'), true, now)) authors += 1
  expect(authors).toBeLessThanOrEqual(userAuthorRate.burst + 60 * userAuthorRate.perSecond)
  expect(pace.take(newLink('eve'), false, 60_000)).toBe(true)
  expect(pace.take(newLink('ann'), true, 60_000)).toBe(true)
})
