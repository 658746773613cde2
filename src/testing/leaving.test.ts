/** A write that was called goes on after `leave()`, and a release follows the updates of its holder. */
import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../test/thorough.js'
import { type ComityError, type JoinOptions, OutcomeUnknownError, type Room, type WriteOptions } from '../index.js'
import { replicate } from '../reducer/index.js'
import { list, Table, words } from '../reducer/test-pages.js'

const increment = (count = 0) => count + 1
const stored = async (room: Room) => (await room.store.get<number>('k'))?.value ?? 0
const keys = async (room: Room) => (await room.store.entries('k')).length
const hour = (start: number) => ({ start, end: start + 1 })
const bookings = async (room: Room) => (await room.calendar('hall/').list({ from: 5 })).length
const five = (call: (i: number) => Promise<unknown>) => [0, 1, 2, 3, 4].map(call)

async function actions(room: Room) {
  const game = replicate(room, 'game', list)
  await room.store.get('k')
  await game.loaded
  const { length } = game.confirmed
  game.close()
  return length
}

/** `call` gets the result of `before`. `count` reads how many of its calls the room has. */
function row<T>(
  call: (room: Room, options: WriteOptions, made: T) => Promise<unknown> | Promise<unknown>[],
  count: (room: Room) => Promise<number>,
  before?: (room: Room) => Promise<T>,
) {
  const prepare = async (room: Room) => {
    const made = (await before?.(room)) as T
    return (options: WriteOptions) => [call(room, options, made)].flat()
  }
  return { prepare, count }
}

const then = [{ set: 'k', value: 1 }]
const counted = (room: Room) => room.counter('k').get()
const take = (room: Room) =>
  room
    .queue('k/')
    .push(1)
    .then(() => room.queue('k/').take({ tries: 1 }))
const writes = {
  set: row(({ store }, options) => store.set('k', 1, options), stored),
  update: row(({ store }, options) => store.update<number>('k', increment, options), stored),
  'five updates': row(({ store }, options) => five(() => store.update<number>('k', increment, options)), stored),
  'a batch': row(
    ({ store }, options) => five(() => store.update<number>('k', increment, { ...options, batch: true })),
    stored,
  ),
  delete: row(
    ({ store }, options) => store.delete('k', options),
    async (room) => 1 - (await keys(room)),
    ({ store }) => store.set('k', 1),
  ),
  compareAndSet: row(({ store }, options) => store.compareAndSet('k', { revision: 0 }, 1, options), stored),
  transact: row(({ store }, options) => store.transact({ then }, options), stored),
  'counter.add': row((room) => room.counter('k').add(), counted),
  'counter.compareAndSet': row((room) => room.counter('k').compareAndSet(0, 1), counted),
  'queue.push': row((room, options) => room.queue('k/').push(1, options), keys),
  'queue.retry': row(
    (room) => room.queue('k/').retry(),
    async (room) => {
      const view = room.queue('k/').observe()
      await Promise.all([keys(room), view.loaded])
      return view.current.waiting
    },
    async (room) => (await take(room)).release(),
  ),
  'task.done': row(
    (_room, _options, task) => task.done(),
    async (room) => 1 - (await keys(room)),
    take,
  ),
  'calendar.book': row((room) => five((i) => room.calendar('hall/').book(hour(5 + i))), bookings),
  'calendar.move': row(
    (room, _, key: string) => room.calendar('hall/').move(key, hour(5)),
    bookings,
    async (room) => (await room.calendar('hall/').book(hour(1))).key,
  ),
  'calendar.cancel': row(
    (room, _, key: string) => room.calendar('hall/').cancel(key),
    async (room) => 1 - (await bookings(room)),
    async (room) => (await room.calendar('hall/').book(hour(5))).key,
  ),
  dispatch: row(
    (room) => five((i) => replicate(room, 'game', list).dispatch(`w${i}`)),
    actions,
    (room) => replicate(room, 'game', list).loaded,
  ),
  'dispatch before the load': row((room) => replicate(room, 'game', list).dispatch('w'), actions),
}

/** Ben does not vote, so Ann goes on while he is cut off. */
async function annAndBen(options: JoinOptions = {}) {
  const table = new Table()
  const page = table.network.page('ben')
  const join = (more: JoinOptions = {}): Promise<Room> =>
    table.run(page.join('room', { user: 'ben', role: 'learner', onWaiting() {}, ...options, ...more }))
  const ann: Room = await table.run(table.network.page('ann').join('room'))
  return { table, network: table.network, ann, ben: await join(), join }
}

const settings = [true, false].flatMap((hasMajority) =>
  ['no lock', 'a lock', 'a fence'].flatMap((under) =>
    [0, 1_000].flatMap((linger) =>
      [null, 0, 10, 30, 50, 90, 170].map((after) => ({ hasMajority, under, linger, after })),
    ),
  ),
)

describe.each(Object.entries(writes).map(([name, write], turn) => ({ name, turn, ...write })))(
  '[S15] $name',
  ({ prepare, count, turn }) => {
    const due = isThorough ? everyNth(settings, 29, turn) : everyNth(settings, settings.length, 5 * turn)
    const cases = settings.filter((one, i) => i === 14 || due.includes(one))
    it.each(cases)(
      'and leave() $after ms later, under $under, linger $linger, majority $hasMajority',
      async ({ hasMajority, under, linger, after }) => {
        const { table, network, ann, ben } = await annAndBen({ linger, ...(hasMajority && { role: 'voter' }) })
        const call = await table.run(prepare(ben))
        const fence = under === 'no lock' ? null : await table.run(ben.locks.acquire('doc'))
        const atGrant = fence && ann.locks.request('doc', () => count(ann))
        if (!hasMajority) network.partition(['ben'])

        const calls = Promise.allSettled(call(fence && under === 'a fence' ? { fence } : {}))
        if (after !== null) await network.advance(after)
        const left = ben.leave()
        await expect(ben.store.update('late', () => 1)).rejects.toMatchObject({ code: 'room-left' })
        const [results] = await table.run(Promise.all([calls, left]))
        network.heal()
        const first = atGrant && (await table.run(atGrant))
        await network.advance(1_000)

        const arrived = await table.run(count(ann))
        const errors = results.flatMap((one): ComityError[] => (one.status === 'rejected' ? [one.reason] : []))
        if (hasMajority) expect(errors).toEqual([])
        for (const { code } of errors) expect(code).toMatch(/room-left|outcome-unknown/)
        const resolved = results.length - errors.length
        expect(arrived).toBeGreaterThanOrEqual(resolved)
        expect(arrived).toBeLessThanOrEqual(resolved + errors.filter((error) => error.outcomeUnknown).length)
        if (fence) expect(first).toBe(arrived)
        expect(ben.unsaved.current).toBe(0)
      },
    )
  },
)

describe('[S15] after leave()', () => {
  it('updates that take over 5 s are given up, and none lands after the next grant', async () => {
    const { table, network, ann, ben, join } = await annAndBen()
    await join()
    await table.run(ben.locks.acquire('doc'))
    const atGrant = ann.locks.request('doc', () => stored(ann))
    const calls = Promise.allSettled(words(300).map(() => ben.store.update<number>('k', increment, { batch: false })))
    await ben.leave()
    const resolved = (await table.run(calls)).filter(({ status }) => status === 'fulfilled').length
    await network.advance(1_000)
    expect(resolved).toBeGreaterThan(50)
    expect(resolved).toBeLessThan(300)
    expect([await table.run(atGrant), await table.run(stored(ann))]).toEqual([resolved, resolved])
  })

  it("a dialog's updates wait for the majority while the page stays in the room", async () => {
    const { table, network, ann, join } = await annAndBen()
    const dialog = await join()
    network.partition(['ben'])
    const calls = Promise.all(five(() => dialog.store.update<number>('k', increment)))
    await dialog.leave()
    await network.advance(6_000)
    network.heal()
    await table.run(calls)
    expect(await table.run(stored(ann))).toBe(5)
  })

  it.each([{}, { state: 'needs another peer' }])(
    "the next route's update follows those of the last one: %o",
    async (more) => {
      const { table, ben, join } = await annAndBen()
      const append = (room: Room, item: number) => room.store.update<number[]>('k', (all = []) => [...all, item])
      five((i) => append(ben, i))
      await ben.leave()
      expect((await table.run(append(await join(more), 5))).value).toEqual([0, 1, 2, 3, 4, 5])
    },
  )

  it('30 moves that were made offline arrive at the next visit', async () => {
    const table = new Table()
    const [ann, , cy] = await table.seat(['ann', 'ben', 'cy'], list)
    await table.run(ann.game.dispatch('first'))
    await table.network.advance(1_000)
    table.network.partition(['cy'])
    const moves: Promise<unknown>[] = []
    for (const word of words(30)) {
      moves.push(cy.game.dispatch(word).catch((error: unknown) => error))
      await table.network.advance(100)
    }
    expect(cy.room.unsaved.current).toBe(30)
    await cy.room.leave()
    cy.game.close()
    await expect(cy.game.dispatch('late')).rejects.toMatchObject({ code: 'room-left' })
    for (const error of await table.run(Promise.all(moves))) expect(error).toBeInstanceOf(OutcomeUnknownError)
    await table.network.advance(10_000)
    table.network.heal()
    await table.open('cy', list)
    await table.network.settle()
    expect(ann.game.current).toEqual(['first', ...words(30)])
  })

  it("a handle takes back only its own fields of the page's presence", async () => {
    const { network, ann, ben, join } = await annAndBen()
    const dialog = await join()
    ben.presence.update({ cursor: 1, tool: 'pen' })
    dialog.presence.update({ editing: 'title', tool: 'text' })
    ben.presence.update({ cursor: 2 })
    const seen = () => network.advance(200).then(() => ann.presence.current.get(ben.peerId))
    expect(await seen()).toEqual({ cursor: 2, editing: 'title', tool: 'text' })
    await dialog.leave()
    expect(await seen()).toEqual({ cursor: 2, tool: 'pen' })
    const next = await join()
    next.presence.declare({ alone: true })
    await next.leave()
    expect(await seen()).toBeUndefined()
  })

  it('a declared presence passes to each next handle that updates one of its fields', async () => {
    const { network, ann, ben, join } = await annAndBen()
    const seen = () => network.advance(200).then(() => ann.presence.current.get(ben.peerId))
    let route = await join()
    route.presence.declare({ name: 'Ben', view: 'lobby' })
    route.presence.update({ typing: true })
    ben.presence.update({ cursor: 1 })
    for (const view of ['game', 'scores']) {
      const next = await join()
      next.presence.update({ view })
      await route.leave()
      expect(await seen()).toEqual({ name: 'Ben', view, cursor: 1 })
      route = next
    }
    await route.leave()
    expect(await seen()).toEqual({ cursor: 1 })
  })

  it('a handle that was left reaches its peer no more', async () => {
    const { table, join } = await annAndBen()
    const room = await join()
    await room.leave()
    const calls = [
      room.metrics(),
      room.recover({ acceptDataLoss: true }),
      room.dismiss([]),
      room.setRole('learner'),
      room.export(),
    ]
    const results = await table.run(Promise.allSettled(calls))
    expect(results).toMatchObject(calls.map(() => ({ reason: { name: 'RoomLeftError' } })))
  })
})

describe('[S15] a release', () => {
  it("follows the updates that it fences, and the page's next request follows the release", async () => {
    const { table, ben } = await annAndBen()
    const fence = await table.run(ben.locks.acquire('doc'))
    const calls = five(() => ben.store.update<number>('k', increment, { fence }))
    void fence.release()
    expect(fence.state).toBe('released')
    const next = ben.locks.request('doc', { ifAvailable: true }, (lock) => lock && stored(ben))
    expect((await table.run(Promise.all([next, ...calls])))[0]).toBe(5)
  })

  it.each(everyNth([1, 200], 2))(
    'follows %i updates without a fence that its callback has not awaited',
    async (count) => {
      const { table, ann, ben } = await annAndBen()
      let next: Promise<number> | undefined
      const updating = ben.locks.request('doc', () => {
        next = ann.locks.request('doc', () => stored(ann))
        for (let i = 0; i < count; i++) void ben.store.update<number>('k', increment, { batch: false })
      })
      await table.run(updating)
      expect(await table.run(next as Promise<number>)).toBe(count)
    },
  )

  it('by downgrade() follows them too', async () => {
    const { table, ann, ben } = await annAndBen()
    const lock = await table.run(ben.locks.acquire('doc'))
    const read = ann.locks.request('doc', { mode: 'shared' }, () => stored(ann))
    five(() => ben.store.update<number>('k', increment, { batch: false }))
    expect((await table.run(Promise.all([read, lock.downgrade()])))[0]).toBe(5)
  })

  it('waits for no update that was called before the grant', async () => {
    const { table, ben } = await annAndBen()
    for (let i = 0; i < 10; i++) void ben.store.update<number>('k', increment, { batch: false })
    await table.run(ben.locks.request('doc', () => {}))
    expect(ben.unsaved.current).toBeGreaterThan(2)
  })

  it.each(['done', 'release'] as const)('by task.%s() follows them too', async (end) => {
    const { table, network, ben } = await annAndBen()
    const task = await table.run(take(ben))
    const view = ben.queue('k/').observe()
    await table.run(Promise.all([ben.store.update('result', () => 1, { fence: task }), task[end]()]))
    await network.advance(200)
    expect(view.current).toMatchObject({ waiting: 0, taken: [], resting: end === 'done' ? [] : [task.key] })
  })
})

it('room.unsaved counts the calls of all handles until they settle', async () => {
  const { table, ben, join } = await annAndBen()
  const dialog = await join()
  const seen: number[] = []
  ben.unsaved.subscribe((count) => seen.push(count))
  const stale = { fence: { name: 'doc', token: 1 } }
  await table.run(
    Promise.allSettled([
      ben.store.set('a', 1, stale),
      dialog.store.update('b', () => 1),
      ben.calendar('hall/').book(hour(1)),
      ben.variable('v').set(1),
      ben.store.get('a'),
    ]),
  )
  expect(seen).toEqual([1, 2, 3, 4, 3, 2, 1, 0])
})
