/** The lock of a record outlasts a page load, and the swap of a form. */
import { describe, expect, it } from 'vitest'
import { everyNth, inTurns, isThorough } from '../../test/thorough.js'
import { planOffice, type TabOptions } from './test-office.js'
import type { OpenRecord, RecordState } from './types.js'

const lockName = 'comity:record/customer/1'

/** The different results of `pick` from now on, in their order. */
function trace<T>(source: { current: T; subscribe(run: (value: T) => void): unknown }, pick: (value: T) => unknown) {
  const seen = [pick(source.current)]
  source.subscribe((value) => JSON.stringify(pick(value)) === JSON.stringify(seen.at(-1)) || seen.push(pick(value)))
  return seen
}

const editorsOf = (record: OpenRecord) => trace(record, ({ editor }: RecordState) => editor?.user)

/** Ann has a draft and the lock, and Ben asks for it. The first to come leads the room. */
async function benAsks({
  first = 'ann',
  asks = true,
  ...options
}: TabOptions & { first?: string; asks?: boolean } = {}) {
  const office = await planOffice()
  const both = [await office.desk(first, options), await office.desk(first === 'ann' ? 'ben' : 'ann', options)] as const
  const [ann, ben] = first === 'ann' ? both : [both[1], both[0]]
  const list = ben.records.observe()
  ann.type({ phone: '222' })
  await office.until(() => ann.record.current.hasLock && list.current.get(1)?.editor?.name && ben.record.current.editor)
  if (asks) ben.record.ask()
  await office.until(() => !asks || ann.record.current.asker)

  /** Opens the record before the room is there, as a page load does. */
  async function load(user = 'ann') {
    const one = await office.tab(user, options)
    return { ...one, ...one.open() }
  }

  const seen = trace(ben.record, ({ editor, mayEdit, hasLock, isAsking }) => [editor, mayEdit, hasLock, isAsking])
  const listed = trace(list, (all) => all.get(1)?.editor)
  const isSteady = () => expect([seen.slice(1), listed.slice(1)], 'what Ben has seen change').toEqual([[], []])
  return { ...office, ann, ben, list, load, isSteady }
}

describe('her next page goes on with the lock', () => {
  const cases = ['ann', 'ben'].flatMap((first) =>
    [true, false].flatMap((asks) => [0, 15, 40, 100, 1_000, 8_000].map((after) => ({ first, asks, after }))),
  )
  it.each(everyNth(cases, isThorough ? 7 : 24))('$first leads, Ben asks: $asks, $after ms later', async (one) => {
    const { ann, ben, load, pass, until, isSteady } = await benAsks({ first: one.first, asks: one.asks })
    ann.end('close')
    await pass(one.after)
    const next = await load()
    const editors = editorsOf(next.record)
    await until(() => next.record.current.hasLock)
    await pass(12_000)
    isSteady()
    expect([editors, next.record.current.asker?.user]).toEqual([[undefined], one.asks ? 'ben' : undefined])
    next.record.handOver()
    await until(() => ben.record.current.mayEdit, 500)
  })

  it.runIf(isThorough).each(inTurns([0], [0, 20, 50, 100, 150, 200, 300, 500], 3))(
    'also if the second goes after %i ms',
    async (ms) => {
      const { ann, load, pass, until, isSteady } = await benAsks()
      ann.end('close')
      const second = await load()
      await pass(ms)
      second.end('close')
      const third = await load()
      await until(() => third.record.current.hasLock)
      await pass(11_000)
      isSteady()
    },
  )

  it.each(everyNth(['ann', 'ben'], 2))('also if her page had no time for a goodbye, and %s leads', async (first) => {
    const { ann, load, until, isSteady } = await benAsks({ first })
    ann.end('crash')
    const next = await load()
    const editors = editorsOf(next.record)
    await until(() => next.record.current.hasLock && next.record.current.asker)
    isSteady()
    expect(editors).toEqual([undefined])
  })

  it.runIf(isThorough)('also if she got the lock before her first change', async () => {
    const { ann, ben, load, until } = await benAsks()
    ann.record.handOver()
    await until(() => ben.record.current.hasLock && ann.record.current.editor)
    ben.type({ name: 'Acme Ltd' })
    ann.record.ask()
    await until(() => ben.record.current.asker)
    const editors = editorsOf(ann.record)
    ben.end('close')
    const next = await load('ben')
    await until(() => next.record.current.hasLock)
    expect(editors).toEqual(['ben'])
  })
})

it.runIf(isThorough)('keeps the order of the askers, and their 30 s go on', async () => {
  const { ann, ben, desk, load, pass, until } = await benAsks()
  const cem = await desk('cem')
  cem.record.ask()
  let page = ann
  for (let count = 0; count < 4; count++) {
    page.end('close')
    await pass(3_000)
    page = await load()
    await pass(3_000)
    expect(page.record.current).toMatchObject({ hasLock: true, asker: { user: 'ben' } })
  }
  await until(() => ben.record.current.hasLock && page.record.current.notice === 'takenOver', 6_000)
  await until(() => ben.record.current.asker?.user === 'cem', 500)
})

it.each(everyNth([true, false], 2))('frees the record after 10 s without her. Ben asks: %s', async (asks) => {
  const { ann, ben, list, tab, pass, until, isSteady } = await benAsks({ asks })
  ann.end('close')
  await tab('ann')
  await pass(9_500)
  isSteady()
  await until(() => ben.record.current.mayEdit && ben.record.current.hasLock === asks, 1_000)
  expect(list.current.get(1)?.editor?.user).toBe(asks ? 'ben' : undefined)
})

it.runIf(isThorough).each(inTurns([0], [0, 30, 60, 100, 150, 200, 300, 500], 3))(
  'lets Ben take over %i ms into her load',
  async (ms) => {
    const { ann, ben, load, pass, until } = await benAsks()
    ann.end('close')
    await pass(500)
    const next = await load()
    await pass(ms)
    ben.record.takeOver()
    await until(() => ben.record.current.hasLock && ben.record.current.mayEdit, 1_000)
    await pass(12_000)
    expect([ben.record.current.hasLock, next.record.current.editor?.user]).toEqual([true, 'ben'])
  },
)

it.runIf(isThorough)(
  'shows her to a page that opens meanwhile, which cannot take the lock for its own draft',
  async () => {
    const { ann, ben, desk, load, pass, until, setOffline } = await benAsks({ asks: false })
    const { editor } = ben.record.current
    const earlier = await desk('cem')
    setOffline('cem', true)
    await until(() => earlier.record.current.mayEdit)
    earlier.type({ name: 'Acme Ltd' })
    earlier.end('close')
    setOffline('cem', false)
    await pass(20_000)
    ann.end('close')
    await pass(1_000)
    const cem = await load('cem')
    const list = cem.records.observe()
    await until(() => cem.record.current.editor?.name && list.current.get(1)?.editor?.user === 'ann', 3_000)
    const seen = trace(cem.record, (state) => state.editor)
    const next = await load()
    await until(() => next.record.current.hasLock)
    const dan = await desk('dan')
    expect([seen, dan.record.current.editor]).toEqual([[editor], editor])
  },
)

it.runIf(isThorough)('frees the record for such a page too, when the 10 s are over', async () => {
  const { ann, desk, pass, until } = await benAsks({ asks: false })
  ann.end('close')
  await pass(5_000)
  const cem = await desk('cem')
  cem.record.ask()
  expect(await until(() => cem.record.current.hasLock, 5_000)).toBeGreaterThan(2_000)
})

describe('the record is free at once', () => {
  it.each(inTurns([0], [0, 15, 40, 100, 3_000], 2))('when a page of hers tells of a save, %i ms later', async (ms) => {
    const { ann, ben, tab, pass, until } = await benAsks()
    ann.end('close')
    await pass(ms)
    const next = await tab('ann')
    next.records.changed(1)
    await until(() => ben.record.current.hasLock, 2_000)
    await until(() => next.records.observe().current.get(1)?.editor?.user === 'ben', 500)
  })

  it.each(everyNth(['ann', 'ben'], 2))('also if her page had no time for a goodbye, and %s leads', async (first) => {
    const { ann, ben, tab, until } = await benAsks({ first })
    ann.end('crash')
    ;(await tab('ann')).records.changed(1)
    await until(() => ben.record.current.hasLock, 5_000)
  })

  it('when she hands over, though her second tab shows the draft', async () => {
    const { ann, ben, desk, until } = await benAsks()
    await desk('ann')
    ann.record.handOver()
    await until(() => ben.record.current.hasLock, 500)
  })

  it('but not when a colleague tells of a save', async () => {
    const { ann, desk, pass, isSteady } = await benAsks()
    const cem = await desk('cem')
    ann.end('close')
    await pass(1_000)
    cem.records.changed(1)
    await pass(5_000)
    isSteady()
  })

  it.each(everyNth(['discard', 'save'] as const, 2, 1))(
    'after a %s in her next page, before that has the lock',
    async (how) => {
      const { ann, ben, load, until } = await benAsks()
      ann.end('close')
      const next = await load()
      await until(() => next.record.current.draft)
      void next.record[how]()
      await until(() => ben.record.current.hasLock, 2_000)
    },
  )

  it('when her page goes without a draft', async () => {
    const { ann, ben, until } = await benAsks()
    ann.record.handOver()
    await until(() => ben.record.current.hasLock && ann.record.current.editor)
    ben.end('close')
    await until(() => ann.record.current.mayEdit, 1_000)
  })

  it.each(everyNth(['record', 'records', 'logout'] as const, 3, 2))('when she ends it: %s', async (how) => {
    const { ann, ben, until } = await benAsks({ hasLogin: how === 'logout' })
    if (how === 'logout') ann.logOut()
    else ann[how].close()
    await until(() => ben.record.current.hasLock, 1_000)
  })

  it.each(everyNth(['ann', 'ben'], 2))('when the lease of her silent page has ended, and %s leads', async (first) => {
    const { ann, ben, until } = await benAsks({ first })
    const view = ben.room.locks.observe(lockName)
    ann.end('crash')
    await until(() => view.current.isLive && view.current.user !== 'ann')
    await until(() => ben.record.current.hasLock, 1_000)
  })
})

describe('a form that replaces another', () => {
  it.each(everyNth(['opens first', 'closes first'], 2))('goes on with its lock: %s', async (order) => {
    const { ann, ben, load, pass, until, isSteady } = await benAsks()
    if (order === 'closes first') ann.record.close()
    const { record } = ann.open()
    ann.record.close()
    await Promise.resolve()
    expect(record.current).toMatchObject({ hasLock: true, asker: { user: 'ben' } })
    await pass(12_000)
    ann.end('close')
    const next = await load()
    await until(() => next.record.current.hasLock)
    isSteady()
    next.record.discard()
    await until(() => ben.record.current.hasLock, 500)
  })

  it('hears of a takeover', async () => {
    const { ann, ben, until } = await benAsks()
    const { record } = ann.open()
    ann.record.close()
    ben.record.takeOver()
    await until(() => record.current.notice === 'takenOver' && !record.current.hasLock, 500)
  })
})

/** Such a page has only the lock itself. */
describe('beside a page of 0.17.0', () => {
  const attributes = { since: 5 }

  it('its ask gets the lock when her page goes, and her next page leaves it there', async () => {
    const { ann, ben, tab, load, done, pass, until } = await benAsks({ asks: false })
    const asked = (await tab('old')).room.locks.acquire(lockName, { attributes })
    await until(() => ann.record.current.asker)
    ann.end('close')
    const lock = await done(asked)
    const next = await load()
    await pass(2_000)
    for (const { record } of [ben, next]) expect(record.current.editor).toMatchObject({ user: 'old', since: 5 })
    void lock.release()
    await until(() => ben.record.current.mayEdit && next.record.current.mayEdit, 500)
  })

  it('it sees an ask, and the asker gets the lock when that page goes', async () => {
    const { ann, ben, tab, done, until } = await benAsks()
    const old = await tab('old')
    await done(old.room.locks.acquire(lockName, { attributes, steal: true }))
    await until(
      () => ann.record.current.editor && old.room.locks.observe(lockName).current.waiters[0] === ben.room.peerId,
    )
    old.end('close')
    await until(() => ben.record.current.hasLock, 1_000)
  })
})
