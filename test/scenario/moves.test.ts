import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { measureMoves, moveAfterCrash, seatFour } from './moves.js'

describe('[M6] a room with a member on the relay', () => {
  it('rests right after a move, which is no slower for it', async () => {
    const [direct, relayed] = [await measureMoves(await seatFour(null)), await measureMoves(await seatFour(3))]
    expect(relayed.frames).toBeLessThan(direct.frames / 3)
    expect(relayed.longest).toBeLessThan(2 * direct.longest)
  })

  it('stays awake for as long as any room while a lock is held', async () => {
    const table = await seatFour(3)
    const free = await measureMoves(table)
    await table.story.acquire(table.players[1] as SimTab, 'pen')
    await table.story.pass(10_000)
    expect((await measureMoves(table)).frames).toBeGreaterThan(3 * free.frames)
  })

  it.each([0, 400, 1_000])('takes the next move if its leader crashes %i ms after one', async (after) => {
    const table = await seatFour(3)
    expect(await moveAfterCrash(table, after)).toBeLessThan(3_000)
    const { store } = (table.players[3] as SimTab).page.room
    expect(await table.story.settle(store.entries(''))).toMatchObject([{ value: 'e4' }, { value: 'e5' }])
  })
})
