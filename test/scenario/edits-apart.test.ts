/** People with `defaults: '2027-02'` who work on one board on different days. */

import { describe, expect, it } from 'vitest'
import type { Room } from '../../src/client/room.js'
import { editKey } from '../../src/client/store/edit.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { abroad, allInOne, lease, night, ready, set, storeOf, visit } from './apart.js'
import { listOf } from './gates.js'
import { Story, withLease } from './story.js'

const invited = { defaults: '2027-02', create: false } as const

/** Three voters that have a key `text`, unless there is `no command`. `back` opens a new tab in the browser of an earlier one. */
async function openBoard(seed: string, before: 'a write' | 'no command' | 'a snapshot' = 'a write') {
  const story = new Story(
    seed,
    before === 'a snapshot'
      ? { ...abroad, ...withLease(lease, 20), snapshotSizes: { tailEntries: 1, chunkBytes: 65_536 } }
      : abroad,
  )
  const open = (user: string) => ready(story, visit(story, { ...invited, user, create: user === 'ann' }))
  const [ann, ben] = [await open('ann'), await open('ben')]
  if (before === 'a snapshot') {
    await set(story, ann, 'text', 'old')
    // Visitors fill the log with entries that are no commands.
    for (let i = 0; i < 8; i++) await story.settle((await open('visitor')).page.room.leave())
  }
  const cat = await open('cat')
  await story.until(() =>
    [ann, ben, cat].every((tab) => story.hostOf(tab).host.status.configuration.voters.length === 3),
  )
  if (before === 'a write') await set(story, ann, 'text', 'old')
  await story.pass(500)
  const back = (tab: SimTab) => ready(story, story.sim.openTab(tab.browser))
  /** The people return in this order, and the last one acts. Resolves with the store and the list that she has then. */
  const day = async (people: readonly SimTab[], act: (room: Room) => Promise<unknown> = async () => {}) => {
    const tabs: SimTab[] = []
    for (const person of people) tabs.push(await back(person))
    await allInOne(story, tabs)
    const last = tabs.at(-1) as SimTab
    await story.settle(act(last.page.room))
    const seen = [await storeOf(story, last), listOf(last)]
    await story.pass(500)
    await night(story, ...tabs)
    return seen
  }
  return { story, ann, ben, cat, back, day }
}

async function type({ store }: Room, key: string, text: string): Promise<void> {
  const edit = editKey<string>(store, key)
  edit.update(() => text)
  expect(await edit.finish()).toBe(true)
}

describe('[N4] edits on different days', () => {
  it('of different keys all stay, and a write that also compares another key is listed', async () => {
    const { story, ann, ben, cat, day } = await openBoard('boxes')
    await night(story, ann, ben, cat)
    await day([ann], (room) => type(room, 'hers', 'Monday'))
    await day([ben], async (room) => {
      await type(room, 'text', 'Tuesday')
      await room.store.set('new', '')
      await type(room, 'new', 'box')
      await room.store.update('new', (text) => `${text}!`)
      const fence = await room.locks.acquire('order')
      await room.store.transact(
        { compare: [{ key: 'hers', revision: 0 }], then: [{ set: 'order', value: 1 }] },
        { fence },
      )
    })
    expect(await day([ann, ben])).toEqual([{ hers: 'Monday', text: 'Tuesday', new: 'box!' }, ['order conditional']])
  })

  it('wait while a page holds the lock of their key', async () => {
    const { story, ann, ben, cat, back, day } = await openBoard('held')
    await night(story, ann, ben, cat)
    await day([ben], (room) => type(room, 'text', 'his'))
    const holder = await back(ann)
    const lock = await story.acquire(holder, 'text')
    const his = await back(ben)
    expect([await storeOf(story, his), listOf(his)]).toEqual([{ text: 'old' }, ['text pending']])
    await story.settle(lock.release())
    await story.until(() => listOf(his).length === 0)
    expect(await storeOf(story, holder)).toEqual({ text: 'his' })
  })

  it.runIf(isThorough)('wait for that page at a second merge too, and are listed once it has saved', async () => {
    const { story, ann, ben, cat, back, day } = await openBoard('twice')
    await night(story, ann, ben, cat)
    await day([ann], (room) => type(room, 'text', 'of Ann'))
    await day([ben], (room) => room.store.set('other', 1))
    expect(await day([ben, ann])).toEqual([{ text: 'of Ann', other: 1 }, []])
    const holder = await back(cat)
    const { store } = holder.page.room
    const fence = await story.acquire(holder, 'text')
    const read = await story.settle(store.get('text'))
    const his = await back(ben)
    await allInOne(story, [holder, his])
    await story.settle(store.set('text', `${read?.value}, and of Cat`, { fence }))
    await story.settle(fence.release())
    await story.pass(1_000)
    expect(await storeOf(story, his)).toEqual({ text: 'old, and of Cat', other: 1 })
    expect(his.page.room.unmerged.current).toMatchObject([{ key: 'text', value: 'of Ann', reason: 'changed' }])
  })
})

describe('[N12] the lock of an absent holder is free when the room is ready', () => {
  it.each(everyNth(['a new tab', 'a tab beside a longer log', 'a tab that wakes up'], 3, 2))('in %s', async (how) => {
    const { story, ann, ben, cat, back } = await openBoard(how)
    const second = how.includes('longer') ? [await back(ann), await back(ann)] : []
    await story.acquire(ben, 'text')
    await story.pass(500)
    const wakes = how.includes('wakes')
    if (wakes) ann.freeze(62_000)
    await night(story, ...(wakes ? [] : [ann]), ...second, ben, cat)
    await story.pass(100)
    const { room } = (wakes ? ann : await back(ann)).page
    await story.until(() => room.status === 'ready')
    expect((await story.settle(room.locks.query())).held).toEqual([])
    await story.settle(type(room, 'text', 'hers'))
  })
})

describe('[N5] a settled conflict', () => {
  const discard = (room: Room) => room.dismiss(room.unmerged.current.map(({ id }) => id))
  const decisions = {
    third: async (room: Room) => {
      await room.store.transact({ compare: [{ key: 'text', value: 'his' }], then: [{ set: 'text', value: 'first' }] })
      await discard(room)
      await type(room, 'text', 'third')
    },
    his: discard,
  }

  it.each(everyNth(['third', 'his'] as const, 2))(
    'stays settled beside a page that saw only her first text: %s',
    async (text) => {
      const { story, ann, ben, cat, day } = await openBoard(text)
      await night(story, ann, cat, ben)
      await day([cat, ann], (room) => type(room, 'text', 'first'))
      await day([ben], (room) => type(room, 'text', 'his'))
      await day([ben, ann], (room) => {
        expect(room.unmerged.current).toMatchObject([{ value: 'first', reason: 'changed' }])
        return decisions[text](room)
      })
      await day([cat], (room) => room.store.set('other', 1))
      // His browser has never listed the conflict.
      expect(await day([cat, ben])).toEqual([{ text, other: 1 }, []])
    },
  )
})

describe('[N12] a page that only takes a place at a barrier returns first', () => {
  const barrierOf = ({ page }: SimTab) => page.room.barrier('round', { parties: 1, count: 'users', timeout: Infinity })

  it.each(
    everyNth(
      [
        ['a write', 'first', 'last'],
        ['a write', 'first', 'first'],
        ['a write', 'last', 'last'],
        ['a write', 'last', 'first'],
        ['no command', 'first', 'last'],
        ['no command', 'last', 'last'],
        ['no command', 'last', 'first'],
        ['a snapshot', 'last', 'last'],
      ] as const,
      8,
      3,
    ),
  )(
    'after %s it has left %s, and the worker that left %s comes next: round and counter stay',
    async (before, viewerLeft, next) => {
      const { story, ann, ben, cat, back } = await openBoard(`${viewerLeft} ${next}`, before)
      await night(story, ...(viewerLeft === 'first' ? [cat, ann, ben] : [ann, ben, cat]))
      const workers = [await back(ben), await back(ann)] as const
      await story.settle(barrierOf(workers[0]).join())
      for (let round = 1; round < 6; round++) await story.settle(barrierOf(workers[0]).wait())
      await story.settle(workers[1].page.room.counter('done').add(5))
      await story.pass(3_000)
      await night(story, ...workers)

      const viewer = await back(cat)
      // React's strict mode takes the place twice.
      const place = await story.settle(barrierOf(viewer).join())
      await story.settle(place.release())
      await story.settle(barrierOf(viewer).join())
      const tabs = [viewer]
      for (const worker of next === 'first' ? [ben, ann] : [ann, ben]) {
        const tab = await back(worker)
        tabs.push(tab)
        await story.settle(tab.page.room.store.set('here', tab.name))
      }
      await allInOne(story, tabs)
      const view = barrierOf(viewer).observe()
      await story.settle(view.loaded)
      expect([view.current.phase, await story.settle(viewer.page.room.counter('done').get())]).toEqual([6, 5])
    },
  )
})
