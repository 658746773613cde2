/** A room goes on writing while a newcomer gets its snapshot. */
import { expect, it } from 'vitest'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import { Story, withLease } from './story.js'

it('a newcomer catches up although the leader compacts its log several times during one snapshot', async () => {
  const story = new Story('long snapshot', {
    ...withLease(10_000, 5),
    registrar: true,
    weather: { ...fairWeather, remoteDelay: 40 },
    snapshotSizes: { tailEntries: 4, chunkBytes: 100 },
  })
  const { page } = story.leaderOf(await story.open(1))
  await story.settle(page.room.store.set('large', 'x'.repeat(8_000)))
  const write = async (): Promise<void> => {
    await story.settle(page.room.store.set('time', story.now))
    await story.pass(100)
  }
  for (let i = 0; i < 10; i += 1) await write()

  const { room } = story.sim.openTab(story.sim.createBrowser()).page
  const end = story.now + 10_000
  while (story.now < end) await write()

  expect(room.status).toBe('ready')
  const seen = await story.settle(room.store.get('time', { consistency: 'local' }))
  // A snapshot takes 1.6 s or more, and an entry about 40 ms.
  expect(story.now - Number(seen?.value)).toBeLessThan(1_000)
})
