import { describe, expect, it } from 'vitest'
import { isThorough } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import type { Waiting } from '../../client/waiting.js'
import { serveGuests } from '../../guests/index.js'
import { observeSaving } from '../index.js'
import { planWitnessedTrip } from '../test-trip.js'

type Trip = Awaited<ReturnType<typeof planWitnessedTrip>>
type Person = Awaited<ReturnType<Trip['open']>>

const takeSeat = ({ room }: Person) => room.store.compareAndSet('seat', { revision: 0 }, room.user)
const isLocal = ({ room }: Person) => observeSaving(room).current.state === 'local'

/** Ann's browser has the room, and has `how` lost its network. `ann` is her open page. */
async function afterLoss(how: string, line: 'up' | 'offline' | 'silent') {
  const trip = await planWitnessedTrip()
  const { enter, open, doubles, network, until } = trip
  const reasons: Waiting[] = []
  const options = { onWaiting: (why: Waiting) => reasons.push(why) }
  const leader = how.includes('follows') || how.includes('not last') ? await enter('ben') : undefined
  let ann: Person = await enter('ann', options)
  const ben = leader ?? (how.includes('leads') ? await enter('ben') : undefined)
  await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
  for (const key of ['old', 'list']) await ann.set(key, 'a')
  await network.settle()
  if (how.startsWith('opens')) await ann.crash()
  doubles.setLine('ann', line)
  if (how.startsWith('opens')) ann = await open('ann', options)
  return { ...trip, ann, ben, reasons }
}

const allLosses = [
  ['opens the app, and has left last', 'offline'],
  ['opens the app, and has left not last', 'offline'],
  ['opens the app, and has left not last', 'silent'],
  ['is alone', 'offline'],
  ['leads', 'offline'],
  ['follows', 'offline'],
  ['leads', 'silent'],
  ['follows', 'silent'],
] as const
/** Without `isThorough`, the first story has a silent follower, and the second a sole voter. */
const lossesOf = (story: number) => allLosses.filter((_, i) => isThorough || i === [7, 3][story])

describe('[X10] a page that is cut off writes a draft', () => {
  it.each(lossesOf(0))('she %s, her line is %s, and all that was local outlives her tab', async (how, line) => {
    const { ann, ben, enter, doubles, done, until } = await afterLoss(how, line)
    const { store } = ann.room
    const from = doubles.world.now
    const edit = editKey<string>(store, 'text', { resume: true })
    edit.update(() => 'typed')
    await done(Promise.all([store.set('new', 1), store.update('list', (list) => `${list}b`), store.delete('old')]))
    expect(await done(edit.finish())).toBe(true)
    await until(() => isLocal(ann))
    expect(doubles.world.now - from).toBeLessThan(line === 'offline' ? 1_000 : 8_000)
    await ann.crash()
    const other = ben ?? (await enter('ben'))
    await done(other.room.counter('n').add(1))
    await other.set('ben', 1)
    await other.saved()
    doubles.setLine('ann', 'up')
    const next = await enter('ann')
    await next.saved()
    const all = { new: 1, list: 'ab', text: 'typed', ben: 1 }
    expect([await next.store(), await other.store(), next.room.unmerged.current]).toEqual([all, all, []])
  })

  it.each(lossesOf(1))(
    'she %s, her line is %s, and her call for a seat waits, says why, and answers false',
    async (how, line) => {
      const { ann, ben, reasons, enter, doubles, network, done } = await afterLoss(how, line)
      let isSettled = false
      const seat = takeSeat(ann).finally(() => {
        isSettled = true
      })
      await ann.set('note', 1)
      const behind = ann.room.store.update('seat', (owner) => `${owner}!`)
      const other = ben ?? (await enter('ben'))
      expect(await done(takeSeat(other))).toBe(true)
      await other.saved()
      await network.advance(5_000)
      expect([isSettled, reasons.at(-1)]).toMatchObject([
        false,
        { reason: 'no-quorum', message: expect.stringContaining('no signaling server') },
      ])
      doubles.setLine('ann', 'up')
      expect([await done(seat), (await done(behind)).value]).toEqual([false, 'ben!'])
      expect([await other.store(), ann.room.unmerged.current]).toMatchObject([{ note: 1, seat: 'ben!' }, []])
    },
  )

  it('a lock reads unsure, whenNoQuorum rejects decisions, and recover() lets them through', async () => {
    const { enter, network, done, until } = await planWitnessedTrip()
    const { room, set } = await enter('ann', { whenNoQuorum: 'reject', onWaiting() {} })
    const lock = await done(room.locks.acquire('plan'))
    const view = room.locks.observe('plan')
    view.subscribe(() => {})
    await until(() => view.current.isLive)
    network.goOffline('ann')
    await until(() => lock.state === 'unsure' && !view.current.isLive, 2_000)
    await set('note', 1)
    for (const call of [room.counter('n').add(1), room.locks.acquire('other')].map((one) =>
      one.catch((error) => error),
    ))
      expect(await done(call)).toMatchObject({ code: 'no-quorum' })
    const waiting = room.store.compareAndSet('seat', { revision: 0 }, 'ann', { whenNoQuorum: 'wait' })
    await done(room.recover({ acceptDataLoss: true }))
    expect([await done(waiting), await done(room.counter('n').add(1)), lock.state]).toEqual([true, 1, 'held'])
  })

  it("[S2] a holder's waiting write does not outlive its lock", async () => {
    const { ann, visit, network, done } = await afterLoss('is alone', 'up')
    await done(ann.room.locks.acquire('plan'))
    await ann.saved()
    network.goOffline('ann')
    // The second write waits behind the decision on its key.
    const calls = Promise.allSettled([takeSeat(ann), ann.room.store.set('seat', 'under her lock')])
    await visit('ben', ({ room }) => done(room.locks.request('plan', () => room.store.set('seat', 'under his lock'))))
    network.goOnline('ann')
    const [, write] = await done(calls)
    expect([write.status, await ann.store()]).toMatchObject(['rejected', { seat: 'under his lock' }])
  })

  it.each(['up', 'offline'] as const)(
    '[X9] she asks for a seat as she wakes, her line is %s, and she gets false',
    async (line) => {
      const { ann, visit, doubles, network, done } = await afterLoss('is alone', 'up')
      await ann.saved()
      doubles.setAsleep('ann', true)
      await visit('ben', (ben) => done(takeSeat(ben)))
      await network.advance(60_000)
      doubles.setLine('ann', line)
      doubles.setAsleep('ann', false)
      const calls = Promise.all([takeSeat(ann), ann.room.store.set('note', 1)])
      await network.advance(2_000)
      doubles.setLine('ann', 'up')
      expect([(await done(calls))[0], await ann.store()]).toMatchObject([false, { seat: 'ben', note: 1 }])
    },
  )

  it.runIf(isThorough)(
    'a draft that ends for the copy waits only once for a sleeper whom the server still shows',
    async () => {
      const { ann, ben, enter, doubles, done } = await afterLoss('opens the app, and has left not last', 'offline')
      await ann.set('note', 1)
      await done((ben as Person).room.counter('n').add(1))
      await ben?.saved()
      await ann.crash()
      doubles.setAsleep('ben', true)
      doubles.setLine('ann', 'up')
      const next = await enter('ann')
      expect(await next.store()).toMatchObject({ note: 1 })
      expect(next.took).toBeLessThan(7_000)
    },
  )

  it.runIf(isThorough)(
    'her call goes on as soon as the network is back, also after a minute of failed reads',
    async () => {
      const { ann, network, doubles, done } = await afterLoss('opens the app, and has left last', 'offline')
      const seat = takeSeat(ann)
      await network.advance(60_000)
      network.goOnline('ann')
      const from = doubles.world.now
      expect(await done(seat)).toBe(true)
      expect(doubles.world.now - from).toBeLessThan(2_000)
    },
  )

  it('a decision that is aborted while it waits never takes effect', async () => {
    const { ann, network, done } = await afterLoss('is alone', 'offline')
    await ann.set('note', 1)
    const stop = new AbortController()
    const { signal } = stop
    const calls = Promise.allSettled([
      ann.room.locks.acquire('plan', { timeout: 500 }),
      ann.room.locks.acquire('till', { signal }),
    ])
    await network.advance(1_000)
    stop.abort()
    expect(await done(calls)).toMatchObject([{ status: 'rejected' }, { status: 'rejected' }])
    network.goOnline('ann')
    expect(await done(ann.room.counter('n').add(1))).toBe(1)
    expect((await done(ann.room.locks.query())).held).toEqual([])
  })

  it.each(isThorough ? ['leads', 'follows'] : ['leads'])(
    'she %s and has a guest, who follows her into one room',
    async (how) => {
      const { enter, network, done, until } = await planWitnessedTrip()
      const first = await enter(how === 'leads' ? 'ann' : 'ben')
      const second = await enter(how === 'leads' ? 'ben' : 'ann')
      const [ann, ben] = how === 'leads' ? [first, second] : [second, first]
      await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
      // The door reports that signaling is gone.
      const guests = serveGuests(ann.room, { onError() {} })
      const ticket = await done(guests.invite())
      await done(network.page('gus').visit(ticket))
      network.goOffline('ann')
      await ann.set('ann', 1)
      await ben.set('ben', 1)
      await ben.saved()
      network.goOnline('ann')
      await until(() => [ann, ben].every(({ room }) => room.members.current.length === 2 && room.status === 'ready'))
      await ann.saved()
      expect(await done(ann.room.counter('n').add(1))).toBe(1)
      await until(() => guests.online.current.length === 1)
      for (const one of [ann, ben]) expect(await one.store()).toMatchObject({ ann: 1, ben: 1 })
      expect([ann.room.unmerged.current, ben.room.unmerged.current]).toEqual([[], []])
    },
  )

  it('recover() counts also while the page is just forking its draft', async () => {
    const { ann, done, until } = await afterLoss('follows', 'offline')
    await until(() => ann.room.status === 'no-quorum')
    const calls = [ann.room.store.set('note', 1), ann.room.recover({ acceptDataLoss: true }), takeSeat(ann)]
    expect((await done(Promise.all(calls)))[2]).toBe(true)
  })

  it('a new list opens offline, and is saved later', async () => {
    const { enter, visit, network } = await planWitnessedTrip()
    network.goOffline('ann')
    const ann = await enter('ann')
    expect(ann.took).toBeLessThan(2_000)
    await ann.set('milk', 1)
    await ann.crash()
    network.goOnline('ann')
    await visit('ann', async () => {})
    expect(await visit('ben', ({ store }) => store())).toEqual({ milk: 1 })
  })

  it('an invitation that she opens offline as a new list undoes nothing', async () => {
    const { enter, visit, network, done } = await planWitnessedTrip()
    await visit('ben', ({ room }) => done(room.counter('n').add(5)))
    network.goOffline('ann')
    const ann = await enter('ann')
    await ann.set('milk', 1)
    network.goOnline('ann')
    expect([await done(ann.room.counter('n').add(1)), await ann.store()]).toEqual([6, { milk: 1 }])
  })

  it('two tabs are offline together, lose no write, and settle in one room', async () => {
    const { ann, ben, open, network, done, until } = await afterLoss('opens the app, and has left not last', 'offline')
    const second = await open('ann')
    await done(Promise.all([ann.room.store.set('first', 1), second.room.store.set('second', 1)]))
    await done((ben as Person).room.counter('n').add(1))
    await network.advance(5_000)
    network.goOnline('ann')
    const tickets = await done(Promise.all([ann, second].map(({ room }) => room.counter('n').add(1))))
    await until(() => ben?.room.members.current.length === 3)
    expect([tickets.sort(), await ben?.store()]).toEqual([[2, 3], { old: 'a', list: 'a', first: 1, second: 1 }])
  })
})
