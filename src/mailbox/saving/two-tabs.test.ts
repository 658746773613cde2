import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { Room } from '../../client/room.js'
import { ComityProvider } from '../../yjs/index.js'
import { observeSaving } from '../index.js'
import { planTrip } from '../test-trip.js'

it('[X8] no tab says local while a call waits in the memory of another', async () => {
  const { enter, network, until, done } = await planTrip()
  const [first, second] = [await enter('ann'), await enter('ann')]
  const states = () => [first, second].map(({ room }) => observeSaving(room).current.state).join()
  await until(() => states() === 'saved,saved')
  network.goOffline('ann')
  await network.advance(10_000)
  await first.set('note', 'Boots')
  await until(() => states() === 'local,local')

  const won = second.room.store.compareAndSet('seat/1', { revision: 0 }, 'ann')
  await network.advance(1_000)
  expect(states()).toBe('saving,saving')
  await done(second.room.recover({ acceptDataLoss: true }))
  expect(await done(won)).toBe(true)
  await until(() => states() === 'local,local', 1_000)

  // `recover()` acts for both tabs until signaling returns.
  network.goOnline('ann')
  await until(() => states() === 'saved,saved')
  network.goOffline('ann')
  await first.set('note', 'Hats')
  await until(() => states() === 'local,local')

  // The mark of a dead tab tells of no waiting call.
  first.room.store.compareAndSet('seat/2', { revision: 0 }, 'ann').catch(() => {})
  await until(() => states() === 'saving,saving', 1_000)
  first.page.crash()
  await until(() => observeSaving(second.room).current.state === 'local')
})

describe('[X8][L4] a tab that is suspended without an event, and keeps its locks', () => {
  const stateOf = ({ room }: { room: Room }) => observeSaving(room).current.state

  function textOf({ room }: { room: Room }) {
    const doc = new Doc()
    return { text: doc.getText(), provider: new ComityProvider(room, 'notes', doc) }
  }

  async function plan() {
    const trip = await planTrip()
    trip.doubles.keepsDocuments = true
    const first = await trip.enter('ann')
    await first.set('note', 'saved')
    await trip.until(() => stateOf(first) === 'saved')
    const isUnsent = () => trip.done(trip.network.page('ann').hasUnsentWork('trip', { secret: trip.secret }))
    return { ...trip, first, isUnsent }
  }

  it.each(everyNth(['alone', 'in company'], 2))(
    'leaves its offline work to a new tab, which says saved: %s',
    async (how) => {
      const { first, enter, network, until, done, isUnsent } = await plan()
      const ben = how === 'in company' ? await enter('ben') : undefined
      const notes = textOf(first)
      await done(notes.provider.loaded)
      network.goOffline('ann')
      notes.text.insert(0, 'offline')
      await done(Promise.all([first.room.store.set('note', 'offline'), first.room.variable('title').set('offline')]))
      await until(() => stateOf(first) === 'local')
      first.page.freeze(3_600_000)
      await network.advance(20_000)
      network.goOnline('ann')

      const second = await enter('ann')
      expect(await second.store()).toEqual({ note: 'offline' })
      await until(() => stateOf(second) === 'saved')
      for (const person of [second, ben]) await person?.crash()
      expect(await isUnsent()).toBe(false)
      const cat = await enter('cat')
      const [hers, title] = [textOf(cat), cat.room.variable('title')]
      await until(() => hers.provider.synced && stateOf(cat) === 'saved')
      expect([await cat.store(), hers.text.toString(), title.current]).toEqual([
        { note: 'offline' },
        'offline',
        'offline',
      ])
    },
  )

  it.runIf(isThorough)('is not waited for if the box has all its work', async () => {
    const { first, enter, network, until } = await plan()
    const ben = await enter('ben')
    first.page.freeze(3_600_000)
    await network.advance(20_000)
    const [second, cat] = [await enter('ann'), await enter('cat')]
    expect(second.took + (await until(() => stateOf(second) === 'saved'))).toBeLessThan(cat.took + 2_000)
    expect(await second.store()).toEqual(await ben.store())
  })

  it('keeps its mark while it runs, and marks its work again when it wakes', async () => {
    const { first, enter, network, until, done, isUnsent } = await plan()
    const second = await enter('ann')
    const { text, provider } = textOf(first)
    await done(provider.loaded)
    provider.disconnect()
    text.insert(0, 'withheld')
    await network.advance(10_000)
    expect(stateOf(second)).toBe('saving')
    first.page.freeze(30_000)
    const took = await until(() => stateOf(second) === 'saved')
    await network.advance(31_000 - took)
    expect([stateOf(second), await isUnsent()]).toEqual(['saving', true])
    provider.connect()
    await until(() => stateOf(first) === 'saved' && stateOf(second) === 'saved')
    expect(await isUnsent()).toBe(false)
  })
})
