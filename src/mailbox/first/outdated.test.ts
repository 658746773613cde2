import { expect, it } from 'vitest'
import type { FirstCopy } from '../../client/early/copy.js'
import { viewOf } from '../../client/early/views.js'
import { RoomConnection } from '../../client/page/connection/connection.js'
import { RoomStore } from '../../client/store/store.js'
import { quiet, TestClock, TestPort, testScope } from '../../client/test-port.js'
import type { ChangedView, HostStatus } from '../../contract/messages.js'
import { decodeValue, encodeValue, type Value } from '../../shared/value.js'
import { OutdatedWrites } from './outdated.js'

const ready: HostStatus = { phase: 'ready', raftLeader: 'ann', term: 1, role: 'follower', missing: [] }

function copyOf(values: Record<string, Value>, ephemeral?: string): FirstCopy {
  const items = Object.entries(values).map(
    ([key, value]) => [key, { value: encodeValue(value), revision: 1, session: key === ephemeral ? 7 : null }] as const,
  )
  return { store: new Map(items) } as unknown as FirstCopy
}

/** A first visit that has that copy, and no host yet. */
function visitOn(copy: FirstCopy) {
  const [connection, port] = [new RoomConnection(new TestClock()), new TestPort()]
  connection.keepCalls()
  connection.watches.useCopy((target) => viewOf(copy, target))
  let ids = 0
  new OutdatedWrites(connection, copy, () => `${++ids}`)

  /** The host comes with these values, and the room becomes ready. */
  async function meet(values: Record<string, Value>): Promise<void> {
    connection.attach(port)
    const room = copyOf(values)
    const views = port.notices.flatMap((notice): ChangedView[] => {
      if (notice.type !== 'watch') return []
      const { current: _, ...what } = notice.what as typeof notice.what & { current?: true }
      const value = viewOf(room, { ...what, optimistic: true } as typeof notice.what)
      return value ? [{ id: notice.id, value }] : []
    })
    port.tell({ type: 'views', views })
    port.tell({ type: 'status', status: ready })
    await quiet()
  }

  /** Answers each call that lists a write. Resolves with the last value of each entry, and its base. */
  async function listed(): Promise<unknown[]> {
    const records = port.calls('dismiss').flatMap(({ record }) => record ?? [])
    for (const _ of records) await port.answer('dismiss', null)
    while (port.calls('store.entries').length > 0) await port.answer('store.entries', { revision: 5, entries: [] })
    const last = [...new Map(records.map((record) => [record.id, record])).values()]
    return last.map(({ key, value, base }) => [key, value && decodeValue(value), base && decodeValue(base)])
  }

  const sent = (): unknown[] => port.calls('store.set').map(({ key, value }) => [key, decodeValue(value)])
  return { store: new RoomStore(testScope(connection)), port, meet, listed, sent }
}

it('[R4] views load from the copy, but wait for an ephemeral key, and for an absent one unless they are optimistic', async () => {
  const { store } = visitOn(copyOf({ 'a/1': 1, 'a/2': 2, 'b/1': 1, 'b/2': 2 }, 'b/2'))
  const optimistic = { optimistic: true }
  const loading = [store.observe('a/1'), store.observeAll('a/'), store.observe('c', optimistic)] as const
  const waiting = [store.observe('c'), store.observeAll('c'), store.observe('b/2', optimistic), store.observeAll('b/')]
  for (const view of [...loading, ...waiting]) view.subscribe(() => {})
  await quiet()
  expect(loading.map(({ isLoaded }) => isLoaded)).toEqual([true, true, true])
  expect([loading[0].current?.value, [...loading[1].current.keys()]]).toEqual([1, ['a/1', 'a/2']])
  expect(waiting.map(({ isLoaded }) => isLoaded)).toEqual([false, false, false, false])
})

it('[R4] lists the sets and deletions of keys that the room has changed since the copy, and sends the others', async () => {
  const { store, meet, listed, sent } = visitOn(copyOf({ changed: 'old', gone: 'old', kept: 'old', cut: 'old' }))
  const writes = [store.set('changed', 'old h'), store.set('changed', 'old hers'), store.set('gone', 'hers')]
  const deleted = store.delete('cut')
  writes.push(store.set('new', 'hers'))
  for (const key of ['kept', 'same']) void store.set(key, 'hers')
  await meet({ changed: 'his', kept: 'old', cut: 'his', new: 'his', same: 'hers' })

  expect(await listed()).toEqual([
    ['changed', 'old hers', 'old'],
    ['gone', 'hers', 'old'],
    ['cut', null, undefined],
    ['new', 'hers', undefined],
  ])
  expect(sent()).toEqual([
    ['kept', 'hers'],
    ['same', 'hers'],
  ])
  await Promise.all([...writes, deleted])
})

it('[R4] lists the letters that she types until her view shows the value of the room, and no later one', async () => {
  const { store, meet, listed, sent } = visitOn(copyOf({ note: 'old' }))
  const view = store.observe('note', { optimistic: true })
  view.subscribe(() => {})
  await quiet()
  void store.set('note', 'old 1')
  await meet({ note: 'his' })
  expect(view.current?.value).toBe('old 1')
  void store.set('note', 'old 12')
  await quiet()
  expect(await listed()).toEqual([['note', 'old 12', 'old']])

  expect(view.current?.value).toBe('his')
  void store.set('note', 'his 3')
  await quiet()
  expect(sent()).toEqual([['note', 'his 3']])
})

it('[R4] runs an update again on the value of the room, and lists one that ignores that value', async () => {
  const { store, port, meet, listed } = visitOn(copyOf({ count: 1, title: 'old' }))
  void store.update<number>('count', (count = 0) => count + 1)
  void store.update('title', () => 'hers')
  await meet({ count: 5, title: 'his' })
  for (const value of [5, 'his']) {
    await port.answer('view', { value: encodeValue(value), revision: 2 })
    await port.answer('view', null)
  }

  expect(await listed()).toEqual([['title', 'hers', 'old']])
  expect(port.calls('store.transact').map(({ success }) => success)).toMatchObject([
    [{ key: 'count', value: encodeValue(6) }],
  ])
})
