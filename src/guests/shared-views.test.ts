/** What views are made of, and when they are made again. */
import { expect, it } from 'vitest'
import { replicate } from '../reducer/index.js'
import { createTable, log } from './test-table.js'

it("[U7] a share of the whole store has the app's keys, and neither tickets nor games", async () => {
  const { dealer, player, soon, network } = await createTable(log, { view: (state) => state.length })
  const ann = await dealer('ann')
  const all = ann.room.store.observeAll('')
  ann.guests.share('all', all)
  ann.guests.share('pairs', all, { view: (entries) => [...entries] })
  ann.guests.share('combined', {
    get current() {
      return { all: all.current, count: 1 }
    },
    subscribe: (listener) => all.subscribe(listener),
  })
  const { table } = await player(await ann.invite('eve'))
  const keys = new Set<string>()
  const note = (entries: Iterable<[string, unknown]> = []) => {
    for (const [key] of entries) keys.add(key)
  }
  for (const name of ['all', 'pairs']) table.observe<Map<string, unknown>>(name).subscribe(note)
  table.observe<{ all: Map<string, unknown> }>('combined').subscribe((view) => note(view?.all))

  await soon(ann.game.dispatch('the ace of spades'))
  await soon(replicate(ann.room, 'shared later', log).dispatch('the queen of hearts'))
  for (const key of ['title', 'reducer/manual']) await soon(ann.room.store.set(key, 'shown'))
  await network.advance(2_000)

  expect([...keys].sort()).toEqual(['reducer/manual', 'title'])
  expect(table.observe('combined').current).toEqual({ all: table.observe('all').current, count: 1 })
})

it('[U7] refresh() makes the views of observables and games again', async () => {
  let speaker = 'bob'
  const view = (_: unknown, { user }: { user: string }) => user === speaker
  const { dealer, player, network } = await createTable(log, { view })
  const ann = await dealer('ann')
  ann.guests.share('speaks', ann.room.store.observe('title'), { view })
  const eve = await player(await ann.invite('eve'))
  const speaks = eve.table.observe('speaks')
  await network.advance(5_000)
  expect(speaks.current).toBe(false)

  speaker = 'eve'
  ann.guests.refresh()
  await network.advance(200)

  expect(speaks.current).toBe(true)
  expect(eve.game.current).toBe(true)
})

it('[U7] a guest gets the views of one transaction together', async () => {
  const { dealer, player, soon, network } = await createTable(log, { view: (state) => state.length })
  const ann = await dealer('ann')
  const { store } = ann.room
  ann.guests.share('count', store.observe('count'), { view: (found) => found?.value ?? 0 })
  ann.guests.share('cards', store.observeAll('card/'))
  const { table } = await player(await ann.invite('eve'))
  const [count, cards] = [table.observe('count'), table.observe<Map<string, unknown>>('cards')]
  await soon(Promise.all([count.loaded, cards.loaded]))
  const seen = new Set<string>()
  for (const view of [count, cards]) view.subscribe(() => seen.add(`${count.current} ${cards.current?.size}`))

  for (const n of [1, 2, 3]) {
    const then = [
      { set: `card/${n}`, value: 'x'.repeat(n * 20_000) },
      { set: 'count', value: n },
    ]
    await soon(store.transact({ then }))
    await network.advance(1_000)
  }

  expect([...seen]).toEqual(['0 0', '1 1', '2 2', '3 3'])
})
