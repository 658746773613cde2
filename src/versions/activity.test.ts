import { expect, it, vi } from 'vitest'
import { peerOf } from '../client/entry-peer.js'
import { replicate } from '../reducer/index.js'
import { Activity } from './activity.js'
import { planOffice } from './test-office.js'

it('a move of a game counts as a change, though no read of the whole store gives its keys', async () => {
  const { enter, done, network } = await planOffice()
  const { room } = await enter('ann')
  const game = replicate(room, 'game', { initial: 0, reduce: (sum: number, more: number) => sum + more })
  const activity = new Activity(peerOf(room), () => room)
  await network.advance(1_000)
  const changed = vi.fn()
  activity.listen(changed)
  await done(game.dispatch(1))
  await network.advance(1_000)
  expect(changed).toHaveBeenCalled()
})
