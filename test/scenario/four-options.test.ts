/** What the manual promises about lines and sleep, in rooms with the four options of the README. Each title quotes it. */
import { describe, expect, it } from 'vitest'
import type { Lock } from '../../src/client/locks/lock.js'
import type { LockOptions } from '../../src/client/locks/options.js'
import { defaultTiming } from '../../src/machine/settings.js'
import { planTrip } from '../../src/mailbox/test-trip.js'
import type { MemoryPage } from '../../src/testing/page.js'
import { everyNth, isThorough } from '../thorough.js'

const { lease } = defaultTiming

/** A room at rest with a page in each of these browsers. The first page leads. */
async function meet<const Names extends readonly string[]>(...names: Names) {
  const trip = await planTrip()
  const { network, doubles, done } = trip
  type Person = Awaited<ReturnType<typeof trip.enter>>
  const people: Person[] = []
  // Platforms differ, so Cat's `performance.now()` stops during a sleep, and that of the others goes on.
  doubles.internet.device(doubles.idOf('cat')).countsSleep = false
  for (const name of names) people.push(await trip.enter(name))
  await network.settle()

  /** Resolves with the virtual ms that it took, exactly. */
  async function timeUntil(holds: () => unknown): Promise<number> {
    const since = doubles.world.now
    await trip.until(holds)
    return doubles.world.now - since
  }

  /** `at` is the virtual ms from this call until the promise has settled. */
  function watch<T>(promise: Promise<T>) {
    const since = doubles.world.now
    const watched: { value?: T; error?: unknown; at?: number } = {}
    promise.then(
      (value) => Object.assign(watched, { value, at: doubles.world.now - since }),
      (error) => Object.assign(watched, { error, at: doubles.world.now - since }),
    )
    return watched
  }

  /** Begins a fault of that browser, and returns the function that ends it. */
  function begin(fault: 'is offline' | 'loses its packets' | 'sleeps', { page: { browser } }: Person): () => void {
    if (fault === 'sleeps') {
      doubles.setAsleep(browser, true)
      return () => doubles.setAsleep(browser, false)
    }
    doubles.setLine(browser, fault === 'is offline' ? 'offline' : 'silent')
    return () => doubles.setLine(browser, 'up')
  }

  return {
    ...trip,
    people: people as { [K in keyof Names]: Person },
    timeUntil,
    watch,
    begin,
    hold: ({ room }: Person, options: LockOptions = {}) => done(room.locks.acquire('title', options)) as Promise<Lock>,
    ask: ({ room }: Person) => watch(room.locks.acquire('title')),
    ticket: ({ room }: Person) => room.counter('tickets').add(1),
    tabOf: ({ page }: Person) => page as MemoryPage,
    votersOf: ({ room }: Person) => room.members.current.filter(({ role }) => role === 'voter').map(({ user }) => user),
  }
}

const three = () => meet('ann', 'ben', 'cat')
const faults = ['is offline', 'loses its packets', 'sleeps'] as const
const lineFaults = ['is offline', 'loses its packets'] as const

describe('reference/failures.md: what a room guarantees', () => {
  it('"A lock has one holder. … That also holds directly after a freeze or a sleep"', async () => {
    const { people, hold, ask, begin, until } = await three()
    const [ann, ben] = people
    const [lock, next] = [await hold(ann), ask(ben)]
    const wake = begin('sleeps', ann)
    await until(() => next.value)
    wake()
    expect(lock.state).not.toBe('held')
    await until(() => lock.state === 'lost')
    expect([next.value?.state, (next.value?.token ?? 0) > lock.token]).toEqual(['held', true])
  })

  it('"A merge drops no write"', async () => {
    const { people, begin, until } = await meet('ann', 'ben')
    const [ann, ben] = people
    const end = begin('is offline', ann)
    await ann.set('ann', 1)
    await ann.set('city', 'Faro')
    await ben.set('city', 'Porto')
    await ben.saved()
    end()
    await until(() => ann.room.unmerged.current.some(({ reason }) => reason === 'changed'))
    await ann.saved()
    expect([await ben.store(), ann.room.unmerged.current]).toMatchObject([
      { ann: 1, city: 'Porto' },
      [{ key: 'city', value: 'Faro' }],
    ])
  })

  it.each(everyNth([[['ann']], [['ann', 'ben']]], 2, 1))(
    '"A busy page keeps its locks for its lease", in a room of %j',
    async (names) => {
      const { people, hold, tabOf, network, done } = await meet(...names)
      const ann = people[0] ?? expect.fail()
      const lock = await hold(ann)
      tabOf(ann).thread.block()
      await network.advance(lease - 2_000)
      tabOf(ann).thread.unblock()
      await done(ann.room.store.set('title', 'Trip', { fence: lock }))
      await network.settle()
      expect(lock.state).toBe('held')
    },
  )

  it('"A room of one browser\'s tabs … never loses its majority. … its decisions still wait for the server"', async () => {
    const { people, begin, watch, ticket, network, until } = await meet('ann', 'ann')
    const [first, second] = people
    const end = begin('is offline', first)
    await first.crash()
    await second.set('city', 'Porto')
    const decision = watch(ticket(second))
    await network.advance(3_000)
    expect([second.room.status, decision]).toEqual(['ready', {}])
    end()
    await until(() => decision.value === 1)
  })

  it.runIf(isThorough)(
    '"With `whenNoQuorum: \'reject\'`", a new call "rejects with `NoQuorumError`" and "sends nothing"',
    async () => {
      const { people, enter, begin, ticket, network, done } = await meet('ann', 'ben')
      const cat = await enter('cat', { whenNoQuorum: 'reject' })
      await network.settle()
      const end = begin('is offline', cat)
      await network.advance(4_000)
      await expect(done(ticket(cat))).rejects.toMatchObject({ name: 'NoQuorumError' })
      end()
      await network.settle()
      expect(await done(ticket(people[0]))).toBe(1)
    },
  )
})

describe('reference/failures.md: tabs and browsers that go', () => {
  it.runIf(isThorough)(
    '"`members` shows it as not connected … If it was the leader, there is a new one within a second"',
    async () => {
      const { people, begin, until } = await three()
      const [ann, ben] = people
      // An idle room takes longer.
      await ben.set('city', 'Porto')
      expect(ben.room.leader).toBe(ann.room.peerId)
      begin('is offline', ann)
      await until(() => ![null, ann.room.peerId].includes(ben.room.leader), 1_000)
      await until(() => ben.room.members.current.some(({ user, connected }) => user === 'ann' && !connected), lease)
    },
  )

  it.each(['leader', 'follower'])(
    '"One of two browsers … sleeps. With a witness, either goes on within seconds": the %s stays',
    async (role) => {
      const { people, begin, ticket, watch, until, done } = await meet('ann', 'ben')
      const [stays, sleeps] = role === 'leader' ? people : [people[1], people[0]]
      await done(ticket(sleeps))
      begin('sleeps', sleeps)
      const second = watch(ticket(stays))
      await until(() => second.value === 2, 7_000)
    },
  )

  it('"The room removes a member that has been silent for a lease … The third joins again by itself … and votes again"', async () => {
    const { people, begin, votersOf, timeUntil, until } = await three()
    const [ann, , cat] = people
    await ann.set('city', 'Porto')
    const wake = begin('sleeps', cat)
    expect(await timeUntil(() => !votersOf(ann).includes('cat'))).toBeGreaterThan(lease - 1_000)
    wake()
    await until(() => votersOf(ann).includes('cat'))
    expect(await cat.store()).toEqual({ city: 'Porto' })
  })

  it('"No write is lost" if "Bob leads and crashes, and Ann returns"', async () => {
    const { people, begin, votersOf, until } = await meet('bob', 'cleo', 'ann')
    const [bob, cleo, ann] = people
    const wake = begin('sleeps', ann)
    await until(() => !votersOf(bob).includes('ann'))
    await bob.set('city', 'Porto')
    bob.page.crash()
    wake()
    await ann.set('day', 'Monday')
    await ann.saved()
    expect(await cleo.store()).toEqual({ city: 'Porto', day: 'Monday' })
  })
})

describe('reference/failures.md: writes of a page that is cut off', () => {
  /** Longer than a lease, and than the removal of a silent member. */
  const absence = lease + 6_000

  /** The room has applied Cat's write, and she has missed its answer and Ann's next write. */
  async function missAnswer(fault: (typeof faults)[number]) {
    const trip = await three()
    const { people, begin, watch, network, doubles, until } = trip
    const [ann, , cat] = people
    const { ether } = [...doubles.rooms.values()][0] ?? expect.fail()
    const seat = ann.room.store.observe('seat')
    // Holds the leader's answer back until the fault begins.
    ether.block(ann.room.peerId, cat.room.peerId, false)
    const call = watch(cat.room.store.compareAndSet('seat', { revision: 0 }, 'cat'))
    await until(() => seat.current?.value === 'cat')
    const end = begin(fault, cat)
    await network.advance(absence)
    await ann.set('seat', 'ann')
    expect(call).toEqual({})
    return { ...trip, ann, cat, ether, call, end }
  }

  it.each(everyNth(faults, 3))(
    'the room "has applied the write": it "resolves with the result of that time", in a page that %s',
    async (fault) => {
      const { cat, ether, call, end, until } = await missAnswer(fault)
      ether.heal()
      end()
      await until(() => call.at)
      expect([call.error ?? call.value, await cat.store()]).toEqual([true, { seat: 'ann' }])
    },
  )

  it.each(everyNth([2_950, 3_025, 3_100], 3, 1))(
    'a page that wakes has that result if it reaches its leader after %i ms',
    async (late) => {
      const { ann, cat, ether, call, end, network, until } = await missAnswer('sleeps')
      await ann.saved()
      end()
      await network.advance(late)
      ether.heal()
      await until(() => call.at)
      expect([call.error ?? call.value, await cat.store()]).toEqual([true, { seat: 'ann' }])
    },
  )

  it.each(everyNth(lineFaults, 2))(
    'the room "has not": it "sends the write again, in the order of the calls. It is applied once", in a page that %s',
    async (fault) => {
      const { people, begin, ticket, network, done } = await three()
      const [ann, , cat] = people
      const end = begin(fault, cat)
      const calls = Promise.allSettled([ticket(cat), ticket(cat)])
      await network.advance(absence)
      expect(await done(ticket(ann))).toBe(1)
      end()
      expect([await done(calls), await done(ticket(ann))]).toMatchObject([[{ value: 2 }, { value: 3 }], 4])
    },
  )

  it.each(
    everyNth(
      [
        ['the write has a `fence`', true],
        ['the page has made the write while it held a lock', false],
      ],
      2,
      1,
    ),
  )('the room "has not, and %s": it "rejects with `StaleFenceError`. Nothing is written"', async (_, isFenced) => {
    const { people, hold, ask, begin, watch, until } = await three()
    const [ann, , cat] = people
    const [fence, next] = [await hold(cat), ask(ann)]
    const wake = begin('sleeps', cat)
    await until(() => next.value)
    await ann.set('title', 'of Ann')
    wake()
    const write = watch(cat.room.store.set('title', 'of Cat', isFenced ? { fence } : {}))
    await until(() => write.at !== undefined)
    expect([write.error, await ann.store()]).toMatchObject([{ name: 'StaleFenceError' }, { title: 'of Ann' }])
  })
})

describe.runIf(isThorough)('reference/failures.md: pages that stand still', () => {
  it('"After a long stop, `lock.state` is `unsure` until a majority has answered, and then `held` or `lost`"', async () => {
    const { people, hold, begin, network, until } = await meet('ann', 'ben')
    const lock = await hold(people[1])
    const wakes = people.map((person) => begin('sleeps', person))
    await network.advance(60_000)
    for (const wake of wakes) wake()
    expect(lock.state).toBe('unsure')
    await until(() => lock.state !== 'unsure')
    expect(['held', 'lost']).toContain(lock.state)
  })

  it('a frozen page that holds nothing "goes from `suspended` through `joining` to `ready`"', async () => {
    const { people, tabOf, begin, network, until } = await meet('ann', 'ben')
    const [ann, ben] = people
    const statuses = new Set<string>()
    tabOf(ben).setCondition({ visible: false, phone: true, frozen: true })
    await network.advance(100)
    ben.room.observeStatus().subscribe(({ status }) => statuses.add(status))
    const wake = begin('sleeps', ben)
    await ann.set('city', 'Porto')
    await network.advance(20_000)
    wake()
    tabOf(ben).setCondition({ visible: true, phone: true, frozen: false })
    await until(() => statuses.has('ready'))
    expect([[...statuses], await ben.store()]).toEqual([['suspended', 'joining', 'ready'], { city: 'Porto' }])
  })

  it('a frozen page that holds a lock: "If the page leads, it hands over first. Its leases then run out"', async () => {
    const { people, hold, ask, tabOf, begin, until } = await three()
    const [ann, ben] = people
    await hold(ann)
    const next = ask(ben)
    tabOf(ann).setCondition({ visible: false, phone: true, frozen: true })
    await until(() => ![null, ann.room.peerId].includes(ben.room.leader), 200)
    begin('sleeps', ann)
    await until(() => next.value)
    expect(next.at).toBeGreaterThan(lease - 1_000)
  })

  it('"In a room of a laptop and a phone, only the laptop votes" once the phone is locked', async () => {
    const { people, tabOf, votersOf, begin, ticket, watch, until } = await meet('phone', 'laptop')
    const [phone, laptop] = people
    tabOf(phone).setCondition({ visible: false, phone: true, frozen: false })
    await until(() => votersOf(laptop).join() === 'laptop')
    begin('sleeps', phone)
    const call = watch(ticket(laptop))
    await until(() => call.value === 1, 500)
  })

  it('an idle room "takes up to 10 s to notice a silent crash. Holders keep their locks"', async () => {
    const { people, hold, begin, network, until } = await three()
    const [ann, ben] = people
    const lock = await hold(ben)
    await network.advance(lease + 2_000)
    begin('sleeps', ann)
    await until(() => ![null, ann.room.peerId].includes(ben.room.leader), 10_000)
    await network.advance(lease)
    expect(lock.state).toBe('held')
  })

  it('"another tab of that browser takes over its vote after about 8 s. … those tabs keep their locks"', async () => {
    const { people, hold, ticket, watch, until, network } = await meet('ann', 'ann')
    const [stopped, other] = people
    const lock = await hold(other)
    stopped.page.freeze(15_000)
    const call = watch(ticket(other))
    await until(() => call.value === 1, 10_000)
    await network.advance(10_000)
    expect([lock.state, stopped.room.status]).toEqual(['held', 'ready'])
  })
})

describe('reference/failures.md: networks', () => {
  it.each(everyNth(lineFaults, 2, 1))(
    '"a page keeps its locks if it is back within its lease": a writer that %s',
    async (fault) => {
      const { people, hold, ask, begin, network, done } = await three()
      const [ann, , cat] = people
      const [fence, next] = [await hold(cat), ask(ann)]
      const end = begin(fault, cat)
      const write = Promise.allSettled([cat.room.store.set('title', 'Trip', { fence })])
      await network.advance(5_000)
      end()
      await network.advance(lease)
      expect([fence.state, next, await done(write)]).toMatchObject(['held', {}, [{ status: 'fulfilled' }]])
      expect([next.at, await ann.store()]).toEqual([undefined, { title: 'Trip' }])
    },
  )

  it('"A page changes networks": it "writes again within seconds"', async () => {
    const { people, begin, ticket, watch, network, until } = await meet('ann', 'ben')
    const end = begin('is offline', people[1])
    await network.advance(500)
    const call = watch(ticket(people[1]))
    await network.advance(500)
    end()
    await until(() => call.value === 1, 5_000)
  })

  it('"Directly connected peers go on while the server is down"', async () => {
    const { people, hold, ticket, network, done } = await meet('ann', 'ben')
    const [ann, ben] = people
    const lock = await hold(ben)
    network.stopServer()
    await network.advance(2 * lease)
    expect([await done(ticket(ann)), await done(ticket(ben)), lock.state]).toEqual([1, 2, 'held'])
  })

  it('"With `defaults` … an unreachable server does not make `join` fail"', async () => {
    const { visit, enter, network } = await planTrip()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    network.stopServer()
    const [member, newcomer] = [await enter('ann'), await enter('ben')]
    await network.advance(20_000)
    expect([await member.store(), member.room.status, newcomer.room.status]).toEqual([
      { city: 'Porto' },
      'ready',
      'ready',
    ])
  })
})

describe.runIf(isThorough)('reference/locks.md', () => {
  it('`timeout` "ends the wait with `LockTimeoutError`, even if the room has no majority"', async () => {
    const { people, begin, watch, until } = await meet('ann', 'ben')
    begin('is offline', people[1])
    const call = watch(people[1].room.locks.acquire('title', { timeout: 2_000 }))
    await until(() => call.at, 2_100)
    expect(call.error).toMatchObject({ name: 'LockTimeoutError' })
  })

  it('`lease` "says how long a silent page keeps the lock", and `lockDelay` "delays the next grant"', async () => {
    const { people, hold, ask, begin, until } = await three()
    const [ann, , cat] = people
    await hold(cat, { lease: 3_000, lockDelay: 2_000 })
    const next = ask(ann)
    begin('loses its packets', cat)
    await until(() => next.value, 6_500)
    expect(next.at).toBeGreaterThan(4_500)
  })

  it.each(['is offline', 'sleeps'] as const)(
    'a holder that %s at a `revoke` "can save if it is back within its lease"',
    async (fault) => {
      const { people, hold, begin, watch, network, done, until } = await three()
      const [ann, , cat] = people
      const fence = await hold(cat)
      const end = begin(fault, cat)
      const revoked = watch(ann.room.locks.revoke('title', { grace: 2_000 }))
      await network.advance(5_000)
      end()
      await until(() => fence.revoking.aborted)
      await done(cat.room.store.set('title', 'Trip', { fence }))
      await done(fence.release())
      await until(() => revoked.at)
      expect([revoked.error, await ann.store()]).toEqual([undefined, { title: 'Trip' }])
    },
  )

  it('at a `revoke`, "A blocked page gets the whole period once it runs again"', async () => {
    const { people, hold, tabOf, watch, network, timeUntil } = await meet('ann', 'ben')
    const [ann, ben] = people
    const lock = await hold(ben)
    tabOf(ben).thread.block()
    watch(ann.room.locks.revoke('title', { grace: 2_000 }))
    await network.advance(5_000)
    tabOf(ben).thread.unblock()
    expect(await timeUntil(() => lock.state === 'lost')).toBeGreaterThan(1_900)
    expect(lock.signal.reason).toMatchObject({ reason: 'revoked' })
  })

  it.each([
    ['expired', 'the lease ran out', 'is offline'],
    ['frozen', 'the page found out after … the device slept', 'sleeps'],
  ] as const)('a lock is lost with the reason `%s` if "%s"', async (reason, _, fault) => {
    const { people, hold, ask, begin, until } = await three()
    const [ann, , cat] = people
    const [lock, next] = [await hold(cat), ask(ann)]
    const end = begin(fault, cat)
    await until(() => next.value)
    end()
    await until(() => lock.state === 'lost')
    expect(lock.signal.reason).toMatchObject({ name: 'LockLostError', reason })
  })
})

describe('guide/locks.md', () => {
  it.each(everyNth(['sleeps', 'is blocked', 'is offline'] as const, 3))(
    '"A page that falls silent loses its locks after a time called the lease": one of two that %s',
    async (fault) => {
      const { people, hold, ask, begin, tabOf, until } = await meet('ann', 'ben')
      const [ann, ben] = people
      await hold(ann)
      const next = ask(ben)
      if (fault === 'is blocked') tabOf(ann).thread.block()
      else begin(fault, ann)
      await until(() => next.value, 2 * lease)
      expect(next.at).toBeGreaterThan(lease - 1_000)
    },
  )

  it.each(everyNth(lineFaults, 2, 1))(
    '"Also offline, its `lock.signal` aborts before another page gets the lock": one of two that %s',
    async (fault) => {
      const { people, hold, begin, done } = await meet('ann', 'ben')
      const [ann, ben] = people
      const lock = await hold(ann)
      const atGrant = ben.room.locks.request('title', () => [lock.state, lock.signal.aborted])
      begin(fault, ann)
      expect(await done(atGrant)).toEqual(['lost', true])
    },
  )

  it.runIf(isThorough)(
    '"While `isLive` is false, as without a majority, `holder` is only the last known one"',
    async () => {
      const { people, hold, begin, done, until } = await three()
      const [ann, , cat] = people
      const [lock, view] = [await hold(ann), cat.room.locks.observe('title')]
      await until(() => view.current.holder)
      const end = begin('is offline', cat)
      await done(lock.release())
      await until(() => !view.current.isLive, 5_000)
      expect(view.current.holder).toBe(ann.room.peerId)
      end()
      await until(() => view.current.isLive && view.current.holder === null)
    },
  )
})

describe('reference/failures.md: what happens when people leave', () => {
  it('"A person returns alone": "She goes on from the saved work"', async () => {
    const { people, begin, ticket, done, network } = await meet('ann', 'ben')
    const [ann, ben] = people
    const wake = begin('sleeps', ann)
    await done(ticket(ben))
    await ben.saved()
    ben.page.close()
    await network.advance(60_000)
    wake()
    expect(await done(ticket(ann))).toBe(2)
  })

  it('"Most devices vanish at once": "The others go on within seconds", and a room "catches up by itself"', async () => {
    const { people, begin, ticket, watch, until, done } = await three()
    const [ann, ben, cat] = people
    await done(ticket(ann))
    const ends = [begin('sleeps', ann), begin('loses its packets', ben)]
    const call = watch(ticket(cat))
    await until(() => call.value === 2, 7_000)
    for (const end of ends) end()
    expect([await done(ticket(ann)), await done(ticket(ben))]).toEqual([3, 4])
  })

  it.each(everyNth(lineFaults, 2, 1))(
    '"A device is offline": "It writes a draft", and "is `ready` too", if it %s',
    async (fault) => {
      const { people, begin, until } = await three()
      const [ann, , cat] = people
      const end = begin(fault, cat)
      await cat.set('city', 'Porto')
      expect([cat.room.status, await cat.store(), await ann.store()]).toEqual(['ready', { city: 'Porto' }, {}])
      end()
      const city = ann.room.store.observe('city')
      await until(() => city.current?.value === 'Porto')
    },
  )

  it('"The server is down": "A lone one writes a draft"', async () => {
    const { people, network, visit } = await meet('ann')
    const [ann] = people
    network.stopServer()
    await ann.set('city', 'Porto')
    network.startServer()
    await network.settle()
    await ann.saved()
    await ann.crash()
    expect(await visit('ben', ({ store }) => store())).toEqual({ city: 'Porto' })
  })

  it.runIf(isThorough)(
    '"Variables … go on between connected pages", also while the server is down and a majority sleeps',
    async () => {
      const { people, enter, begin, network, until } = await meet('ann', 'ben')
      const [ann, ben] = people
      const cat = await enter('cat', { role: 'learner' })
      const [ofBen, ofCat] = [ben.room.variable('title'), cat.room.variable('title')]
      await network.settle()
      network.stopServer()
      begin('sleeps', ann)
      await network.advance(5_000)
      void ofBen.set('Trip')
      await until(() => ofCat.current === 'Trip', 1_000)
    },
  )
})
