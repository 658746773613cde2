import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { JoinOptions } from '../../client/options.js'
import { Edits } from '../../client/store/edits.js'
import type { Waiting } from '../../client/waiting.js'
import { planWitnessedTrip } from '../test-trip.js'

type Person = Awaited<ReturnType<Awaited<ReturnType<typeof planWitnessedTrip>>['open']>>

const takeSeat = ({ room }: Person, seat = 'seat') => room.store.compareAndSet(seat, { revision: 0 }, room.user)

/** The result of a call so far. */
function follow<T>(call: Promise<T>): { result: T | 'waits' | 'fails' } {
  const seen: { result: T | 'waits' | 'fails' } = { result: 'waits' }
  call.then(
    (result) => Object.assign(seen, { result }),
    () => Object.assign(seen, { result: 'fails' }),
  )
  return seen
}

/** The browser `desk` has a tab for each of these users, and all is saved. */
async function atOneDesk(users = ['ann', 'ben', 'cat'], usual: JoinOptions = {}) {
  const trip = await planWitnessedTrip()
  const reasons: Waiting[] = []
  const openTab = (user: string) => trip.enter('desk', { user, onWaiting: (why) => reasons.push(why), ...usual })
  const tabs: Person[] = []
  for (const user of users) tabs.push(await openTab(user))
  await trip.network.advance(3_000)
  for (const tab of tabs) await tab.saved()
  const [ann, ben] = tabs as [Person, Person]
  return { ...trip, tabs, ann, ben, openTab, reasons }
}

describe("[X15] after the server's goodbye, tabs of several users go on", () => {
  it('a lock stays held and passes on, a seat has one winner, and all is saved afterwards', async () => {
    const { ann, ben, tabs, network, done, visit } = await atOneDesk()
    const lock = await done(ann.room.locks.acquire('plan'))
    const view = ben.room.locks.observe('plan')
    view.subscribe(() => {})
    network.stopServer()
    await network.advance(20_000)
    expect([lock.state, view.current.user, view.current.isLive]).toEqual(['held', 'ann', true])
    const [next] = await done(Promise.all([ben.room.locks.acquire('plan'), lock.release()]))
    const wins = await done(Promise.all(tabs.map((tab) => takeSeat(tab))))
    expect(wins.sort()).toEqual([false, false, true])
    network.startServer()
    for (const tab of tabs) await tab.saved()
    await network.advance(16_000)
    expect([next.state, await visit('zoe', (zoe) => done(takeSeat(zoe)))]).toEqual(['held', false])
  })

  const reloads: [count: number, at: number][] = [
    [2, 0],
    [3, 0],
    [2, 1],
  ]
  it.runIf(isThorough).each(reloads)('of %i tabs, the one at %i is reloaded', async (count, at) => {
    const { tabs, network, done, openTab } = await atOneDesk(['ann', 'ben', 'cat'].slice(0, count))
    const [reloaded, holder] = [tabs[at], tabs[1 - at]] as [Person, Person]
    const lock = await done(holder.room.locks.acquire('plan'))
    network.stopServer()
    await network.advance(5_000)
    reloaded.page.close()
    await network.advance(1_000)
    const again = await openTab(reloaded.room.user)
    expect([await done(takeSeat(again)), await done(takeSeat(holder))]).toEqual([true, false])
    await network.advance(16_000)
    expect([lock.state, await done(again.room.counter('n').add(1))]).toEqual(['held', 1])
  })

  it.each(
    everyNth<[string, string[], boolean, JoinOptions]>(
      [
        ['the server has crashed', ['ann', 'ben'], false, {}],
        ['they have one user', ['ann', 'ann'], true, {}],
        ['the room has a second server', ['ann', 'ben'], true, { signaling: ['/signal', '/other'] }],
      ],
      3,
    ),
  )('they wait and say why if %s', async (_, users, saysGoodbye, options) => {
    const { ann, reasons, doubles, network } = await atOneDesk(users, options)
    doubles.internet.setServer('stopped', saysGoodbye)
    await network.advance(100)
    const seat = follow(takeSeat(ann))
    await network.advance(8_000)
    expect([seat.result, reasons.at(-1)?.message]).toEqual(['waits', expect.stringContaining('no signaling server')])
  })

  it('a goodbye ends with the next answer, so it does not count for a crash after that', async () => {
    const { ann, doubles, network, done } = await atOneDesk(['ann', 'ben'])
    network.stopServer()
    await done(ann.room.counter('n').add(1))
    network.startServer()
    await ann.saved()
    doubles.internet.setServer('stopped')
    await network.advance(100)
    const seat = follow(takeSeat(ann))
    await network.advance(5_000)
    expect(seat.result).toBe('waits')
  })

  const instants = isThorough ? [0, 10, 300, 1_000, 2_500, 5_000, 7_000, 13_000] : [0]
  it.each((['offline', 'silent'] as const).flatMap((line) => instants.map((ms) => [line, ms] as const)))(
    'their line is %s, and the server returns %i ms later: no seat and no lock is given twice',
    async (line, ms) => {
      const { ann, ben, doubles, network, done, open, until } = await atOneDesk(['ann', 'ben'])
      const locks = [await done(ann.room.locks.acquire('plan'))]
      network.stopServer()
      await network.advance(4_000)
      expect(await done(ben.room.counter('n').add(1))).toBe(1)
      doubles.setLine('desk', line)
      const theirs = [follow(takeSeat(ann, 'first'))]
      await network.advance(ms)
      network.startServer()
      theirs.push(follow(takeSeat(ben, 'second')))
      const zoe = await open('zoe')
      await done(zoe.room.locks.acquire('plan'))
      expect(locks[0]?.signal.aborted).toBe(true)
      expect(await done(Promise.all([takeSeat(zoe, 'first'), takeSeat(zoe, 'second')]))).toEqual([true, true])
      doubles.setLine('desk', 'up')
      await until(() => theirs.every(({ result }) => result !== 'waits'), 90_000)
      expect(theirs.map(({ result }) => result)).not.toContain(true)
    },
  )

  it('they have missed a run of the server, and do not go on when it is down again', async () => {
    const { ann, network, done, visit } = await atOneDesk(['ann', 'ben'])
    network.stopServer()
    await done(ann.room.counter('n').add(1))
    network.goOffline('desk')
    network.startServer()
    expect(await visit('zoe', (zoe) => done(takeSeat(zoe)))).toBe(true)
    network.stopServer()
    network.goOnline('desk')
    const seat = follow(takeSeat(ann))
    await network.advance(8_000)
    expect(seat.result).toBe('waits')
  })

  it('a visitor has won in a gap of their line, just before the goodbye', async () => {
    const { ann, doubles, network, done, enter } = await atOneDesk(['ann', 'ben'])
    for (const page of doubles.pages) page.setCondition({ visible: false, phone: false, frozen: false })
    doubles.setLine('desk', 'silent')
    const zoe = await enter('zoe')
    expect(await done(takeSeat(zoe))).toBe(true)
    zoe.page.close()
    await network.advance(100)
    doubles.setLine('desk', 'up')
    network.stopServer()
    await network.advance(100)
    const seat = follow(takeSeat(ann))
    await network.advance(8_000)
    expect(seat.result).toBe('waits')
  })

  it.runIf(isThorough)('they go on although a visitor has come and gone earlier', async () => {
    const { ann, network, done, enter } = await atOneDesk(['ann', 'ben'])
    const zoe = await enter('zoe')
    await done(zoe.room.leave())
    await network.advance(5_000)
    network.stopServer()
    expect(await done(takeSeat(ann))).toBe(true)
  })
})

describe('[X10] the tabs of a browser share their draft', () => {
  it.each(everyNth(['is alone', 'has lost its majority'], 2))(
    "a field's lock keeps the other tab out in a browser that %s",
    async (how) => {
      const { ann, ben, network, done, until, enter } = await atOneDesk(['ann', 'ben'])
      for (const name of how === 'is alone' ? [] : ['yan', 'zoe']) await enter(name)
      await network.advance(3_000)
      const [hers, his] = [new Edits(ann.room, 'text'), new Edits(ben.room, 'text')]
      const view = ben.room.locks.observe('text')
      view.subscribe(() => {})
      network.goOffline('desk')
      await until(() => !view.current.isLive)
      hers.update(() => 'Milk', undefined)
      await until(() => his.otherHolder(view.current) === 'ann')
      await network.advance(20_000)
      expect(his.otherHolder(view.current)).toBe('ann')
      await done(hers.finish())
      await until(() => view.current.holder === null)
      his.update((text) => `${text} and tea`, undefined)
      expect([await done(his.finish()), view.current.isLive, await ann.store()]).toEqual([
        true,
        false,
        { text: 'Milk and tea' },
      ])
    },
  )

  it.runIf(isThorough)(
    'recover() acts for each tab, also a later one, and views are live, until signaling returns',
    async () => {
      const { ann, ben, openTab, network, done, until } = await atOneDesk(['ann', 'ann'])
      const views = [ann, ben].map(({ room }) => room.locks.observe('plan'))
      for (const view of views) view.subscribe(() => {})
      network.goOffline('desk')
      await until(() => views.every(({ current }) => !current.isLive))
      const lock = ben.room.locks.acquire('plan')
      await network.advance(1_000)
      await done(ann.room.recover({ acceptDataLoss: true }))
      expect((await done(lock)).state).toBe('held')
      await until(() => views.every(({ current }) => current.isLive && current.holder === ben.room.peerId))
      await network.advance(15_000)
      expect(await done(takeSeat(await openTab('ann')))).toBe(true)
      network.goOnline('desk')
      await ann.saved()
      network.goOffline('desk')
      const seats = [ann, ben].map((tab) => follow(takeSeat(tab, 'other')))
      await network.advance(5_000)
      expect(seats.map(({ result }) => result)).toEqual(['waits', 'waits'])
    },
  )

  it('recover() does not outlast the visit of its browser', async () => {
    const { ann, openTab, network, done } = await atOneDesk(['ann'])
    network.goOffline('desk')
    await ann.set('note', 1)
    await done(ann.room.recover({ acceptDataLoss: true }))
    ann.page.close()
    await network.advance(60_000)
    const seat = follow(takeSeat(await openTab('ann')))
    await network.advance(5_000)
    expect(seat.result).toBe('waits')
  })
})
