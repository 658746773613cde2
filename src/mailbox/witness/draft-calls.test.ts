import { describe, expect, it } from 'vitest'
import { everyNth } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import type { Waiting } from '../../client/waiting.js'
import { observeSaving } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

/** Ann has the room on her disk, and opens it offline. */
async function offline() {
  const trip = await planTrip()
  await trip.visit('ann', ({ set }) => set('city', 'Porto'))
  trip.network.goOffline('ann')
  return { ...trip, ann: await trip.enter('ann', { onWaiting() {} }) }
}

describe('[X10] in a draft, only the key of a decision waits', () => {
  it('writes, edits and reads of other keys pass a comparison, an update and a deletion, and outlive the tab', async () => {
    const { ann, network, done, visit } = await offline()
    const { store } = ann.room
    const waiting = [
      store.compareAndSet('seat', { revision: 0 }, 1),
      store.update('seat', () => 2),
      store.delete('seat'),
    ]
    void Promise.allSettled(waiting)
    await network.advance(100)
    await ann.set('plain', 1)
    await done(store.update('updated', () => 2))
    for (const text of ['a', 'ab']) {
      const edit = editKey<string>(store, 'edited')
      edit.update(() => text)
      expect(await done(edit.finish())).toBe(true)
    }
    expect((await done(store.get('plain')))?.value).toBe(1)
    await ann.crash()
    network.goOnline('ann')
    expect(await visit('ann', (again) => again.store())).toEqual({ city: 'Porto', plain: 1, updated: 2, edited: 'ab' })
  })

  it('the calls on each key keep their order', async () => {
    const { ann, network, done } = await offline()
    const { store } = ann.room
    const calls = Promise.all([
      store.compareAndSet('seat', { revision: 0 }, 1),
      store.update<number>('seat', (seat = 0) => seat + 1).then(({ value }) => value),
      store.delete('seat'),
      store.set('other', 1).then(() => 'set'),
      store.get('seat'),
      store.update<number>('seat', (seat = 10) => seat + 1).then(({ value }) => value),
      store.compareAndSet('other', { value: 1 }, 2),
    ])
    await network.advance(1_000)
    network.goOnline('ann')
    expect(await done(calls)).toEqual([true, 2, true, 'set', undefined, 11, true])
    expect(await ann.store()).toEqual({ city: 'Porto', seat: 11, other: 2 })
  })

  it('a write that waits behind a comparison is saving, and outlasts its tab', async () => {
    const { ann, network, enter } = await offline()
    const { store } = ann.room
    void store.compareAndSet('title', { revision: 0 }, 'Untitled').catch(() => {})
    for (const text of ['L', 'Li']) void store.set('title', text).catch(() => {})
    await network.advance(1_000)
    expect(observeSaving(ann.room).current.state).toBe('saving')
    await ann.crash()
    expect(await (await enter('ann')).store()).toMatchObject({ title: 'Li' })
  })
})

describe("[X10] a draft's revision stands for its value", () => {
  /** Ben writes `key` until that has the revision, or writes another key. */
  async function benWrites(trip: Awaited<ReturnType<typeof offline>>, key: string, revision: number) {
    await trip.visit('ben', async ({ set }) => {
      for (let last = 0; last < revision - 1;) last = await set('filler', last)
      expect(await set(key, 'Ben')).toBe(revision)
    })
  }

  async function draft() {
    const trip = await offline()
    for (let i = 0; i < 10; i++) await trip.ann.set('own', i)
    return { ...trip, revision: await trip.ann.set('plan', 'Ann') }
  }

  const cases = ['plan', 'other'].flatMap((key) => ['offline', 'after her return'].map((when) => ({ key, when })))
  it.each(everyNth(cases, 3))(
    'Ben writes $key with the same revision, and she compares $when',
    async ({ key, when }) => {
      const trip = await draft()
      const { ann, network, done, until, revision } = trip
      const compare = () => ann.room.store.compareAndSet('plan', { revision }, 'Ann again')
      const early = when === 'offline' && compare()
      await benWrites(trip, key, revision)
      network.goOnline('ann')
      await until(() => ann.room.store.observe('filler').current)
      expect(await done(early || compare())).toBe(key !== 'plan')
      expect((await ann.store())['plan']).toBe(key === 'plan' ? 'Ben' : 'Ann again')
      expect(ann.room.unmerged.current.map(({ key }) => key)).toEqual(key === 'plan' ? ['plan'] : [])
    },
  )

  it('a revision that she has overwritten fails, also in a transaction', async () => {
    const trip = await draft()
    const { ann, network, done, revision } = trip
    await ann.set('plan', 'Ann, later')
    const outcome = ann.room.store.transact({ compare: [{ key: 'plan', revision }], then: [{ delete: 'plan' }] })
    await benWrites(trip, 'plan', revision)
    network.goOnline('ann')
    expect((await done(outcome)).succeeded).toBe(false)
    expect((await ann.store())['plan']).toBe('Ben')
  })

  it("a revision from before the draft still counts, and so does Ben's once she has lost with hers", async () => {
    const trip = await draft()
    const { ann, network, done, revision } = trip
    const { store } = ann.room
    const city = store.compareAndSet('city', { revision: (await done(store.get('city')))?.revision ?? 0 }, 'Faro')
    await benWrites(trip, 'plan', revision)
    network.goOnline('ann')
    expect(await done(city)).toBe(true)
    expect(await done(store.compareAndSet('plan', { revision }, 'Ann again'))).toBe(false)
    expect(await done(store.get('plan'))).toEqual({ value: 'Ben', revision })
    expect(await done(store.compareAndSet('plan', { revision }, 'Both'))).toBe(true)
  })
})

describe('[X10] a box that fails keeps no write from the disk', () => {
  const fail = () => Promise.reject(new Error('HTTP 503'))

  /** Ben has saved a seat since Ann's last visit. Then the box fails, and Ann returns. */
  async function failing(before: () => unknown) {
    const storage = new TestStorage()
    const trip = await planTrip(storage)
    await trip.visit('ann', ({ set }) => set('city', 'Porto'))
    await trip.visit('ben', ({ set }) => set('seat', 'Ben'))
    storage.before = before
    const reasons: Waiting[] = []
    const ann = await trip.open('ann', { onWaiting: (why) => reasons.push(why) })
    const mend = () => {
      storage.before = () => {}
    }
    return { ...trip, ann, reasons, mend }
  }

  const ends = ['closes', 'leaves'] as const
  const cases = ends.flatMap((end) => ['answers 503', 'stalls'].map((how) => ({ end, how })))
  it.each(everyNth(cases, 4, 1))('the box $how, and she writes and $end', async ({ end, how }) => {
    const { ann, network, done, visit, mend } = await failing(how === 'stalls' ? () => new Promise(() => {}) : fail)
    const written = ann.room.store.set('note', 'hers')
    if (end === 'leaves') void ann.room.leave()
    await network.advance(5_000)
    await done(Promise.race([written, Promise.reject(new Error('the write still waits'))]))
    if (end === 'closes') expect(observeSaving(ann.room).current.state).toBe('local')
    await ann.crash()
    mend()
    await visit('ann', async () => {})
    expect(await visit('ben', (ben) => ben.store())).toEqual({ city: 'Porto', seat: 'Ben', note: 'hers' })
  })

  it.each(everyNth([true, false], 2, 1))(
    'a decision waits for the box, which returns within the visit: %s',
    async (isBack) => {
      const { ann, network, until, reasons, mend } = await failing(fail)
      let won: boolean | undefined
      void ann.room.store.compareAndSet('seat', { revision: 0 }, 'Ann').then((result) => {
        won = result
      })
      let typed = 0
      for (; typed < 8; typed++) await Promise.all([ann.set('note', typed), network.advance(0)])
      await network.advance(6_000)
      expect(won).toBeUndefined()
      expect(reasons.at(-1)?.message).toContain('mailbox')
      if (!isBack) await network.advance(30_000)
      expect(won).toBeUndefined()
      mend()
      const writes: Promise<unknown>[] = []
      const waited = await until(() => writes.push(ann.room.store.set('note', typed++)) && won !== undefined)
      expect(won).toBe(false)
      expect(waited).toBeLessThan(isBack ? 4_000 : 6_000)
      await ann.saved()
      await Promise.all(writes)
      expect(await ann.store()).toEqual({ city: 'Porto', seat: 'Ben', note: typed - 1 })
    },
  )

  it.each([0, 4_000])('a leave() after %i ms keeps the write, and ends soon', async (ms) => {
    const { ann, network, until, visit, mend } = await failing(fail)
    await network.advance(ms)
    let hasLeft = false
    void Promise.all([ann.room.store.set('note', 'hers'), ann.room.leave()]).then(() => {
      hasLeft = true
    })
    await until(() => hasLeft, 8_000)
    await ann.crash()
    mend()
    await visit('ann', async () => {})
    expect(await visit('ben', (ben) => ben.store())).toEqual({ city: 'Porto', seat: 'Ben', note: 'hers' })
  })
})
