/** The views of the log change together: a subscriber of each kind of view reads all others. */
import { derived } from 'svelte/store'
import { expect, it, onTestFinished } from 'vitest'
import { everyNth } from '../../test/thorough.js'
import { asStore, type Room } from '../index.js'
import { World } from '../simulation/doubles/world.js'
import { createNetwork } from './index.js'

async function threePages(seed: string) {
  const network = createNetwork({ seed, latency: 20 })
  onTestFinished(() => network.close())
  const rooms: Room[] = []
  for (const user of ['ann', 'ben', 'cy']) {
    const [room] = await Promise.all([network.page(user).join('room', { user }), network.settle()])
    rooms.push(room)
  }
  return { network, rooms: rooms as [Room, Room, Room] }
}

/** Adds or removes one card, with its task, its booking and its place in the order. */
function toggle(room: Room, order: Set<number>, id: number) {
  const isNew = !order.delete(id)
  if (isNew) order.add(id)
  const keys = [`card/${id}`, `job/${id}`, `hall/booking:${id}`]
  const ops = keys.map((key) => (isNew ? { set: key, value: { start: id, end: id + 1 } } : { delete: key }))
  const then = [...ops, { set: 'order', value: [...order] }]
  return room.store.transact({ then })
}

it.each(everyNth(['a', 'b', 'c', 'd', 'e', 'f'], 3))(
  '[S13] no subscriber sees half a change, seed %s',
  async (seed) => {
    const { network, rooms } = await threePages(seed)
    const { prng } = new World(seed)
    const torn: unknown[] = []
    const heard = new Set<string>()
    for (const room of rooms) {
      const views = {
        order: room.store.observe<number[]>('order'),
        cards: room.store.observeAll('card/'),
        jobs: room.queue('job/').observe(),
        hall: room.calendar('hall/').observe(),
        left: room.locks.observe('left'),
        right: room.locks.observe('right'),
        editor: room.store.observe('editor'),
      }
      const look = (by: string) => {
        const { order, cards, jobs, hall, left, right, editor } = views
        const counts = [order.current?.value.length ?? 0, cards.current.size, jobs.current.waiting, hall.current.length]
        const holders = [left.current.user, right.current.user, editor.current?.value ?? left.current.user]
        if (new Set(counts).size > 1 || new Set(holders).size > 1) torn.push({ by, counts, holders })
        if (left.current.mine === 'unsure') torn.push({ by, mine: 'unsure' })
        heard.add(by)
      }
      await network.advance(10)
      for (const [name, view] of Object.entries(views)) view.subscribe(() => look(name))
      for (let turn = 0; turn < 8; turn++)
        void room.locks.requestAll(['left', 'right'], async () => {
          look('grant')
          await room.store.set('editor', room.user)
          void room.store.delete('editor')
        })
    }
    await network.advance(0)
    heard.clear()
    const order = new Set<number>()
    for (let move = 0; move < 80; move++) {
      void toggle(rooms[1], order, prng.pick([1, 2, 3, 4, 5, 6]))
      await network.advance(prng.pick([0, 0, 5, 30, 90]))
    }
    await network.settle()
    expect(torn).toEqual([])
    expect(heard.size).toBe(8)
  },
)

it("Svelte's derived store of two views sees whole transactions", async () => {
  const { network, rooms } = await threePages('svelte')
  const { store } = rooms[0]
  const sources = [asStore(store.observe<number[]>('order')), asStore(store.observeAll('card/'))] as const
  await network.settle()
  const seen: string[] = []
  derived([sources[0], sources[1]], ([order, cards]) => `${order?.value.length ?? 0} ${cards.size}`).subscribe((one) =>
    seen.push(one),
  )
  const order = new Set<number>()
  for (const id of [1, 2, 1]) await Promise.all([toggle(rooms[1], order, id), network.settle()])
  expect(seen).toEqual(['0 0', '1 1', '2 2', '1 1'])
})

it('[S13] the views that one render opens load together', async () => {
  const { network, rooms } = await threePages('loading')
  const { store } = rooms[0]
  const views = Array.from({ length: 20 }, (_, i) => (i % 2 ? store.observe(`${i}`) : store.observeAll(`${i}`)))
  const loaded = new Set<number>()
  for (const view of views) view.subscribe(() => loaded.add(views.filter(({ isLoaded }) => isLoaded).length))
  await network.advance(100)
  expect([...loaded]).toEqual([20])
})
