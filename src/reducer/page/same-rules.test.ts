/** Pages with the same rules never report `diverged`, and never change a confirmed result. */
import { expect, it } from 'vitest'
import { type ActionContext, replicate } from '../index.js'
import { Table } from '../test-pages.js'

type Line = readonly [word: string, time: number, die: number]

const rules = {
  initial: [] as Line[],
  reduce: (all: Line[], word: string, { time, random }: ActionContext): Line[] => [...all, [word, time, random()]],
}

it('a newcomer takes a late roll that was predicted at the beginning of the game', async () => {
  const table = new Table()
  const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], rules)
  // Cy's page begins the game, and is cut off before its first roll is confirmed.
  const rolls = [cy.game.dispatch('first')]
  const stop = cy.room.store.observe('reducer/game/state/head').subscribe((head) => {
    if (!head || rolls.length > 1) return
    table.network.partition(['cy'])
    rolls.push(cy.game.dispatch('late'))
  })
  await table.network.advance(300)
  stop()
  await table.play(ada, ['of ada'])
  const dee = await table.open('dee', rules)
  await table.meet()
  await table.run(Promise.all(rolls))
  expect(dee.errors).toEqual([])
  expect(dee.game.confirmed.map(([word]) => word)).toEqual(['first', 'of ada', 'late'])
})

it.each([0, 10, 20, 30])('two tabs, %i ms apart, send an action that was dispatched before the load', async (ms) => {
  const table = new Table()
  const [ada, first, ...tabs] = await table.seat(['ada', 'cy', 'cy', 'cy'], rules)
  await table.play(ada, ['of ada'])
  for (const { game } of [first, ...tabs]) game.close()
  const seen = new Set<string>()
  ada.game.subscribe(() => ada.game.confirmed[1] && seen.add(String(ada.game.confirmed[1])))
  replicate(first.room, 'game', rules)
    .dispatch('early')
    .catch(() => {})
  first.page.crash()
  await table.network.advance(20_000)
  const sent = []
  for (const { room } of tabs) {
    const game = replicate(room, 'game', { ...rules, onError: (error) => ada.errors.push(error) })
    if (room === tabs[1].room) sent.push(game.dispatch('later'))
    await table.network.advance(ms)
  }
  await table.run(Promise.all(sent))
  await table.network.settle()
  expect(ada.errors).toEqual([])
  expect(ada.game.confirmed.map(([word]) => word)).toEqual(['of ada', 'early', 'later'])
  expect(seen.size).toBe(1)
})
