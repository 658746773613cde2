import { expect, it } from 'vitest'
import { planTrip } from '../mailbox/test-trip.js'
import { doublesOf } from './doubles.js'

it('a barrier passes for both of two players, although one is offline for 4 s when the other arrives', async () => {
  const { network, enter, done } = await planTrip()
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  const wait = ({ room }: typeof ann) => room.barrier('turn', { parties: 2 }).wait()
  await network.settle()
  const first = wait(ann)
  await network.advance(500)
  network.goOffline('ann')
  const results = Promise.allSettled([first, wait(ben)])
  await network.advance(4_000)
  network.goOnline('ann')
  expect(await done(results)).toMatchObject([{ value: { phase: 1 } }, { value: { phase: 1 } }])
})

it('the server still lists a browser with a mailbox that has just gone offline', async () => {
  const { network, enter } = await planTrip()
  await enter('ann')
  await network.page('ann').join('a room without a mailbox')
  network.goOffline('ann')
  const listed = [...doublesOf(network).internet.seats].map(({ socket }) => socket.room)
  expect(listed).toMatchObject([{ name: 'trip' }])
})
