/** A write outlives the worker that has sent it (S2). */
import { expect, openTab, test, until } from './kit.js'

test('[S2] a page that is put aside during an outage learns the outcome of its writes', async ({ meet }) => {
  const meadow = await meet('three browsers')
  const [ann, ben] = [await meadow.open(), await meadow.open()]
  await until('both vote', async () => (await ben.metrics()).voters.length === 2)
  const [leader, follower] = (await ann.leader()) === ann.peerId ? [ann, ben] : [ben, ann]
  await leader.crash()
  const written = follower.page.evaluate(() => {
    const { room } = window.kit
    const updates = [1, 2, 3].map(async () => (await room.store.update<number>('n', (n = 0) => n + 1)).value)
    return Promise.all([room.counter('clicks').add(), ...updates])
  })
  await until('the follower misses its leader', async () => (await follower.status()) === 'no-quorum')
  for (const type of ['pagehide', 'pageshow'])
    await follower.page.evaluate((type) => void dispatchEvent(new PageTransitionEvent(type, { persisted: true })), type)
  const again = await openTab(leader.page.context())
  await again.join(meadow.room, meadow.options)
  expect(await written).toEqual([1, 1, 2, 3])
  expect([await again.get('n'), await again.page.evaluate(() => window.kit.room.counter('clicks').get())]).toEqual([
    3, 1,
  ])
})
