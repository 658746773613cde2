import { describe, expect, it } from 'vitest'
import { everyNth, isThorough } from '../../../test/thorough.js'
import { editKey } from '../../client/store/edit.js'
import { planTable } from '../test-table.js'

const lines = ['offline', 'silent'] as const
const ends = ['crash', 'close'] as const
type Table = Awaited<ReturnType<typeof planTable>>
type Person = Awaited<ReturnType<Table['sit']>>

/** Ann and Ben are online and saved. */
async function pair(leader = 'ben') {
  const table = await planTable({ lasting: true })
  const { network, doubles, done } = table
  const [one, other] = await table.gather(leader, leader === 'ann' ? 'ben' : 'ann')
  const [ann, ben] = leader === 'ann' ? [one, other] : [other, one]
  await ann.set('note', 'old')
  await network.settle()

  /** Her tab ends, and she opens the next one. */
  async function reopen(page: Person, end: (typeof ends)[number] = 'crash', line: 'up' | 'offline' = 'up') {
    page.page[end]()
    await network.advance(500)
    doubles.setLine('ann', line)
    return table.sit('ann')
  }

  /** She takes a lock, and loses her line. */
  async function enterTunnel(): Promise<void> {
    await done(ann.room.locks.acquire('desk'))
    doubles.setLine('ann', 'offline')
  }
  return { ...table, ann, ben, reopen, enterTunnel }
}

const listed = ({ room }: Person) => room.unmerged.current.map(({ key, value, reason }) => [key, value, reason])
const ignore = (): void => {}

describe("[X10] a holder's waiting writes outlast its tab", () => {
  const holds = {
    'a lock': ({ room }: Person) => room.locks.acquire('desk'),
    'a place': ({ barrier }: Person) => barrier.join(),
    'a vote': async ({ move }: Person) => void move('rock'),
  }
  const cases = [6_000, 1_000, 2_000, 3_000, 4_000, 8_000, 9_000, 10_000, 11_000].flatMap((ms) =>
    (Object.keys(holds) as (keyof typeof holds)[]).flatMap((hold) =>
      lines.flatMap((line, i) => ['ben', 'ann'].map((leader, j) => [hold, line, ms, ends[i ^ j], leader] as const)),
    ),
  )
  it.each(everyNth(cases, 108))('she has %s, is %s for %i ms, and ends by a %s (%s leads)', async (...given) => {
    const [hold, line, ms, end, leader] = given
    const { ann, ben, reopen, doubles, network, done } = await pair(leader)
    await done<unknown>(holds[hold](ann))
    await network.settle()
    doubles.setLine('ann', line)
    let text = ''
    for (let at = 0; at < ms; at += 500) {
      text += `${at} `
      ann.room.store.set('note', at).catch(ignore)
      ann.room.store.update<string>('list', (list = '') => `${list}${at} `).catch(ignore)
      await network.advance(500)
    }
    await network.advance(500)
    const again = await reopen(ann, end)
    await again.saved()
    expect([await ben.store(), listed(again)]).toEqual([{ note: ms - 500, list: text }, []])
  })

  it.each(everyNth([15, 0, 5, 10, 20, 25, 30, 40], 8))(
    'a write that is %i ms old at the gap counts once',
    async (ms) => {
      const { ann, ben, reopen, doubles, network, done } = await pair()
      const write = (word: string): void => {
        ann.room.store.set('note', word).catch(ignore)
        ann.room.store.update<string>('list', (list = '') => list + word).catch(ignore)
      }
      await done(ann.room.locks.acquire('desk'))
      write('a')
      await network.advance(ms)
      doubles.setLine('ann', 'silent')
      write('b')
      await network.advance(1_000)
      const again = await reopen(ann)
      await again.saved()
      expect([await ben.store(), listed(again)]).toEqual([{ note: 'b', list: 'ab' }, []])
    },
  )

  it.each(everyNth([600, 0, 200, 400, 500, 700, 800, 1_000, 1_500, 2_500], 10))(
    'the tab ends %i ms after her line is back, and each write counts once',
    async (ms) => {
      const { ann, ben, enterTunnel, reopen, doubles, network } = await pair()
      await enterTunnel()
      for (const word of 'abc') ann.room.store.update<string>('list', (list = '') => list + word).catch(ignore)
      await network.advance(3_000)
      doubles.setLine('ann', 'up')
      await network.advance(ms)
      const again = await reopen(ann)
      await again.saved()
      expect([await ben.store(), listed(again)]).toEqual([{ note: 'old', list: 'abc' }, []])
    },
  )

  it('a key that another page has changed is listed, with the rest of its transaction', async () => {
    const { ann, ben, enterTunnel, reopen, network, done, until } = await pair()
    await enterTunnel()
    const then = ['note', 'tied'].map((key) => ({ set: key, value: 'hers' }))
    ann.room.store.transact({ then }).catch(ignore)
    ann.room.store.set('free', 1).catch(ignore)
    await network.advance(1_000)
    ann.page.crash()
    await ben.set('note', 'his')
    const again = await reopen(ann)
    await again.saved()
    expect(await ben.store()).toEqual({ note: 'his', free: 1 })
    expect(listed(again)).toEqual([
      ['note', 'hers', 'changed'],
      ['tied', 'hers', 'conditional'],
    ])
    await done(again.room.dismiss(again.room.unmerged.current.map(({ id }) => id)))
    await until(() => again.saving.current.state === 'saved')
  })

  it('an edit, a deletion and a task are kept, a fenced write is listed, and an ephemeral key or decision goes', async () => {
    const { ann, ben, reopen, network, done, until } = await pair()
    const { store } = ann.room
    const lock = await done(ann.room.locks.acquire('desk'))
    await ben.set('his', 'x')
    const edit = editKey<string>(store, 'text', { resume: true })
    edit.update(() => 'a')
    await network.settle()
    network.goOffline('ann')
    edit.update((text) => `${text}b`)
    const calls = [
      store.delete('note'),
      ann.room.queue('jobs/').push('wash'),
      store.set('here', 1, { ephemeral: true }),
      store.set('fenced', 1, { fence: lock }),
      store.compareAndSet('seat', { revision: 0 }, 'ann'),
    ]
    void Promise.allSettled(calls)
    await network.advance(1_000)
    const again = await reopen(ann)
    await until(() => again.room.unmerged.current.length > 0)
    expect(again.room.unmerged.current).toMatchObject([{ key: 'fenced', value: 1, reason: 'conditional' }])
    await done(again.room.dismiss(again.room.unmerged.current.map(({ id }) => id)))
    await until(() => again.saving.current.state === 'saved')
    expect(Object.values(await ben.store()).sort()).toEqual(['ab', 'wash', 'x'])
  })

  it('visits without a network show them, and a later value stands', async () => {
    const { ann, ben, enterTunnel, reopen, network, doubles } = await pair()
    await enterTunnel()
    ann.room.store.set('note', 'new').catch(ignore)
    await network.advance(1_000)
    const second = await reopen(ann, 'close', 'offline')
    expect(await second.store()).toEqual({ note: 'new' })
    await second.set('note', 'old')
    const third = await reopen(second, 'close', 'offline')
    expect(await third.store()).toEqual({ note: 'old' })
    doubles.setLine('ann', 'up')
    await third.saved()
    expect([await ben.store(), listed(third)]).toEqual([{ note: 'old' }, []])
  })

  it('a write at the very start of the next visit comes after them', async () => {
    const { ann, ben, enterTunnel, open, network, done } = await pair()
    await enterTunnel()
    ann.room.store.set('note', 'a').catch(ignore)
    await network.advance(1_000)
    await ann.crash()
    network.goOnline('ann')
    const { room } = await open('ann')
    await done(room.store.update<string>('note', (note) => `${note}b`))
    expect(await ben.store()).toEqual({ note: 'ab' })
  })

  it('her other tab leaves them alone until their tab has ended', async () => {
    const { ann, ben, sit, enterTunnel, network, doubles, until } = await pair()
    const other = await sit('ann')
    await network.settle()
    const add = (word: string) => ann.room.store.update<string>('list', (list = '') => list + word).catch(ignore)
    await enterTunnel()
    void add('a')
    await network.advance(2_000)
    doubles.setLine('ann', 'up')
    await ann.saved()
    doubles.setLine('ann', 'offline')
    void add('b')
    await network.advance(1_000)
    await ann.crash()
    doubles.setLine('ann', 'up')
    await until(() => other.saving.current.state === 'saved')
    expect([await ben.store(), listed(other)]).toEqual([{ note: 'old', list: 'ab' }, []])
  })

  it('a write that was refused does not come back', async () => {
    const { ann, ben, enterTunnel, reopen, network } = await pair()
    await enterTunnel()
    const stop = new AbortController()
    void ann.room.store.compareAndSet('note', { value: 'other' }, 'never').catch(ignore)
    ann.room.store.update('note', () => 'new', { signal: stop.signal }).catch(ignore)
    ann.room.store.update('list', () => 'kept').catch(ignore)
    await network.advance(1_000)
    stop.abort()
    await network.advance(1_000)
    await (await reopen(ann)).saved()
    expect(await ben.store()).toEqual({ note: 'old', list: 'kept' })
  })
})

describe('[S19] a lasting move in a tunnel outlasts its tab', () => {
  const cases = [1_000, 0, 5, 10, 15, 20, 30, -1_000, -5_000, -20_000].flatMap((ms) =>
    lines.flatMap((line) => ['ben', 'ann'].map((leader) => [line, ms, leader] as const)),
  )
  it.each(everyNth(cases, 40, 26))('she is %s from %i ms after her move on (%s leads)', async (line, ms, leader) => {
    const { ann, ben, reopen, doubles, network, done } = await pair(leader)
    if (ms < 0) doubles.setLine('ann', line)
    await network.advance(Math.max(0, -ms))
    void ann.move('rock')
    await network.advance(Math.max(0, ms))
    doubles.setLine('ann', line)
    await network.advance(1_000)
    const again = await reopen(ann)
    await again.saved()
    await network.settle()
    expect([again.moved(), ben.moved()]).toEqual([['ann'], ['ann']])
    expect(await done(ben.move('paper'))).toMatch(/^1: rock, paper/)
    await (await reopen(again)).saved()
    expect(ben.moved()).toEqual([])
  })

  it.runIf(isThorough)('is local in a visit without a network, and passes no phase there', async () => {
    const { ann, ben, reopen, network, done } = await pair()
    const his = ben.move('paper')
    await network.settle()
    network.goOffline('ann')
    void ann.move('rock')
    await network.advance(1_000)
    const again = await reopen(ann, 'crash', 'offline')
    await network.advance(15_000)
    expect([again.saving.current.state, again.seen.results]).toEqual(['local', []])
    network.goOnline('ann')
    expect(await done(his)).toMatch(/^1: paper, rock/)
    await again.saved()
  })

  it('counts for no later round', async () => {
    const { ann, ben, sit, reopen, network, done } = await pair()
    network.goOffline('ann')
    void ann.move('rock')
    await network.advance(1_000)
    ann.page.crash()
    const cat = await sit('cat')
    await done(Promise.all([ben.move('paper'), cat.move('paper')]))
    const again = await reopen(ann)
    await again.saved()
    expect([again.saving.current.state, again.view.current.phase, again.moved()]).toEqual(['saved', 2, []])
  })

  it.runIf(isThorough)('counts without a view of the barrier', async () => {
    const { ann, ben, options, reopen, network, done } = await pair()
    network.goOffline('ann')
    await network.advance(5_000)
    ann.room.barrier('other', options).wait({ value: 'rock' }).catch(ignore)
    await network.advance(1_000)
    await reopen(ann)
    const { values } = await done(ben.room.barrier('other', options).wait({ value: 'paper' }))
    expect(Object.fromEntries(values)).toEqual({ ann: 'rock', ben: 'paper' })
  })

  it.each(everyNth(['before', 'in'], 2, 1))('and so does the withdrawal of a move from %s the tunnel', async (when) => {
    const { ann, ben, reopen, network } = await pair()
    const undo = new AbortController()
    if (when === 'in') network.goOffline('ann')
    void ann.move('rock', undo.signal)
    await network.advance(1_000)
    network.goOffline('ann')
    undo.abort()
    await network.advance(1_000)
    await (await reopen(ann)).saved()
    await network.settle()
    expect(ben.moved()).toEqual([])
  })

  it.runIf(isThorough)('is sent by her next tab while its own is frozen', async () => {
    const { ann, ben, sit, doubles, network, until } = await pair()
    network.goOffline('ann')
    void ann.move('rock')
    await network.advance(1_000)
    const seat = doubles.seats().find(({ browser }) => browser.id === doubles.idOf('ann'))
    doubles.pages
      .find(({ thread }) => thread === seat?.thread)
      ?.setCondition({ visible: false, phone: true, frozen: true })
    network.goOnline('ann')
    const next = await sit('ann')
    await until(() => next.saving.current.state === 'saved' && ben.moved().length > 0)
    expect(ben.moved()).toEqual(['ann'])
  })
})
