/** A page returns, and a fault or a call comes at each instant of its return. */
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import { peerOf } from '../../client/entry-peer.js'
import { OutcomeUnknownError } from '../../client/errors.js'
import type { PagePeer } from '../../client/page/peer.js'
import { replicate } from '../../reducer/index.js'
import { BrowserMerges } from '../../tabs/merges.js'
import { doublesOf } from '../../testing/doubles.js'
import { planTrip, planWitnessedTrip } from '../test-trip.js'

const steps = (count: number, ms: number) => Array.from({ length: count }, (_, i) => i * ms)

describe('[X3] a player returns after her partner has moved', () => {
  const rules = {
    initial: 0,
    reduce(moves: number, after: number) {
      if (after !== moves) throw new Error('it is not your turn')
      return moves + 1
    },
  }

  it.each([20, 200])('she moves as soon as the room is ready, and her worker answers after %i ms', async (ms) => {
    const { visit, open, done } = await planTrip()
    await visit('ann', ({ room }) => done(replicate(room, 'game', rules).dispatch(0)))
    await visit('ben', ({ room }) => done(replicate(room, 'game', rules).dispatch(1)))
    const { room } = await open('ann')
    const { connection } = peerOf(room) as PagePeer
    const call = connection.call.bind(connection)
    vi.spyOn(connection, 'call').mockImplementation(async (...args) => {
      const answer = await call(...args)
      if (args[0].type === 'view') await new Promise<void>((resolve) => connection.clock.after(ms, resolve))
      return answer
    })
    const game = replicate(room, 'game', rules)
    const play = async () => {
      await Promise.all([room.ready, game.loaded])
      const verdicts = await Promise.allSettled([2, 7, 3].map(game.dispatch))
      return [...verdicts.map(({ status }) => status), game.confirmed]
    }
    expect(await done(play())).toEqual(['fulfilled', 'rejected', 'fulfilled', 4])
  })
})

describe('[X7] a saved ticket is not given out again', () => {
  // After `recover()` her stale tab has a history that can decide.
  const tabs = (['deciding', 'draft'] as const).flatMap((kind) => steps(12, 4).map((ms) => [kind, ms] as const))
  it.each(everyNth(tabs, 7, 2))('%s: she opens a tab, and her stale tab ends %i ms later', async (kind, ms) => {
    const { visit, enter, open, done, network } = await planTrip()
    const doubles = doublesOf(network)
    await visit('ann', ({ room }) => done(room.counter('tickets').add(1)))
    network.goOffline('ann')
    const stale = await enter('ann')
    if (kind === 'deciding') await done(stale.room.recover({ acceptDataLoss: true }))
    const ben = await enter('ben')
    await done(ben.room.counter('tickets').add(1))
    await ben.saved()
    // The server still shows him, so her visit waits for him before it compares.
    ben.page.freeze(60_000)
    stale.page.freeze(60_000)
    network.goOnline('ann')
    doubles.world.after(ms, 'her tab ends', () => stale.page.crash())
    const { room } = await open('ann')
    expect(await done(room.counter('tickets').add(1))).toBe(3)
  })

  it.each(everyNth(steps(16, 500), 8))('she opens a tab beside her draft, %i ms after her line is back', async (ms) => {
    const { visit, enter, open, done, network, doubles } = await planWitnessedTrip()
    await visit('ann', ({ room }) => done(room.counter('tickets').add(1)))
    doubles.setLine('ann', 'silent')
    await enter('ann')
    await visit('ben', ({ room }) => done(room.counter('tickets').add(1)))
    await network.advance(20_000)
    doubles.setLine('ann', 'up')
    await network.advance(ms)
    const { room } = await open('ann')
    expect(await done(room.counter('tickets').add(1))).toBe(3)
  })

  it.each(everyNth(steps(60, 20), 20))('she is back online, and he sleeps %i ms later', async (ms) => {
    const { enter, done, until, network, doubles } = await planWitnessedTrip()
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
    await ann.saved()
    doubles.setLine('ann', 'offline')
    await done(ben.room.counter('tickets').add(1))
    await ben.saved()
    const hers = ann.room.counter('tickets').add(1)
    doubles.setLine('ann', 'up')
    await network.advance(ms)
    doubles.setAsleep('ben', true)
    expect(await done(hers)).toBe(2)
  })

  it.each(everyNth(steps(12, 250), 4))(
    'her line loses all for %i ms, in which the others save and sleep',
    async (ms) => {
      const { enter, done, until, network, doubles } = await planWitnessedTrip()
      const [ben, , ann] = [await enter('ben'), await enter('cat'), await enter('ann')]
      await until(() => ann.room.members.current.every(({ role }) => role === 'voter'))
      await network.advance(5_000)
      doubles.setLine('ann', 'silent')
      await done(ben.room.counter('tickets').add(1))
      await ben.saved()
      for (const name of ['ben', 'cat']) doubles.setAsleep(name, true)
      await network.advance(ms)
      doubles.setLine('ann', 'up')
      const take = () => ann.room.counter('tickets').add(1)
      // Her call may have reached the leader before he slept.
      const again = (error: unknown) => (error instanceof OutcomeUnknownError ? take() : Promise.reject(error))
      expect(await done(take().catch(again))).toBe(2)
    },
  )
})

describe('[X10] a key that only she writes is not listed', () => {
  it('she sets it in a new tab, while a slow disk stores the value of a tab that has just ended', async () => {
    const { visit, enter, open, done, network, doubles } = await planWitnessedTrip()
    await visit('ann', ({ set }) => set('city', 'Porto'))
    doubles.setLine('ann', 'offline')
    const stale = await enter('ann')
    await stale.set('note', 1)
    const ben = await enter('ben')
    await done(ben.room.counter('tickets').add(1))
    await ben.saved()
    // The server still shows him, so her tab has long been linked to the old log when it forks the copy.
    ben.page.freeze(60_000)
    const { update } = BrowserMerges.prototype
    const slow = vi.spyOn(BrowserMerges.prototype, 'update').mockImplementation(async function (
      this: BrowserMerges,
      change,
    ) {
      await new Promise<void>((resolve) => doubles.world.after(200, 'the disk writes', resolve))
      return update.call(this, change)
    })
    onTestFinished(() => slow.mockRestore())
    stale.page.freeze(60_000)
    doubles.setLine('ann', 'up')
    doubles.world.after(20, 'her tab ends', () => stale.page.crash())
    const ann = await open('ann')
    await ann.set('note', 2)
    await network.advance(5_000)
    expect([await ann.store(), ann.room.unmerged.current]).toEqual([{ city: 'Porto', note: 2 }, []])
  })
})
