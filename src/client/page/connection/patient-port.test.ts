import { expect, it } from 'vitest'
import { RoomLocks } from '../../locks/locks.js'
import { quiet, TestClock, TestPort, testScope } from '../../test-port.js'
import { RoomConnection } from './connection.js'
import { PatientPort } from './patient-port.js'

const read = { type: 'view', primitive: 'counter', consistency: 'linearizable' } as const

it('calls continue with the next host if the first one was in no room', async () => {
  const [first, second] = [new TestPort(), new TestPort()]
  const [before, after] = [new PatientPort(first), new PatientPort(second)]
  const connection = new RoomConnection(new TestClock())
  connection.attach(before)
  const answered = connection.call({ type: 'view', primitive: 'store', name: 'a', consistency: 'local' })
  await first.answer('view', null as never)
  expect(await answered).toBeNull()
  const early = connection.call({ ...read, name: 'early' })
  const locks: unknown[] = []
  new RoomLocks(testScope(connection)).acquire('doc', { ifAvailable: true }).then((lock) => locks.push(lock))
  before.endHost()
  expect(first.isClosed).toBe(true)
  const between = connection.call({ ...read, name: 'between' })
  connection.attach(after)
  before.passOn(after)
  await quiet()
  expect(second.calls('view').map(({ name }) => name)).toEqual(['early', 'between'])
  expect(second.requests('lock.request')).toHaveLength(1)
  await second.answer('view', 1 as never)
  await second.answer('view', 2 as never)
  expect([await early, await between]).toEqual([1, 2])
  expect(locks).toEqual([])
  await second.settle('lock.request', { type: 'lock.unavailable' }, false)
  expect(locks).toEqual([null])
})
