import { describe, expect, it } from 'vitest'
import type { Waiting } from '../client/page/waiting/waiting.js'
import { editKey } from '../client/store/edit.js'
import { observeSaving } from './index.js'
import { planWitnessedTrip } from './test-trip.js'

type Trip = Awaited<ReturnType<typeof planWitnessedTrip>>
type Person = Awaited<ReturnType<Trip['open']>>

const takeSeat = ({ room }: Person) => room.store.compareAndSet('seat', { revision: 0 }, room.user)
const isLocal = ({ room }: Person) => observeSaving(room).current.state === 'local'

/** Ann's browser has the room, and has `how` lost its network. `ann` is her open page. */
async function afterLoss(how: string, line: 'offline' | 'silent') {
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

const losses = [
  ['opens the app, and has left last', 'offline'],
  ['opens the app, and has left not last', 'offline'],
  ['opens the app, and has left not last', 'silent'],
  ['is alone', 'offline'],
  ['leads', 'offline'],
  ['follows', 'offline'],
  ['leads', 'silent'],
  ['follows', 'silent'],
] as const

describe('[X10] a page that is cut off writes a draft', () => {
  it.each(losses)('she %s, her line is %s, and all that was local outlives her tab', async (how, line) => {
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

  it.each(losses)(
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
    network.goOffline('ann')
    await until(() => lock.state === 'unsure', 1_000)
    await set('note', 1)
    for (const call of [room.counter('n').add(1), room.locks.acquire('other')].map((one) =>
      one.catch((error) => error),
    ))
      expect(await done(call)).toMatchObject({ code: 'no-quorum' })
    const waiting = room.store.compareAndSet('seat', { revision: 0 }, 'ann', { whenNoQuorum: 'wait' })
    await done(room.recover({ acceptDataLoss: true }))
    expect([await done(waiting), await done(room.counter('n').add(1)), lock.state]).toEqual([true, 1, 'held'])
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
