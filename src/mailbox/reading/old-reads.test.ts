import { describe, expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import { planTable } from '../test-table.js'
import { planTrip, TestStorage } from '../test-trip.js'

describe('[X7] a visit does not go on from an old read of the box', () => {
  const instants = [1_000, 0, 500, 2_000, 1_500, 2_500, 3_000, 4_000]
  it.each(everyNth(instants, 8))('a read has failed in an outage that ends %i ms after her call', async (ms) => {
    const { sit, doubles, network, done, until } = await planTable({}, { latency: 25 })
    const take = ({ room }: typeof ann) => room.store.compareAndSet('seat', { revision: 0 }, room.user)
    const ann = await sit('ann')
    await ann.saved()
    await ann.crash()
    const ben = await sit('ben')
    expect(await done(take(ben))).toBe(true)
    await ben.saved()
    await ben.crash()
    await network.advance(30_000)
    doubles.internet.setServer('stopped')
    await sit('ann')
    const first = doubles.pages.at(-1)
    const again = await sit('ann')
    await again.set('note', 1)
    await until(() => again.saving.current.state === 'local')
    const isHers = take(again)
    await network.advance(ms)
    // The worker of a blocked tab still leads, so the other tab is ready at once.
    first?.thread.block()
    doubles.internet.setServer('up')
    await network.advance(6_000)
    first?.thread.unblock()
    expect(await done(isHers)).toBe(false)
  })

  // She reads when Ben has had 3 s to link, and then her probes take a second.
  const delays = everyNth([3_800, 300, 2_000, 3_400, 4_200], 5)
  it.each(delays)('the copy with the grant of a silent page arrives %i ms into her visit', async (ms) => {
    const storage = new TestStorage()
    const { enter, open, doubles, network, done, until } = await planTrip(storage, {}, { onWaiting() {} })
    const ben = await enter('ben')
    await ben.set('note', 'old')
    await ben.saved()
    let arrive: (() => void) | undefined
    storage.before = (call) => call === 'put' && !arrive && new Promise<void>((resolve) => (arrive = resolve))
    await ben.set('note', 'new')
    const his = ben.room.locks.acquire('desk').then(({ state }) => state)
    await until(() => arrive)
    const thread = doubles.pages.at(-1)?.thread
    thread?.block()
    const ann = await open('ann')
    await network.advance(ms)
    arrive?.()
    const hers = await done(ann.room.locks.acquire('desk', { ifAvailable: true }))
    thread?.unblock()
    expect([hers, await done(his), await ann.store()]).toEqual([null, 'held', { note: 'new' }])
  })
})
