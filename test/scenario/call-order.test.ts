/** A page's calls that follow its unawaited updates (S16). */
import { describe, expect, it } from 'vitest'
import { NoQuorumError, type Observable, type Room, StaleFenceError } from '../../src/index.js'
import { replicate } from '../../src/reducer/index.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { distantRoom } from './distant-room.js'
import { withLease } from './story.js'

const [lease, roundTrip] = [2_000, 80]
const tick = (count = 0): number => count + 1

async function open(seed: string) {
  const { story, leader: ann, followers, tripsOf } = await distantRoom(seed, [4, roundTrip], withLease(lease))
  const [ben, cy] = followers as [SimTab, SimTab]
  const stored = async (key = 'k') => (await story.settle(ann.page.room.store.get(key)))?.value
  return { story, ann, ben, cy, tripsOf, stored, room: cy.page.room, store: cy.page.room.store }
}

describe('[S16] after an unawaited update', () => {
  it('each call on its key ends as if the update had been awaited', async () => {
    const { story, store, stored } = await open('pairs')
    const pairs: [(key: string) => Promise<unknown>, answer: unknown, value: unknown][] = [
      [(key) => store.delete(key), true, undefined],
      [(key) => store.set(key, 7), expect.any(Number), 7],
      [(key) => store.get(key).then((found) => found?.value), 1, 1],
      [(key) => store.entries(key.slice(0, 1)).then(({ length }) => length), 1, 1],
      [(key) => store.compareAndSet(key, { value: 1 }, 5), true, 5],
      [(key) => store.transact({ then: [{ delete: key }] }).then(({ succeeded }) => succeeded), true, undefined],
      [(key) => Promise.all([store.set(key, 7), store.update(key, tick)]).then(([, { value }]) => value), 8, 8],
    ]
    for (const [i, [call, answer, value]] of pairs.entries()) {
      const key = `${i}/card`
      const [, second] = await story.settle(Promise.all([store.update(key, tick), call(key)]))
      expect([second, await stored(key)], String(call)).toEqual([answer, value])
    }
  })

  it.runIf(isThorough)('a booking is moved before it is cancelled', async () => {
    const { story, room } = await open('calendar')
    const desk = room.calendar('desk/')
    const { key } = await story.settle(desk.book({ start: 0, end: 1 }))
    // The read may also see the booking that is called after it.
    const isListed = async () => (await desk.list()).some((booking) => booking.key === key)
    const calls = [desk.move(key, { start: 1, end: 2 }), desk.cancel(key), isListed(), desk.book({ start: 1, end: 2 })]
    const [moved, existed, listed, booked] = await story.settle(Promise.all(calls))
    expect([moved, existed, listed, booked]).toMatchObject([{ start: 1 }, true, false, { start: 1 }])
  })

  it('a release, an arrival and a move do not overtake a write that waits', async () => {
    const { story, ann, cy, room, store } = await open('behind')
    const rules = { initial: 0, reduce: (moves: number) => moves + 1 }
    const [own, theirs] = [replicate(room, 'game', rules), replicate(ann.page.room, 'game', rules)]
    const view = ann.page.room.store.observe('k')
    const arrive = (one: Room) => one.barrier('turn', { parties: 2 }).wait()
    const lock = await story.acquire(cy, 'doc')
    const moved = new Promise((resolve) => theirs.subscribe((moves) => moves > 0 && resolve(moves)))
    const events = [ann.page.room.locks.acquire('doc'), arrive(ann.page.room), moved]
    const seen = events.map((event) => event.then(() => view.current?.value))
    await story.settle(own.loaded)
    void [store.update('k', tick), store.set('k', 'last'), lock.release(), arrive(room), own.dispatch(null)]
    expect(own.current).toBe(1)
    expect(await story.settle(Promise.all(seen))).toEqual(['last', 'last', 'last'])
  })

  it.runIf(isThorough)(
    'a page that sees a later sign on another key or at a barrier also sees the updates',
    async () => {
      const { story, ann, room, store } = await open('signs')
      const other = ann.page.room
      const score = other.store.observe('k')
      const changeOf = (view: Observable<unknown>) =>
        new Promise((resolve) => view.subscribe((value) => value && resolve(value)))
      const arrive = (one: Room) => one.barrier('turn', { parties: 2 }).wait()
      const signs: [give: () => unknown, seen: Promise<unknown>][] = [
        [() => arrive(room), arrive(other)],
        [() => store.set('flag', true), changeOf(other.store.observe('flag'))],
        [() => room.queue('jobs/').push('job'), other.queue('jobs/').take()],
      ]
      await story.settle(score.loaded)
      for (const [i, [give, seen]] of signs.entries()) {
        void [store.update('k', tick), store.update('k', tick), give()]
        expect(await story.settle(seen.then(() => score.current?.value)), String(give)).toBe(2 * (i + 1))
        await story.pass(3 * roundTrip)
      }
    },
  )

  it.runIf(isThorough)(
    'the updates ahead of a write are batched, and neither they nor a read hold up a lock',
    async () => {
      const { story, room, store, tripsOf } = await open('price')
      const many = () => Array.from({ length: 10 }, () => store.update('k', tick))
      expect(await tripsOf(() => Promise.all([...many(), store.set('k', 20)]), roundTrip)).toBeLessThan(2.5)
      many()
      const read = store.get('k')
      expect(await tripsOf(() => room.locks.acquire('other'), roundTrip)).toBeLessThan(1.5)
      expect((await story.settle(read))?.value).toBe(30)
    },
  )

  it.each(everyNth(['an outage', 'a replaced worker'], 2, 1))(
    "a write does not replace the next holder's after %s",
    async (cause) => {
      const { story, ann, ben, cy, store, stored } = await open(cause)
      await story.acquire(cy, 'doc')
      story.cutOff(cy, [ann, ben])
      store.update('k', (text) => `${text}, updated`).catch(() => {})
      const late = story.watch(store.set('k', 'of Cy'))
      await story.pass(300)
      if (cause === 'a replaced worker') cy.putAside()
      await story.settle(ann.page.room.store.set('k', 'of Ann', { fence: await story.acquire(ann, 'doc') }))
      story.heal()
      if (cy.isAside) cy.comeBack()
      await story.until(() => late.at !== null, 30_000)
      expect([late.error, await stored()]).toEqual([expect.any(StaleFenceError), 'of Ann, updated'])
    },
  )

  it.each(everyNth([0, 1_200, 3 * lease], 3, 1))(
    'a vote behind a waiting write counts for no later round, after an outage of %i ms',
    async (outage) => {
      const { story, ann, ben, cy, store } = await open('vote')
      const round = (tab: SimTab) => tab.page.room.barrier('vote', { parties: 2, count: 'users', timeout: 600 })
      for (const tab of [ann, ben, cy]) await story.settle(round(tab).join())
      if (outage > 0) story.cutOff(cy, [ann, ben])
      void [store.update('k', tick), store.set('k', 7)]
      const vote = round(cy)
        .wait({ value: 'first' })
        .then(
          ({ phase }) => phase,
          ({ code }) => code,
        )
      for (const tab of [ann, ben]) void round(tab).wait({ value: 'first' })
      await story.pass(outage)
      story.heal()
      expect(await story.settle(vote)).toBe(outage > 0 ? 'outcome-unknown' : 1)
    },
  )

  it('a waiting call keeps its signal and its `whenNoQuorum`, and a local read does not wait', async () => {
    const { story, ann, ben, cy, store, stored } = await open('bounds')
    story.cutOff(cy, [ann, ben])
    const stop = new AbortController()
    const first = store.update('k', tick)
    const refused = [store.delete('k', { whenNoQuorum: 'reject' }), store.get('k', { whenNoQuorum: 'reject' })]
    const aborted = store.update('k', tick, { signal: stop.signal })
    stop.abort('stopped')
    await expect(aborted).rejects.toBe('stopped')
    expect(await story.settle(store.get('k', { consistency: 'local' }), 50)).toBeUndefined()
    for (const one of await story.settle(Promise.allSettled(refused)))
      expect(one).toMatchObject({ reason: expect.any(NoQuorumError) })
    story.heal()
    await story.settle(first, 30_000)
    expect(await stored()).toBe(1)
  })

  it('waiting writes outlast `leave()`, and come before its release', async () => {
    const { story, cy, room, store, stored } = await open('leave')
    const fence = await story.acquire(cy, 'doc')
    const writes = [store.update('k', tick), store.set('k', 7, { fence }), store.update('k', tick, { fence })]
    await story.settle(Promise.all([...writes, room.leave()]))
    expect(await stored()).toBe(8)
  })
})

it.each(everyNth(['a lock', 'an upgrade'], 2, 1))(
  '[S15] an owner whose release waits for updates gets %s, and no deadlock',
  async (what) => {
    const { story, ann, cy, room, store } = await open('owner')
    const fence = await story.acquire(cy, 'a', { owner: 'cy' })
    const shared =
      what === 'an upgrade' && (await story.settle(room.locks.acquire('b', { owner: 'cy', mode: 'shared' })))
    const ofAnn = await story.acquire(ann, 'b', { owner: 'ann', mode: 'shared' })
    void ann.page.room.locks.request('a', { owner: 'ann' }, () => ofAnn.release())
    await story.pass(200)
    void [store.update('k', tick, { fence }), fence.release()]
    const lock = shared ? shared.upgrade().then(() => shared) : room.locks.acquire('b', { owner: 'cy' })
    expect(await story.settle(lock)).toMatchObject({ state: 'held', mode: 'exclusive' })
  },
)
