/** Second visits with `defaults: '2027-02'`, whose `partition` is `'reopen'`. */
import { describe, expect, it, onTestFinished } from 'vitest'
import type { SimBrowser } from '../../src/simulation/doubles/browser.js'
import { Prng } from '../../src/simulation/doubles/prng.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { createRepeatingNetwork } from '../../src/testing/test-repeating.js'
import { everyNth, isFull, isThorough } from '../thorough.js'
import {
  abroad,
  accepted,
  allInOne,
  get,
  lease,
  lineageOf,
  lineagesOf,
  night,
  ready,
  resetsOf,
  set,
  storeOf,
  visit,
} from './apart.js'
import { listOf } from './gates.js'
import { Story } from './story.js'

const defaults = { defaults: '2027-02' } as const
const invited = { ...defaults, create: false }

/** Browsers that all vote. The first one leads, and has written a title. */
async function meet(seed: string, count = 2, options: SimBrowser['joinOptions'] = invited) {
  const story = new Story(seed, abroad)
  const ann = await ready(story, visit(story, { ...options, create: true }))
  const tabs = [ann]
  while (tabs.length < count) tabs.push(await ready(story, visit(story, options)))
  await story.until(() => tabs.every((tab) => story.hostOf(tab).host.status.configuration.voters.length === count))
  await set(story, ann, 'title', 'Monday')
  // A page cannot hand over its vote right after a change of voters, and stores its last commit 100 ms late.
  await story.pass(500)
  return { story, tabs, ann, bob: tabs[1] as SimTab }
}

const endings: Record<string, (story: Story, ann: SimTab, bob: SimTab) => Promise<void>> = {
  'the other has left last': (story, ann, bob) => night(story, ann, bob),
  'both have crashed': (story, ann, bob) => {
    for (const tab of [ann, bob]) tab.crash()
    return night(story)
  },
  'her two tabs have closed first': async (story, ann, bob) => {
    await night(story, ann, await ready(story, visit(story, invited, ann)), bob)
  },
}

describe('[N12] a page that returns alone', () => {
  it.each(everyNth(Object.keys(endings), 3))(
    'has a lock and a write on her own data within 4 s: %s',
    async (ending) => {
      const { story, ann, bob } = await meet(ending)
      await endings[ending]?.(story, ann, bob)
      const reasons = new Set()
      const back = visit(story, { ...invited, onWaiting: ({ reason }) => reasons.add(reason) }, ann)
      const { locks, store } = back.page.room
      await story.settle(Promise.all([locks.acquire('pen'), store.update('title', (title) => `${title}!`)]), 4_000)
      expect([await storeOf(story, back), [...reasons]]).toEqual([{ title: 'Monday!' }, ['loading']])
    },
  )

  it('goes on in a hidden tab without a call, and the console is silent', async () => {
    const { story, ann, bob } = await meet('hidden')
    await night(story, ann, bob)
    const back = visit(story, invited, ann)
    back.look(false)
    await story.until(() => back.page.room.status === 'ready', 4_000)
    expect(back.page.warnings).toEqual([])
  })

  it('waits while no signaling answers, and its calls keep their bounds and their order', async () => {
    const { story, ann, bob } = await meet('offline')
    await night(story, ann, bob)
    story.sim.registrar?.goDown()
    const back = visit(story, invited, ann)
    const { room, warnings } = back.page
    const title = room.store.observe('title')
    const calls = Promise.all([
      room.store.set('a', 1),
      room.locks.acquire('pen'),
      room.store.set('a', 2),
      room.store.get('a'),
    ])
    const bounded = [room.locks.acquire('late', { timeout: 500 }), room.store.set('b', 1, { whenNoQuorum: 'reject' })]
    const refused = bounded.map((call) => story.watch<unknown>(call))
    await story.settle(title.loaded, 2_000)
    expect([title.current?.value, room.status]).toEqual(['Monday', 'joining'])
    await story.pass(30_000)
    expect(refused).toMatchObject([{ error: { name: 'LockTimeoutError' } }, { error: { name: 'NoQuorumError' } }])
    expect([room.status, warnings]).toEqual(['no-quorum', [expect.stringContaining('online. room.recover() goes on')]])

    story.sim.registrar?.comeUp(false)
    expect((await story.settle(calls, 4_000))[3]?.value).toBe(2)
    expect(await storeOf(story, back)).toEqual({ title: 'Monday', a: 2 })
    expect((await story.settle(room.locks.query())).held.map(({ name }) => name)).toEqual(['pen'])
  })

  it('rejects a kept write at leave(), with a known outcome', async () => {
    const { story, ann, bob } = await meet('leaves')
    await night(story, ann, bob)
    story.sim.registrar?.goDown()
    const { room } = visit(story, invited, ann).page
    const write = story.watch(room.store.set('a', 1))
    await story.settle(room.leave(), 20_000)
    expect(write.error).toMatchObject({ name: 'RoomLeftError', outcomeUnknown: false })
  })

  it.each(everyNth(['all', 'keepers'] as const, 2, 1))(
    'waits for a keeper that is down, with voters: %s',
    async (voters) => {
      const { story, ann } = await meet('keeper', 1)
      const keeper = await ready(story, story.sim.openTab(Object.assign(story.sim.createKeeper(), { voters })))
      await story.pass(5_000)
      await night(story, ann, keeper)
      const back = visit(story, invited, ann)
      await story.pass(30_000)
      expect([back.page.room.status, lineageOf(back)?.epoch]).toEqual(['no-quorum', 0])
    },
  )

  it('founds no room from an invitation, until recover() allows that', async () => {
    const { story, ann } = await meet('cleared', 1)
    ann.close()
    const { room } = visit(story, invited).page
    const write = room.store.set('title', 'anew')
    await story.pass(30_000)
    await expect(story.settle(room.recover(accepted))).rejects.toThrow('create: false')
    await expect(room.recover({ ...accepted, create: 'yes' as never })).rejects.toThrow('options.create: expected')
    await story.settle(Promise.all([room.recover({ ...accepted, create: true }), write]), 1_000)
  })

  it('reloads as the only voter within one round trip more than without the option', async () => {
    const reload = async (options: SimBrowser['joinOptions']) => {
      const { story, ann } = await meet('reload', 1, options)
      const start = story.now
      ann.reload()
      await story.acquire(ann, 'pen')
      return story.now - start
    }
    // The simulated server is 15 ms away.
    expect(await reload(invited)).toBeLessThan((await reload({})) + 30)
  })
})

describe('[N12] the last leaver returns', () => {
  it('while the other holds the lock: she keeps it, and his first write arrives', async () => {
    const { story, ann, bob } = await meet('holder')
    ann.close()
    await set(story, bob, 'late', 'of bob')
    await night(story, bob)
    const holder = visit(story, invited, ann)
    const lock = await story.acquire(holder, 'pen')
    const { locks, store } = visit(story, invited, bob).page.room
    const [his] = await story.settle(Promise.all([locks.acquire('pen', { ifAvailable: true }), store.set('first', 1)]))
    expect([his, lock.state]).toEqual([null, 'held'])
    expect(await storeOf(story, holder)).toEqual({ title: 'Monday', late: 'of bob', first: 1 })
  })

  it('while the other only reads: his counter stays', async () => {
    const { story, ann, bob } = await meet('reader')
    ann.close()
    await story.settle(bob.page.room.counter('orders').add(7))
    await night(story, bob)
    const reader = await ready(story, visit(story, invited, ann))
    await allInOne(story, [reader, visit(story, invited, bob)])
    expect(await story.settle(reader.page.room.counter('orders').get())).toBe(7)
  })

  it('by waking up: she keeps the lock', async () => {
    const { story, ann, bob } = await meet('wakes')
    ann.close()
    await set(story, bob, 'late', 'of bob')
    await story.pass(3_000)
    bob.freeze(4 * lease)
    const holder = visit(story, invited, ann)
    const lock = await story.acquire(holder, 'pen')
    await allInOne(story, [holder, bob])
    expect([lock.state, await get(story, holder, 'late')]).toEqual(['held', 'of bob'])
  })

  const gaps = Array.from({ length: 36 }, (_, i) => i * 100)
  it.each(everyNth(gaps, 36, 6))('%i ms after the other, whose fork has writes too: all writes arrive', async (gap) => {
    const { story, ann, bob } = await meet(`both ${gap}`)
    ann.close()
    await set(story, bob, 'b', 'x')
    await night(story, bob)
    const alone = visit(story, invited, ann)
    await set(story, alone, 'a', 'x')
    await night(story, alone, await ready(story, visit(story, invited)))
    const first = visit(story, invited, ann)
    const writes = [first.page.room.store.set('first', 'x')]
    await story.pass(gap)
    const second = visit(story, invited, bob)
    await story.settle(Promise.all([...writes, second.page.room.store.set('second', 'x')]))
    await allInOne(story, [first, second])
    expect(Object.keys(await storeOf(story, first))).toEqual(['a', 'b', 'first', 'second', 'title'])
  })
})

describe('[N12] during a visit', () => {
  it.each(
    everyNth(
      [
        [2, 0],
        [2, 1],
        [3, 0],
        [3, 2],
      ],
      3,
    ),
  )('a split of 25 s gives no second holder: %i browsers, holder %i', async (count, index) => {
    const { story, tabs } = await meet(`split ${count} ${index}`, count)
    const holder = tabs[index] as SimTab
    const others = tabs.filter((tab) => tab !== holder)
    const lock = await story.acquire(holder, 'pen')
    const next = story.ask(others[0] as SimTab, 'pen')
    const resets = tabs.map(resetsOf)
    story.cutOff(holder, others)
    for (const isVisible of [false, true]) for (const tab of tabs) tab.look(isVisible)
    expect(await story.sim.world.run(25_000, () => lock.state === 'held' && next.value?.state === 'held')).toBe(false)
    expect([lineagesOf(tabs).size, resets.flat()]).toEqual([1, []])
  })

  it('a sleep of more than a lease begins a new one', async () => {
    const { story, ann, bob } = await meet('sleeps')
    bob.freeze(3 * lease)
    await story.pass(2 * lease)
    ann.close()
    await story.pass(lease + 100)
    await story.settle(bob.page.room.locks.acquire('pen'), 4_000)
    expect(await get(story, bob, 'title')).toBe('Monday')
  })
})

it.runIf(isThorough).each(everyNth([1, 2, 3, 4, 5, 6], 6))(
  '[N12] three friends add and tick cards on twelve days: seed %i',
  async (seed) => {
    const { story, tabs } = await meet(`friends ${seed}`, 3)
    const prng = new Prng(`days ${seed}`)
    const cards: Record<string, string> = { title: 'Monday' }
    await night(story, ...tabs)
    for (let day = 0; day < 12; day++) {
      const present: SimTab[] = []
      for (const friend of prng.shuffled(tabs).slice(0, prng.pick([1, 1, 2, 3]))) {
        const tab = visit(story, invited, friend)
        const { store } = tab.page.room
        const key = `card/${day}/${friend.browser.id}`
        await story.settle(store.compareAndSet(key, { revision: 0 }, 'open'), 4_000)
        await story.settle(store.update(key, () => 'ticked'))
        cards[key] = 'ticked'
        present.push(tab)
      }
      await night(story, ...prng.shuffled(present))
    }
    const all = tabs.map((friend) => visit(story, invited, friend))
    await allInOne(story, all)
    expect([await storeOf(story, all[0] as SimTab), all.flatMap(listOf)]).toEqual([cards, []])
  },
)

it('[N12] a tab that opens while the last one still closes is ready within 4 s too', async () => {
  const network = createRepeatingNetwork()
  onTestFinished(() => network.close())
  const pages = [network.page('ann'), network.page('bob')] as const
  const first = await pages[0].join('board', { ...defaults, until: 'ready' })
  const friend = await pages[1].join('board', defaults)
  await first.store.set('title', 'Monday')
  await network.settle()
  pages[0].close()
  await friend.store.set('late', 1)
  pages[1].close()
  const room = await network.page('ann').join('board', defaults)
  await network.advance(4_000)
  expect(room.peerId).not.toBe(first.peerId)
  expect([room.status, (await room.store.get('title'))?.value]).toEqual(['ready', 'Monday'])
})

const forks = isFull ? 1_000 : isThorough ? 100 : 5
// Without the simulator's checkers, which look at each history after each event.
it(`[N12] a room opens and merges after ${forks} forks`, { timeout: 1_800_000 }, async () => {
  const network = createRepeatingNetwork()
  onTestFinished(() => network.close())
  const open = async (browser: string) => {
    const page = network.page(browser)
    const room = await page.join('board', { ...defaults, limits: { snapshotEvery: 100 } })
    for (let ms = 0; ms < 4_000 && room.status !== 'ready'; ms += 250) await network.advance(250)
    expect([room.status, room.error], browser).toEqual(['ready', null])
    return { page, room }
  }
  for (let day = 0; day < forks; day++) {
    const [ann, friend] = [await open('ann'), await open(`friend ${day}`)]
    await ann.room.store.set('day', day)
    // The sessions of absent friends end only in a visit of over a minute.
    if (day % 25 === 24) await network.advance(70_000)
    await network.settle()
    ann.page.close()
    await friend.room.store.set('late', day)
    friend.page.close()
    await network.advance(1_000)
  }
  const { room } = await open('ann')
  const lock = await room.locks.acquire('pen')
  expect(await room.store.get('late')).toBeUndefined()
  const first = await open('friend 0')
  expect(await first.room.store.entries()).toMatchObject([{ value: forks - 1 }, { key: 'late', value: 0 }])
  expect(lock.state).toBe('held')
})
