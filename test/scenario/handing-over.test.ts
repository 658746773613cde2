/** What the next holder of a lock finds: the last holder's variables and Yjs edits, and no late write of a lost holder. */
import { describe, expect, it } from 'vitest'
import { type Room, StaleFenceError } from '../../src/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { distantRoom } from './distant-room.js'
import { Editor } from './editors.js'

/** Between Ben and Cy, ms. Both are near Ann, who leads, so a grant is faster than their own messages. */
const far = 200

async function open(seed: string) {
  const { story, leader: ann, followers, tripsOf } = await distantRoom(seed, [4, 4])
  const [ben, cy] = followers as [SimTab, SimTab]
  story.sim.ether.slowDown(story.peerOf(ben), story.peerOf(cy), far)
  return { story, ann, ben, cy, tripsOf }
}

interface List {
  read(): string
  add(letter: string): void
}

const lists: Record<string, (tab: SimTab) => List> = {
  'a variable': (tab) => {
    const text = tab.page.room.variable('text', { initial: '' })
    return { read: () => text.current, add: (letter) => void text.set(text.current + letter) }
  },
  'a Yjs text': (tab) => {
    const { text } = new Editor(tab)
    return { read: () => text.toString(), add: (letter) => text.insert(text.length, letter) }
  },
}

const holds = {
  lock: (room: Room) => room.locks.acquire('doc'),
  permit: (room: Room) => room.semaphore('doc', { permits: 1 }).acquire(),
  leadership: (room: Room) => room.election('doc').stand(),
}

describe.each(Object.entries(lists))('[S21] with %s', (kind, listOf) => {
  async function openLists(seed: string) {
    const room = await open(`${kind} ${seed}`)
    const [his, hers] = [listOf(room.ben), listOf(room.cy)]
    await room.story.pass(2_000)
    return { ...room, his, hers }
  }

  it('each holder of a lock, a permit or a leadership builds on the last one', async () => {
    const { story, ben, cy, his, hers } = await openLists('turns')
    const seen: number[] = []
    for (const take of Object.values(holds)) {
      const work = async (tab: SimTab, list: List): Promise<void> => {
        for (let turn = 0; turn < 2; turn++) {
          const hold = await take(tab.page.room)
          seen.push(list.read().length)
          list.add('x')
          void hold.release()
        }
      }
      await story.settle(Promise.all([work(ben, his), work(cy, hers)]), 30_000)
      await story.pass(2 * far)
    }
    expect(seen).toEqual(seen.map((_, i) => i))
  })

  it.runIf(isThorough).each(['downgrades', 'leaves'])('a reader has what a writer wrote who %s', async (how) => {
    const { story, ben, cy, his, hers } = await openLists(how)
    const lock = await story.settle(ben.page.room.locks.acquire('doc'))
    const read = cy.page.room.locks.request('doc', { mode: 'shared' }, hers.read)
    his.add('x')
    void (how === 'leaves' ? ben.page.room.leave() : lock.downgrade())
    expect(await story.settle(read)).toBe('x')
  })

  it.runIf(isThorough)('a hold without a change passes on at once, also after one with a change', async () => {
    const { story, ben, his, tripsOf } = await openLists('unchanged')
    const { locks } = ben.page.room
    const [first, second] = await story.settle(Promise.all([locks.acquire('a'), locks.acquire('b')]))
    expect(await tripsOf(() => first.release(), far)).toBeLessThan(1)
    his.add('x')
    void second.release()
    expect(await tripsOf(async () => (await locks.acquire('a')).release(), far)).toBeLessThan(1)
  })

  it.runIf(isThorough)(
    'a page that falls silent delays one release, and has the changes with its next lock',
    async () => {
      const { story, ann, ben, cy, his, hers, tripsOf } = await openLists('silent')
      const write = async (): Promise<void> => {
        const lock = await ben.page.room.locks.acquire('doc')
        his.add('x')
        await lock.release()
      }
      listOf(ann)
      story.cutOff(cy, [ann, ben])
      const read = cy.page.room.locks.request('doc', hers.read)
      await story.settle(write(), 20_000)
      await story.pass(3_000)
      expect(await tripsOf(write, far)).toBeLessThan(1)
      story.sim.ether.slowDown(story.peerOf(ben), story.peerOf(cy), far)
      story.heal()
      expect(await story.settle(read, 30_000)).toBe('xx')
    },
  )
})

describe('[T3] a write of the key that has the name of a lost lock', () => {
  const writes: Record<string, (room: Room) => Promise<unknown>> = {
    set: ({ store }) => store.set('doc', 'late'),
    delete: ({ store }) => store.delete('doc'),
    update: ({ store }) => store.update('doc', () => 'late'),
    compareAndSet: ({ store }) => store.compareAndSet('doc', { value: 'of Ann' }, 'late'),
    transact: ({ store }) =>
      store.transact({
        then: [
          { set: 'other', value: 1 },
          { set: 'doc', value: 'late' },
        ],
      }),
  }

  async function openThief(seed: string) {
    const { story, ann, ben, cy } = await open(seed)
    const { locks, store } = ann.page.room
    const steal = () => story.settle(locks.request('doc', { steal: true }, () => store.set('doc', 'of Ann')))
    const stored = async () => (await story.settle(store.get('doc')))?.value
    return { story, ann, ben, cy, room: cy.page.room, steal, stored }
  }

  it('is refused until the callback ends, unless the page has the lock again', async () => {
    const { story, room, steal, stored } = await openThief('callback')
    let finish = (): void => {}
    const work = new Promise<void>((resolve) => {
      finish = resolve
    })
    const request = story.watch(room.locks.request('doc', () => work))
    await story.pass(100)
    await steal()
    await story.until(() => request.at !== null)
    for (const [name, write] of Object.entries(writes))
      await expect(story.settle(write(room)), name).rejects.toBeInstanceOf(StaleFenceError)
    expect(await stored()).toBe('of Ann')
    await story.settle(room.store.set('other', 1))
    await story.settle(room.locks.request('doc', () => room.store.set('doc', 'anew')))
    await expect(story.settle(room.store.set('doc', 'late'))).rejects.toBeInstanceOf(StaleFenceError)
    finish()
    await story.pass(1)
    await story.settle(room.store.set('doc', 'unlocked'))
  })

  it.runIf(isThorough).each(['released', 'acquired again'])('is refused until the lock is %s', async (how) => {
    const { story, room, steal } = await openThief(how)
    const lock = await story.settle(room.locks.acquire('doc'))
    await steal()
    await story.until(() => lock.state === 'lost')
    await expect(story.settle(room.store.set('doc', 'late'))).rejects.toBeInstanceOf(StaleFenceError)
    await story.settle(how === 'released' ? lock.release() : room.locks.request('doc', () => {}))
    await story.settle(room.store.set('doc', 'unlocked'))
  })

  it('is refused if the page has yet to hear of the loss', async () => {
    const { story, ann, ben, cy, room, steal, stored } = await openThief('unheard')
    await story.settle(room.locks.acquire('doc'))
    story.cutOff(cy, [ann, ben])
    await steal()
    const late = story.watch(room.store.set('doc', 'late'))
    story.heal()
    await story.until(() => late.at !== null)
    expect([late.error, await stored()]).toEqual([expect.any(StaleFenceError), 'of Ann'])
  })
})
