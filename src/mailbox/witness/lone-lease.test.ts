import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { Room } from '../../client/room.js'
import { doublesOf } from '../../testing/doubles.js'
import { createRepeatingNetwork } from '../../testing/test-repeating.js'
import { planTrip } from '../test-trip.js'

type Trip = Awaited<ReturnType<typeof planTrip>>

/** The default lease in a room with signaling, ms. */
const lease = 15_000

/** README's sample. The result is what the page says. */
function askForPen(room: Room): { text: string; readonly hasPen: () => boolean } {
  const page = { text: '', hasPen: (): boolean => page.text.endsWith('pen.') }
  room.locks
    .request('pen', async () => {
      page.text += 'Only you have the pen.'
      await new Promise(() => {})
    })
    .catch(() => {
      page.text += ' You have lost it.'
    })
  return page
}

function seatOf({ doubles }: Pick<Trip, 'doubles'>, name: string) {
  return doubles.seats().find(({ browser }) => browser.id === doubles.idOf(name)) ?? expect.unreachable()
}

/** `cut`: the server has lost her socket, and she hears nothing of that. */
function takeLine({ doubles }: Trip, name: string, fault: 'offline' | 'silent' | 'cut'): void {
  doubles.setLine(name, fault === 'cut' ? 'silent' : fault)
  if (fault !== 'cut') return
  for (const seat of [...doubles.internet.seats])
    if (seat.socket.browserId === doubles.idOf(name)) doubles.internet.leave(seat, false)
}

const faults = ['offline', 'silent', 'cut'] as const

describe('[S20] two pages never both say "Only you have the pen"', () => {
  /** Passes time until Ben has the pen, and looks at both pages after each event. */
  async function passesOn(trip: Trip, hers: ReturnType<typeof askForPen>, his: ReturnType<typeof askForPen>) {
    let both = 0
    trip.doubles.world.check(() => {
      if (hers.hasPen() && his.hasPen()) both += 1
    })
    await trip.until(his.hasPen, 3 * lease)
    expect([both, hers.hasPen()]).toEqual([0, false])
  }

  // Her pings are 2 s apart.
  const instants = [0, 150, 400, 900, 1_400, 1_900, 2_400]
  const alone = faults.flatMap((fault) =>
    instants.flatMap((after) => [0, 3_000, 9_000, 14_000].map((later) => [fault, after, later] as const)),
  )
  it.each(everyNth(alone, 84, 63))(
    'Ann is alone and %s %i ms after her grant, and Ben comes %i ms later',
    async (fault, after, later) => {
      const trip = await planTrip('/signal', { latency: 25 })
      const ann = await trip.enter('ann')
      const hers = askForPen(ann.room)
      await trip.until(hers.hasPen)
      await trip.network.advance(after)
      takeLine(trip, 'ann', fault)
      await trip.network.advance(later)
      await passesOn(trip, hers, askForPen((await trip.open('ben')).room))
      expect(hers.text).toBe('Only you have the pen. You have lost it.')
    },
  )

  const together = [2, 3].flatMap((count) =>
    ['ann', 'ben'].flatMap((name) =>
      faults.flatMap((fault) => [0, 60, 500, 6_000].map((after) => [count, name, fault, after] as const)),
    ),
  )
  it.each(everyNth(together, 48, 45))('of %i, %s is %s %i ms after the grant', async (count, name, fault, after) => {
    const trip = await planTrip('/signal', { latency: 25 })
    const rooms: Room[] = []
    for (const one of ['ann', 'ben', 'cat'].slice(0, count)) rooms.push((await trip.enter(one)).room)
    await trip.until(() => rooms[0]?.members.current.every(({ role }) => role === 'voter'))
    const [holder, other] = (name === 'ann' ? rooms : [rooms[1], rooms[0]]) as [Room, Room]
    const hers = askForPen(holder)
    await trip.until(hers.hasPen)
    const his = askForPen(other)
    await trip.network.advance(after)
    takeLine(trip, name, fault)
    await passesOn(trip, hers, his)
  })

  it.runIf(isThorough)(
    'also if her hidden page runs its timers once a minute, which costs no lock while she is online',
    async () => {
      const trip = await planTrip()
      const hers = askForPen((await trip.enter('ann')).room)
      await trip.until(hers.hasPen)
      trip.doubles.pages[0]?.setCondition({ visible: false, phone: false, frozen: false })
      for (const { page } of trip.doubles.internet.sockets) page.timerGrain = 60_000
      await trip.network.advance(130_000)
      expect(hers.hasPen()).toBe(true)
      takeLine(trip, 'ann', 'silent')
      await passesOn(trip, hers, askForPen((await trip.open('ben')).room))
    },
  )
})

describe('[S20] a hold whose lease ends unconfirmed', () => {
  it('is lost, whatever its kind, and is free when its page is back', async () => {
    const { enter, done, network, until } = await planTrip()
    const { room } = await enter('ann')
    await done(room.queue('jobs/').push('job'))
    const take = () =>
      Promise.all([
        room.locks.acquire('plan'),
        room.semaphore('seats', { permits: 1 }).acquire(),
        room.election('boss').stand(),
        room.queue('jobs/').take(),
      ])
    const [holds, party] = [await done(take()), await done(room.barrier('round', { parties: 2 }).join())]
    network.goOffline('ann')
    await network.advance(lease - 3_500)
    expect(holds.map(({ state }) => state)).toEqual(holds.map(() => 'unsure'))
    await network.advance(3_500)
    expect(holds.map(({ signal }) => signal.reason?.reason)).toEqual(holds.map(() => 'expired'))
    expect(party.state).toBe('unsure')
    network.goOnline('ann')
    await until(() => party.state === 'held')
    expect((await done(take())).map(({ state }) => state)).toEqual(holds.map(() => 'held'))
  })

  it('lets the writes that it has fenced count, if no other page has come', async () => {
    const { enter, done, network } = await planTrip()
    const { room, store } = await enter('ann')
    const lock = await done(room.locks.acquire('plan'))
    network.goOffline('ann')
    await network.advance(4_000)
    const writes = [room.store.set('fenced', 1, { fence: lock }), room.store.set('plain', 1)]
    await network.advance(lease)
    expect(lock.state).toBe('lost')
    network.goOnline('ann')
    await done(Promise.all(writes))
    expect(await store()).toEqual({ fenced: 1, plain: 1 })
  })

  it('lets no waiting write replace that of the next holder', async () => {
    const { enter, done, network, until } = await planTrip()
    const [ann, ben] = [await enter('ann'), await enter('ben'), await enter('cat')]
    await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
    const fence = await done(ben.room.locks.acquire('plan'))
    network.goOffline('ben')
    await network.advance(4_000)
    // The second write has no fence, and waits in the page behind the first.
    const late = [{ fence }, {}].map((how) => ben.room.store.set('text', 'his', how).catch((error) => error.code))
    await done(ann.room.locks.request('plan', () => ann.room.store.set('text', 'hers')))
    await network.advance(10_000)
    network.goOnline('ben')
    expect([await done(Promise.all(late)), await ann.store()]).toEqual([
      ['stale-fence', 'stale-fence'],
      { text: 'hers' },
    ])
  })
})

describe('[S20] a lone holder keeps her lock', () => {
  const gaps = faults.flatMap((fault) => [0, 500, 1_000, 1_500, 1_900].map((after) => [fault, after] as const))
  it.each(everyNth(gaps, 15, 14))('if she is %s for 6 s, from %i ms after a ping', async (fault, after) => {
    const trip = await planTrip('/signal', { latency: 60 })
    const lock = await trip.done((await trip.enter('ann')).room.locks.acquire('plan'))
    await trip.network.advance(10_000 + after)
    takeLine(trip, 'ann', fault)
    await trip.network.advance(6_000)
    trip.doubles.setLine('ann', 'up')
    await trip.network.advance(lease)
    expect(lock.state).toBe('held')
  })

  it('if her round trip jumps to 3 s', async () => {
    const { enter, done, doubles, network } = await planTrip()
    const lock = await done((await enter('ann')).room.locks.acquire('plan'))
    doubles.internet.device(doubles.idOf('ann')).lag = 1_500
    doubles.mailbox.delay = () => 1_500
    await network.advance(60_000)
    expect(lock.state).toBe('held')
  })

  it('if her server restarts', async () => {
    const { enter, done, network } = await planTrip()
    const lock = await done((await enter('ann')).room.locks.acquire('plan'))
    network.stopServer()
    await network.advance(3_000)
    network.startServer()
    await network.advance(2 * lease)
    expect(lock.state).toBe('held')
  })

  it.each(everyNth(['votes', 'does not vote'], 2, 1))(
    'without a server, while a page that %s is connected',
    async (role) => {
      const { enter, done, network } = await planTrip()
      const { room } = await enter('ann')
      await enter('ben', { role: role === 'votes' ? 'voter' : 'learner' })
      const lock = await done(room.locks.acquire('plan'))
      await network.settle()
      network.stopServer()
      await network.advance(3 * lease)
      expect(lock.state).toBe('held')
    },
  )

  const sleeps = [true, false].flatMap((counts) =>
    [4_000, 13_500, 30_000, 3_600_000].map((ms) => [ms, counts] as const),
  )
  it.each(sleeps)('after a sleep of %i ms (performance.now counts it: %s)', async (ms, countsSleep) => {
    const { enter, done, doubles, network } = await planTrip('/signal', { latency: 60 })
    doubles.internet.device(doubles.idOf('ann')).countsSleep = countsSleep
    const lock = await done((await enter('ann')).room.locks.acquire('plan'))
    await network.advance(3_000)
    doubles.setAsleep('ann', true)
    await network.advance(ms)
    doubles.setAsleep('ann', false)
    await network.advance(lease)
    expect(lock.state).toBe('held')
  })

  it.runIf(isThorough)('after a sleep of her three tabs, which each hold one', async () => {
    const { enter, done, doubles, network } = await planTrip()
    const tabs = [await enter('ann'), await enter('ann'), await enter('ann')]
    await network.settle()
    const locks = await done(Promise.all(tabs.map(({ room }, i) => room.locks.acquire(`lock ${i}`))))
    doubles.setAsleep('ann', true)
    await network.advance(3_600_000)
    doubles.setAsleep('ann', false)
    await network.advance(lease)
    expect(locks.map(({ state }) => state)).toEqual(['held', 'held', 'held'])
  })

  it.each(['offline', 'silent'] as const)('but for only 5 s if she wakes %s', async (line) => {
    const { enter, done, doubles, network } = await planTrip()
    const lock = await done((await enter('ann')).room.locks.acquire('plan'))
    doubles.setAsleep('ann', true)
    await network.advance(60_000)
    doubles.setLine('ann', line)
    doubles.setAsleep('ann', false)
    const states = new Set<string>()
    doubles.world.check(() => void states.add(lock.state))
    await network.advance(4_000)
    expect([...states]).toEqual(['unsure'])
    await network.advance(2_100)
    expect([...states]).toEqual(['unsure', 'lost'])
  })
})

describe("[S20][C2] a room of one browser's tabs loses no lock", () => {
  const cases = [1, 3].flatMap((tabs) =>
    ['a sleep', 'a step forward', 'a step back'].map((fault) => [tabs, fault] as const),
  )
  it.each(cases)('of %i tabs, by %s of an hour', async (tabs, fault) => {
    await using network = createRepeatingNetwork()
    const doubles = doublesOf(network)
    const rooms: Room[] = []
    for (let i = 0; i < tabs; i++) rooms.push(await network.page('ann').join('notes'))
    await network.settle()
    const locks = await Promise.all(rooms.map((room, i) => room.locks.acquire(`lock ${i}`)))
    if (fault === 'a sleep') {
      doubles.setAsleep('ann', true)
      await network.advance(3_600_000)
      doubles.setAsleep('ann', false)
    } else seatOf({ doubles }, 'ann').browser.clock.stepWall(fault === 'a step back' ? -3_600_000 : 3_600_000)
    await network.advance(lease)
    expect(locks.map(({ state }) => state)).toEqual(locks.map(() => 'held'))
  })
})

describe("[X9] after a holder's socket is cut", () => {
  async function begin(options?: { lease: number }) {
    const trip = await planTrip()
    const ann = await trip.enter('ann')
    const lock = await trip.done(ann.room.locks.acquire('plan', options))
    await ann.set('note', 1)
    await ann.saved()
    return { ...trip, ann, lock }
  }
  const ifAvailable = true

  it('only her lock waits, and the next visitor has the room at once', async () => {
    const trip = await begin()
    takeLine(trip, 'ann', 'cut')
    const { room } = await trip.open('ben')
    const calls = [room.locks.acquire('plan', { ifAvailable }), room.locks.acquire('other'), room.counter('n').add(1)]
    expect([...(await trip.done(Promise.all(calls))), trip.lock.signal.aborted]).toMatchObject([
      null,
      { state: 'held' },
      1,
      false,
    ])
  })

  it('a longer lease is waited for too', async () => {
    const trip = await begin({ lease: 60_000 })
    takeLine(trip, 'ann', 'cut')
    await trip.network.advance(40_000)
    const { room } = await trip.enter('ben')
    expect([await trip.done(room.locks.acquire('plan', { ifAvailable })), trip.lock.state]).toEqual([null, 'unsure'])
  })

  it.each(['her lease is over', 'she has closed her tab instead'])('no lock waits if %s', async (how) => {
    const trip = await begin()
    if (how === 'her lease is over') takeLine(trip, 'ann', 'cut')
    else trip.ann.page.close()
    await trip.network.advance(how === 'her lease is over' ? lease : 100)
    const { room } = await trip.enter('ben')
    expect((await trip.done(room.locks.acquire('plan', { ifAvailable })))?.state).toBe('held')
    expect(trip.lock.state).toBe('lost')
  })
})
