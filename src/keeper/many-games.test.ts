import process from 'node:process'
import { expect, it, onTestFinished, vi } from 'vitest'
import { join, type Room } from '../node/index.js'
import { replicate } from '../reducer/index.js'
import { startOffice } from './test-serving.js'

/** Plays more games in the room than Node expects listeners, and returns Node's warnings. */
async function warningsOfGames(room: Room) {
  const warn = vi.spyOn(process, 'emitWarning')
  onTestFinished(() => warn.mockRestore())
  const rules = { initial: 0, reduce: (sum: number, step: number) => sum + step }
  await Promise.all(Array.from({ length: 12 }, (_, n) => replicate(room, `table ${n}`, rules).dispatch(1)))
  return warn.mock.calls.map(([warning]) => String(warning))
}

it('a Node peer with twelve games is not warned of a leak', async () => {
  const room = await join('hall', { create: true })
  onTestFinished(() => room.leave())
  expect(await warningsOfGames(room)).toEqual([])
})

it('a keeper with twelve games is not warned of a leak', { timeout: 120_000 }, async () => {
  const office = await startOffice()
  const { address } = await office.found()
  expect(await office.server.withRoom(address, ({ room }) => warningsOfGames(room))).toEqual([])
})
