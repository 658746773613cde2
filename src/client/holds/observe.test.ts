import { expect, it } from 'vitest'
import { RoomConnection } from '../page/connection.js'
import { quiet, TestClock, TestPort, testScope } from '../test-port.js'
import { observePart } from './observe.js'

it('shows one item of a primitive, as one object for all callers, until the page leaves the room', async () => {
  const port = new TestPort()
  const connection = new RoomConnection(new TestClock())
  connection.attach(port)
  const scope = testScope(connection)
  const observe = (name: string) => observePart(scope, 'barrier', name, (record: string | null) => record ?? 'nothing')
  const shown: string[] = []
  observe('a').subscribe((value) => shown.push(value))
  expect(observe('a')).toBe(observe('a'))
  await quiet()
  port.tell({ type: 'watched', id: 1, value: { type: 'part', view: 'something' } })
  scope.leave()
  port.tell({ type: 'watched', id: 1, value: { type: 'part', view: 'later' } })
  expect(shown).toEqual(['something'])
  const before = port.notices.length
  expect(observe('b').current).toBe('nothing')
  for await (const value of observe('b')) shown.push(value)
  expect(shown).toEqual(['something'])
  expect(port.notices).toHaveLength(before)
})
