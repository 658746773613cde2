/** An action that was dispatched before its page knew a game does not outlive the deletion of that game. */
import { describe, expect, it } from 'vitest'
import { everyNth, inTurns, isThorough } from '../../../test/thorough.js'
import { type ReplicateOptions, replicate } from '../index.js'
import { list, Table, words } from '../test-pages.js'

const users = ['ada', 'ben', 'cy'] as const
/** Times after the dispatch, ms. A message takes 20. */
const instants = inTurns([0, 20], [10, 30, 40, 50, 60, 70, 80, 100, 120, 160], 3)

describe.each(instants)('a first action stays out of the next game if, after %i ms,', (ms) => {
  it.each([[[]], [['rematch']]])('[G9] its page closes, and that game has %j', async (rematch) => {
    const table = new Table()
    const [ada, , cy] = await table.seat(users, list)
    cy.game.dispatch('first').catch(() => {})
    if (ms > 0) await table.network.advance(ms)
    cy.page.crash()
    await table.play(ada, ['old'])
    await table.run(ada.game.delete())
    await table.play(ada, rematch)
    const again = await table.open('cy', list, { until: 'local' })
    await table.play(again, ['next'])
    expect(ada.game.current).toEqual([...rematch, 'next'])
    for (const { message } of again.game.dropped) expect(message).toContain('deleted')
  })

  it.runIf(isThorough || ms > 0)('its page closes, which had not loaded at the dispatch', async () => {
    const table = new Table()
    const [ada, , cy] = await table.seat(users, list)
    await table.play(ada, ['old'])
    cy.game.close()
    const game = replicate(cy.room, 'game', list)
    game.dispatch('first').catch(() => {})
    await table.run(game.loaded)
    await table.network.advance(ms)
    cy.page.crash()
    await table.network.advance(500)
    await table.run(ada.game.delete())
    await table.play(await table.open('cy', list), ['next'])
    expect(ada.game.current).toEqual(['next'])
  })

  it.runIf(isThorough || ms > 0)('its page loses the network, and the deleted game had the action', async () => {
    const table = new Table()
    const [ada, , cy] = await table.seat(users, list)
    const call = cy.game.dispatch('first').catch(() => {})
    await table.network.advance(ms)
    table.network.partition(['cy'])
    await table.play(ada, ['old'])
    const wasApplied = ada.game.current.includes('first')
    await table.run(ada.game.delete())
    // A peer keeps 1,024 changes, so Cy's watch misses that game.
    const then = words(120).map((key) => ({ set: key, value: 0 }))
    await table.run(Promise.all(words(9).map(() => ada.room.store.transact({ then }))))
    await table.meet()
    await table.run(call)
    if (wasApplied) expect(ada.game.current).toEqual([])
    expect(cy.game.current).toEqual(ada.game.current)
  })
})

it('the saved first action of a rematch counts', async () => {
  const table = new Table()
  const [ada, , cy] = await table.seat(users, list)
  await table.play(ada, ['old'])
  await table.run(cy.game.delete())
  cy.game.dispatch('first').catch(() => {})
  cy.page.crash()
  const other = replicate(ada.room, 'other', list)
  await table.run(Promise.all([other.dispatch('x'), other.delete()]))
  await table.play(await table.open('cy', list), ['next'])
  expect(ada.game.current).toEqual(['first', 'next'])
})

it.each(everyNth(['online', 'offline'], 2, 1))(
  'a browser that began the deleted game without seeing it, and returns %s, begins the next with other dice',
  async (how) => {
    const rolls: ReplicateOptions<number[], null> = { initial: [], reduce: (all, _, { random }) => [...all, random()] }
    const table = new Table()
    const [ada, , cy] = await table.seat(users, rolls)
    // A learner hears of its action later than the voters.
    await table.run(cy.room.setRole('learner'))
    await table.network.advance(3_000)
    cy.game.dispatch(null).catch(() => {})
    const crashed = new Promise((resolve) => ada.game.onAction(resolve)).then(() => {
      expect(cy.game.pending).toBe(1)
      cy.page.crash()
    })
    await table.run(crashed)
    await table.network.advance(3_000)
    const [die] = ada.game.current
    expect(die).toBeDefined()
    await table.run(ada.game.delete())
    if (how === 'offline') table.network.partition(['cy'])
    const again = await table.open('cy', rolls, how === 'offline' ? { until: 'local' } : {})
    await table.network.advance(500)
    await table.meet()
    expect(ada.game.current).toEqual([])
    await table.play(again, [null])
    expect(ada.game.current).not.toContain(die)
  },
)
