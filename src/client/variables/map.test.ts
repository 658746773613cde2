import { cpuUsage } from 'node:process'
import { beforeEach, describe, expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { VariablesEvent, VariablesNotice } from '../../contract/variables.js'
import { VariablesFeed } from '../../host/variables/feed.js'
import type { Batch } from '../../replica/batch.js'
import { apply, emptyReplica, type Replica } from '../../replica/replica.js'
import { encodeValue } from '../../shared/value.js'
import { RoomLeftError } from '../errors.js'
import { RoomConnection } from '../page/connection/connection.js'
import type { Scope } from '../scope.js'
import { quiet, TestClock, testScope } from '../test-port.js'
import { RoomVariableMap, type VariableMap } from './map.js'
import { PageVariables } from './page-variables.js'
import type { VariableOptions } from './variable.js'

let page: PageVariables
let scope: Scope
/** What this browser has saved. */
let replica: Replica
let feed: VariablesFeed
let batches: Batch[]
let events: VariablesEvent[]

beforeEach(() => {
  let lives = 0
  replica = emptyReplica()
  batches = []
  events = []
  page = new PageVariables(
    () => 100,
    () => {
      lives += 1
      return String(lives)
    },
  )
  scope = testScope(new RoomConnection(new TestClock()))
  begin()
})

/** A worker that has read the disk. */
function begin(): void {
  feed = new VariablesFeed()
  page.begin({ mark: 'me', post: hear, leftovers: null })
}

function hear(notice: VariablesNotice): void {
  if (notice.type === 'set') {
    batches.push(notice.batch)
    apply(replica, notice.batch)
  } else if (notice.type === 'watch' || notice.type === 'watch-all') feed.watch(notice)
  queueMicrotask(tell)
}

function tell(): void {
  const event = feed.next(replica, replica.clock.get('me1')?.number ?? 0)
  if (!event) return
  events.push(event)
  page.hear(event)
}

/**
 * Another peer sets all of these in one task. It knows no earlier versions unless `over` names
 * them. Null deletes.
 */
function receive(author: string, values: Readonly<Record<string, unknown>>, over: readonly string[] = []): void {
  const number = (replica.clock.get(author)?.number ?? 0) + 1
  const updates = Object.entries(values).map(([name, value]) => ({
    ...{ name, at: 200, over },
    value: value === null ? null : encodeValue(value),
  }))
  apply(replica, { author, number, after: [], updates })
  tell()
}

function open<T = unknown>(prefix = 'item/', options?: Pick<VariableOptions<T>, 'conflict'>): VariableMap<T> {
  return new RoomVariableMap<T>(scope, page, prefix, { until: 'local', ...options })
}

describe('a map of variables', () => {
  it('has the variables that any peer adds, in the order of their names, and stays the same object until a change', async () => {
    const items = open()
    receive('bob', { 'item/b': 2, 'item/a': 1, 'items/c': 3, item: 4 })
    expect([...items.current]).toEqual([
      ['a', 1],
      ['b', 2],
    ])
    expect(items.current).toBe(items.current)
    void items.get('c').set(3)
    expect([...items.current.values()]).toEqual([1, 2, 3])
    const all = open('')
    await all.loaded
    expect([...all.current.keys()]).toEqual(['item', 'item/a', 'item/b', 'item/c', 'items/c'])
    void items.get('a').delete()
    receive('bob', { 'item/b': null }, ['bob:1'])
    expect([...items.current.keys()]).toEqual(['c'])
  })

  it('reports values that were set together as one change, from any peer', async () => {
    const items = open()
    const told: unknown[] = []
    items.subscribe((current) => told.push(Object.fromEntries(current)))
    await quiet()
    receive('bob', { 'item/a': 1, 'item/b': 2 })
    expect(told).toEqual([{}, { a: 1, b: 2 }])
    void items.get('a').delete()
    void items.get('c').set(3)
    await quiet()
    expect(batches).toMatchObject([{ updates: [{ name: 'item/a', value: null }, { name: 'item/c' }] }])
    expect(told.slice(2)).toEqual([{ b: 2, c: 3 }])
  })

  it('reports a conflict even if the newest value is unchanged', async () => {
    const items = open()
    void items.get('a').set('mine')
    await quiet()
    const told: unknown[] = []
    items.subscribe(() => told.push(items.get('a').versions.map(({ value }) => value)))
    await quiet()
    receive('bob', { 'item/a': 'his' })
    expect(told).toEqual([['mine'], ['his', 'mine']])
    void items.get('a').set('both')
    await quiet()
    expect(told.at(-1)).toEqual(['both'])
  })

  it('shows each value by the strategy of the map', async () => {
    const tags = open<string[]>('tags/', { conflict: { merge: (a, b) => [...new Set([...a, ...b])].sort() } })
    void tags.get('a').set(['mine'])
    await quiet()
    receive('bob', { 'tags/a': ['his'] })
    expect(tags.current.get('a')).toEqual(['his', 'mine'])
  })

  it('is loaded when the worker has sent all of it, and so are its variables', async () => {
    const items = open()
    await items.loaded
    await items.get('none').loaded
    expect(items.current.size).toBe(0)
    page.end(new RoomLeftError())
    await expect(open('other/').loaded).rejects.toThrow(RoomLeftError)
  })

  it('in the next life of the page, shows what another tab has saved, and not what is gone', async () => {
    const items = open()
    receive('bob', { 'item/a': 1, 'item/b': 2 })
    page.endLife()
    expect([...items.current.keys()]).toEqual(['a', 'b'])
    receive('bob', { 'item/a': null, 'item/c': 3 }, ['bob:1'])
    begin()
    await quiet()
    expect([...items.current.keys()]).toEqual(['b', 'c'])
  })

  it.each<[string, () => unknown]>([
    ['prefix: expected a string, got number', () => open(5 as never)],
    ['options.conflict: expected', () => open('a', { conflict: 'newest' as never })],
    ['name: expected a string, got number', () => open().get(5 as never)],
    ['name: expected at most 1024 code units, got 1025', () => open().get('a'.repeat(1_020))],
  ])('refuses wrong arguments: %s', (message, run) => {
    expect(run).toThrow(message)
  })
})

it('the worker sends only what has changed, however long the list is', async () => {
  const items = open()
  receive('bob', Object.fromEntries(Array.from({ length: 1_000 }, (_, i) => [`item/${i}`, i])))
  expect(items.current.size).toBe(1_000)
  // The page already has this variable under another prefix, so nothing is sent again.
  void items.get('7').loaded
  receive('bob', { 'item/7': 'seven' }, ['bob:8'])
  expect(events.at(-1)?.versions).toMatchObject([['item/7', [{ dot: 'bob:1001' }]]])
  expect(items.current.get('7')).toBe('seven')
})

it.runIf(isThorough)('the cost of a set does not grow with the number of sets in its task', async () => {
  /** Processor time for 4,000 sets in tasks of that size, each in a page of its own, µs. */
  const cost = async (size: number) => {
    const began = cpuUsage()
    for (let done = 0; done < 4_000; done += size) {
      page = new PageVariables(Date.now, () => '1')
      scope = testScope(new RoomConnection(new TestClock()))
      replica = emptyReplica()
      begin()
      const items = open()
      items.subscribe(() => {})
      await items.loaded
      await Promise.all(Array.from({ length: size }, (_, i) => items.get(`${i}`).set(i)))
      scope.leave()
    }
    return cpuUsage(began).user
  }
  const ratios: number[] = []
  while (ratios.length < 7) ratios.push((await cost(4_000)) / (await cost(400)))
  // Garbage collection disturbs single rounds. The median is about 1.3, and 2.8 if each set searches the earlier ones.
  expect(ratios.sort((a, b) => a - b)[3]).toBeLessThan(2)
})
