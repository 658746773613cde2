import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import type { Room, Waiting } from '../../index.js'
import { replicate } from '../../reducer/index.js'
import { MailboxError, mailbox } from '../index.js'
import { planTrip, TestStorage } from '../test-trip.js'

const slot = { start: 0, end: 10 }
const rules = { initial: 0, reduce: (moves: number, _move: string) => moves + 1 }

/** Each resolves with what it has won, or with null. No two pages may get the same. */
const wins = {
  seat: async ({ store, user }: Room) => ((await store.compareAndSet('seat', { revision: 0 }, user)) ? 1 : null),
  number: (room: Room) => room.counter('invoices').add(1),
  booking: (room: Room) =>
    room
      .calendar('court/')
      .book(slot)
      .then(
        () => 1,
        (error) => (error.code === 'conflict' ? null : Promise.reject(error)),
      ),
  token: ({ locks }: Room) => locks.request('till', ({ token }) => token),
  phase: async (room: Room) => (await room.barrier('round', { parties: 1, count: 'users' }).wait()).phase,
}
type Kind = keyof typeof wins
const kinds = Object.keys(wins) as Kind[]

/** Shows how far a call has come. */
function follow<T>(call: Promise<T>) {
  const seen: { isSettled: boolean; value?: T; error?: Error } = { isSettled: false }
  void call.then(
    (value) => Object.assign(seen, { isSettled: true, value }),
    (error) => Object.assign(seen, { isSettled: true, error }),
  )
  return seen
}

/** Ann is alone in a saved room, and her last list of the box is old. A request takes 100 ms. */
async function alone() {
  const trip = await planTrip()
  const { doubles, network } = trip
  const waits: Waiting[] = []
  const ann = await trip.enter('ann', { onWaiting: (why) => waits.push(why) })
  await ann.set('title', 'Porto')
  await ann.saved()
  await network.advance(5_000)
  const box = { calls: [] as string[], bytes: 0 }
  doubles.mailbox.delay = () => 50
  doubles.mailbox.passes = ({ call }, step) => step === 'answer' || box.calls.push(call) > 0
  doubles.mailbox.onput = (_id, bytes) => {
    box.bytes += bytes.length
  }
  waits.length = 0
  return { ...trip, ann, box, waits }
}

describe('[X13] a lone page answers when the box has its decision', () => {
  /** The ms between her call and the end of her line. The list is back after 100 ms, and the upload after 200. */
  const instants = [190, 0, 40, 80, 100, 110, 120, 140, 160, 180, 200, 220, 260, 400]
  const cases = instants.flatMap((ms) =>
    kinds.flatMap((kind) => (['offline', 'silent', 'killed'] as const).map((fault) => [kind, fault, ms] as const)),
  )
  it.each(everyNth(cases, 210))('a %s is won once if she is %s after %i ms', async (kind, fault, ms) => {
    const { ann, doubles, network, visit, done, until } = await alone()
    const hers = follow(wins[kind](ann.room))
    await network.advance(ms)
    if (fault === 'killed') ann.page.crash()
    else doubles.setLine('ann', fault)
    await network.advance(45_000)
    const his = await visit('ben', ({ room }) => done(wins[kind](room)))
    const isEarlier = hers.isSettled
    doubles.setLine('ann', 'up')
    if (fault !== 'killed') await until(() => hers.isSettled, 60_000)
    if (hers.error) expect(hers.error).toMatchObject({ outcomeUnknown: true })
    const won = (isEarlier ? [hers.value, his] : [his, hers.value]).filter((one) => typeof one === 'number')
    // The box may have a win of which she was never told.
    if (hers.value !== undefined) expect(won.length).toBeGreaterThan(0)
    if (won.length === 2) expect(won[1]).toBeGreaterThan(won[0] as number)
  })

  it.each(kinds)('the next visitor does not repeat the %s that she has just been told', async (kind) => {
    const { ann, network, visit, done, until } = await alone()
    let hers: number | null = null
    void wins[kind](ann.room).then((won) => {
      hers = won
      network.goOffline('ann')
    })
    await until(() => hers)
    await network.advance(45_000)
    const his = await visit('ben', ({ room }) => done(wins[kind](room)))
    expect(his ?? Number.POSITIVE_INFINITY).toBeGreaterThan(hers ?? Number.NaN)
  })

  const forks = (['leader', 'follower', 'second tab'] as const).flatMap((role) =>
    kinds.map((kind) => [kind, role] as const),
  )
  it.each(everyNth(forks, 15, 10))(
    'the next visitor does not repeat a %s that has waited for the fork of a %s',
    async (kind, role) => {
      const { enter, network, visit, done, until } = await planTrip()
      const early = role === 'follower' ? await enter('cat') : undefined
      const [first, cat] = [await enter('ann'), early ?? (await enter('cat'))]
      await until(() => first.room.members.current.filter(({ role }) => role === 'voter').length === 2)
      const ann = role === 'second tab' ? await enter('ann') : first
      await ann.set('title', 'Porto')
      await ann.saved()
      network.goOffline('cat')
      cat.page.crash()
      let hers: number | null = null
      void wins[kind](ann.room).then((won) => {
        hers = won
        network.goOffline('ann')
      })
      await until(() => hers)
      await network.advance(45_000)
      const his = await visit('ben', ({ room }) => done(wins[kind](room)))
      expect(his ?? Number.POSITIVE_INFINITY).toBeGreaterThan(hers ?? Number.NaN)
    },
  )

  it.runIf(isThorough)('a second tab gets its number when the first has sent the copy', async () => {
    const { enter, network, visit, done } = await alone()
    const { room } = await enter('ann')
    await network.advance(5_000)
    expect(await done(wins.number(room).finally(() => network.goOffline('ann')))).toBe(1)
    await network.advance(45_000)
    expect(await visit('ben', ({ room }) => done(wins.number(room)))).toBe(2)
  })

  it('the first decision takes two round trips, and the next takes one', async () => {
    const { ann, box, until } = await alone()
    const time = (call = follow(wins.number(ann.room))) => until(() => call.isSettled)
    expect([Math.floor((await time()) / 100), box.calls.splice(0)]).toEqual([2, ['list', 'put']])
    expect([Math.floor((await time()) / 100), box.calls.splice(0)]).toEqual([1, ['put']])
  })

  it.runIf(isThorough).each([
    ['numbers', (room: Room) => wins.number(room)],
    ['seats', (room: Room, i: number) => room.store.compareAndSet(`seat/${i}`, { revision: 0 }, 'ann')],
    ['bookings', (room: Room, i: number) => room.calendar('court/').book({ start: i, end: i + 1 })],
    ['locks', (room: Room, i: number) => room.locks.acquire(`lock/${i}`)],
  ])('100 parallel %s share two uploads', async (_, decide) => {
    const { ann, box, done } = await alone()
    // A room's first copy with changes is sent twice (X7).
    await ann.set('photo', new Uint8Array(3_000))
    await ann.saved()
    box.calls.length = 0
    await done(Promise.all(Array.from({ length: 100 }, (_, i) => decide(ann.room, i))))
    expect(box.calls.filter((call) => call === 'put').length).toBeOneOf([1, 2])
  })

  it.runIf(isThorough)('uploads under 3 KB for each of 100 decisions in a room of 30 KB', async () => {
    const { ann, box, done, network } = await alone()
    for (let i = 0; i < 28; i++) await ann.set(`photo/${i}`, crypto.getRandomValues(new Uint8Array(1_000)))
    await ann.saved()
    await network.advance(10_000)
    box.bytes = 0
    for (let i = 0; i < 100; i++) await done(ann.room.store.compareAndSet(`seat/${i}`, { revision: 0 }, 'ann'))
    await network.advance(10_000)
    expect(box.bytes / 100).toBeLessThan(3_000)
  })

  it("an edit, a fenced write, a task and a game's action wait for no upload", async () => {
    const { ann, doubles, done } = await alone()
    const { room } = ann
    const lock = await done(room.locks.acquire('desk'))
    const game = replicate(room, 'chess', rules)
    doubles.mailbox.uploadRate = 0.001
    const edit = editKey<string>(room.store, 'title')
    edit.update(() => 'Lisbon')
    expect(await done(edit.finish())).toBe(true)
    await done(room.store.update('total', () => 1, { fence: lock }))
    const queue = room.queue('mail/')
    await done(queue.push('hello'))
    await done(queue.take().then((task) => task.done()))
    for (let i = 0; i < 3; i++) await done(game.dispatch('move'))
    expect(await ann.store()).toEqual({ title: 'Lisbon', total: 1 })
  })

  it('says why while the upload is slow', async () => {
    const { ann, doubles, network, done, waits } = await alone()
    doubles.mailbox.uploadRate = 0.1
    const hers = wins.number(ann.room)
    await network.advance(3_000)
    expect(waits).toEqual([{ reason: 'loading', missing: [], message: expect.stringContaining('saves a decision') }])
    expect(await done(hers)).toBe(1)
  })

  it('the first of two requests with `steal` rejects, and does not steal back', async () => {
    const { ann, done } = await alone()
    const steal = () => ann.room.locks.acquire('pen', { steal: true })
    const results = await done(Promise.allSettled([steal(), steal()]))
    expect(results).toMatchObject([{ reason: { name: 'AbortError' } }, { value: { state: 'held' } }])
  })

  it('two people who vote wait for no upload, and need no server', async () => {
    const { ann, enter, doubles, network, done, until } = await alone()
    const ben = await enter('ben')
    await until(() => ann.room.members.current.filter(({ role }) => role === 'voter').length === 2)
    doubles.mailbox.uploadRate = 0.001
    expect([await done(wins.number(ann.room)), await done(wins.number(ben.room))]).toEqual([1, 2])
    doubles.internet.setServer('stopped')
    await network.advance(30_000)
    expect([await done(wins.number(ann.room)), await done(wins.number(ben.room))]).toEqual([3, 4])
  })
})

describe('[X13] no decision on a room that may be old', () => {
  /** The ms between the start of her visit and the failure of the box. */
  const instants = [0, 20, 40, 60, 80, 100, 150, 200, 300, 500]
  const cases = instants.flatMap((ms) => kinds.map((kind) => [kind, ms] as const))
  it.each(everyNth(cases, 50, 12))('a saved %s is not won again if the box fails after %i ms', async (kind, ms) => {
    const { visit, open, doubles, network, done } = await planTrip()
    await visit('ann', ({ set }) => set('title', 'Porto'))
    const his = await visit('ben', ({ room }) => done(wins[kind](room)))
    const waits: Waiting[] = []
    const ann = await open('ann', { until: 'local', onWaiting: (why) => waits.push(why) })
    await network.advance(ms)
    doubles.mailbox.passes = () => false
    const call = wins[kind](ann.room)
    const hers = follow(call)
    await network.advance(60_000)
    expect([hers.isSettled, waits.at(-1)?.message]).toEqual([false, expect.stringContaining('reaches no mailbox')])
    await ann.set('note', 1)
    doubles.mailbox.passes = () => true
    expect((await done(call)) ?? Number.POSITIVE_INFINITY).toBeGreaterThan(his ?? Number.NaN)
  })

  it.each([
    ['unreachable', 'reaches no mailbox'],
    ['limit', 'has a full mailbox (no space)'],
  ] as const)('a box that fails with `%s` stops decisions, and no write or hold', async (reason, words) => {
    const storage = new TestStorage()
    const { enter, network, done } = await planTrip(storage)
    const waits: Waiting[] = []
    const { room, set, saved } = await enter('ann', { onWaiting: (why) => waits.push(why) })
    const lock = await done(room.locks.acquire('desk'))
    await saved()
    storage.before = (call) => call === 'put' && Promise.reject(new MailboxError(reason, 'no space'))
    await expect(done(room.store.compareAndSet('a', { revision: 0 }, 1, { whenNoQuorum: 'reject' }))).rejects.toThrow(
      expect.objectContaining({ outcomeUnknown: true }),
    )
    const calls = [wins.number(room), wins.seat(room), replicate(room, 'chess', rules).dispatch('move')]
    const seen = calls.map(follow<unknown>)
    await network.advance(60_000)
    expect(seen.map(({ isSettled }) => isSettled)).toEqual([false, false, false])
    expect(waits.at(-1)).toEqual({ reason: 'no-quorum', missing: [], message: expect.stringContaining(words) })
    await expect(room.locks.acquire('pen', { whenNoQuorum: 'reject' })).rejects.toThrow(words)
    await set('note', 1)
    await done(room.store.set('total', 1, { fence: lock }))
    expect(lock.state).toBe('held')
    await done(lock.release())
    storage.before = () => {}
    expect(await done(Promise.all(calls))).toEqual([1, 1, undefined])
  })

  it('two people who have read the box decide without it, and so does a newcomer beside them', async () => {
    const { enter, doubles, network, done, until } = await planTrip()
    const [ann, ben] = [await enter('ann'), await enter('ben')]
    await until(() => ann.room.members.current.filter(({ role }) => role === 'voter').length === 2)
    await ben.saved()
    doubles.mailbox.passes = () => false
    await ann.set('note', 1)
    const cat = await enter('cat')
    await network.advance(20_000)
    const numbers: unknown[] = []
    for (const { room } of [cat, ann, ben]) numbers.push(await done(wins.number(room)))
    expect(numbers).toEqual([1, 2, 3])
  })

  it('`recover()` lets a page decide until its box is back', async () => {
    const { ann, network, done, until } = await alone()
    network.cutMailbox()
    const hers = follow(wins.number(ann.room))
    await network.advance(10_000)
    expect(hers.isSettled).toBe(false)
    await done(ann.room.recover({ acceptDataLoss: true }))
    expect(await until(() => hers.value === 1)).toBeLessThan(1_000)
  })

  it('a server without mailboxes stops no decision', async () => {
    const storage = new TestStorage()
    storage.before = () => Promise.reject(new MailboxError('no-mailbox', 'no mailboxes here'))
    const { enter, done } = await planTrip(storage)
    expect(await done(wins.number((await enter('ann')).room))).toBe(1)
  })
})

describe("[X10] a visit's own fork is not the app's `recover()`", () => {
  /** Around the second in which her visit probes for him. */
  const instants = Array.from({ length: 10 }, (_, i) => 2_800 + 200 * i)
  const cases = [300, 600].flatMap((his) => instants.map((ms) => [his, ms] as const))
  it.each(everyNth(cases, 12, 3))(
    'he falls silent after %i ms, she is offline %i ms later, and gets no number',
    async (his, ms) => {
      const { enter, doubles, network, secret, until } = await planTrip()
      const [ann, ben] = [await enter('ann'), await enter('ben')]
      await until(() => ann.room.members.current.filter(({ role }) => role === 'voter').length === 2)
      await ann.set('title', 'Porto')
      await ann.saved()
      for (const { page } of [ann, ben]) page.crash()
      await network.advance(60_000)
      const open = (user: string) =>
        network.page(user).join('trip', { secret, signaling: '/signal', user, mailbox: mailbox('/signal') })
      const [hers] = [follow(open('ann')), follow(open('ben'))]
      await network.advance(his)
      doubles.setLine('ben', 'silent')
      await network.advance(ms)
      doubles.setLine('ann', 'offline')
      await until(() => hers.value)
      void follow((hers.value as Room).store.set('note', 'offline'))
      const number = follow(wins.number(hers.value as Room))
      await network.advance(10_000)
      expect(number).toEqual({ isSettled: false })
    },
  )
})
