import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import type { Room, Waiting } from '../../index.js'
import { MailboxError, type MailboxReason } from '../error.js'
import { planTrip, TestStorage } from '../test-trip.js'

/** Shows how far a call has come. */
function follow<T>(call: Promise<T>) {
  const seen: { value?: T; error?: Error } = {}
  void call.then(
    (value) => Object.assign(seen, { value }),
    (error) => Object.assign(seen, { error }),
  )
  return seen
}

describe('[X13] a box that refuses a room', () => {
  const number = (room: Room) => room.counter('invoices').add(1)

  async function refusedAfterVisit(reason: MailboxReason, calls: readonly string[]) {
    const storage = new TestStorage()
    const trip = await planTrip(storage)
    await trip.visit('ann', ({ set }) => set('title', 'Porto'))
    await trip.visit('ben', ({ set }) => set('title', 'Lisbon'))
    storage.before = (call) => calls.includes(call) && Promise.reject(new MailboxError(reason, 'the proxy says no'))
    return { ...trip, storage }
  }

  it.each(
    everyNth(
      [
        ['too-large', ['put'], 'cat'],
        ['denied', ['list', 'get', 'put'], 'ben'],
        ['no-mailbox', ['list', 'get', 'put'], 'ben'],
      ] as const,
      3,
      1,
    ),
  )('as `%s` for %j gives number 1 neither to Ann nor to %s, and says why', async (reason, calls, next) => {
    const { storage, enter, network, until } = await refusedAfterVisit(reason, calls)
    const ask = async (name: string) => {
      const waits: Waiting[] = []
      const person = await enter(name, { onWaiting: (why) => waits.push(why) })
      const answer = follow(number(person.room))
      await network.advance(20_000)
      expect([answer, waits.at(-1)?.message]).toEqual([{}, expect.stringContaining('the proxy says no')])
      await person.set(`note/${name}`, 1)
      return { ...person, answer }
    }
    await (await ask('ann')).crash()
    const { answer, store } = await ask(next)
    storage.before = () => {}
    await until(() => answer.value ?? answer.error, 40_000)
    expect([answer, await store()]).toEqual([{ value: 1 }, { title: 'Lisbon', [`note/${next}`]: 1 }])
  })

  it.each(
    everyNth<[string, boolean, object[]]>(
      [
        ['go on if one has read it', true, [{ value: 1 }, { value: 2 }]],
        ['wait and say why if neither has read it, since it may have a number', false, [{}, {}]],
      ],
      2,
      1,
    ),
  )('two connected browsers %s', async (_how, hasRead, expected) => {
    const calls = hasRead ? [] : ['list', 'get', 'put']
    const { enter, network } = await refusedAfterVisit('denied', calls)
    const waits: Waiting[] = []
    const ann = await enter('ann', { onWaiting() {} })
    calls.push('list', 'get', 'put')
    const hers = follow(number(ann.room))
    const ben = await enter('ben', { onWaiting: (why) => waits.push(why) })
    await network.advance(3_000)
    const his = follow(number(ben.room))
    await network.advance(3_000)
    expect([hers, his]).toEqual(expected)
    expect(waits.some(({ message }) => message?.includes('the proxy says no'))).toBe(!hasRead)
  })

  it.runIf(isThorough)('lets a page shrink a room that is too large, and then answers', async () => {
    const { storage, enter, network, until, done } = await refusedAfterVisit('too-large', [])
    const put = storage.put.bind(storage)
    storage.put = (box, id, bytes, replaces) =>
      bytes.length > 2_000
        ? Promise.reject(new MailboxError('too-large', 'at most 2 KB'))
        : put(box, id, bytes, replaces)
    const { room, set } = await enter('ann')
    await set('photo', crypto.getRandomValues(new Uint8Array(2_000)))
    const answer = follow(number(room))
    await network.advance(10_000)
    expect(answer).toEqual({})
    await done(room.store.delete('photo'))
    await until(() => answer.value === 1)
  })
})

describe('[X10] a lone page that has stood in confirm() while Ben saved', () => {
  async function afterConfirm<T>(act: (room: Room) => T, isHolding = false) {
    const trip = await planTrip()
    const { doubles, network, done } = trip
    const ann = await trip.enter('ann')
    await ann.set('stock', 10)
    const view = ann.room.store.observe('stock')
    view.subscribe(() => {})
    if (isHolding) await done(ann.room.locks.acquire('desk'))
    await ann.saved()
    const { thread } = doubles.seats()[0] ?? expect.unreachable()
    thread.block()
    await network.advance(5_000)
    await trip.visit('ben', ({ set }) => set('stock', 7))
    await network.advance(20_000)
    doubles.mailbox.delay = () => 50
    // As the code after `confirm()` does, the call comes before the page's timers and messages.
    const result = act(ann.room)
    thread.unblock()
    return { ...trip, ann, view, result }
  }

  it.runIf(isThorough)('shows his value without a call', async () => {
    const { view, until } = await afterConfirm(() => {})
    expect(await until(() => view.current?.value === 7)).toBeLessThan(5_000)
  })

  it.each(everyNth([false, true], 2, 1))('gets his value (she holds a lock: %s)', async (isHolding) => {
    const { done, result } = await afterConfirm(
      ({ store }) => Promise.all([store.get('stock'), store.entries()]),
      isHolding,
    )
    expect(await done(result)).toMatchObject([{ value: 7 }, [{ value: 7 }]])
  })

  it.runIf(isThorough)('updates his value, without a conflict', async () => {
    const { ann, done, result } = await afterConfirm(({ store }) => store.update<number>('stock', (n = 0) => n - 1))
    expect((await done(result)).value).toBe(6)
    await ann.saved()
    expect([await ann.store(), ann.room.unmerged.current]).toEqual([{ stock: 6 }, []])
  })

  it('does not replace his value by a `set`', async () => {
    const { ann, done, until, result } = await afterConfirm(({ store }) => store.set('stock', 9))
    await done(result)
    await until(() => ann.room.unmerged.current.length > 0)
    expect([await ann.store(), ann.room.unmerged.current]).toMatchObject([{ stock: 7 }, [{ value: 9 }]])
  })
})

describe("[X13] a lone page's win on its way to the box", () => {
  const slot = { start: 0, end: 10 }

  /** Ann is alone, and her uploads stall. `shown` has each holder of the seat that her page has shown without a prediction. */
  async function withSlowUploads() {
    const trip = await planTrip()
    const ann = await trip.enter('ann')
    const { store } = ann.room
    await ann.set('seat/1', 'free')
    await ann.saved()
    const shown = new Set<unknown>()
    const look = (name: string): void => {
      store.observe('seat/1').subscribe((seat) => shown.add(seat?.value))
      store.observeAll(name).subscribe((seats) => shown.add(seats.get('seat/1')?.value))
    }
    look('seat/')
    void (async () => {
      for await (const { key, value } of store.watch('seat/')) if (key === 'seat/1') shown.add(value)
    })()
    const optimistic = store.observe('seat/1', { optimistic: true })
    optimistic.subscribe(() => {})
    await trip.network.advance(100)
    shown.delete(undefined)
    trip.doubles.mailbox.uploadRate = 0.2
    const take = ({ store, user }: Room) => store.compareAndSet('seat/1', { value: 'free' }, user)
    return { ...trip, ann, shown, look, optimistic, take }
  }

  it('is only in an optimistic view, if Ben then wins the seat', async () => {
    const { ann, shown, look, optimistic, take, network, doubles, visit, done, until } = await withSlowUploads()
    doubles.mailbox.passes = ({ call }) => call !== 'put'
    const hers = follow(take(ann.room))
    await until(() => optimistic.current?.value === 'ann')
    const read = follow(ann.room.store.get('seat/1'))
    network.goOffline('ann')
    look('seat')
    await ann.set('seat/2', 'free')
    await network.advance(45_000)
    for (const prefix of ['seat', 'seat/'])
      expect([...ann.room.store.observeAll(prefix).current.values()]).toMatchObject([
        { value: 'free' },
        { value: 'free' },
      ])
    doubles.mailbox.passes = () => true
    doubles.mailbox.uploadRate = Number.POSITIVE_INFINITY
    expect(await visit('ben', ({ room }) => done(take(room)))).toBe(true)
    network.goOnline('ann')
    await until(() => hers.value === false && read.value)
    shown.delete(undefined)
    expect([[...shown], read.value?.value]).toEqual([['free', 'ben'], 'ben'])
  })

  it('is in each view when its call resolves', async () => {
    const { ann, shown, take, network, done } = await withSlowUploads()
    const [court, seat] = [ann.room.calendar('court/'), ann.room.store.observe('seat/1')]
    const bookings = court.observe()
    bookings.subscribe(() => {})
    const calls = [take(ann.room).then(() => seat.current?.value), court.book(slot).then(() => bookings.current.length)]
    await network.advance(1_000)
    expect([[...shown], bookings.current]).toEqual([['free'], []])
    expect([await done(Promise.all(calls)), [...shown]]).toEqual([
      ['ann', 1],
      ['free', 'ann'],
    ])
  })
})

describe("[X13] a lone browser's win that the box lacks", () => {
  /** Two tabs of one browser. No upload arrives until `repair`. */
  async function withStalledUploads(tabs = 2) {
    const trip = await planTrip()
    const ann = await trip.enter('desk')
    const other = tabs === 2 ? await trip.enter('desk') : ann
    await ann.set('seat/1', 'free')
    await ann.set('seat/2', 'broken')
    await ann.saved()
    await trip.network.advance(3_000)
    const { mailbox } = trip.doubles
    // An upload takes seconds, and then fails.
    mailbox.uploadRate = 0.2
    mailbox.passes = ({ call }) => call !== 'put'
    const repair = (): void => {
      mailbox.uploadRate = Number.POSITIVE_INFINITY
      mailbox.passes = () => true
    }
    return { ...trip, ann, other, repair }
  }

  /** Takes the first seat, and removes the second. */
  const take = ({ store }: Room, options = {}) =>
    store.transact(
      { compare: [{ key: 'seat/1', value: 'free' }], then: [{ set: 'seat/1', value: 'ann' }, { delete: 'seat/2' }] },
      options,
    )
  const before = { 'seat/1': 'free', 'seat/2': 'broken' }
  const after = { 'seat/1': 'ann' }
  const valuesOf = (entries: Iterable<{ key: string; value: unknown }>) =>
    Object.fromEntries([...entries].map(({ key, value }) => [key, value]))

  /** Opens each kind of plain view. The result tells what they show. */
  function look({ store }: Room) {
    const [one, all, watched] = [store.observe('seat/1'), store.observeAll('seat/'), new Map<string, unknown>()]
    for (const view of [one, all]) view.subscribe(() => {})
    void (async () => {
      for await (const { type, key, value } of store.watch('seat/', { from: 0 }))
        if (type === 'resync') watched.clear()
        else if (type === 'set') watched.set(key, value)
        else watched.delete(key)
    })().catch(() => {})
    return () => [
      one.current?.value,
      valuesOf([...all.current].map(([key, { value }]) => ({ key, value }))),
      Object.fromEntries(watched),
    ]
  }

  it('is in no view or read of another tab, until the box has it', async () => {
    const { ann, other, network, until, done, repair } = await withStalledUploads()
    const early = look(other.room)
    await network.advance(100)
    const hers = follow(take(ann.room))
    await network.advance(300)
    const { store } = other.room
    const [late, read, list] = [look(other.room), follow(store.get('seat/1')), follow(store.entries('seat/'))]
    const local = await done(store.entries('seat/', { consistency: 'local' }))
    await network.advance(300)
    expect([early(), late()]).toEqual(Array(2).fill(['free', before, before]))
    expect([valuesOf(local), hers, read, list]).toEqual([before, {}, {}, {}])
    repair()
    await until(() => hers.value && read.value && list.value, 90_000)
    await network.advance(100)
    expect([early(), late()]).toEqual(Array(2).fill(['ann', after, after]))
    expect([read.value?.value, valuesOf(list.value ?? [])]).toEqual(['ann', after])
  })

  it.each(
    everyNth(
      [
        ['a reload', 'ben'],
        ['a reload', 'ann'],
        ['a rejection', 'ben'],
        ['a rejection', 'ann'],
      ],
      isThorough ? 1 : 4,
    ),
  )('stays hidden offline after %s, until it is certain that %s has the seat', async (how, winner) => {
    const { ann, network, until, done, repair, enter, visit, doubles } = await withStalledUploads(1)
    const hers = follow(take(ann.room, { whenNoQuorum: 'reject' }))
    await network.advance(300)
    network.goOffline('desk')
    if (how === 'a reload') await ann.crash()
    else await until(() => hers.error)
    const { room, set, saved } = how === 'a reload' ? await enter('desk') : ann
    const shown = look(room)
    const [read, list] = await done(Promise.all([room.store.get('seat/1'), room.store.entries('seat/')]))
    await network.advance(20_000)
    expect([shown(), read?.value, valuesOf(list)]).toEqual([['free', before, before], 'free', before])
    await set('seat/2', 'mended')
    expect(room.store.observeAll('seat/').current.get('seat/2')?.value).toBe('mended')
    repair()
    if (winner === 'ben')
      await visit('ben', ({ room }) => done(room.store.compareAndSet('seat/1', { value: 'free' }, 'ben')))
    network.goOnline('desk')
    await until(() => shown()[0] === winner, 60_000)
    if (winner === 'ann') await saved()
    await network.advance(1_000)
    expect(shown().slice(1)).toMatchObject(Array(2).fill({ 'seat/1': winner }))
    const notes = doubles.seats().flatMap(({ platform }) => {
      const storage = platform.textStorage()
      return Array.from({ length: storage.length }, (_, i) => storage.key(i))
    })
    expect(notes.filter((key) => key?.includes(':wins'))).toEqual([])
  })

  it('gives no view a holder, a leader or a number before its call has it', async () => {
    const { ann, other, network, until, repair } = await withStalledUploads()
    const views = [ann, other].map(({ room }) => {
      const [lock, election] = [room.locks.observe('desk'), room.election('chair').observe()]
      for (const view of [lock, election]) view.subscribe(() => {})
      return () => [lock.current.holder, lock.current.waiters, election.current.leader?.peerId]
    })
    const event = follow(other.room.locks.watch()[Symbol.asyncIterator]().next())
    await network.advance(100)
    const { locks, peerId } = ann.room
    const calls = follow(
      Promise.all([locks.acquire('desk'), ann.room.election('chair').stand(), ann.room.counter('n').add(1)]),
    )
    await network.advance(300)
    const [query, number] = [follow(other.room.locks.query()), follow(other.room.counter('n').get())]
    await network.advance(300)
    expect(views.map((view) => view())).toEqual(Array(2).fill([null, [peerId], undefined]))
    expect([calls, event, query.value?.held, number]).toEqual([{}, {}, [], {}])
    repair()
    await until(() => calls.value && event.value && number.value === 1, 90_000)
    await network.advance(100)
    expect(views.map((view) => view())).toEqual(Array(2).fill([peerId, [], peerId]))
  })

  const desksOf = ({ room }: { room: Room }) => room.semaphore('desks', { permits: 5 })

  it('lets no tab count a permit before its call has it', async () => {
    const { ann, other, network, until, repair } = await withStalledUploads()
    const permit = follow(desksOf(ann).acquire(2))
    await network.advance(300)
    const free = [ann, other].map((tab) => follow(desksOf(tab).available()))
    await network.advance(300)
    expect([permit, ...free]).toEqual([{}, {}, {}])
    repair()
    await until(() => permit.value && free.every(({ value }) => value === 3), 90_000)
  })

  it('counts offline only the permits that were told, also beside a request that waits', async () => {
    const { ann, other, network, done, doubles, repair } = await withStalledUploads()
    repair()
    await done(desksOf(ann).acquire(1))
    doubles.mailbox.passes = ({ call }) => call !== 'put'
    const asked = [2, 4].map((count) => follow(desksOf(ann).acquire(count)))
    await network.advance(300)
    network.goOffline('desk')
    const free = await done(Promise.all([ann, other].map((tab) => desksOf(tab).available())))
    expect([asked, free]).toEqual([
      [{}, {}],
      [4, 4],
    ])
  })

  it('lets no read wait for a request that still waits for its permits', async () => {
    const { ann, other, network, done, doubles, repair } = await withStalledUploads()
    repair()
    const first = await done(desksOf(other).acquire(4))
    const second = follow(desksOf(ann).acquire(2))
    await network.advance(3_000)
    doubles.mailbox.passes = ({ call }) => call !== 'put'
    expect(await done(desksOf(other).available())).toBe(1)
    await done(first.release())
    network.goOffline('desk')
    expect([await done(desksOf(other).available()), second]).toEqual([5, {}])
  })
})
