import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { JoinOptions } from '../../client/options.js'
import { type Direct, direct } from '../../signaling/transport/direct.js'
import { planWitnessedTrip } from '../test-trip.js'

type Trip = Awaited<ReturnType<typeof planPairing>>
type Person = Awaited<ReturnType<Trip['open']>>

/** `pair()` pairs the devices of Ann and Ben. The simulator carries the signals, so the transport only tells of that. */
async function planPairing() {
  const trip = await planWitnessedTrip()
  const deviceOf = (name: string) => trip.doubles.internet.device(trip.doubles.idOf(name))
  const optionsOf = (name: string): JoinOptions => {
    const reach: Direct = { remedy: 'pair', isAlone: () => deviceOf(name).paired.size === 0, onReach() {} }
    const pairing = { subscribe() {}, publish() {}, [direct]: reach }
    return { signaling: ['/signal', pairing] }
  }
  return {
    ...trip,
    open: (name: string, more?: JoinOptions) => trip.open(name, { ...optionsOf(name), ...more }),
    enter: (name: string) => trip.enter(name, optionsOf(name)),
    pair(): void {
      deviceOf('ann').paired.add(deviceOf('ben'))
      deviceOf('ben').paired.add(deviceOf('ann'))
    },
  }
}

/** Each story stops the server, and returns the open pages. No link joins two browsers then. */
const stories: Record<string, (trip: Trip) => Promise<Person[]>> = {
  'she begins a room, and his browser is new': async ({ network, enter, open }) => {
    network.stopServer()
    return [await enter('ann'), await open('ben', { create: false })]
  },
  'both begin a room': async ({ network, enter }) => {
    network.stopServer()
    return [await enter('ann'), await enter('ben')]
  },
  'she is alone in the room, and his browser is new': async ({ network, enter, open }) => {
    const ann = await enter('ann')
    await ann.saved()
    network.stopServer()
    return [ann, await open('ben', { create: false })]
  },
  'both open the room that they have had': async (trip) => {
    await closeTogether(trip, 'ann', 'ben')
    return [await trip.open('ann'), await trip.open('ben')]
  },
  'they are two of five voters': async (trip) => {
    await closeTogether(trip, 'cat', 'dan', 'eve', 'ann', 'ben')
    return [await trip.open('ann'), await trip.open('ben')]
  },
  'she has two tabs, and pairs one': async (trip) => {
    await closeTogether(trip, 'ann', 'ben')
    return [await trip.open('ann', { signaling: '/signal' }), await trip.open('ann'), await trip.open('ben')]
  },
}

async function closeTogether({ network, enter, until }: Trip, ...names: string[]): Promise<void> {
  const people: Person[] = []
  for (const name of names) people.push(await enter(name))
  await until(() => people.every(({ room }) => room.members.current.every(({ role }) => role === 'voter')))
  await network.settle()
  for (const { page } of people) page.crash()
  network.stopServer()
}

const areTogether = (people: readonly Person[]): boolean =>
  people.every(
    ({ room }) =>
      room.status === 'ready' && room.members.current.filter(({ connected }) => connected).length === people.length,
  )

/** The ms from the last page's start to the pairing: before a page is cut off, around that time, and in its draft. */
const delays = [0, 2_500, 2_900, 20_000, 3_100, 5_000]
const cases = Object.entries(stories).flatMap(([name, story], turn) =>
  everyNth(delays, 6, turn).map((delay) => [name, delay, story] as const),
)

describe('[X10] pages that pair without the server', () => {
  it.each(everyNth(cases, isThorough ? 3 : cases.length, 3))(
    '%s, they pair after %i ms, and decide together',
    async (_, delay, story) => {
      const trip = await planPairing()
      const { network, done, until, visit } = trip
      const people = await story(trip)
      const writes = people.map(({ room }, i) => room.store.set(`note/${i}`, i))
      const seats = people.map(({ room }, i) => room.store.compareAndSet('seat', { revision: 0 }, i))
      const outcomes = Promise.allSettled([...writes, ...seats])
      await network.advance(delay)
      trip.pair()
      const settled = await done(outcomes)
      await until(() => areTogether(people))
      expect(settled.filter(({ status }) => status === 'rejected')).toEqual([])
      const wins = await Promise.all(seats)
      expect(wins.filter(Boolean)).toHaveLength(1)
      const locks = await done(Promise.all(people.map(({ room }) => room.locks.acquire('plan', { ifAvailable: true }))))
      await network.advance(20_000)
      expect(locks.flatMap((lock) => lock?.state ?? [])).toEqual(['held'])
      const all = { seat: wins.indexOf(true), ...Object.fromEntries(people.map((_, i) => [`note/${i}`, i])) }
      for (const { store } of people) expect(await store()).toEqual(all)

      network.startServer()
      for (const { saved } of people) await saved()
      for (const { page } of people) page.crash()
      expect(await visit('fay', ({ store }) => store())).toEqual(all)
    },
  )

  it('both have gone on by recover() and hold one lock, and one holder is left', async () => {
    const trip = await planPairing()
    const { network, done, until, enter } = trip
    await closeTogether(trip, 'ann', 'ben')
    const people = [await enter('ann'), await enter('ben')]
    for (const { room } of people) await done(room.recover({ acceptDataLoss: true }))
    const locks = await done(Promise.all(people.map(({ room }) => room.locks.acquire('plan'))))
    for (const { room, set } of people) await set(room.user, 1)
    trip.pair()
    await until(() => areTogether(people))
    await network.settle()
    expect(locks.map(({ state }) => state).sort()).toEqual(['held', 'lost'])
    for (const { store } of people) expect(await store()).toEqual({ ann: 1, ben: 1 })
  })

  it('his page closes, so hers is a draft again, and her decision waits for the server', async () => {
    const trip = await planPairing()
    const { network, done, until, enter } = trip
    network.stopServer()
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    trip.pair()
    await until(() => areTogether([ann, ben]))
    expect(await done(ben.room.counter('n').add(1))).toBe(1)
    await ben.crash()
    let ticket: number | undefined
    await ann.set('note', 1)
    void ann.room
      .counter('n')
      .add(1)
      .then((value) => {
        ticket = value
      })
    await network.advance(30_000)
    expect(ticket).toBeUndefined()
    network.startServer()
    await until(() => ticket === 2)
  })

  it.runIf(isThorough)(
    'a third browser has saved work meanwhile, and the room has all writes when the server is back',
    async () => {
      const trip = await planPairing()
      const { network, done, until, enter, visit } = trip
      await closeTogether(trip, 'ann', 'ben')
      network.startServer()
      await visit('cat', ({ room, set }) => done(room.counter('n').add(5)).then(() => set('cat', 1)))
      network.stopServer()
      const people = [await enter('ann'), await enter('ben')]
      trip.pair()
      await until(() => areTogether(people))
      for (const { room } of people) await done(room.locks.request('plan', () => room.store.set(room.user, 1)))
      network.startServer()
      for (const { saved } of people) await saved()
      for (const { store } of people) expect(await store()).toEqual({ ann: 1, ben: 1, cat: 1 })
      expect(await visit('fay', ({ room }) => done(room.counter('n').get()))).toBe(5)
    },
  )
})
