/**
 * `using` and `await using` as a page writes them. The test compiles this file for browsers that
 * support neither.
 */

import { defaultLimits, defaultTiming } from '../machine/settings.js'
import { PageDocuments } from './documents/documents.js'
import { DocumentKeepers } from './documents/keepers.js'
import { RoomConnection } from './page/connection/connection.js'
import { RoomHandle } from './room-handle.js'
import { quiet, TestClock, TestPort } from './test-port.js'
import { PageUnmerged } from './unmerged.js'
import { PageVariables } from './variables/page-variables.js'

/**
 * Returns how many values a subscription has got after its block, and the states of a lock, a
 * permit and a room after theirs.
 */
export async function endBlocks(): Promise<unknown[]> {
  const clock = new TestClock()
  const port = new TestPort()
  const connection = new RoomConnection(clock)
  connection.attach(port)
  port.hear(clock.now())
  const nothing = () => () => {}
  const settings = { durability: 'strict', partition: 'pause', timing: defaultTiming, limits: defaultLimits } as const
  const shared = {
    name: 'r',
    peerId: 'ann',
    user: 'ann',
    storage: 'indexeddb',
    isPersisted: false,
    hasSecret: false,
    suspended: false,
    learnerOnly: false,
    connection,
    partition: 'pause' as const,
    waiting: { listen: () => () => {} },
    unmerged: new PageUnmerged(connection, () => {}),
    documents: new PageDocuments(() => null, new DocumentKeepers(connection, () => [])),
    recover: async () => {},
    settings,
  } as const
  const release = async () => {}
  const variables = new PageVariables(Date.now, () => 'author')
  const room = new RoomHandle(
    {
      ...shared,
      variables,
      members: [],
      onpeerchange: nothing,
      onfailure: nothing,
      persist: async () => false,
      release,
    },
    'wait',
  )

  const locking = room.locks.acquire('a')
  const taking = room.semaphore('s', { permits: 1 }).acquire()
  await quiet()
  await port.settle('lock.request', { type: 'lock.granted', token: 7, since: 1 }, true)
  await port.settle('semaphore.acquire', { type: 'semaphore.granted', token: 8, since: 1 }, true)
  const [lock, permit] = [await locking, await taking]
  let told = 0
  {
    using _subscription = room.members.subscribe(() => {
      told += 1
    })
    await quiet()
  }
  port.tell({ type: 'members', members: [] })
  const end = async () => {
    await using _room = room
    await using _permit = permit
    await using _lock = lock
  }
  const ended = end()
  await quiet()
  await port.answer('release', null)
  await port.answer('release', null)
  await ended
  return [told, lock.state, permit.state, room.status]
}
