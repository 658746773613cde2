import { expect, it } from 'vitest'
import { createTable, log } from './test-table.js'

it("a member's and a guest's dispatch() refuse options, and the game gets no action", async () => {
  const { dealer, player, network } = await createTable(log, { view: (state) => state.length })
  const ann = await dealer('ann')
  const eve = await player(await ann.invite('eve'))
  for (const { dispatch } of [ann.game, eve.game]) {
    const sent = Promise.allSettled([Reflect.apply(dispatch, null, ['move', { whenNoQuorum: 'reject' }])])
    await network.advance(2_000)
    const reason = { name: 'TypeError', message: expect.stringContaining('options.whenNoQuorum') }
    expect(await sent).toMatchObject([{ reason }])
  }
  expect(ann.game.current).toEqual([])
})
