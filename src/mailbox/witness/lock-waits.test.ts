/** A lock in a room with a mailbox: what a page that waits for it gets, and is told. */
import { expect, it } from 'vitest'
import { observeSummary } from '../../app/index.js'
import { StaleFenceError } from '../../client/errors.js'
import { planTrip } from '../test-trip.js'

it('[S5] a request resolves under a leader whose line was silent for a lease while she had calls under way', async () => {
  const { enter, doubles, network, until, done } = await planTrip('/signal', { latency: 25 })
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  await done(ann.room.locks.acquire('own'))
  doubles.setLine('ann', 'silent')
  for (let i = 0; i < 100; i++)
    void ann.room
      .counter('n')
      .add()
      .catch(() => {})
  await network.advance(10_500)
  doubles.setLine('ann', 'up')
  await until(() => ann.room.status === 'ready' && ann.room.leader === ben.room.peerId)
  doubles.pages[1]?.setCondition({ visible: false, phone: true, frozen: false })
  await until(() => ben.room.leader === ann.room.peerId)
  await network.advance(20_000)
  expect(await done(ben.room.locks.request('pen', () => 'granted'))).toBe('granted')
})

it('[N6] "An action waits" ends with the grant of a lock that was asked for while the room was not ready', async () => {
  const { enter, doubles, network, done, until } = await planTrip('/signal', { latency: 150 })
  const [ann, { room }] = [await enter('ann'), await enter('ben')]
  const summary = observeSummary(room)
  await done(ann.room.locks.acquire('pen', { lease: 2_000 }))
  await network.advance(3_500)
  doubles.setLine('ben', 'silent')
  void ann.room.leave()
  await until(() => room.status !== 'ready')
  await network.advance(300)
  const lock = room.locks.acquire('pen')
  await network.advance(6_000)
  doubles.setLine('ben', 'up')
  await done(lock)
  await network.advance(100)
  expect(summary.current.cause).toBeNull()
})

it('[T3] lists what the callback of a lost lock writes to its key', async () => {
  const { enter, network, done, until } = await planTrip()
  const [ann, ben] = [await enter('ann'), await enter('ben')]
  await ann.set('doc', 'first')
  let isHeld = false
  const hold = (): Promise<void> => {
    isHeld = true
    return new Promise(() => {})
  }
  const lost = ann.room.locks.request('doc', hold).catch(() => {})
  await until(() => isHeld)
  network.goOffline('ann')
  await done(ben.room.locks.request('doc', () => ben.room.store.set('doc', 'of Ben')))
  await done(lost)
  network.goOnline('ann')
  await until(() => ann.room.status === 'ready' && ann.room.members.current.length === 2)
  await expect(ann.set('doc', 'late')).rejects.toBeInstanceOf(StaleFenceError)
  await until(() => ann.room.unmerged.current.length > 0)
  expect([ann.room.unmerged.current, await ben.store()]).toMatchObject([[{ value: 'late' }], { doc: 'of Ben' }])
})

it.each([
  [{}, { lease: 15_000, barrier: Infinity, ballot: Infinity }],
  [{ timing: { lease: 10_000, ballot: 30_000 } }, { lease: 10_000, barrier: Infinity, ballot: 30_000 }],
])('room.settings has the times that calls get, with the options %j', async (options, timing) => {
  const { room } = await (await planTrip()).enter('ann', options)
  expect(room.settings.timing).toMatchObject(timing)
})
