/** A prefix gives the keys of tickets and games only if it names them. */
import { expect, it } from 'vitest'
import type { Change } from '../index.js'
import { createTable, log } from './test-table.js'

it("each read by prefix has only the app's keys, unless the prefix names the library's", async () => {
  const { dealer, soon, network } = await createTable(log, { view: (state) => state.length })
  const ann = await dealer('ann')
  const { store } = ann.room
  const prefixes = ['', 'c', 'comity', 'r', 'reducer']
  const early = prefixes.flatMap((prefix) => [store.observeAll(prefix), store.observeAll(prefix, { optimistic: true })])
  const seen = new Set<string | undefined>()
  for (const view of early)
    view.subscribe((all) => {
      for (const key of all.keys()) seen.add(key)
    })
  const follow = async (changes: AsyncIterable<Change>): Promise<void> => {
    for await (const { type, key } of changes) if (type !== 'resync') seen.add(key)
  }
  void follow(store.watch())

  await ann.invite('eve')
  await soon(ann.game.dispatch('the ace of spades'))
  const own = ['comity:notes', 'reducer/manual', 'title']
  for (const key of own) await soon(store.set(key, 'shown'))
  void follow(store.watch('', { from: 0 }))
  const late = store.observeAll('re')
  await soon(late.loaded)
  await network.advance(2_000)

  const keysOf = async (prefix?: string) => (await soon(store.entries(prefix))).map(({ key }) => key)
  expect([[...seen].sort(), await keysOf(), [...late.current.keys()]]).toEqual([own, own, ['reducer/manual']])
  expect(await keysOf('reducer/')).toContain('reducer/game/state/head')
  expect(await keysOf('comity:')).toContainEqual(expect.stringMatching(/^comity:guests\/.*ticket/))
})

it("a watch marks the last of the app's changes in a transaction that ends with a key of the library", async () => {
  const { dealer, soon } = await createTable(log, { view: (state) => state.length })
  const { store } = (await dealer('ann')).room
  const changes = store.watch()
  await soon(store.transact({ then: ['title', 'comity:guests/x'].map((set) => ({ set, value: 1 })) }))
  expect((await soon(changes.next())).value).toMatchObject({ key: 'title', last: true })
})

it("[U7] a guest sees no hand in a source that the app has made of `observeAll('')`", async () => {
  const { dealer, player, soon, network } = await createTable(log, { view: (state) => state.length })
  const ann = await dealer('ann')
  const all = ann.room.store.observeAll('')
  ann.guests.share('all', {
    get current() {
      return Object.fromEntries([...all.current].map(([key, { value }]) => [key, value]))
    },
    subscribe: (listener) => all.subscribe(listener),
  })
  const shown = (await player(await ann.invite('eve'))).table.observe('all')
  shown.subscribe(() => {})
  await soon(ann.game.dispatch('the ace of spades'))
  await soon(ann.room.store.set('title', 'Poker'))
  await network.advance(2_000)
  expect(shown.current).toEqual({ title: 'Poker' })
})
