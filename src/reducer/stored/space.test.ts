import { expect, it, vi } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import type { Room } from '../../index.js'
import { fillStore } from '../../testing/test-full-store.js'
import { replicate } from '../index.js'
import { list, Table, words } from '../test-pages.js'

const sum = { initial: 0, reduce: (all: number, more: number) => all + more }

it.each(isThorough ? [1, 60, 5_000] : [1, 60])('a resting game of %i actions takes three keys', async (count) => {
  const table = new Table()
  const ada = await table.open('ada', sum)
  await table.play(ada, Array(count).fill(1), count > 60 ? 500 : 1)
  expect(await table.run(ada.room.store.entries('reducer/'))).toHaveLength(3)
})

it('a game takes three keys after close(), and after a crash once another page has opened it', async () => {
  const table = new Table()
  const ada = await table.open('ada', sum)
  const keys = () => table.run(ada.room.store.entries('reducer/'))
  await table.run(ada.game.dispatch(1).then(() => ada.game.close()))
  expect(await keys()).toHaveLength(3)
  const tab = await table.open('ada', sum)
  await table.run(tab.game.dispatch(1).then(() => tab.page.crash()))
  await table.network.advance(5_000)
  expect(await keys()).toHaveLength(4)
  replicate(ada.room, 'game', sum)
  await table.network.advance(5_000)
  expect(await keys()).toHaveLength(3)
})

it.runIf(isThorough)('a game goes on in a store that has no key left', async () => {
  const table = new Table()
  const [ada, ben] = await table.seat(['ada', 'ben'], {
    ...list,
    reduce: (state, word, context) => list.reduce(state, word.trim(), context),
  })
  await table.play(ada, ['first'])
  await table.run(fillStore(ada.room))
  await expect(table.run(ada.room.store.set('more', 0))).rejects.toMatchObject({ limit: 'storeKeys' })
  const calls = [ada.game.dispatch('a'), ben.game.dispatch('a'), ben.game.dispatch('b')]
  const results = await table.run(Promise.allSettled(calls))
  expect(results.filter(({ status }) => status === 'rejected')).toMatchObject([{ reason: { message: 'a is taken' } }])
  // These would take the past beyond its one key.
  await table.play(ben, words(300, ' '.repeat(300)), 100)
  expect(ada.game.current).toHaveLength(303)
  expect(ada.heard.map((word) => word.trim())).toEqual(ada.game.current)
})

it('delete() removes all keys, and open pages begin again', async () => {
  const table = new Table()
  const [ada, ben] = await table.seat(['ada', 'ben'], list)
  await table.play(ben, ['a'])
  await table.run(ada.room.store.set('reducer/game/note', 1))
  await table.run(Promise.all([ada.game.dispatch('b'), ada.game.delete()]))
  expect(ada.game.current).toEqual([])
  await table.network.advance(5_000)
  expect([...(await table.run(ada.room.store.entries('reducer/')))]).toMatchObject([
    { key: 'reducer/%deleted/state/0' },
    { key: 'reducer/game/note' },
  ])
  await table.play(ben, ['a'])
  await table.play(ada, ['b'])
  expect([ada.game.current, ada.heard]).toEqual([
    ['a', 'b'],
    ['a', 'b', 'a', 'b'],
  ])
  await table.run(ada.game.delete().then(() => ada.game.delete()))
  expect(ada.game.current).toEqual([])
})

it('an action that was pending during the deletion does not begin a new game', async () => {
  const table = new Table()
  const [ada, , cy] = await table.seat(['ada', 'ben', 'cy'], list)
  await table.play(ada, ['a'])
  table.network.partition(['cy'])
  const late = cy.game.dispatch('late').catch((error) => error)
  await table.run(ada.game.delete())
  await table.meet()
  expect(await late).toMatchObject({ message: expect.stringContaining('the game was deleted') })
  expect([cy.game.current, [...(await table.run(ada.room.store.entries('reducer/game/')))]]).toEqual([[], []])
})

/** Leaves the store less than 1,000 free bytes. */
async function fillBytes(table: Table, room: Room): Promise<void> {
  for (let size = 60_000, i = 0; size > 500; i++) {
    await table.run(room.store.set(`file${i}`, new Uint8Array(size))).catch(() => {
      size = Math.floor(size / 2)
    })
  }
}

it.runIf(isThorough)(
  'an action that no checkpoint can make space for is rejected, and the other pages go on',
  async () => {
    const table = new Table()
    const text = { initial: '', reduce: (all: string, length: number) => all + 'x'.repeat(length) }
    const [ada, ben] = await table.seat(['ada', 'ben'], text)
    await table.play(ada, [1])
    await fillBytes(table, ada.room)
    // The batches are small, and their checkpoint does not fit.
    await table.play(ada, [20_000])
    const results = []
    for (let i = 0; i < 10; i++) results.push(...(await table.run(Promise.allSettled([ada.game.dispatch(1)]))))
    expect(results.at(-1)).toMatchObject({ reason: { limit: 'storeBytes' } })
    await table.run(ada.room.store.delete('file0'))
    const done = vi.fn()
    void ben.game.dispatch(1).then(done)
    await table.network.advance(500)
    expect(done).toHaveBeenCalled()
    expect(ben.game.current).toHaveLength(20_002 + results.filter(({ status }) => status === 'fulfilled').length)
  },
)
