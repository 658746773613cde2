/** What a guest is told of an action whose game has changed before the verdict. */
import { expect, it, vi } from 'vitest'
import { type GuestPort, guestPortKey } from '../reducer/page/guest-port.js'
import { createTable, log } from './test-table.js'

it('[U10] a dispatch resolves if its action was applied, and the game is deleted before the verdict', async () => {
  const { dealer, player, soon, until, sharing } = await createTable(log)
  const { game, guests, share, invite } = await dealer('laptop')
  const port = Reflect.get(game, guestPortKey) as GuestPort<string[], string>
  // A member has no stored game while a merge is due. Here that lasts from the write until the deletion.
  const stored = () => (game.confirmed.includes('a') ? null : port.stored())
  vi.spyOn(game as never, guestPortKey as never, 'get').mockReturnValue({ ...port, stored } as never)
  share.dispose()
  guests.shareGame('game', game, sharing)
  const result = (await player(await invite('ann'))).game.dispatch('a').catch((error) => error)
  await until(() => game.confirmed.includes('a'))
  await soon(game.delete())
  expect(await soon(result)).toBeUndefined()
})
