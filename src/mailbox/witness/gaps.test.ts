import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import type { Waiting } from '../../client/waiting.js'
import { observeSaving } from '../index.js'
import { planTrip } from '../test-trip.js'

type Trip = Awaited<ReturnType<typeof planTrip>>
type Person = Awaited<ReturnType<Trip['open']>>

const names = ['ann', 'ben', 'cat']
const lines = ['offline', 'silent'] as const

/** So many people are online, vote, and are saved. Ann leads. */
async function together(count: number, seed = 'gaps') {
  const trip = await planTrip('/signal', { latency: 25, seed })
  const { network, doubles, until } = trip
  const people: Person[] = []
  for (const name of names.slice(0, count)) people.push(await trip.enter(name, { onWaiting() {} }))
  const [ann, ben] = people as [Person, Person]
  await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  await ann.set('first', 0)
  await network.settle()

  async function gap(name: string, line: 'offline' | 'silent', ms: number): Promise<void> {
    doubles.setLine(name, line)
    await network.advance(ms)
    doubles.setLine(name, 'up')
  }

  /** Resolves with the virtual ms until the promise has resolved. */
  function timeOf(promise: Promise<unknown>): Promise<number> {
    const from = doubles.world.now
    return trip.done(promise.then(() => doubles.world.now - from))
  }

  /** Calls `call` now and each second. `stop` resolves with the messages of the calls that were rejected. */
  function eachSecond(call: (count: number) => Promise<unknown>) {
    const calls: Promise<unknown>[] = []
    let isStopped = false
    const next = () => {
      if (isStopped) return
      calls.push(call(calls.length + 1).then(() => [], String))
      doubles.world.after(1_000, 'the next call', next)
    }
    next()
    return async () => {
      isStopped = true
      return { count: calls.length, rejected: (await trip.done(Promise.all(calls))).flat() }
    }
  }

  return { ...trip, people, ann, ben, gap, timeOf, eachSecond }
}

const savingOf = ({ room }: Person) => observeSaving(room).current.state
const threadOf = ({ doubles }: Pick<Trip, 'doubles'>, name: string) =>
  doubles.seats().find(({ browser }) => browser.id === doubles.idOf(name))?.thread ?? expect.unreachable()

describe('[X10] a lease is a lease', () => {
  const gaps = [2, 3].flatMap((count) =>
    ['ann', 'ben'].flatMap((name) =>
      lines.flatMap((line) => [1_000, 2_500, 4_000, 5_000, 6_000].map((ms) => [count, name, line, ms] as const)),
    ),
  )
  it.each(everyNth(gaps, isThorough ? 9 : 40, 9))(
    'of %i holders that write, %s is %s for %i ms: all lasts',
    async (count, name, line, ms) => {
      const { people, network, gap, eachSecond, done } = await together(count, `${name} ${ms}`)
      const locks = await done(Promise.all(people.map(({ room }) => room.locks.acquire(room.user))))
      const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
      await network.advance(1_000 + (ms % 1_700))
      await gap(name, line, ms)
      await network.advance(15_000)
      const results = await Promise.all(writers.map((stop) => stop()))
      expect([locks.map(({ state }) => state), results.flatMap(({ rejected }) => rejected)]).toEqual([
        people.map(() => 'held'),
        [],
      ])
      for (const [i, one] of people.entries())
        expect([(await one.store())[one.room.user], one.room.unmerged.current]).toEqual([results[i]?.count, []])
    },
  )

  it('his read of the box outlasts his gap, and his draft does not become a copy', async () => {
    // Without a leader the lowest id sends, and a new sender reads the box first.
    let trip = await together(2)
    for (let i = 0; trip.ben.room.peerId > trip.ann.room.peerId; i++) trip = await together(2, `ids ${i}`)
    const { ann, ben, doubles, network, done, until } = trip
    const lock = await done(ann.room.locks.acquire('plan'))
    await network.settle()
    await ben.set('before', 1)
    doubles.setLine('ben', 'silent')
    await ben.set('drafted', 2)
    const calls = new Set<string>()
    doubles.mailbox.passes = ({ call, browser }) => {
      if (browser.id === doubles.idOf('ben')) calls.add(call)
      return true
    }
    // The box answers him again before signaling does.
    const device = doubles.internet.device(doubles.idOf('ben'))
    device.lag = 500
    doubles.setLine('ben', 'up')
    await network.advance(450)
    expect([calls.has('list'), calls.has('put')]).toEqual([true, false])
    device.lag = 0
    await until(() => savingOf(ben) === 'saved')
    await network.settle()
    expect([lock.state, await ann.store()]).toMatchObject(['held', { before: 1, drafted: 2 }])
  })

  const pairs = gaps.filter(([count]) => count === 2)
  it.runIf(isThorough).each(everyNth(pairs, 9))(
    'of %i, %s holds nothing and is %s for %i ms: the other keeps her lock',
    async (_, name, line, ms) => {
      const { people, network, gap, eachSecond, done } = await together(2, `other ${name} ${ms}`)
      const holder = people.find(({ room }) => room.user !== name) as Person
      const lock = await done(holder.room.locks.acquire('plan'))
      const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
      await network.advance(1_000 + (ms % 1_700))
      await gap(name, line, ms)
      await network.advance(15_000)
      const results = await Promise.all(writers.map((stop) => stop()))
      expect([lock.state, results.flatMap(({ rejected }) => rejected)]).toEqual(['held', []])
      for (const [i, one] of people.entries())
        expect([(await holder.store())[one.room.user], one.room.unmerged.current]).toEqual([results[i]?.count, []])
    },
  )

  it.each(everyNth(gaps, isThorough ? 21 : 40, 21))(
    'of %i, %s is %s for %i ms with decisions under way: each counts once',
    async (count, name, line, ms) => {
      const { people, network, gap, eachSecond, done } = await together(count, `decisions ${name} ${ms}`)
      const [{ room }, other] = [people[names.indexOf(name)], people[1 - names.indexOf(name)]] as [Person, Person]
      const voteOf = (one: typeof room) => one.barrier('vote', { parties: 2, timeout: Infinity }).wait()
      const vote = voteOf(room)
      await network.advance(500)
      const stop = eachSecond((n) => Promise.all([room.counter('n').add(1), room.store.set('note', n)]))
      await network.advance(1_000)
      await gap(name, line, ms)
      await network.advance(10_000)
      const { count: calls, rejected } = await stop()
      await done(Promise.all([vote, voteOf(other.room)]))
      expect([rejected, await done(other.room.counter('n').get())]).toEqual([[], calls])
    },
  )

  it.runIf(isThorough)('the only voter loses packets for 6 s, while a hidden phone writes', async () => {
    const { people, ann, doubles, network, gap, eachSecond, done, until } = await together(2)
    doubles.pages[1]?.setCondition({ visible: false, phone: true, frozen: false })
    await until(() => ann.room.members.current.some(({ role }) => role === 'learner'))
    const lock = await done(ann.room.locks.acquire('plan'))
    const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
    await network.advance(1_500)
    await gap('ann', 'silent', 6_000)
    await network.advance(10_000)
    const results = await Promise.all(writers.map((stop) => stop()))
    expect([lock.state, results.flatMap(({ rejected }) => rejected)]).toEqual(['held', []])
  })

  it.runIf(isThorough)('her probes are lost with her socket, and she does not go on by their silence', async () => {
    const trip = await together(3)
    const { ann, ben, people, doubles, network, done, gap, until } = trip
    const lock = await done(ann.room.locks.acquire('plan'))
    const [{ ether } = expect.unreachable()] = doubles.rooms.values()
    for (const { room } of people.slice(1)) {
      ether.block(ann.room.peerId, room.peerId, false)
      ether.block(room.peerId, ann.room.peerId, false)
    }
    await ben.set('note', 1)
    await ben.saved()
    await until(() => ann.room.status === 'no-quorum')
    const others = ['ben', 'cat'].map((name) => threadOf(trip, name))
    for (const thread of others) thread.block()
    await network.advance(600)
    await gap('ann', 'offline', 100)
    await network.advance(2_200)
    for (const thread of others) thread.unblock()
    ether.heal()
    await network.advance(10_000)
    expect(lock.state).toBe('held')
  })

  it.runIf(isThorough)(
    'the others have saved work in his gap, and his link to their leader is the last to work again',
    async () => {
      const { ann, ben, people, doubles, network, done, gap, eachSecond } = await together(3)
      const lock = await done(ben.room.locks.acquire('plan'))
      const [{ ether } = expect.unreachable()] = doubles.rooms.values()
      const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
      await network.advance(2_000)
      const isBack = gap('ben', 'offline', 2_500)
      for (const { room } of people) ether.giveUp(room.peerId, ben.room.peerId)
      await isBack
      // The new link falls silent right after its greeting.
      await done(
        new Promise((resolve) => {
          const stop = ben.room.members.subscribe((members) => {
            if (!members.some(({ user, connected }) => user === 'ann' && connected)) return
            ether.block(ann.room.peerId, ben.room.peerId, false)
            resolve(stop())
          })
        }),
      )
      await network.advance(3_300)
      ether.heal()
      await network.advance(10_000)
      const results = await Promise.all(writers.map((stop) => stop()))
      expect([lock.state, results.flatMap(({ rejected }) => rejected)]).toEqual(['held', []])
    },
  )

  it("a holder's write is saving while her lease runs, and then reaches her disk", async () => {
    const { ben, network, done, timeOf, until } = await together(3)
    const lock = await done(ben.room.locks.acquire('plan'))
    network.goOffline('ben')
    const written = ben.room.store.set('note', 1)
    await network.advance(11_000)
    expect([savingOf(ben), lock.state]).toEqual(['saving', 'unsure'])
    expect(await timeOf(written)).toBeLessThan(4_000)
    await until(() => savingOf(ben) === 'local', 1_000)
  })

  it.each(everyNth(['is hidden', 'leaves', 'calls recover()'], 3))('a holder that %s drafts at once', async (how) => {
    const { ben, doubles, network, done, timeOf, enter } = await together(2)
    await done(ben.room.locks.acquire('plan'))
    network.goOffline('ben')
    const written = ben.room.store.set('note', 1)
    await network.advance(3_000)
    if (how === 'is hidden') doubles.pages.at(-1)?.setCondition({ visible: false, phone: true, frozen: false })
    const ended =
      how === 'leaves' ? ben.room.leave() : how === 'is hidden' || ben.room.recover({ acceptDataLoss: true })
    expect(await timeOf(Promise.all([written, ended]))).toBeLessThan(1_000)
    await ben.crash()
    network.goOnline('ben')
    expect(await (await enter('ben')).store()).toMatchObject({ note: 1 })
  })

  it("an edit's own lock does not keep typing from the disk", async () => {
    const { ben, network, timeOf, until } = await together(2)
    const edit = editKey<string>(ben.room.store, 'text', { resume: true })
    edit.update(() => 'a')
    await network.settle()
    network.goOffline('ben')
    edit.update((text) => `${text}b`)
    expect(await until(() => savingOf(ben) === 'local')).toBeLessThan(1_000)
    expect(await timeOf(edit.finish())).toBeLessThan(1_000)
  })

  it.runIf(isThorough).each(lines)(
    'both of a pair are %s, and the first that is back waits for the other',
    async (line) => {
      const { people, doubles, network, done, gap, eachSecond } = await together(2)
      const locks = await done(Promise.all(people.map(({ room }) => room.locks.acquire(room.user))))
      const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
      doubles.setLine('ben', line)
      await gap('ann', line, 4_000)
      await gap('ben', line, 2_000)
      await network.advance(15_000)
      const results = await Promise.all(writers.map((stop) => stop()))
      expect([locks.map(({ state }) => state), results.flatMap(({ rejected }) => rejected)]).toEqual([
        ['held', 'held'],
        [],
      ])
    },
  )
})

describe('[N4] a write that reached both the room and a draft', () => {
  const cases = [2, 3].flatMap((count) =>
    ['ann', 'ben'].flatMap((name) => [0, 20, 40, 500].map((after) => [count, name, after] as const)),
  )
  it.each(everyNth(cases, isThorough ? 9 : 16, 9))(
    'of %i that write own keys, %s loses packets %i ms after a write',
    async (count, name, after) => {
      const { people, network, gap, eachSecond, until } = await together(count, `both ${after}`)
      const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
      await network.advance(2_000 + after)
      await gap(name, 'silent', 4_500)
      const results = await Promise.all(writers.map((stop) => stop()))
      await network.advance(10_000)
      await until(() => people.every((one) => savingOf(one) === 'saved'))
      const all = Object.fromEntries(results.map(({ count }, i) => [names[i], count]))
      for (const one of people)
        expect([await one.store(), one.room.unmerged.current]).toEqual([{ first: 0, ...all }, []])
    },
  )

  it('does not let her replace the same value that another page has saved', async () => {
    const { ann, ben, doubles, done, until } = await together(3)
    doubles.setLine('ben', 'silent')
    await ben.set('done', 1)
    await ben.set('done', 0)
    // The held frames are lost with their links.
    doubles.setLine('ben', 'offline')
    await done(ann.room.store.set('done', 1))
    await ann.saved()
    doubles.setLine('ben', 'up')
    await until(() => ben.room.unmerged.current.length > 0)
    expect([await ann.store(), ben.room.unmerged.current]).toMatchObject([{ done: 1 }, [{ key: 'done', value: 0 }]])
  })
})

describe('[X7][X10] a late pong is no outage', () => {
  it.each(everyNth(['ann', 'ben'], 2))(
    '%s locks her phone, and the write of the other is saved within 1 s of its answer',
    async (name) => {
      const { people, doubles, until } = await together(2)
      const other = people.find(({ room }) => room.user !== name) as Person
      let puts = 0
      doubles.mailbox.onput = () => void puts++
      doubles.setAsleep(name, true)
      await other.set('note', 1)
      expect(await until(() => savingOf(other) === 'saved')).toBeLessThan(1_000)
      expect(puts).toBeLessThan(3)
    },
  )

  it.runIf(isThorough)('a lone page notices no stall of 1.5 s, at any instant', async () => {
    const { ann, doubles, network, done, gap } = await together(1)
    const lock = await done(ann.room.locks.acquire('plan'))
    await network.settle()
    const [seats, seen] = [[...doubles.internet.seats], new Set<unknown>()]
    doubles.world.check(() => void seen.add(lock.state).add(ann.room.status))
    observeSaving(ann.room).subscribe(({ error }) => error && seen.add(error.message))
    for (let i = 0; i < 20; i++) {
      await gap('ann', 'silent', 1_500)
      await network.advance(2_600)
    }
    expect([[...seen], [...doubles.internet.seats].map((seat) => seats.includes(seat))]).toEqual([
      ['held', 'ready'],
      [true],
    ])
  })

  it.runIf(isThorough).each([6_000, 9_000])(
    'writes and edits go on with the line, after a stall of %i ms in an upload',
    async (ms) => {
      const { ann, doubles, network, gap, timeOf, until } = await together(1)
      const edit = (text: string) => {
        const field = editKey<string>(ann.room.store, 'plan')
        field.update(() => text)
        return field.finish()
      }
      // An upload of 40 s, as that of 10 MB at 2 Mbit/s.
      doubles.mailbox.uploadRate = 1.5
      await ann.set('photo', crypto.getRandomValues(new Uint8Array(60_000)))
      await network.advance(2_900)
      await gap('ann', 'silent', ms)
      // X13: the copy with this grant has the photo too.
      const asked = ann.room.locks.request('till', () => 'granted')
      for (let i = 0; i < 6; i++) {
        const calls = [ann.room.store.set('note', i), edit(`${i}`)]
        expect(await timeOf(Promise.all(calls))).toBeLessThan(i === 0 ? 3_000 : 500)
        await network.advance(1_000)
      }
      expect(savingOf(ann)).toBe('saving')
      await until(() => savingOf(ann) === 'saved', 120_000)
      expect(await asked).toBe('granted')
    },
  )

  const jumps = [0, 300, 600].flatMap((after) => [1_500, 2_000].map((lag) => [2 * lag, after] as const))
  it.runIf(isThorough).each(everyNth(jumps, 3))(
    "a pair's round trip jumps to %i ms, %i ms after a write",
    async (trip, after) => {
      const { people, ann, ben, doubles, network, done, eachSecond, until } = await together(2)
      const [lock, lag] = [await done(ben.room.locks.acquire('plan')), trip / 2]
      const resets: unknown[] = []
      for (const { room } of people) room.addEventListener('reset', ({ detail }) => resets.push(detail.cause))
      const writers = people.map(({ room }) => eachSecond((n) => room.store.set(room.user, n)))
      await network.advance(2_000 + after)
      for (const room of doubles.rooms.values()) room.ether.slowDown(ann.room.peerId, ben.room.peerId, lag)
      for (const name of ['ann', 'ben']) doubles.internet.device(doubles.idOf(name)).lag = lag
      doubles.mailbox.delay = () => lag
      await network.advance(40_000)
      const results = await Promise.all(writers.map((stop) => stop()))
      expect([lock.signal.aborted, resets, results.flatMap(({ rejected }) => rejected)]).toEqual([false, [], []])
      // A follower's confirmation takes two round trips, so its lock is unsure between two of them: at 3 s, for about 1 s.
      await until(() => lock.state === 'held', trip > 3_000 ? 10_000 : 2_000)
      // On such a line both pages send. That takes four round trips, or eight if their copies cross.
      await until(() => people.every((one) => savingOf(one) === 'saved'), 10 * trip)
    },
  )
})

describe('[X10] a lone page decides on fresh data', () => {
  const takeSeat = ({ room }: Person) => room.store.compareAndSet('seat', { revision: 0 }, room.user)

  it.each(everyNth(['is in confirm()', 'holds a lock in confirm()', 'is hidden on a dead line'], 3, 1))(
    'Ann %s while Ben takes the seat, and she gets false',
    async (how) => {
      const trip = await together(1)
      const { ann, doubles, network, done, enter } = trip
      if (how.startsWith('holds')) await done(ann.room.locks.acquire('plan'))
      await network.settle()
      const thread = threadOf(trip, 'ann')
      if (how.endsWith('confirm()')) thread.block()
      else {
        doubles.pages[0]?.setCondition({ visible: false, phone: false, frozen: false })
        doubles.setLine('ann', 'silent')
      }
      const ben = await enter('ben')
      expect(await done(takeSeat(ben))).toBe(true)
      await ben.saved()
      await ben.crash()
      doubles.setLine('ann', 'up')
      const hers = takeSeat(ann)
      thread.unblock()
      expect([await done(hers), await ann.store(), ann.room.unmerged.current]).toMatchObject([
        false,
        { seat: 'ben' },
        [],
      ])
    },
  )

  it.each(
    everyNth(
      [
        ['her lid is shut', 500, ['held']],
        ['her line is silent', 500, ['held']],
        ['her line stays silent', 12_000, ['lost', 'held']],
      ] as const,
      3,
      2,
    ),
  )('a newcomer asks for her lock while %s, and goes on', async (how, more, states) => {
    const { ann, doubles, network, done, open, until } = await together(1)
    const locks = [await done(ann.room.locks.acquire('plan'))]
    await network.settle()
    let mostHolders = 0
    const device = doubles.internet.device(doubles.idOf('ann'))
    doubles.world.check(() => {
      const held = locks.filter(({ state }, i) => state === 'held' && !(i === 0 && device.isAsleep))
      mostHolders = Math.max(mostHolders, held.length)
    })
    const setAway = (isAway: boolean) =>
      how.includes('lid') ? doubles.setAsleep('ann', isAway) : doubles.setLine('ann', isAway ? 'silent' : 'up')
    setAway(true)
    const ben = await open('ben')
    const asked = ben.room.locks.acquire('plan').then((lock) => locks.push(lock))
    await until(() => ben.room.status === 'ready')
    await network.advance(more)
    setAway(false)
    await network.advance(15_000)
    // She keeps her session in the newcomer's fork while its lease runs.
    expect(locks.map(({ state }) => state)).toEqual(states)
    await done(Promise.all([locks[0]?.release(), asked]))
    expect(mostHolders).toBe(1)
  })

  it.each(everyNth(['her lid is shut', 'her line is silent'], 2))(
    '[S14] her partner gets her lock one lease after %s, and she has lost it by then',
    async (how) => {
      const { ann, ben, doubles, network, done, timeOf } = await together(2)
      const hers = await done(ann.room.locks.acquire('plan'))
      const his = ben.room.locks.acquire('plan').then(() => how.includes('lid') || hers.state)
      await network.advance(1_000)
      if (how.includes('lid')) doubles.setAsleep('ann', true)
      else doubles.setLine('ann', 'silent')
      const waited = await timeOf(his)
      expect([waited > 14_000, waited < 17_000, await his]).toEqual([true, true, how.includes('lid') || 'lost'])
    },
  )

  it.each(everyNth([4_000, 3_000, 3_500], 3))(
    '[S14] her lock has one holder if their link breaks, and her line falls silent %i ms later',
    async (ms) => {
      const { ann, ben, doubles, network, done } = await together(2)
      const hers = await done(ann.room.locks.acquire('plan'))
      const his = ben.room.locks.acquire('plan').then(() => hers.state)
      await network.advance(1_000)
      network.partition(['ann'])
      await network.advance(ms)
      doubles.setLine('ann', 'silent')
      expect(await done(his)).toBe('lost')
    },
  )

  it.runIf(isThorough)(
    'a loop of decisions lists the box once in 2 s at most, and its calls keep their order',
    async () => {
      const { ann, doubles, network, done, timeOf } = await together(1)
      let lists = 0
      doubles.mailbox.passes = ({ call }, step) => {
        if (call === 'list' && step === 'request') lists += 1
        return true
      }
      await network.advance(5_000)
      const { store } = ann.room
      const [, revision, entries] = await done(Promise.all([takeSeat(ann), store.set('note', 1), store.entries('')]))
      expect(entries.find(({ key }) => key === 'seat')?.revision).toBeLessThan(revision)
      const [from, times] = [doubles.world.now, [] as number[]]
      for (let i = 0; i < 100; i++) {
        times.push(await timeOf(ann.room.counter('n').add(1)))
        await network.advance(80)
      }
      // An upload takes 50 ms. Virtual time also follows real time, so a busy machine lengthens single calls.
      expect(times.filter((time) => time < 100).length).toBeGreaterThan(75)
      expect(Math.max(...times)).toBeLessThan(1_000)
      expect(lists).toBeLessThan((doubles.world.now - from) / 2_000 + 2)
    },
  )

  it.runIf(isThorough)('the hint of each slow list ends with its wait, by a status that the app hears', async () => {
    const { enter, doubles, network, done } = await planTrip()
    const heard: string[] = []
    const { room } = await enter('ann', { onWaiting: ({ reason }) => heard.push(reason) })
    room.observeStatus().subscribe(({ status }) => heard.push(status))
    room.addEventListener('statuschange', ({ detail }) => heard.push(`event: ${detail.status}`))
    for (const [delay, expected] of [
      [2_800, ['loading', 'ready', 'event: ready']],
      [100, []],
      [2_800, ['loading', 'ready', 'event: ready']],
    ] as const) {
      await network.advance(10_000)
      heard.length = 0
      const delays = [delay]
      doubles.mailbox.delay = () => delays.pop() ?? 0
      await done(room.counter('n').add(1))
      expect(heard).toEqual(expected)
    }
  })

  it.each(everyNth(['fails', 'stalls'], 2))('a box that %s delays a decision, and no hold or release', async (how) => {
    const { enter, doubles, network, done, until } = await planTrip()
    const reasons: Waiting[] = []
    const { room } = await enter('ann', { onWaiting: (why) => reasons.push(why) })
    const [kept, given] = await done(Promise.all([room.locks.acquire('kept'), room.locks.acquire('given')]))
    await network.advance(5_000)
    const { delay } = doubles.mailbox
    if (how === 'fails') network.cutMailbox()
    else doubles.mailbox.delay = () => 60_000
    const states = new Set<string>()
    doubles.world.check(() => void states.add(kept.state))
    let isAnswered = false
    const asked = room.locks.request('plan', () => {
      isAnswered = true
    })
    await done(given.release())
    await network.advance(3_000)
    expect([isAnswered, reasons.at(-1)?.message]).toEqual([false, expect.stringContaining('mailbox')])
    await network.advance(20_000)
    expect(isAnswered).toBe(false)
    network.healMailbox()
    doubles.mailbox.delay = delay
    // A stalled request of this double never ends early.
    await until(() => isAnswered, how === 'fails' ? 3_000 : 130_000)
    await asked
    expect([...states]).toEqual(['held'])
  })
})

describe('[X10] a new room without a network', () => {
  it.each(
    everyNth(
      lines.flatMap((line) => (['local', 'ready'] as const).map((until) => [line, until] as const)),
      4,
      3,
    ),
  )('opens within 4 s on a line that is %s, with until: %s', async (line, until) => {
    const { enter, visit, doubles } = await planTrip()
    doubles.setLine('ann', line)
    const from = doubles.world.now
    const ann = await enter('ann', { until })
    expect(doubles.world.now - from).toBeLessThan(4_000)
    await ann.set('milk', 1)
    doubles.setLine('ann', 'up')
    await ann.saved()
    await ann.crash()
    expect(await visit('ben', ({ store }) => store())).toEqual({ milk: 1 })
  })
})
