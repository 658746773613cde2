import { expect, it } from 'vitest'
import { mailbox, observeMailbox } from '../../src/mailbox/index.js'
import { World } from '../../src/simulation/doubles/world.js'
import { isInHistory } from './builds.js'
import { loadPeerCode, MixedRoom, today } from './mixed-room.js'

it.runIf(isInHistory('0.10.0'))('[X4] a follower sends the copy of a room whose leader runs 0.10.0', async () => {
  const world = new World('mixed mailbox')
  const stage = new MixedRoom(world, 10)
  const options = { defaults: '2027-01', signaling: 'ws://localhost/signal' } as const
  const within = async <T>(promise: Promise<T>) => (await Promise.all([promise, world.run(5_000)]))[0]
  const open = (user: string) => stage.open(today, user, user, { ...options, mailbox: mailbox('/signal') })

  const ann = stage.open(await loadPeerCode('0.10.0'), 'ann', 'ann', options)
  const older = await within(ann.joined)
  const ben = open('ben')
  const newer = await within(ben.joined)
  await within(newer.store.set('ben', 1))
  await within(older.store.set('ann', 1))
  expect([newer.leader, newer.unsaved.current, observeMailbox(newer).current]).toEqual([
    older.peerId,
    0,
    { state: 'current' },
  ])
  for (const { thread } of [ann, ben]) thread.die()

  const { store } = await within(open('cat').joined)
  expect((await within(store.entries(''))).map(({ key }) => key)).toEqual(['ann', 'ben'])
})
