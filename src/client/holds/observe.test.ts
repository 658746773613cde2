import { expect, it } from 'vitest'
import { ComityError } from '../errors.js'
import type { Liveness } from '../liveness.js'
import { RoomConnection } from '../page/connection/connection.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { observePart } from './observe.js'

it('shows one item of a primitive, as one object for all callers, until the page leaves the room', async () => {
  const port = new TestPort()
  const connection = new RoomConnection(new TestClock())
  connection.attach(port)
  const scope = testScope(connection)
  const observe = (name: string) =>
    observePart(scope, 'barrier', name, (record: string | null) => ({ text: record ?? 'nothing' }))
  const shown: string[] = []
  observe('a').subscribe((value) => shown.push(value.text))
  expect(observe('a')).toBe(observe('a'))
  await quiet()
  port.tell({ type: 'watched', id: 1, value: { type: 'part', view: 'something' } })
  scope.leave()
  port.tell({ type: 'watched', id: 1, value: { type: 'part', view: 'later' } })
  expect(shown).toEqual(['something'])
  const before = port.notices.length
  expect(observe('b').current.text).toBe('nothing')
  for await (const value of observe('b')) shown.push(value.text)
  expect(shown).toEqual(['something'])
  expect(port.notices).toHaveLength(before)
})

it.each<[string, (connection: RoomConnection) => void]>([
  ['its host has gone', (connection) => connection.detach()],
  ['the room has failed', (connection) => connection.end(new ComityError('internal', 'failed'))],
])('tells that the view is no longer live when %s', async (_, end) => {
  const port = new TestPort()
  const connection = new RoomConnection(new TestClock())
  connection.attach(port)
  const view = observePart(testScope(connection), 'election', 'a', (leader: string | null) => ({ leader }))
  const shown: unknown[] = []
  view.subscribe((value) => shown.push([value.leader, (value as Liveness).isLive]))
  port.tell({ type: 'watched', id: 1, value: { type: 'part', view: 'ann', isLive: true } })
  end(connection)
  await quiet()
  expect(shown).toEqual([
    ['ann', true],
    ['ann', false],
  ])
})
