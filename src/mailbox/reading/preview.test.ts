/** A page returns after a colleague's work, and shows the box's copy while it joins. */
import { describe, expect, it, vi } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { peerOf } from '../../client/entry-peer.js'
import type { PagePeer } from '../../client/page/peer.js'
import type { Room } from '../../client/room.js'
import { editKey } from '../../client/store/edit.js'
import { replicate } from '../../reducer/index.js'
import { planWitnessedTrip } from '../test-trip.js'

/** One way to a server or a peer, ms. The box's first answer comes after one such time, and signaling's after ten. */
const latency = 60
const steps = (count: number, ms: number) => Array.from({ length: count }, (_, i) => i * ms)
const ignore = (): void => {}
const rules = { initial: '', reduce: (_state: string, text: string) => text }
const [older, newer] = [
  { gone: 1, note: 'old' },
  { added: 2, note: 'new' },
]

/**
 * - `has left`: he came after her, and she is alone.
 * - `came later`: she goes over to his fork (X14).
 * - `came much later`: her log has grown by visits, so it ends for his, and her page starts a second worker.
 * - `stays`: he was there with her, and she catches up from his log.
 * - `sleeps`: the same, but the server only shows him, so she joins for 3 s.
 */
const colleagues = ['has left', 'came later', 'came much later', 'stays', 'sleeps'] as const
type Colleague = (typeof colleagues)[number]

/** Ann has left the `older` store, and Ben has saved the `newer` one. */
async function afterHisWork(colleague: Colleague) {
  const trip = await planWitnessedTrip({ latency })
  const { enter, done, doubles, network } = trip
  doubles.mailbox.delay = () => latency / 2
  const early = colleague === 'stays' || colleague === 'sleeps' ? await enter('ben') : undefined
  const ann = await enter('ann')
  for (const [key, value] of Object.entries(older)) await ann.set(key, value)
  await ann.saved()
  ann.page.close()
  await network.advance(3_000)
  if (colleague === 'came much later') for (let i = 0; i < 2; i++) await trip.visit('ann', ({ store }) => store())
  const ben = early ?? (await enter('ben'))
  const then = [{ set: 'note', value: 'new' }, { set: 'added', value: 2 }, { delete: 'gone' }]
  await done(ben.room.store.transact({ then }))
  await ben.saved()
  if (colleague === 'has left') await ben.crash()
  if (colleague === 'sleeps') ben.page.freeze(3_600_000)
  return { ...trip, ben }
}

/** Runs `act` when the page has sent the copy to its worker, so before the views have it. */
function whenOffered(room: Room, act: () => void): void {
  const { connection } = peerOf(room) as PagePeer
  const notify = connection.notify.bind(connection)
  const spy = vi.spyOn(connection, 'notify').mockImplementation((notice) => {
    notify(notice)
    if (notice.type !== 'watch' || notice.what.type !== 'preview') return
    spy.mockRestore()
    queueMicrotask(act)
  })
}

/** Each different state that a view, local reads and two kinds of watch have shown, in order. */
function record(room: Room) {
  const seen = { view: [] as object[], reads: [] as object[], watch: [] as object[], fromRead: [] as object[] }
  const add = (to: object[], all: Iterable<readonly [string, unknown]>): void => {
    const state = Object.fromEntries([...all].sort())
    if (JSON.stringify(state) !== JSON.stringify(to.at(-1))) to.push(state)
  }
  const follow = async (to: object[], from: number, state = new Map<string, unknown>()): Promise<void> => {
    for await (const change of room.store.watch('', { from })) {
      if (change.type === 'resync') state.clear()
      else if (change.type === 'set') state.set(change.key, change.value)
      else state.delete(change.key)
      if (change.last) add(to, state)
    }
  }
  const view = room.store.observeAll('')
  view.subscribe(
    (all) =>
      view.isLoaded &&
      add(
        seen.view,
        [...all].map(([key, { value }]) => [key, value]),
      ),
  )
  follow(seen.watch, 0).catch(ignore)
  const read = async (): Promise<void> => {
    const entries = await room.store.entries('', { consistency: 'local' })
    const state = new Map(entries.map(({ key, value }) => [key, value]))
    add(seen.reads, state)
    if (state.has('added') && seen.fromRead.length === 0) {
      add(seen.fromRead, state)
      follow(seen.fromRead, entries.revision, state).catch(ignore)
    }
    if (room.status !== 'ready') (peerOf(room) as PagePeer).connection.clock.after(5, () => read().catch(ignore))
  }
  read().catch(ignore)
  return seen
}

/** Whether a view or a watch begins with her own state depends on whether she was the only voter. */
const neverBack = {
  view: expect.toBeOneOf([[older, newer], [newer]]),
  reads: [older, newer],
  watch: expect.toBeOneOf([[older, newer], [newer]]),
  fromRead: [newer],
}

describe('[R2] a page that returns shows the copy while it joins', () => {
  it.each(everyNth(colleagues, 5, 2))(
    'views, local reads and watches agree, if her colleague %s',
    async (colleague) => {
      const { open, until, network } = await afterHisWork(colleague)
      const { room } = await open('ann')
      const seen = record(room)
      await until(() => 'added' in (seen.view.at(-1) ?? {}))
      await network.advance(latency / 2)
      expect([room.status, seen]).toEqual(['joining', neverBack])
      await until(() => room.status === 'ready')
      await network.advance(1_000)
      expect(seen).toEqual(neverBack)
    },
  )

  it('also a variable and a game, after one request to the box', async () => {
    const { visit, open, until, done, doubles } = await planWitnessedTrip({ latency })
    for (const name of ['ann', 'ben'])
      await visit(name, ({ room }) =>
        done(Promise.all([room.variable('last').set(name), replicate(room, 'game', rules).dispatch(name)])),
      )
    const calls: string[] = []
    doubles.mailbox.passes = ({ call }, step) => step === 'request' || calls.push(call) > 0
    const { room } = await open('ann')
    const [last, game] = [room.variable('last'), replicate(room, 'game', rules)]
    last.subscribe(ignore)
    await until(() => last.current === 'ben' && game.current === 'ben')
    expect([room.status, calls]).toEqual(['joining', ['list']])
    await done(game.dispatch('again'))
    expect(game.confirmed).toBe('again')
  })

  it.each(everyNth(steps(12, 10), 12))(
    'also if the app writes its own key and a common one after %i ms',
    async (ms) => {
      const { open, until, done, network } = await afterHisWork('has left')
      const { room, store } = await open('ann')
      const note = room.store.observe('note')
      note.subscribe(ignore)
      await network.advance(ms)
      const written = Promise.all([room.store.set('opened', 1), room.store.update<number>('added', (n = 0) => n + 1)])
      await until(() => note.current?.value === 'new')
      expect(room.status).toBe('joining')
      await done(written)
      expect([await store(), room.unmerged.current]).toEqual([{ note: 'new', added: 3, opened: 1 }, []])
    },
  )

  it('but not if the copy lacks a write of this browser', async () => {
    const { open, enter, until, doubles } = await afterHisWork('has left')
    doubles.setLine('ann', 'offline')
    const draft = await enter('ann')
    await draft.set('hers', 3)
    await draft.crash()
    doubles.setLine('ann', 'up')
    const { room } = await open('ann')
    const seen = record(room)
    await until(() => room.status === 'ready' && 'added' in (seen.view.at(-1) ?? {}))
    expect([...seen.view, ...seen.reads].filter((state) => !('hers' in state))).toEqual([])
  })
})

describe('[R2] a view never steps back', () => {
  const cases = [0, ...steps(40, 60).map((ms) => ms + 50)].flatMap((ms) =>
    colleagues.flatMap((colleague) => (['offline', 'silent'] as const).map((line) => [line, ms, colleague] as const)),
  )
  const atOffer = (['offline', 'silent'] as const).map((line) => [line, 'offer', 'has left'] as const)
  it.each([...everyNth(atOffer, 2, 1), ...everyNth(cases, 410, 198)])(
    'her line is %s from %s ms, and her colleague %s',
    async (...given) => {
      const [line, ms, colleague] = given
      const { open, until, done, network, doubles } = await afterHisWork(colleague)
      const { room, saved, store } = await open('ann')
      const seen = record(room)
      const cut = (): void => doubles.setLine('ann', line)
      if (ms === 'offer') whenOffered(room, cut)
      else doubles.world.after(ms, 'her line dies', cut)
      await until(() => room.status === 'ready')
      await network.advance(3_000)
      if (ms === 0) return expect(seen).toEqual({ view: [older], reads: [older], watch: [older], fromRead: [] })
      expect(seen).toEqual(neverBack)
      const shown = seen.view.at(-1) as object
      // Her draft has the text that she sees, so a change of that text is no conflict.
      await done(room.store.update<string>('note', (note) => `${note} and hers`))
      doubles.setLine('ann', 'up')
      await network.advance(10_000)
      await saved()
      const hers = { ...newer, note: 'new and hers' }
      expect([await store(), room.unmerged.current, seen.view.slice(seen.view.indexOf(shown))]).toEqual([
        hers,
        [],
        [newer, hers],
      ])
    },
  )

  const writes: Record<string, readonly [write: (room: Room) => Promise<unknown>, note: string, listed: unknown[]]> = {
    'a set': [({ store }) => store.set('note', 'hers'), 'new', ['hers']],
    'two sets': [({ store }) => Promise.all([store.set('note', 'her'), store.set('note', 'hers')]), 'new', ['hers']],
    'a deletion': [({ store }) => store.delete('note'), 'new', [undefined]],
    'a transaction': [
      ({ store }) => store.transact({ then: [{ set: 'note', value: 'hers' }, { get: 'added' }, { delete: 'added' }] }),
      'new',
      ['hers', undefined],
    ],
    'an update that ignores the value': [({ store }) => store.update('note', () => 'hers'), 'new', ['hers']],
    'an update that adds to it': [({ store }) => store.update('note', (note) => `${note} too`), 'new too', []],
    'an update that gives a default': [({ store }) => store.update('note', (note = '') => note), 'new', []],
  }
  const waits = Object.keys(writes).flatMap((kind) =>
    (['offline', 'silent'] as const).flatMap((line) =>
      colleagues.flatMap((colleague) => [50, 200, 500].map((ms) => [kind, line, ms, colleague] as const)),
    ),
  )
  it.each(everyNth(waits, 174, 1))('%s on his key, her line is %s from %i ms, and he %s', async (...given) => {
    const [kind, line, ms, colleague] = given
    const [write, note, listed] = writes[kind] as (typeof writes)[string]
    const { open, done, network, doubles } = await afterHisWork(colleague)
    const { room, saved, store } = await open('ann')
    const seen = record(room)
    doubles.world.after(ms, 'her line dies', () => doubles.setLine('ann', line))
    await done(write(room))
    await network.advance(3_000)
    const [hers, values] = [{ ...newer, note }, () => room.unmerged.current.map(({ value }) => value)]
    const fromCopy = (states: object[]) => states.slice(states.findIndex((state) => 'added' in state))
    const forward = note === newer.note ? [newer] : [newer, hers]
    expect([fromCopy(seen.view), values()]).toEqual([forward, listed])
    doubles.setLine('ann', 'up')
    await network.advance(10_000)
    await saved()
    expect([fromCopy(seen.view), await store(), values()]).toEqual([forward, hers, listed])
  })

  it.runIf(isThorough)('beside a leader that lacks the copy', async () => {
    const { visit, enter, open, until, network, doubles } = await planWitnessedTrip({ latency })
    doubles.mailbox.delay = () => latency / 2
    const [cat, ann] = [await enter('cat'), await enter('ann')]
    for (const [key, value] of Object.entries(older)) await ann.set(key, value)
    await ann.saved()
    ann.page.close()
    await network.advance(10_000)
    // Cat's page never learns of the visit, which reaches the box alone.
    doubles.mailbox.passes = ({ browser }) => browser.id !== doubles.idOf('cat')
    doubles.setAsleep('cat', true)
    await visit('ben', ({ room }) =>
      until(() => room.status === 'ready').then(async () => {
        void room.store.transact({
          then: [{ set: 'note', value: 'new' }, { set: 'added', value: 2 }, { delete: 'gone' }],
        })
        await network.advance(1_000)
      }),
    )
    doubles.setAsleep('cat', false)
    await network.advance(30_000)
    expect([cat.room.status, await cat.store()]).toEqual(['ready', older])
    const { room } = await open('ann')
    const seen = record(room)
    await until(() => room.status === 'ready')
    await network.advance(5_000)
    expect([seen, await cat.store()]).toEqual([neverBack, newer])
  })
})

describe('[X10] a write on the older text stays a conflict, and one on the copy is none', () => {
  const writes = {
    set: ({ store }: Room, text: string) => store.set('note', text).catch(ignore),
    update: ({ store }: Room, text: string) => store.update('note', () => text).catch(ignore),
  }
  const ends = ['tab closes', 'line dies'] as const
  const at = (instants: readonly (number | 'offer')[]) =>
    instants.flatMap((ms) =>
      ends.flatMap((end) =>
        (['set', 'update'] as const).flatMap((kind) =>
          [false, true].map((optimistic) => ({ ms, end, kind, optimistic })),
        ),
      ),
    )
  it.each([...everyNth(at(['offer']), 2), ...everyNth(at(steps(16, 4).map((ms) => ms + 10)), 128, 117)])(
    '$kind at $ms ms, optimistic: $optimistic, and then her $end',
    async ({ ms, end, kind, optimistic }) => {
      const { open, enter, until, network, doubles } = await afterHisWork('sleeps')
      const ann = await open('ann')
      const note = ann.room.store.observe<string>('note', { optimistic })
      note.subscribe(ignore)
      let text = ''
      const write = (): void => {
        text = `${note.current?.value} and hers`
        void writes[kind](ann.room, text)
      }
      if (ms === 'offer') whenOffered(ann.room, write)
      else doubles.world.after(ms, 'she writes', write)
      await until(() => text)
      await network.advance(1_000)
      expect(ann.room.status).toBe('joining')
      if (end === 'line dies') {
        doubles.setLine('ann', 'offline')
        await network.advance(5_000)
      }
      await ann.crash()
      doubles.setLine('ann', 'up')
      const { room, store } = await enter('ann')
      await network.advance(10_000)
      const result = [(await store())['note'], room.unmerged.current.map(({ value }) => value)]
      expect(result).toEqual(text.startsWith('old') ? ['new', [text]] : [text, []])
    },
  )

  it.each([
    'offer' as const,
    ...everyNth(
      steps(16, 4).map((ms) => ms + 10),
      16,
      15,
    ),
  ])('an edit at %s ms, in a tab that stays', async (ms) => {
    const { open, until, done, doubles } = await afterHisWork('stays')
    const { room, store } = await open('ann')
    const note = room.store.observe<string>('note')
    note.subscribe(ignore)
    let [text, saved] = ['', Promise.resolve(false)]
    const write = (): void => {
      const edit = editKey<string>(room.store, 'note')
      text = `${note.current?.value} and hers`
      edit.update(() => text)
      saved = edit.finish()
    }
    if (ms === 'offer') whenOffered(room, write)
    else doubles.world.after(ms, 'she types', write)
    await until(() => text)
    expect([await done(saved), (await store())['note']]).toEqual(text.startsWith('old') ? [false, 'new'] : [true, text])
  })

  it.each(everyNth(steps(8, 30), 8))(
    'a first visit writes after %i ms and closes, which lists no default',
    async (ms) => {
      const { open, enter, network } = await afterHisWork('sleeps')
      const cat = await open('cat')
      const seen = record(cat.room)
      await network.advance(ms)
      cat.room.store.update('note', (note = 'a default') => note).catch(ignore)
      cat.room.store.set('added', 0).catch(ignore)
      await network.advance(1_000)
      expect([cat.room.status, seen.view]).toEqual(['joining', []])
      await cat.crash()
      const { room, store } = await enter('cat')
      await network.advance(10_000)
      expect([await store(), room.unmerged.current]).toMatchObject([newer, [{ key: 'added', value: 0 }]])
    },
  )
})
