import { describe, expect, it } from 'vitest'
import { isThorough } from '../../test/thorough.js'
import { peerOf } from '../client/entry-peer.js'
import { replicate } from '../reducer/index.js'
import { mailbox } from './index.js'
import { planTrip, TestStorage } from './test-trip.js'

const rules = { initial: [] as string[], reduce: (moves: string[], move: string) => [...moves, move] }

/** Ann and Ben have gone on from the same copy. Her move is saved, and his has come second before he lost the box. */
async function afterPlayingApart() {
  const storage = new TestStorage()
  const trip = await planTrip(storage)
  const { visit, enter, done, network, until } = trip
  await visit('ann', ({ room }) => done(replicate(room, 'chess', rules).dispatch('first')))
  network.partition(['ann'])
  const ofBen = Object.assign(new TestStorage(), { copies: storage.copies })
  const [ann, ben] = [await enter('ann'), await enter('ben', { mailbox: mailbox(ofBen) })]
  const people = [ann, ben]
  await network.settle()
  const play = async ({ room }: typeof ann, move: string) => {
    const game = replicate(room, 'chess', rules)
    await done(game.dispatch(move))
    game.close()
  }
  await play(ann, 'move 0')
  await ann.saved()
  const put = ofBen.put.bind(ofBen)
  ofBen.put = async (...call) => {
    await put(...call)
    ofBen.before = () => Promise.reject(new Error('down'))
    throw new Error('down')
  }
  await play(ben, 'move 1')
  await until(() => ben.status.current.state === 'unreachable')
  expect(storage.copies.size).toBe(2)
  const movesOf = (name: string) =>
    visit(name, async ({ room }) => {
      const game = replicate(room, 'chess', rules)
      await network.settle()
      expect(room.unmerged.current).toEqual([])
      return [...game.current].sort()
    })
  return { ...trip, storage, people, movesOf }
}

describe('[X1][X3] histories that have parted', () => {
  it.each(['a later visitor', 'their players'])(
    'games stay whole if %s merged them without opening them',
    async (who) => {
      const { people, visit, network, storage, movesOf } = await afterPlayingApart()
      if (who === 'their players') {
        network.heal()
        await network.advance(15_000)
      }
      for (const { page } of people) page.crash()
      await network.advance(3_000)
      await visit('cat', ({ set }) => set('cat', 1))
      expect(storage.copies.size).toBe(1)
      for (const name of ['dan', 'cat', 'ben']) expect(await movesOf(name)).toEqual(['first', 'move 0', 'move 1'])
    },
  )

  it.each(['taken a place', 'written a key'])('a page that has %s and was killed undoes no vote', async (what) => {
    const { visit, enter, done } = await planTrip()
    const options = { parties: 1, count: 'users' } as const
    const vote = (name: string) =>
      visit(name, async ({ room }) => (await done(room.barrier('vote', options).wait({ value: 'yes' }))).phase)
    await vote('ben')
    const ann = await enter('ann')
    if (what === 'written a key') await ann.set('ann', 1)
    else await done(ann.room.barrier('vote', options).join())
    await ann.crash()
    expect([await vote('ben'), await vote('ann'), await vote('cat')]).toEqual([2, 3, 4])
    expect(await visit('dan', ({ store }) => store())).toEqual(what === 'written a key' ? { ann: 1 } : {})
  })

  it('an idle page that was offline gets the work of a visit that it has missed', async () => {
    const { visit, enter, done, network } = await planTrip()
    const ann = await enter('ann')
    await done(ann.room.counter('n').add(1))
    await ann.saved()
    network.partition(['ann'])
    await visit('ben', ({ room }) => done(room.counter('n').add(1)))
    network.heal()
    // A real page hears this from its new socket.
    peerOf(ann.room).mailbox?.start.answered()
    await network.settle()
    expect([await done(ann.room.counter('n').add(1)), ann.room.unmerged.current]).toEqual([3, []])
  })

  it('tokens rise after a page was killed with a write that the box lacks', async () => {
    const { visit, enter, done } = await planTrip()
    const tokenOf = (name: string) => visit(name, ({ room }) => done(room.locks.request('plan', ({ token }) => token)))
    await visit('ann', ({ set }) => set('city', 'Porto'))
    const ann = await enter('ann')
    await ann.set('ann', 1)
    await ann.crash()
    expect(await tokenOf('ben')).toBeLessThan(await tokenOf('ann'))
    expect(await visit('cat', ({ store }) => store())).toEqual({ city: 'Porto', ann: 1 })
  })

  it.runIf(isThorough)('a carried write that waits for a lock keeps no later write unsaved', async () => {
    const { visit, enter, done } = await planTrip()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    const killed = await enter('ann')
    await done(killed.room.locks.request('plan', (fence) => killed.room.store.set('plan', 1, { fence })))
    await killed.crash()
    const ben = await enter('ben')
    await done(ben.room.counter('n').add(1))
    await done(new Promise((held) => ben.room.locks.request('plan', () => new Promise(held)).catch(() => {})))
    const ann = await enter('ann')
    await ann.set('day', 'Monday')
    expect(ann.room.unmerged.current).toMatchObject([{ key: 'plan', reason: 'pending' }])
    await ann.saved()
  })
})

it('[X7] a longer history that was cut off from the box ends for the saved one, and lists its own write', async () => {
  const storage = new TestStorage()
  const { enter, network, done, until } = await planTrip(storage)
  let isCut = false
  const ofBob = Object.assign(new TestStorage(), { copies: storage.copies })
  ofBob.before = () => isCut && Promise.reject(new Error('down'))
  const [ann] = [await enter('ann'), await enter('cat')]
  const bob = await enter('bob', { mailbox: mailbox(ofBob) })
  await network.settle()
  isCut = true
  network.partition(['bob'])
  await ann.set('day', 'Tuesday')
  await network.settle()
  await until(() => bob.room.status === 'ready')
  for (let i = 0; i < 10; i++) await bob.set('day', 'Friday')
  await done(bob.room.unmerged.loaded)
  const listed = () => bob.room.unmerged.current.map(({ value }) => value)
  await network.advance(1_000)
  isCut = false
  await bob.saved()
  expect([await bob.store(), listed()]).toEqual([{ day: 'Tuesday' }, ['Friday']])
  network.heal()
  await network.advance(8_000)
  expect([await bob.store(), await ann.store(), listed()]).toEqual([{ day: 'Tuesday' }, { day: 'Tuesday' }, ['Friday']])
})
