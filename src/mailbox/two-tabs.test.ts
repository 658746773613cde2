import { expect, it } from 'vitest'
import { observeSaving } from './index.js'
import { planTrip } from './test-trip.js'

it('[X8] no tab says local while a call waits in the memory of another', async () => {
  const { enter, network, until, done } = await planTrip()
  const [first, second] = [await enter('ann'), await enter('ann')]
  const states = () => [first, second].map(({ room }) => observeSaving(room).current.state).join()
  await until(() => states() === 'saved,saved')
  network.goOffline('ann')
  await network.advance(10_000)
  await first.set('note', 'Boots')
  await until(() => states() === 'local,local')

  const won = second.room.store.compareAndSet('seat/1', { revision: 0 }, 'ann')
  await network.advance(1_000)
  expect(states()).toBe('saving,saving')
  await done(second.room.recover({ acceptDataLoss: true }))
  expect(await done(won)).toBe(true)
  await until(() => states() === 'local,local', 1_000)

  // The mark of a dead tab tells of no waiting call.
  first.room.store.compareAndSet('seat/2', { revision: 0 }, 'ann').catch(() => {})
  await until(() => states() === 'saving,saving', 1_000)
  first.page.crash()
  await until(() => observeSaving(second.room).current.state === 'local')
})
