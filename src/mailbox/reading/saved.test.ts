import { describe, expect, it } from 'vitest'
import { resumeTrip } from '../../../test/released/stored-histories.js'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { Waiting } from '../../client/waiting.js'
import { doublesOf } from '../../testing/doubles.js'
import type { MemoryPage } from '../../testing/page.js'
import { mailbox } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

type Trip = Awaited<ReturnType<typeof planTrip>>
type Person = Awaited<ReturnType<Trip['enter']>>

const ticket = ({ done }: Trip, { room }: Person) => done(room.counter('tickets').add(1))
const takeSeat = async ({ done }: Trip, { room }: Person, seat: string) =>
  (await done(room.store.update(seat, (owner) => owner ?? room.user))).value

/** Ann is offline, and her browser has decisions that 0.15.0 made offline. Today's pages make none there. */
async function resumeOffline(history: Parameters<typeof resumeTrip>[0]) {
  const trip = await resumeTrip(history)
  trip.network.goOffline('ann')
  return trip
}

/** Ann has left last, opens the app offline, and writes one key so many times. */
async function annWritesOffline(trip: Trip, times: number) {
  await trip.visit('ann', ({ set }) => set('city', 'Porto'))
  trip.network.goOffline('ann')
  const ann = await trip.enter('ann')
  for (let i = 1; i <= times; i++) await ann.set('note', i)
  return ann
}

describe('[X7] saved work never loses to unsent work', () => {
  it('three saved seats stay when a longer history returns alone', async () => {
    const trip = await planTrip()
    const { visit, network } = trip
    await (await annWritesOffline(trip, 30)).crash()
    await visit('ben', async (ben) => {
      for (const seat of ['a', 'b', 'c']) await takeSeat(trip, ben, seat)
    })
    network.goOnline('ann')
    const all = { city: 'Porto', note: 30, a: 'ben', b: 'ben', c: 'ben' }
    expect(await visit('ann', async ({ store, room }) => [await store(), room.unmerged.current])).toEqual([all, []])
    await visit('cat', async (cat) => {
      expect([await takeSeat(trip, cat, 'a'), await cat.store()]).toEqual(['ben', all])
    })
  })

  it.each(['in one tab', 'in two tabs, and closes one'])(
    '20 tickets stay when she has written %s, and reconnects beside him',
    async (how) => {
      const trip = await planTrip()
      const { enter, network } = trip
      const first = await annWritesOffline(trip, 1)
      const ann = how === 'in one tab' ? first : await enter('ann')
      if (ann !== first) await first.crash()
      const ben = await enter('ben')
      for (let i = 0; i < 20; i++) await ticket(trip, ben)
      await ben.saved()
      let resets = 0
      ben.room.addEventListener('reset', () => resets++)
      network.goOnline('ann')
      await network.advance(3_000)
      await ann.saved()
      expect([await ticket(trip, ann), await ben.store(), resets]).toEqual([21, { city: 'Porto', note: 1 }, 0])
      expect([ann.room.unmerged.current, ben.room.unmerged.current]).toEqual([[], []])
    },
  )

  it('the log of a closed tab does not bring the longer history back', async () => {
    const trip = await resumeOffline('twoLogs')
    const { enter, network } = trip
    const ben = await enter('ben')
    for (let i = 0; i < 3; i++) await ticket(trip, ben)
    await ben.saved()
    let resets = 0
    ben.room.addEventListener('reset', () => resets++)
    network.goOnline('ann')
    const ann = await enter('ann')
    await network.advance(10_000)
    expect([await ticket(trip, ann), await ann.store(), resets]).toEqual([4, { city: 'Porto', note: 10 }, 0])
  })

  it.runIf(isThorough)('two that have slept together go on from the work of a third', async () => {
    const trip = await planTrip()
    const { enter, visit, network } = trip
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    await ticket(trip, ann)
    await network.settle()
    for (const { page } of [ann, ben]) page.freeze(40_000)
    network.partition(['cat'].map((name) => network.page(name).browser))
    await visit('cat', async (cat) => expect([await ticket(trip, cat), await ticket(trip, cat)]).toEqual([2, 3]))
    await network.advance(40_000)
    expect([await ticket(trip, ann), await ticket(trip, ben)]).toEqual([4, 5])
  })

  it.each(everyNth(['onePhase', 'twoPhases'] as const, 2, 1))(
    'a saved phase stays after she has passed %s offline',
    async (history) => {
      const trip = await resumeOffline(history)
      const { enter, visit, network, done } = trip
      const vote = async ({ room }: Person) =>
        (await done(room.barrier('vote', { parties: 1, count: 'users' }).wait({ value: room.user }))).phase
      const ann = await enter('ann')
      expect(await visit('ben', vote)).toBe(2)
      network.goOnline('ann')
      await network.advance(3_000)
      await ann.saved()
      const view = ann.room.barrier('vote', { parties: 1, count: 'users' }).observe()
      await done(view.loaded)
      expect([view.current.last?.values?.get('ben'), await ann.store()]).toEqual(['ben', { note: 1 }])
    },
  )

  it('a saved phase stays after she has passed more offline, hours later and so under higher tokens', async () => {
    const { enter, network, done } = await resumeOffline('latePhases')
    const ann = await enter('ann')
    network.goOnline('ann')
    await network.advance(3_000)
    await ann.saved()
    const view = ann.room.barrier('vote', { parties: 1, count: 'users' }).observe()
    await done(view.loaded)
    expect([...(view.current.last?.values?.keys() ?? [])]).toEqual(['ben'])
  })

  it.each(everyNth([false, true], 2, 1))(
    'a call that she makes as she wakes does not overtake the carry of a saved seat, frozen: %s',
    async (frozen) => {
      const trip = await resumeOffline('noteAndTicket')
      const { enter, visit, network, done } = trip
      const doubles = doublesOf(network)
      const take = ({ room }: Person) => done(room.store.compareAndSet('seat', { revision: 0 }, room.user))
      const ann = await enter('ann')
      const page = ann.page as MemoryPage
      page.setCondition({ visible: false, phone: true, frozen })
      await network.advance(1_000)
      doubles.setAsleep('ann', true)
      await visit('ben', take)
      await network.advance(7_200_000)
      network.goOnline('ann')
      doubles.setAsleep('ann', false)
      page.setCondition({ visible: true, phone: true, frozen: false })
      expect([false, 'outcome-unknown']).toContain(await take(ann).catch(({ code }) => code))
      await ann.saved()
      expect(await ann.store()).toEqual({ city: 'Porto', note: 1, seat: 'ben' })
    },
  )

  it.each(everyNth(['alone', 'in a second tab'], 2, 1))(
    'tokens stay above a saved one when she carries its copy %s',
    async (how) => {
      const trip = await resumeOffline('ticket')
      const { enter, visit, network, done } = trip
      const write = ({ room }: Person) =>
        done(room.locks.request('till', (lock) => room.store.set('till', 1, { fence: lock }).then(() => lock.token)))
      const first = await enter('ann')
      const ann = how === 'alone' ? first : await enter('ann')
      const his = await visit('ben', write)
      network.goOnline('ann')
      await network.advance(3_000)
      await ann.saved()
      expect(await write(ann)).toBeGreaterThan(his)
      expect(await ticket(trip, ann)).toBe(2)
    },
  )

  it('one saved key is carried into the bookings of a group whose server was down', async () => {
    const storage = new TestStorage()
    const trip = await planTrip(storage)
    const { enter, visit, network } = trip
    const ofGroup = Object.assign(new TestStorage(), { copies: storage.copies })
    const [ann] = [await enter('ann', { mailbox: mailbox(ofGroup) }), await enter('ben', { mailbox: mailbox(ofGroup) })]
    await network.settle()
    ofGroup.before = () => Promise.reject(new Error('down'))
    network.partition(['ann', 'ben'])
    for (let i = 0; i < 5; i++) await ticket(trip, ann)
    await visit('cat', ({ set }) => set('cat', 1))
    ofGroup.before = () => {}
    await ann.saved()
    expect([await ticket(trip, ann), await ann.store(), ann.room.unmerged.current]).toEqual([6, { cat: 1 }, []])
  })

  it.each(['its list', 'no list'])(
    'of two copies that race, one is saved, if a put answers with %s',
    async (answer) => {
      const trip = await planTrip(answer === 'no list' ? new TestStorage() : '/signal')
      const { enter, visit, network, until } = trip
      await visit('ann', ({ set }) => set('city', 'Porto'))
      network.partition(['ann'])
      const people = [await enter('ann'), await enter('ben')]
      await network.settle()
      const won = await Promise.all(people.map((one) => takeSeat(trip, one, 'seat')))
      expect(won).toEqual(['ann', 'ben'])
      await until(() => people.some(({ room }) => room.unsaved.current === 0))
      const winner = people.find(({ room }) => room.unsaved.current === 0)?.room.user
      await network.advance(10_000)
      await network.settle()
      for (const { page } of people) page.crash()
      expect(await visit('cat', ({ store }) => store())).toEqual({ city: 'Porto', seat: winner })
    },
  )
})

describe('[X3] a room that was founded twice', () => {
  /** Ann founds the room offline, and has the longer history. Ben founds it later, and saves. */
  async function foundTwice(tabs: number) {
    const trip = await planTrip()
    trip.network.goOffline('ann')
    const first = await trip.enter('ann')
    for (let i = 0; i < 10; i++) await first.set('note', i)
    const ann = tabs > 1 ? await trip.enter('ann') : first
    await ann.set('city', 'Faro')
    await trip.network.advance(2_000)
    const ben = await trip.enter('ben')
    await ben.set('city', 'Porto')
    await ben.saved()
    return { ...trip, pages: new Set([first, ann]), ben }
  }

  it.each(
    everyNth(
      [
        ['alone', 1],
        ['beside him', 1],
        ['alone', 2],
        ['beside him', 2],
      ] as const,
      4,
      3,
    ),
  )('goes on from the saved founding when the older one returns %s, after a draft in %i tabs', async (how, tabs) => {
    const { network, enter, pages, ben } = await foundTwice(tabs)
    for (const one of pages) await one.crash()
    if (how === 'alone') await ben.crash()
    network.goOnline('ann')
    const ann = await enter('ann')
    await network.advance(20_000)
    expect(await ann.store()).toEqual({ city: 'Porto', note: 9 })
    expect(ann.room.unmerged.current).toMatchObject([{ key: 'city', value: 'Faro' }])
  })

  it.each(
    everyNth(
      [
        ['her only tab', 1, 0],
        ['the first of two tabs', 2, 0],
        ['the second of two tabs', 2, 1],
      ] as const,
      3,
      2,
    ),
  )('goes on from the saved founding when %s stays open, and reconnects', async (_which, tabs, stays) => {
    const { network, pages, ben } = await foundTwice(tabs)
    const open = [...pages].filter((_one, i) => i === stays)
    for (const one of pages) if (!open.includes(one)) await one.crash()
    network.goOnline('ann')
    await network.advance(20_000)
    for (const one of [...open, ben]) expect(await one.store()).toEqual({ city: 'Porto', note: 9 })
    expect(ben.room.unmerged.current).toEqual([])
  })

  it('keeps its tickets from before the mailbox if a newcomer has saved a key first', async () => {
    const trip = await planTrip()
    const ann = await trip.enter('ann', { mailbox: undefined })
    for (let i = 0; i < 3; i++) await ticket(trip, ann)
    await ann.crash()
    trip.network.goOffline('ben')
    await trip.visit('ben', async ({ set }) => {
      await set('city', 'Porto')
      trip.network.goOnline('ben')
    })
    const found = await trip.visit('ann', async (ann) => [await ticket(trip, ann), await ann.store()])
    expect(found).toEqual([4, { city: 'Porto' }])
  })

  it('keeps its tickets if a newcomer has founded it beside a wiped box', async () => {
    const storage = new TestStorage()
    const trip = await planTrip(storage)
    await trip.visit('ann', async (ann) => {
      for (let i = 0; i < 10; i++) await ticket(trip, ann)
    })
    storage.copies = new Map()
    trip.network.goOffline('ben')
    const ben = await trip.enter('ben')
    await ben.set('city', 'Porto')
    trip.network.goOnline('ben')
    expect(await ticket(trip, ben)).toBe(1)
    await ben.saved()
    await ben.crash()
    expect(await trip.visit('ann', (ann) => ticket(trip, ann))).toBe(11)
  })
})

describe('[X7] a box that fails', () => {
  it.each(['a member', 'a newcomer'])(
    '%s waits through 5 s of failures, hears why, and sees the saved seat',
    async (who) => {
      const storage = new TestStorage()
      const trip = await planTrip(storage)
      const { visit, open, network } = trip
      if (who === 'a member') await visit('ben', ({ set }) => set('city', 'Porto'))
      await visit('ann', (ann) => takeSeat(trip, ann, 'seat'))
      storage.before = () => Promise.reject(new Error('HTTP 503'))
      const reasons: Waiting[] = []
      const ben = await open('ben', { onWaiting: (why) => reasons.push(why) })
      const seat = ben.room.store.compareAndSet('seat', { revision: 0 }, 'ben')
      await network.advance(5_000)
      expect(reasons.at(-1)).toMatchObject({ reason: 'loading', message: expect.stringContaining('503') })
      storage.before = () => {}
      expect(await trip.done(seat)).toBe(false)
    },
  )

  it('a page that has fallen asleep during an offline start reads the box when it wakes', async () => {
    const trip = await planTrip()
    const { visit, open, network, done } = trip
    const doubles = doublesOf(network)
    await visit('ann', ({ set }) => set('city', 'Porto'))
    network.goOffline('ann')
    const ann = await open('ann')
    const seat = ann.room.store.compareAndSet('seat', { revision: 0 }, 'ann')
    await network.advance(1_000)
    doubles.setAsleep('ann', true)
    await visit('ben', (ben) => takeSeat(trip, ben, 'seat'))
    await network.advance(60_000)
    network.goOnline('ann')
    doubles.setAsleep('ann', false)
    expect(await done(seat)).toBe(false)
  })

  it('an open page fills a box that was wiped', async () => {
    const storage = new TestStorage()
    const { enter, visit, network } = await planTrip(storage)
    const ann = await enter('ann')
    await ann.set('city', 'Porto')
    await ann.saved()
    network.stopServer()
    storage.copies = new Map()
    await network.advance(1_000)
    network.startServer()
    await network.settle()
    expect(storage.copies.size).toBe(1)
    await ann.crash()
    expect(await visit('ben', ({ store }) => store())).toEqual({ city: 'Porto' })
  })
})
