import { expect, it } from 'vitest'
import { planTrip } from '../test-trip.js'

it("[N4] a page that has left a fork for that fork's own copy, and is back in it, lists no saved work later", async () => {
  const { enter, doubles, network, until, done } = await planTrip('/signal', { latency: 25 })
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  await until(() => ann.room.members.current.filter(({ role }) => role === 'voter').length === 2)
  const add = (item: string) => ann.room.store.update<string[]>('list', (list = []) => [...list, item])
  await done(add('boots'))
  await ann.saved()

  // Her log gets an entry that no other page has, and Ben forks.
  doubles.setLine('ann', 'silent')
  const calls = Promise.allSettled(['map', 'tent'].map(add))
  await network.advance(1_000)
  doubles.setAsleep('ann', true)
  await ben.set('note', 1)
  await ben.saved()
  await network.advance(5_000)

  // He falls silent when she has joined his fork, before she has its entries. He is back when she has left for the copy.
  const resets: string[] = []
  ann.room.addEventListener('reset', ({ detail }) => {
    resets.push(detail.cause)
    doubles.setLine('ben', resets.length === 1 ? 'silent' : 'up')
  })
  doubles.setLine('ann', 'up')
  doubles.setAsleep('ann', false)
  await done(calls)
  await ann.saved()

  doubles.setAsleep('ben', true)
  await ann.set('title', 'Porto')
  await network.advance(5_000)
  expect(resets).toEqual(['forked', 'merged', 'forked'])
  expect([ann.room.unmerged.current, (await ann.store())['list']]).toEqual([[], ['boots', 'map', 'tent']])
})
