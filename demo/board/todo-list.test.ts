import { beforeEach, expect, test } from 'vitest'
import { RoomConnection } from '../../src/client/page/connection/connection.js'
import { TestClock, testScope } from '../../src/client/test-port.js'
import { RoomVariableMap } from '../../src/client/variables/map.js'
import { PageVariables } from '../../src/client/variables/page-variables.js'
import { TodoList } from './todo-list.js'

let list: TodoList
let variables: <T>(prefix: string) => RoomVariableMap<T>

/** A page without a worker: it has what it sets itself. */
beforeEach(() => {
  const page = new PageVariables(
    () => 100,
    () => 'page',
  )
  const scope = testScope(new RoomConnection(new TestClock()))
  variables = (prefix) => new RoomVariableMap(scope, page, prefix, undefined)
  list = new TodoList({ variables }, { name: 'Ann' }, { changed() {}, settled() {} })
  list.add(['One', 'Two', 'Three'])
})

const shown = () => list.items.map(({ id, doneBy }) => `${doneBy ? 'x ' : ''}${list.textsOf(id)[0]?.value.text}`)
const idOf = (index: number) => list.items[index]?.id ?? ''

test('an item is moved to its place among the others, and ticked', () => {
  list.move(idOf(2), 0)
  list.tick(idOf(1), true)
  expect(shown()).toEqual(['Three', 'x One', 'Two'])
  list.move(idOf(0), 2)
  list.tick(idOf(0), false)
  expect(shown()).toEqual(['One', 'Two', 'Three'])
})

test('what was deleted comes back as it was, and leaves nothing until then', () => {
  list.move(idOf(2), 0)
  list.tick(idOf(0), true)
  const removed = list.remove([idOf(0), idOf(1)])
  expect(shown()).toEqual(['Two'])
  expect(variables('').current.size).toBe(1)
  list.restore(removed)
  expect(shown()).toEqual(['x Three', 'One', 'Two'])
})

test('a tick of an item that is gone goes with the next deletion', () => {
  void variables<string>('done/').get('gone').set('Ben')
  list.remove([idOf(0)])
  expect([...variables('').current.keys()]).toEqual([`text/${idOf(0)}`, `text/${idOf(1)}`])
})

test('texts in conflict become items of their own, one after the other', () => {
  list.separate(idOf(0), ['One', 'Uno', 'Eins'])
  expect(shown()).toEqual(['One', 'Uno', 'Eins', 'Two', 'Three'])
})
