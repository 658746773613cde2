import { describe, expect, it, vi } from 'vitest'
import { printOf } from '../../src/replica/replica.js'
import { inTurns } from '../thorough.js'
import { runVariables } from './run.js'
import { Browser, Page, Room, Tab } from './world.js'

const seeds = (count: number) => Array.from({ length: count }, (_, i) => i + 1)

async function passes(seed: number): Promise<void> {
  const { violation, tail } = await runVariables(seed)
  expect(violation, `replay: npm run soak -- --variables --seed ${seed}\n\n${tail.slice(-60).join('\n')}`).toBeNull()
}

describe('variables of tabs and browsers that come and go, crash and lose their links and disks, become equal and lose nothing', () => {
  it.each(inTurns(seeds(8), seeds(400), 5))('seed %i', (seed) => passes(seed))
})

/** Some peers with a link to everyone, and others that have links to those alone. */
async function startRoom(hubs: number, others: number): Promise<Room> {
  const room = new Room('links', { latency: 50 })
  const tabs = Array.from({ length: hubs + others }, () => new Tab(new Browser(room)))
  for (const hub of tabs.slice(0, hubs)) for (const tab of tabs) room.connect(hub, tab)
  await room.world.run(20_000)
  room.sent.clear()
  return room
}

async function set({ page }: Tab, name: string, text: string): Promise<void> {
  page.variables.set(name, new TextEncoder().encode(text))
  // It leaves the page with the next microtask.
  await null
}

it('an update reaches each peer once, also those to which its author has no link', async () => {
  const room = await startRoom(5, 20)
  for (const [i, tab] of room.tabs.entries()) {
    await set(tab, 'x', `${i}`)
    await room.world.run(500)
  }
  expect(new Set(room.tabs.map(({ page }) => page.variables.versions('x')[0]?.dot)).size).toBe(1)
  expect(room.sent.get('batch')).toBe(room.tabs.length * (room.tabs.length - 1))
  expect([room.sent.get('outline'), room.sent.get('delta')]).toEqual([undefined, undefined])
})

it('a peer comes while many set something: the ends of a link compare themselves once a second, not with each update', async () => {
  const room = await startRoom(7, 0)
  const writers = [...room.tabs]
  const newcomer = new Tab(new Browser(room))
  for (const tab of writers) room.connect(newcomer, tab)
  for (let i = 0; i < 400; i++) {
    await set(writers[i % writers.length] as Tab, 'xyz'.charAt(i % 3), `${i}`)
    await room.world.run(10)
  }
  await room.world.run(20_000)
  expect(new Set(room.tabs.map(({ replica }) => printOf(replica))).size).toBe(1)
  // Four seconds of updates, and one in which they arrive; each end of a link asks by itself.
  expect(room.sent.get('delta')).toBeLessThan(room.links.length * 2 * 5)
})

it('a peer that only receives 200 updates writes less than half as often as their author', async () => {
  const room = new Room('writes', { latency: 1, writeMs: 0.5 })
  const [author, other] = [new Tab(new Browser(room)), new Tab(new Browser(room))]
  room.connect(author, other)
  await room.world.run(2_000)
  const [own, others] = [author, other].map(({ browser }) => vi.spyOn(browser.disk, 'exchange').mock.calls)
  for (let i = 0; i < 200; i++) {
    await set(author, 'x', `${i}`)
    await room.world.run(1)
  }
  await room.world.run(100)
  expect(printOf(other.browser.stored)).toBe(printOf(author.replica))
  expect(others?.length).toBeLessThan((own?.length ?? 0) / 2)
})

const textsOf = ({ page }: Tab) => page.variables.versions('x').map(({ value }) => new TextDecoder().decode(value))

it.each([30_000, 86_400_000])(
  'the later edit wins between right clocks, after a write from %i ms ahead',
  async (ahead) => {
    const room = new Room('clocks', { latency: 5 })
    const [wrong, a, b] = [ahead, 0, 0].map((ms) => new Tab(new Browser(room), new Page(room, ms))) as [Tab, Tab, Tab]
    for (const tab of [a, b]) room.connect(wrong, tab)
    await set(wrong, 'x', 'ahead')
    await room.world.run(3_000)
    expect([a, b].map(textsOf)).toEqual([['ahead'], ['ahead']])
    wrong.end(true)
    for (const text of ['a', 'an', 'ann']) await set(a, 'x', text)
    await room.world.run(100)
    await set(b, 'x', 'bob')
    room.connect(a, b)
    await room.world.run(3_000)
    for (const tab of [a, b]) expect(textsOf(tab)).toEqual(['bob', 'ann'])
  },
)

it.each([0, 1, 2])(
  "an unread variable loses this browser's value and keeps another's, after %i pages that close at once",
  async (closing) => {
    const room = new Room('unread', { latency: 0.01 })
    const browser = new Browser(room)
    const open = (at = browser) => new Tab(at, new Page(room, 0))
    const [first, far] = [open(), open(new Browser(room))]
    await set(first, 'x', 'saved')
    await set(far, 'x', 'far')
    await room.world.run(1_000)
    first.end(true)
    for (let i = 1; i <= closing; i++) {
      const brief = open()
      await set(brief, 'x', `new ${i}`)
      brief.end(true)
      await room.world.run(100)
    }
    browser.left = [...browser.left].reverse()
    const last = open()
    if (closing === 0) await set(last, 'x', 'new 0')
    room.connect(last, far)
    await room.world.run(3_000)
    for (const tab of [last, far]) expect(textsOf(tab)).toEqual([`new ${closing}`, 'far'])
  },
)
