/** The keys of one transaction stay consistent through a merge, and carried writes keep their order. */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { abroad, allInOne, lease, ready, set, storeOf, visit } from './apart.js'
import { Story, withLease } from './story.js'

/** An office and Ann, who has the office's keys and then works on alone. */
async function apart(seed: string, keys: readonly string[] = [], snapshotEvery?: number) {
  const story = new Story(seed, { ...abroad, ...withLease(lease, snapshotEvery) })
  const office = await ready(story, visit(story))
  const ann = await ready(story, visit(story, { partition: 'continue' }))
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
  it.each(['at once', 'after a reload', 'after a snapshot and a reload'])('is listed whole %s', async (when) => {
    const { story, office, ann, move, meet } = await apart(when, ['draft'], when.includes('snapshot') ? 20 : undefined)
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
  })

  it('is carried with 200 others that share its index', async () => {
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

  it('is listed whole if it is tied to more than one command can take', async () => {
    const { story, office, ann, meet } = await apart('too large')
    for (let i = 0; i < 6; i++) {
      const then = [
        { set: `page ${i}`, value: ''.padEnd(50_000) },
        { set: 'pages', value: i + 1 },
      ]
      await story.settle(ann.page.room.store.transact({ then }))
    }
    await meet()
    expect(await keysByRevision(story, office, '')).toEqual(['title'])
    expect(ann.page.room.unmerged.current.map(({ reason }) => reason)).toEqual(Array(7).fill('limit'))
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
  const instants = Array.from({ length: 15 }, (_, i) => 2 * i)

  it.each([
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
    for (const entries of instants) {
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
  it.each([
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
