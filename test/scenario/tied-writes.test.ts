/** The keys of one transaction stay consistent through a merge, and carried writes keep their order. */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, inTurns, isThorough, range } from '../thorough.js'
import { abroad, allInOne, get, lease, ready, set, storeOf, visit } from './apart.js'
import { Story, withLease } from './story.js'

/** An office and Ann, who has the office's keys and then works on alone. */
async function apart(seed: string, keys: readonly string[] = [], snapshotEvery?: number) {
  const story = new Story(seed, { ...abroad, ...withLease(lease, snapshotEvery) })
  const office = await ready(story, visit(story))
  const ann = await ready(story, visit(story, { partition: 'continue', merge: 'store' }))
  for (const key of ['title', ...keys]) await set(story, office, key, 'old')
  await story.pass(1_000)
  ann.close()
  await story.pass(2_000)
  story.sim.ether.estrange('a', 'b')
  ann.reload()
  await ready(story, ann)
  // The history that has committed nothing would end. An ephemeral key stands in the way of no condition.
  await story.settle(office.page.room.store.set('cursor', 1, { ephemeral: true }))
  await story.settle(office.page.room.store.delete('cursor'))
  const move = (from: string, to: string) =>
    story.settle(ann.page.room.store.transact({ then: [{ delete: from }, { set: to, value: 'moved' }] }))
  const connect = () => story.sim.ether.reconcile('a', 'b')
  const meet = () => {
    connect()
    return allInOne(story, [office, ann])
  }
  return { story, office, ann, move, connect, meet }
}

function listedBy(tab: SimTab): string[] {
  return tab.page.room.unmerged.current.map(({ kind, key, reason }) => `${kind} ${key} ${reason}`).sort()
}

async function keysByRevision(story: Story, tab: SimTab, prefix: string): Promise<string[]> {
  const entries = await story.settle(tab.page.room.store.entries(prefix))
  return [...entries].sort((a, b) => a.revision - b.revision).map(({ key }) => key)
}

describe('[N4] a transaction whose key a later write has replaced', () => {
  it.each(everyNth(['at once', 'after a reload', 'after a snapshot and a reload'], 3, 2))(
    'is listed whole %s',
    async (when) => {
      const { story, office, ann, move, meet } = await apart(
        when,
        ['draft'],
        when.includes('snapshot') ? 20 : undefined,
      )
      await move('draft', 'final')
      await set(story, ann, 'final', 'edited')
      for (let i = 0; i < 30; i++) await set(story, ann, 'note', `${i}`)
      if (when.includes('reload')) {
        ann.reload()
        await ready(story, ann)
      }
      await set(story, office, 'title', 'new')
      await meet()
      expect(await storeOf(story, office)).toEqual({ title: 'new', draft: 'old', note: '29' })
      expect(listedBy(ann)).toEqual(['deletion draft conditional', 'key final conditional'])
    },
  )

  it.runIf(isThorough)('is carried with 200 others that share its index', async () => {
    const { story, office, ann, meet } = await apart('index')
    const add = (i: number) =>
      ann.page.room.store.transact({
        then: [
          { set: `item ${i}`, value: i },
          { set: 'items', value: i + 1 },
        ],
      })
    await story.settle(Promise.all(Array.from({ length: 200 }, (_, i) => add(i))))
    await meet()
    expect([(await keysByRevision(story, office, 'item')).length, listedBy(ann)]).toEqual([201, []])
  })
})

describe('[N4] notes that share an index, with more bytes than a transaction takes', () => {
  /** Ann writes each note in a transaction with the index. */
  async function withNotes(count: number, bytes: number) {
    const room = await apart('notes')
    const { story, office, ann } = room
    const add = (i: number) =>
      ann.page.room.store.transact({
        then: [
          { set: `note ${i}`, value: new Uint8Array(bytes) },
          { set: 'notes', value: i + 1 },
        ],
      })
    await story.settle(Promise.all(Array.from({ length: count }, (_, i) => add(i))), 60_000)
    const copied = () => [...story.hostOf(office).host.machine.store.items.keys()].filter((key) => /^note /.test(key))
    const begin = async () => {
      room.connect()
      await story.until(() => Boolean(ann.browser.merges?.ended.length), 60_000)
    }
    const meet = async () => {
      await room.meet()
      // Of two voters, the follower applies an entry first.
      await get(story, office, 'notes')
    }
    return { ...room, copied, begin, meet }
  }

  it.each(
    everyNth(
      [
        [150, 2_000],
        [20, 65_000],
        [250, 65_000],
      ] as const,
      3,
    ),
  )('are carried: %i of %i bytes', { timeout: 120_000 }, async (count, bytes) => {
    const { story, office, ann, copied, meet } = await withNotes(count, bytes)
    await meet()
    expect([copied().length, await get(story, office, 'notes'), listedBy(ann)]).toEqual([count, count, []])
  })

  it.runIf(isThorough)(
    'cross a slow line once each way, while the other group keeps its lock',
    { timeout: 120_000 },
    async () => {
      const { story, office, ann, copied, begin, meet } = await withNotes(30, 50_000)
      const lock = await story.acquire(office, 'door')
      story.sim.ether.narrow(ann.browser.id, 250)
      await begin()
      await story.until(() => ann.browser.merges?.ended.length === 0, 300_000)
      await meet()
      expect([copied().length, listedBy(ann), lock.state]).toEqual([30, [], 'held'])
      // A repeated command would hold up a write for 48 s, the time of 1.5 MB on this line.
      for (let i = 0; i < 15; i++) {
        await story.settle(office.page.room.counter('count').add(), 2_000)
        await story.pass(4_000)
      }
    },
  )

  /** From the end of Ann's history until after the carry, ms. */
  const instants = inTurns([0, 300, 450, 1_000], range(40, 0, 25), 5)

  it.runIf(isThorough)('are all there or all missing, whenever their page crashes', { timeout: 120_000 }, async () => {
    const counts = new Set<number>()
    for (const instant of instants) {
      const { story, office, ann, copied, begin, meet } = await withNotes(150, 2_000)
      await begin()
      await story.pass(instant)
      ann.crash()
      await story.pass(1_000)
      counts.add(copied().length)
      expect(story.hostOf(office).host.machine.store.items.has('notes')).toBe(copied().length > 0)
      ann.reload()
      await meet()
      expect([copied().length, listedBy(ann)]).toEqual([150, []])
    }
    expect(counts).toEqual(new Set([0, 150]))
  })

  it('are all copied or all listed, whenever the other group writes the index', { timeout: 120_000 }, async () => {
    const results = new Set<string>()
    for (const instant of instants) {
      const { story, office, ann, copied, begin, meet } = await withNotes(150, 2_000)
      await begin()
      await story.pass(instant)
      await set(story, office, 'notes', 'of the office')
      await meet()
      results.add(`${copied().length} copied, ${listedBy(ann).length} listed, ${await get(story, office, 'notes')}`)
    }
    expect(results).toEqual(new Set(['0 copied, 151 listed, of the office', '150 copied, 0 listed, of the office']))
  })
})

describe('[N4] a carry of 1 MB', () => {
  const pages = Array.from({ length: 20 }, (_, i) => `page ${String(99 - i)}`)

  /** Runs `disturb` once Ann's history has ended and the office has applied that many further entries. */
  async function merge(entries: number, disturb: (room: Awaited<ReturnType<typeof apart>>) => unknown) {
    const room = await apart('one megabyte', ['draft'])
    const { story, office, ann } = room
    await room.move('draft', 'final')
    for (const page of pages) await set(story, ann, page, page.padEnd(50_000))
    await set(story, ann, 'final', 'edited')
    const { host } = story.hostOf(office)
    room.connect()
    await story.until(() => Boolean(ann.browser.merges?.ended.length), 60_000)
    const until = host.machine.appliedIndex + entries
    await story.until(() => host.machine.appliedIndex >= until || ann.browser.merges?.ended.length === 0)
    await disturb(room)
    await room.meet()
    expect(await keysByRevision(story, office, 'page')).toEqual(pages)
    const { draft, final } = await storeOf(story, office)
    return JSON.stringify([draft, final, listedBy(ann)])
  }

  const carried = JSON.stringify([undefined, 'edited', []])
  const instants = inTurns([0, 2, 8, 16, 28], range(15, 0, 2), 3)

  it.runIf(isThorough).each([
    ['title', [carried, JSON.stringify(['old', undefined, ['deletion draft conditional', 'key final conditional']])]],
    [
      'final',
      [
        JSON.stringify([undefined, 'of the office', []]),
        JSON.stringify(['old', 'of the office', ['deletion draft conditional', 'key final changed']]),
      ],
    ],
  ])('splits no transaction, whenever the other group writes `%s`', { timeout: 120_000 }, async (key, expected) => {
    const results = new Set<string>()
    for (const entries of instants)
      results.add(await merge(entries, ({ story, office }) => set(story, office, key, 'of the office')))
    expect(results).toEqual(new Set(expected))
  })

  it('splits no transaction, whenever its page crashes', { timeout: 120_000 }, async () => {
    for (const entries of isThorough ? instants : [8, 16]) {
      const result = await merge(entries, async ({ story, office, ann }) => {
        ann.crash()
        await story.pass(1_000)
        const { items } = story.hostOf(office).host.machine.store
        expect(items.has('draft')).toBe(!items.has('final'))
        ann.reload()
      })
      expect(result).toBe(carried)
    }
  })
})

describe('[N4] carried writes', () => {
  it.runIf(isThorough).each([
    ['set', 2_000, 2_000],
    ['compareAndSet', 200, 10_000],
  ] as const)('of `%s` keep their order', { timeout: 120_000 }, async (call, count, within) => {
    const { story, office, ann, connect } = await apart(`order of ${call}`)
    const { store } = ann.page.room
    const keys = Array.from({ length: count }, (_, i) => `seat ${9_999 - i}`)
    const write = (key: string) => (call === 'set' ? store.set(key, 1) : store.compareAndSet(key, { revision: 0 }, 1))
    await story.settle(Promise.all(keys.map(write)), 60_000)
    connect()
    await story.until(() => Boolean(ann.browser.merges?.ended.length), 60_000)
    await story.until(() => ann.browser.merges?.ended.length === 0, within)
    expect(await keysByRevision(story, office, 'seat')).toEqual(keys)
  })
})
