import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { planTable } from '../test-table.js'
import { DoubtedWrites } from './doubted-writes.js'

type Person = Awaited<ReturnType<Awaited<ReturnType<typeof planTable>>['sit']>>

const leaders = ['ben', 'ann'] as const
const ignore = (): void => {}
const listed = ({ room }: Person) => room.unmerged.current.map(({ key, value }) => [key, value])

/** Ann, Ben and those others are online and saved. */
async function pair(leader: string, ...more: string[]) {
  const table = await planTable({})
  const [one, other] = await table.gather(leader, leader === 'ann' ? 'ben' : 'ann', ...more)
  const [ann, ben] = leader === 'ann' ? [one, other] : [other, one]
  await ann.set('note', 'old ')
  await table.network.settle()
  return { ...table, ann, ben }
}

describe('[X10] her line falls silent, she types, and she locks her phone', () => {
  /** Resolves when she has woken, after Ben has gone on and set that key. */
  async function sleepOn(call: 'set' | 'update', ms: number, leader: string, his: string, isShown = true) {
    const table = await pair(leader)
    const { ann, ben, doubles, network, done } = table
    const { store } = ann.room
    const view = store.observe<string>('note', { optimistic: true })
    if (isShown) await done(view.loaded)
    doubles.setLine('ann', 'silent')
    const calls = ['a', 'ab', 'abc'].map((text) =>
      call === 'set' ? store.set('note', `old ${text}`) : store.update<string>('note', (note) => note + text.slice(-1)),
    )
    const results = Promise.allSettled(calls)
    const shown = new Set<string | undefined>()
    if (isShown) view.subscribe((note) => shown.add(note?.value))
    await network.advance(ms)
    doubles.setAsleep('ann', true)
    await ben.set(his, 'his ')
    await ben.saved()
    await network.advance(30_000)
    doubles.setLine('ann', 'up')
    doubles.setAsleep('ann', false)
    return { ...table, results, shown }
  }

  const cases = [1_000, 0, 20, 100, 240, 260, 400, 510, 760, 1_500, 2_000, 3_000, 5_000].flatMap((ms) =>
    leaders.flatMap((leader) => (['update', 'set'] as const).map((call) => [call, ms, leader] as const)),
  )
  it.each(everyNth(cases, 52))(
    'the text of each %s is in its key, and stays on screen (%i ms, %s leads)',
    async (...given) => {
      const { ann, ben, results, shown, done } = await sleepOn(...given, 'other')
      await done(results)
      await ann.saved()
      expect([await ben.store(), listed(ann)]).toEqual([{ note: 'old abc', other: 'his ' }, []])
      expect([ann.saving.current.state, [...shown]]).toEqual(['saved', ['old abc']])
    },
  )

  it.each(everyNth(cases, 52, 15))('also without a view of that key (%s, %i ms, %s leads)', async (...given) => {
    const { ann, ben } = await sleepOn(...given, 'other', false)
    await ann.saved()
    expect([await ben.store(), listed(ann)]).toEqual([{ note: 'old abc', other: 'his ' }, []])
  })

  it.each(everyNth(cases, 52))(
    'each letter of a %s is kept once if Ben has changed it (%i ms, %s leads)',
    async (...given) => {
      const { ann, ben } = await sleepOn(...given, 'note', false)
      await ann.saved()
      const { note } = await ben.store()
      const letters = [note, ...listed(ann).map(([, value]) => value)].join('').replace(/old |his /g, '')
      expect([note, [...letters].sort().join('')]).toEqual([expect.stringMatching(/^his /), 'abc'])
      expect(ann.saving.current.state).toBe(listed(ann).length > 0 ? 'local' : 'saved')
    },
  )

  it.each(everyNth(['set', 'update'] as const, 2, 1))(
    'each %s resolves, so the app tells of no failure, and a read then finds the text',
    async (call) => {
      const { ann, results, done } = await sleepOn(call, 1_000, 'ben', 'other')
      const found = results.then(() => ann.room.store.get('note'))
      expect(await done(results)).toMatchObject(Array(3).fill({ status: 'fulfilled' }))
      expect(await done(found)).toMatchObject({ value: 'old abc' })
    },
  )

  it.each(everyNth(['other', 'note'], 2))(
    'the revision of each set stands only for its value, if Ben has set %s',
    async (his) => {
      const { ann, results, done } = await sleepOn('set', 1_000, 'ben', his)
      const revisions = (await done(results)).map((one) => (one.status === 'fulfilled' ? one.value : one.reason))
      const found = await done(ann.room.store.get('note'))
      expect(revisions.map((revision) => revision === found?.revision)).toEqual([false, false, his === 'other'])
    },
  )

  const instants = Array.from({ length: 40 }, (_, i) => i * 20).flatMap((ms) =>
    (['set', 'update'] as const).map((call) => [ms, call] as const),
  )
  it.each(everyNth(instants, 80, 39))('she types on %i ms after she has woken (%s)', async (ms, call) => {
    const { ann, ben, network, done } = await sleepOn(call, 1_000, 'ben', 'other')
    await network.advance(ms)
    const { store } = ann.room
    await done<unknown>(ms % 40 ? store.set('note', 'old abcd') : store.update<string>('note', (note) => `${note}d`))
    await ann.saved()
    expect([(await ben.store())['note'], listed(ann)]).toEqual(['old abcd', []])
  })

  it.each(everyNth(instants, 80, 13))('her tab is killed %i ms after she has woken (%s)', async (ms, call) => {
    const { ann, ben, network, sit } = await sleepOn(call, 1_000, 'ben', 'other')
    await network.advance(ms)
    await ann.crash()
    const again = await sit('ann')
    await again.saved()
    expect([(await ben.store())['note'], listed(again)]).toEqual(['old abc', []])
  })

  it.each(everyNth(instants, 80, 26))(
    'it is listed once if her tab is killed %i ms after she has woken (%s)',
    async (ms, call) => {
      const { ann, ben, network, sit } = await sleepOn(call, 1_000, 'ben', 'note')
      await network.advance(ms)
      await ann.crash()
      const again = await sit('ann')
      await again.saved()
      const { note } = await ben.store()
      const texts = [note, ...listed(again).map(([, value]) => value)]
      expect([note, new Set(texts).size]).toEqual([expect.stringMatching(/^his /), texts.length])
      for (const letter of 'abc') expect(texts.join()).toContain(letter)
    },
  )

  it.runIf(isThorough).each(everyNth(instants, 39, 13))(
    'she loses her line again %i ms after she has woken (%s)',
    async (ms, call) => {
      const { ann, ben, network, doubles, until } = await sleepOn(call, 1_000, 'ben', 'other')
      await network.advance(ms)
      doubles.setLine('ann', 'offline')
      await until(() => ann.saving.current.state === 'local' || ann.saving.current.state === 'saved')
      expect((await ann.store())['note']).toBe('old abc')
      doubles.setLine('ann', 'up')
      await ann.saved()
      expect([(await ben.store())['note'], listed(ann)]).toEqual(['old abc', []])
    },
  )
})

describe('[X10] she sets a key just before her history ends', () => {
  const stories = [
    ['saved before', 'new', []],
    ['changed in that history', 'new', []],
    ['changed by Ben', 'his', [['note', 'new']]],
  ] as const
  // The merge comes about 1.2 s after she has woken.
  const instants = everyNth([1_000, 0, 300, 600, 800, 900, 1_100, 1_200, 1_300], 9)
  const cases = instants.flatMap((ms) => stories.map((story) => [...story, ms] as const))
  it.each(cases)('the key was %s, and becomes %s (%j, %i ms after waking)', async (...given) => {
    const [story, value, conflicts, ms] = given
    const { sit, doubles, network, done } = await planTable({})
    const ann = await sit('ann')
    await ann.set('note', 'old')
    // A holder's calls go to the host during a visit too.
    await done(ann.barrier.join())
    await network.settle()
    doubles.setLine('ann', 'silent')
    await ann.set('title', 'hers')
    if (story.endsWith('history')) await ann.set('note', 'older')
    doubles.setAsleep('ann', true)
    await network.advance(45_000)
    const ben = await sit('ben')
    await ben.set('title', 'his')
    if (story.endsWith('Ben')) await ben.set('note', 'his')
    await ben.saved()
    await ben.crash()
    doubles.setLine('ann', 'up')
    doubles.setAsleep('ann', false)
    await network.advance(ms)
    // A write that has not got into her history is made on Ben's value.
    const merge = vi.spyOn(DoubtedWrites.prototype, 'merge')
    onTestFinished(() => merge.mockRestore())
    await done(ann.room.store.set('note', 'new'))
    const isLate = merge.mock.calls.length === 0
    await ann.saved()
    const { note } = await ann.store()
    const notes = listed(ann).filter(([key]) => key === 'note')
    expect([note, notes]).toEqual(isLate ? ['new', []] : [value, conflicts])
  })
})

describe('[X10] her write reaches the room, and its answer does not', () => {
  const cases = [5, 0, 2, 8, 12, 18, 25, 35].flatMap((ms) =>
    (['closes', 'sleeps'] as const).flatMap((end) => ['item', 'note'].map((key) => [key, ms, end] as const)),
  )
  it.each(everyNth(cases, 32, 14).concat([['note', 5, 'closes']]))(
    'a %s that Ben has taken back stays so (after %i ms; her tab %s)',
    async (key, ms, end) => {
      const { ann, ben, doubles, network, done, sit } = await pair('ben', 'cat')
      const isAnswered = ann.room.store.set(key, 'hers').then(
        () => true,
        () => false,
      )

      await network.advance(ms)
      doubles.setLine('ann', 'silent')
      await network.advance(1_000)
      const wasAnswered = await Promise.race([isAnswered, false])
      if (end === 'closes') ann.page.close()
      else doubles.setAsleep('ann', true)
      const hasArrived = (await ben.store())[key] === 'hers'
      if (hasArrived) await done<unknown>(key === 'item' ? ben.room.store.delete(key) : ben.room.store.set(key, 'old '))
      await network.advance(30_000)
      doubles.setLine('ann', 'up')
      doubles.setAsleep('ann', false)
      const again = end === 'closes' ? await sit('ann') : ann
      await again.saved()
      expect(await ben.store()).toEqual({ note: 'old ', ...(!hasArrived && { [key]: 'hers' }) })
      if (!hasArrived) expect(listed(again)).toEqual([])
      else if (end === 'closes') expect(listed(again)).toEqual(wasAnswered ? [] : [[key, 'hers']])
    },
  )

  it.runIf(isThorough)('an item stays deleted when the room has forgotten that deletion', async () => {
    const { ann, ben, doubles, network, done, sit } = await pair('ben', 'cat')
    const { store } = ben.room
    const answered = vi.fn()
    ann.room.store.set('item', 'hers').then(answered, ignore)
    await network.advance(2)
    doubles.setLine('ann', 'silent')
    await network.advance(1_000)
    expect(answered).not.toHaveBeenCalled()
    ann.page.close()
    expect(await done(store.delete('item'))).toBe(true)
    for (let batch = 0; batch < 17; batch++) {
      const keys = Array.from({ length: 64 }, (_, i) => `${batch}/${i}`)
      await done(store.transact({ then: keys.map((key) => ({ set: key, value: 1 })) }))
      await done(store.transact({ then: keys.map((key) => ({ delete: key })) }))
    }
    doubles.setLine('ann', 'up')
    const again = await sit('ann')
    await again.saved()
    expect([await ben.store(), listed(again)]).toEqual([{ note: 'old ' }, [['item', 'hers']]])
  })
})

describe('[S2][X10] she types while she holds a lock, and sleeps beyond its lease', () => {
  const cases = [1_000, 100, 400, 3_000].flatMap((ms) => [false, true].map((typesOn) => [ms, typesOn] as const))
  it.each(everyNth(cases, 8))(
    'her text is listed, and not written (after %i ms; she types on: %s)',
    async (ms, typesOn) => {
      const { ann, ben, doubles, network, done, until } = await pair('ben', 'cat')
      const { store } = ann.room
      const fence = await done(ann.room.locks.acquire('desk'))
      doubles.setLine('ann', 'silent')
      const calls = [
        store.set('note', 'a'),
        store.set('note', 'ab'),
        store.set('new', 1),
        store.set('fenced', 1, { fence }),
      ]
      const results = Promise.allSettled(calls)
      await network.advance(ms)
      doubles.setAsleep('ann', true)
      await network.advance(30_000)
      doubles.setLine('ann', 'up')
      doubles.setAsleep('ann', false)
      await until(() => fence.state === 'lost')
      if (typesOn) await ann.set('note', 'abc')
      expect(await done(results)).toMatchObject(Array(4).fill({ reason: { code: 'stale-fence' } }))
      await ann.saved()
      expect([await ben.store(), ann.saving.current.state]).toEqual([{ note: typesOn ? 'abc' : 'old ' }, 'local'])
      expect(Object.fromEntries(listed(ann))).toEqual({ new: 1, ...(!typesOn && { note: 'ab' }) })
    },
  )
})

describe('[X10] a visit ends before the room has loaded', () => {
  /** Ben's phone has just fallen asleep, so the start of Ann's visit waits for him. */
  async function endEarly(
    ms: number,
    hasVisited: boolean,
    write: (store: Person['room']['store']) => Promise<unknown>[],
  ) {
    const { sit, open, doubles, network } = await planTable({})
    if (hasVisited) {
      const first = await sit('ann')
      await first.set('hers', 1)
      await first.set('board', 'empty')
      await first.saved()
      await first.crash()
      await network.advance(30_000)
    }
    const ben = await sit('ben')
    await ben.set('board', 'full')
    await ben.set('opened', 'by Ben')
    await ben.saved()
    doubles.setAsleep('ben', true)
    const { room, page } = await open('ann', { onWaiting() {} })
    void Promise.allSettled(write(room.store))
    await network.advance(ms)
    expect(room.status).not.toBe('ready')
    page.close()
    await network.advance(30_000)
    const again = await sit('ann')
    await again.saved()
    return [await again.store(), listed(again), again.saving.current.state]
  }
  const giveDefault = (store: Person['room']['store']) => store.update<string>('board', (board) => board ?? 'empty')
  const times = everyNth([1_000, 200, 500, 760, 2_000, 2_900], 6)

  it.each(times)('a first visit of %i ms has its value listed, and offers no default', async (ms) => {
    const result = await endEarly(ms, false, (store) => [store.set('opened', 'by Ann'), giveDefault(store)])
    expect(result).toEqual([{ board: 'full', opened: 'by Ben' }, [['opened', 'by Ann']], 'local'])
  })

  it.each(times.filter((ms) => ms >= 1_000))(
    'a later visit of %i ms replaces her own value, and offers no default',
    async (ms) => {
      const result = await endEarly(ms, true, (store) => [store.set('hers', 2), giveDefault(store)])
      expect(result).toEqual([{ board: 'full', opened: 'by Ben', hers: 2 }, [], 'saved'])
    },
  )
})
