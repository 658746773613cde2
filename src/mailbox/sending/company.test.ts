import { describe, expect, it } from 'vitest'
import { Doc } from 'yjs'
import { isThorough } from '../../../test/thorough.js'
import { ComityProvider } from '../../yjs/index.js'
import { planTrip, TestStorage } from '../test-trip.js'
import { Pace } from './pace.js'

async function together(leader = {}) {
  const storage = new TestStorage()
  const trip = await planTrip(storage)
  const [ann, ben, cat] = [await trip.enter('ann', leader), await trip.enter('ben'), await trip.enter('cat')]
  await trip.network.settle()
  expect(ann.room.leader).toBe(ann.room.peerId)
  const nextDay = async () => {
    for (const { page } of [ann, ben, cat]) page.crash()
    await trip.network.advance(3_000)
    return trip.enter('dan')
  }
  return { ...trip, storage, ann, ben, cat, nextDay }
}

describe('[X4] pages that are online together', () => {
  it("the leader's one copy has a follower's work once that counts as saved", async () => {
    const { ann, ben, storage, nextDay, done, network } = await together()
    const [, notes] = [ann, ben].map(({ room }) => new ComityProvider(room, 'notes', new Doc()))
    await network.settle()
    const counts: number[] = []
    const written = ben.set('city', 'Porto')
    ben.room.unsaved.subscribe((count) => counts.push(count))
    await written
    await done(ben.room.variable('title').set('Spring'))
    notes?.doc.getText().insert(0, 'Boots')
    await ben.saved()
    expect([counts.indexOf(0), storage.copies.size]).toEqual([counts.length - 1, 1])
    const { room, store } = await nextDay()
    const [{ doc, loaded }, title] = [new ComityProvider(room, 'notes', new Doc()), room.variable('title')]
    await done(Promise.all([loaded, title.loaded]))
    expect([await store(), title.current, doc.getText().toString()]).toEqual([{ city: 'Porto' }, 'Spring', 'Boots'])
  })

  it('a follower sends a document that the leader lacks, and the leader gets it when it opens it', async () => {
    const { ann, ben, network } = await together()
    new ComityProvider(ben.room, 'own', new Doc()).doc.getText().insert(0, 'Boots')
    await network.advance(1)
    expect(await ben.saved()).toBeLessThan(1_000)
    await ben.crash()
    await ann.set('city', 'Porto')
    await ann.saved()
    const { doc } = new ComityProvider(ann.room, 'own', new Doc())
    await network.settle()
    expect(doc.getText().toString()).toBe('Boots')
  })

  it.runIf(isThorough)('one follower sends for a leader without a mailbox', async () => {
    const { ann, storage, nextDay, network } = await together({ mailbox: undefined })
    const { put } = storage.calls
    await ann.set('city', 'Porto')
    await network.settle()
    expect(storage.calls.put).toBe(put + 1)
    expect(await (await nextDay()).store()).toEqual({ city: 'Porto' })
  })

  it('a follower sends if the leader does not confirm', async () => {
    const { ben, storage, nextDay } = await together()
    const { put } = storage.calls
    storage.before = (call) => call === 'put' && storage.calls.put === put + 1 && new Promise(() => {})
    await ben.set('city', 'Porto')
    expect(await ben.saved()).toBeLessThan(8_000)
    expect(await (await nextDay()).store()).toEqual({ city: 'Porto' })
  })

  it('a confirmation for the page before a reload does not count for the next one', async () => {
    const { ben, storage, nextDay, enter, until, network } = await together()
    const uploads: (() => void)[] = []
    storage.before = (call) => call === 'put' && new Promise<void>((resolve) => uploads.push(resolve))
    await ben.set('city', 'Porto')
    await until(() => uploads.length > 0)
    ben.page.close()
    await network.advance(100)
    const next = await enter('ben')
    expect(next.room.peerId).toBe(ben.room.peerId)
    await next.set('day', 'Monday')
    uploads.shift()?.()
    await network.advance(500)
    expect(next.room.unsaved.current).toBe(1)
    storage.before = () => {}
    for (const end of uploads) end()
    await next.saved()
    next.page.crash()
    expect(await (await nextDay()).store()).toEqual({ city: 'Porto', day: 'Monday' })
  })

  it.runIf(isThorough)("the next leader replaces the last one's copy", async () => {
    const { ann, ben, storage, done, network } = await together()
    await ann.set('city', 'Porto')
    await done(ann.room.leave())
    await network.settle()
    await ben.set('day', 'Monday')
    await ben.saved()
    expect(storage.copies.size).toBe(1)
  })

  it('writes go on while the storage is down, the page says so, and the copy follows', async () => {
    const { ben, storage, nextDay, until } = await together()
    storage.before = () => Promise.reject(new Error('down'))
    await ben.set('city', 'Porto')
    await until(() => ben.status.current.state === 'unreachable', 5_000)
    await ben.set('day', 'Monday')
    expect([ben.room.unsaved.current, ben.status.current.error?.message]).toEqual([0, expect.stringContaining('down')])
    storage.before = () => {}
    await ben.saved()
    expect(await (await nextDay()).store()).toEqual({ city: 'Porto', day: 'Monday' })
  })

  it.runIf(isThorough)('an idle room makes no request, and a typist causes a copy every two seconds', async () => {
    const { ben, storage, network } = await together()
    const before = { ...storage.calls }
    await network.advance(60_000)
    expect(storage.calls).toEqual(before)
    for (let i = 0; i < 100; i++) await Promise.all([ben.room.store.set('text', i), network.advance(100)])
    expect(storage.calls).toMatchObject({ list: before.list + storage.calls.put - before.put, get: before.get })
    expect([5, 6]).toContain(storage.calls.put - before.put)
  })
})

describe('[X4] a page that ends', () => {
  it.each(['closes', 'leaves'])('sends at once when it %s', async (how) => {
    const { enter, visit, network, done } = await planTrip()
    const ann = await enter('ann', { linger: 0 })
    await ann.saved()
    await ann.set('city', 'Porto')
    await network.advance(250)
    expect(ann.room.unsaved.current).toBe(1)
    if (how === 'leaves') await done(ann.room.leave())
    else ann.page.close()
    await ann.crash()
    expect(await visit('ben', ({ store }) => store())).toEqual({ city: 'Porto' })
  })
})

it('[X4] after five large copies the pace keeps to 50 KB a second', () => {
  const pace = new Pace()
  const times = Array.from({ length: 8 }, () => {
    const at = pace.dueAt(0)
    pace.sent(at, 1_000_000)
    return at
  })
  expect(times).toEqual([300, 2_300, 4_300, 6_300, 8_300, 20_300, 40_300, 60_300])
})
