import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { everyNth } from '../../../../test/thorough.js'
import { mailbox, observeSaving } from '../../../mailbox/index.js'
import { planWitnessedTrip } from '../../../mailbox/test-trip.js'
import { encodeValue } from '../../../shared/value.js'
import { SimMarks } from '../../../simulation/doubles/marks.js'
import { peerOf } from '../../entry-peer.js'
import type { Room } from '../../room.js'
import { editKey } from '../../store/edit.js'
import type { PagePeer } from '../peer.js'

const kinds = ['a mailbox', 'no mailbox'] as const
const ignore = (): void => {}
const listed = (room: Room) => room.unmerged.current.map(({ key, value }) => [key, value])

/** Ben has written a note and a list, and Ann is in his room. */
async function pair(kind: (typeof kinds)[number]) {
  const trip = await planWitnessedTrip()
  const { network, done, until, secret } = trip
  async function open(name: string, isInvited = false) {
    const page = network.page(name)
    const more = {
      ...(kind === 'a mailbox' && { mailbox: mailbox('/signal') }),
      ...(isInvited && ({ create: false, until: 'local' } as const)),
    }
    return { page, room: await done(page.join('trip', { secret, signaling: '/signal', ...more })) }
  }
  async function enter(name: string) {
    const person = await open(name)
    await until(() => person.room.status === 'ready')
    return person
  }
  const storeOf = async (room: Room) =>
    Object.fromEntries((await done(room.store.entries())).map(({ key, value }) => [key, value]))
  /** What the room has, and what it lists for Ann, on her next visit. */
  async function nextVisit() {
    await network.advance(1_000)
    const { room } = await enter('ann')
    const store = await storeOf(room)
    await done(room.unmerged.loaded)
    return [store, listed(room)]
  }
  const ben = await enter('ben')
  await done(Promise.all([ben.room.store.set('note', 'old'), ben.room.store.set('list', ['tea'])]))
  return { ...trip, open, enter, storeOf, nextVisit, ben }
}

async function together(kind: (typeof kinds)[number]) {
  const both = await pair(kind)
  const ann = await both.enter('ann')
  await both.network.settle()
  return { ...both, ann, peer: peerOf(ann.room) as unknown as PagePeer }
}

function save({ store }: Room): void {
  store.set('note', 'new').catch(ignore)
  store.update<string[]>('list', (list = []) => [...list, 'jam']).catch(ignore)
}

/** The microtasks after a listener. A page that ends runs no further task. */
async function endOfListener(): Promise<void> {
  for (let i = 0; i < 20; i++) await null
}

const saved = { note: 'new', list: ['tea', 'jam'] }

describe.each(everyNth(kinds, 2))('[S26] with %s', (kind) => {
  const events = ['pagehide', 'pagehide, before the listener of the app', 'visibilitychange'] as const
  it.each(events)('a save in %s is there at the next visit', async (event) => {
    const { ann, peer, done, nextVisit } = await together(kind)
    await done(ann.room.store.get('list'))
    if (event === 'visibilitychange') peer.connection.setCondition({ visible: false, phone: true, frozen: false })
    else if (event !== 'pagehide') peer.suspend()
    save(ann.room)
    await endOfListener()
    ann.page[event === 'visibilitychange' ? 'crash' : 'close']()
    expect(await nextVisit()).toEqual([saved, []])
  })

  it.each(everyNth([15, 1, 5, 10, 20, 25, 30, 40, 60], 9))('a save %i ms before the close counts once', async (ms) => {
    const { ann, network, done, nextVisit } = await together(kind)
    await done(ann.room.store.observe('list').loaded)
    save(ann.room)
    await network.advance(ms)
    ann.page.close()
    expect(await nextVisit()).toEqual([saved, []])
  })

  it('a last save is listed if another page has changed its key since', async () => {
    const { ann, ben, peer, done, nextVisit } = await together(kind)
    peer.suspend()
    ann.room.store.set('note', 'hers').catch(ignore)
    await endOfListener()
    ann.page.close()
    await done(ben.room.store.set('note', 'his'))
    expect(await nextVisit()).toEqual([{ note: 'his', list: ['tea'] }, [['note', 'hers']]])
  })

  it.each(everyNth([1_000, 2_000, 5_000, 20_000], 4))(
    'a write that has waited %i ms for a majority outlasts a crash, and precedes the next write',
    async (ms) => {
      const { ann, ben, open, storeOf, network, doubles, done } = await together(kind)
      doubles.setLine('ann', 'silent')
      save(ann.room)
      await network.advance(ms)
      ann.page.crash()
      doubles.setLine('ann', 'up')
      const { room } = await open('ann')
      await done(room.store.update('note', (note) => `${note}er`))
      expect([await storeOf(ben.room), listed(room)]).toEqual([{ ...saved, note: 'newer' }, []])
    },
  )

  it.each(everyNth([1_000, 0, 300, 2_000, 10_000], 5))(
    'an invited person writes offline, and closes after %i ms before the room has loaded',
    async (ms) => {
      const { open, network, nextVisit } = await pair(kind)
      await network.advance(3_000)
      network.goOffline('ann')
      const { page, room } = await open('ann', true)
      room.store.set('note', 'hers').catch(ignore)
      room.store.update<string[]>('list', (list) => list ?? []).catch(ignore)
      room.store.update<string[]>('own', (list = []) => [...list, 'jam']).catch(ignore)
      editKey<string>(room.store, 'text').update(() => 'typed')
      await network.advance(ms)
      expect(room.status).not.toBe('ready')
      page.close()
      network.goOnline('ann')
      expect(await nextVisit()).toEqual([
        { note: 'old', list: ['tea'], own: ['jam'], text: 'typed' },
        [['note', 'hers']],
      ])
    },
  )
})

it('[S26] a last write under a lock waits for the next holder, and does not replace his value', async () => {
  const { ann, ben, peer, enter, storeOf, done, until } = await together('no mailbox')
  await done(ann.room.locks.acquire('note'))
  peer.suspend()
  ann.room.store.set('note', 'hers').catch(ignore)
  await endOfListener()
  ann.page.close()
  const lock = await done(ben.room.locks.acquire('note'))
  const { room } = await enter('ann')
  expect(await storeOf(room)).toMatchObject({ note: 'old' })
  await done(ben.room.store.set('note', 'his'))
  await done(lock.release())
  await until(() => room.unmerged.current[0]?.reason === 'changed')
  expect([await storeOf(room), listed(room)]).toMatchObject([{ note: 'his' }, [['note', 'hers']]])
})

it.each(everyNth([8, 2, 5, 10, 12, 15, 20, 30], 8))(
  '[S26] a key that was set %i ms before the close does not come back after its deletion',
  async (ms) => {
    const { ann, ben, network, done, nextVisit } = await together('no mailbox')
    await done(ann.room.store.observe('task').loaded)
    ann.room.store.set('task', 'wash').catch(ignore)
    await network.advance(ms)
    ann.page.close()
    const hadTask = await done(ben.room.store.delete('task'))
    const [store] = await nextVisit()
    expect('task' in (store as object)).toBe(!hadTask)
  },
)

it('[S26] her other tab sends a last save at once', async () => {
  const { ann, ben, peer, enter, until } = await together('no mailbox')
  await enter('ann')
  const note = ben.room.store.observe('note')
  peer.suspend()
  ann.room.store.set('note', 'new').catch(ignore)
  await endOfListener()
  ann.page.close()
  await until(() => note.current?.value === 'new')
  expect(note.current?.value).toBe('new')
})

it.each(everyNth(kinds, 2))(
  '[S26] a page with %s that returns from the cache sends its last save itself, once',
  async (kind) => {
    const { ann, peer, network, done, nextVisit } = await together(kind)
    await done(ann.room.store.get('list'))
    peer.suspend()
    save(ann.room)
    await network.advance(2_000)
    peer.resume()
    await network.advance(10_000)
    await done(ann.room.store.set('note', 'newer'))
    ann.page.close()
    expect(await nextVisit()).toEqual([{ ...saved, note: 'newer' }, []])
  },
)

it('[S26] a visit does not say saved before it has the writes of a first visit', async () => {
  const { ben, open, network, until } = await pair('a mailbox')
  await network.advance(3_000)
  network.goOffline('ann')
  const { page, room: first } = await open('ann', true)
  first.store.set('hers', 1).catch(ignore)
  await network.advance(1_000)
  page.crash()
  network.goOnline('ann')
  const [his, { room }] = [ben.room.store.observe('hers'), await open('ann')]
  await until(() => observeSaving(room).current.state === 'saved' && his.current)
  expect(his.current?.value).toBe(1)
})

it('[S26] leave() resolves only when a slow disk has dropped the writes that the room has taken', async () => {
  const { open, network, done, until } = await pair('a mailbox')
  const [of, disks] = [SimMarks.prototype.of, new Set<SimMarks>()]
  let isSlow = false
  const spy = vi.spyOn(SimMarks.prototype, 'of').mockImplementation(function (this: SimMarks, thread) {
    const store = of.call(this, thread)
    disks.add(this)
    const write: typeof store.write = async (changes, isUrgent) => {
      const isWaiting = changes.some(([key]) => Object(this.stored.get(key)).waiting)
      if (isSlow && isWaiting) await new Promise<void>((resolve) => thread.post(4_000, 'slow disk', resolve))
      return store.write(changes, isUrgent)
    }
    return { ...store, write }
  })
  onTestFinished(() => spy.mockRestore())
  const waiting = () => [...disks].flatMap(({ stored }) => [...stored.values()].filter((mark) => Object(mark).waiting))
  network.goOffline('ann')
  const { room } = await open('ann', true)
  const written = room.store.set('hers', 1)
  await network.advance(1_000)
  expect(waiting()).toHaveLength(1)
  isSlow = true
  network.goOnline('ann')
  await done(written)
  await until(() => observeSaving(room).current.state === 'saved')
  expect(await done(room.leave().then(waiting))).toEqual([])
})

it('[S26] a write without an answer is not kept once a later set of its key has succeeded', async () => {
  const { ann, peer, done, nextVisit } = await together('a mailbox')
  // As a write that has gone to a leader which then fell silent.
  const unanswered = { key: 'note', apply: () => encodeValue('older'), terms: { fence: null } }
  void peer.connection.predictions.during([unanswered], () => new Promise(ignore))
  await done(ann.room.store.set('note', 'newer'))
  ann.page.close()
  expect(await nextVisit()).toEqual([{ note: 'newer', list: ['tea'] }, []])
})

it('[S26] the first read of a page that does not wait for its room has the last save', async () => {
  const { ann, peer, open, network, done } = await together('no mailbox')
  peer.suspend()
  ann.room.store.set('note', 'new').catch(ignore)
  await endOfListener()
  ann.page.close()
  await network.advance(1_000)
  const { room } = await open('ann', true)
  expect((await done(room.store.get('note')))?.value).toBe('new')
})

describe.each(everyNth(kinds, 2))('[S26] a lone page with %s', (kind) => {
  const steps: Record<'set' | 'delete', (room: Room) => Promise<unknown>> = {
    set: ({ store }) => store.set('note', 'earlier'),
    delete: ({ store }) => store.delete('note'),
  }
  async function alone() {
    const both = await together(kind)
    await both.done(both.ben.room.leave())
    await both.network.advance(5_000)
    return both
  }
  async function saveLast({ room, page }: Awaited<ReturnType<typeof together>>['ann'], text: string) {
    ;(peerOf(room) as unknown as PagePeer).suspend()
    room.store.set('note', text).catch(ignore)
    await endOfListener()
    page.close()
  }

  it.each(['set', 'delete'] as const)('has its last save applied just after a %s of that key', async (step) => {
    const { ann, done, nextVisit } = await alone()
    await done(steps[step](ann.room))
    await saveLast(ann, 'last')
    expect(await nextVisit()).toEqual([{ note: 'last', list: ['tea'] }, []])
  })

  it('has its last save applied just after it has read that of the visit before', async () => {
    const { ann, open, network, done, nextVisit } = await alone()
    await saveLast(ann, 'first')
    await network.advance(1_000)
    const next = await open('ann')
    expect((await done(next.room.store.get('note')))?.value).toBe('first')
    await saveLast(next, 'second')
    expect(await nextVisit()).toEqual([{ note: 'second', list: ['tea'] }, []])
  })
})

it('[S26] the last run of an update that has waited gets the value that it replaces', async () => {
  const { open, network, done } = await pair('no mailbox')
  await network.advance(3_000)
  network.goOffline('ann')
  const { room } = await open('ann', true)
  const seen: unknown[] = []
  const updated = room.store.update<string>('own', (before) => {
    seen.push(before)
    return 'hers'
  })
  await network.advance(2_000)
  network.goOnline('ann')
  expect([(await done(updated)).value, seen.at(-1)]).toEqual(['hers', undefined])
})
