/** Rooms that thousands of pages have written in, also beside workers of earlier releases. */
import { describe, expect, it, vi } from 'vitest'
import { meet } from '../../src/replica/meeting.js'
import { emptyReplica, printOf } from '../../src/replica/replica.js'
import { valuesOf, Writer } from '../../src/replica/test-replicas.js'
import { MemoryVariables } from '../../src/storage/memory-variables.js'
import { isInHistory } from '../released/builds.js'
import { loadReleasedVariables } from '../released/variables.js'
import { isThorough } from '../thorough.js'
import { Browser, copyOf, type Options, Page, Room, Tab } from './world.js'

/** Stays open until its worker has answered the claim. */
async function open(browser: Browser, isOld = false): Promise<Tab> {
  const tab = new Tab(browser, new Page(browser.room, 0), isOld)
  await browser.room.world.run(200)
  return tab
}

async function set({ page, room }: Tab, name: string, text: string | null, wait = 200): Promise<string> {
  const { dot } = page.variables.set(name, text === null ? null : new TextEncoder().encode(text))
  await null
  await room.world.run(wait)
  return dot
}

/** A disk on which that many page loads have each set a variable. */
async function agedDisk(
  loads: number,
  nameOf: (load: number) => string,
  isOneAuthor = false,
): Promise<MemoryVariables> {
  const replica = emptyReplica()
  const one = new Writer('one author'.padEnd(17, '.'))
  for (let i = 0; i < loads; i++) {
    const writer = isOneAuthor ? one : new Writer(`load ${i}`.padEnd(17, '.'))
    writer.set(replica, { [nameOf(i)]: 'a short text' }, 1_700_000_000_000 + i * 60_000)
  }
  const disk = new MemoryVariables()
  await disk.exchange({ print: () => null, meet: (there) => meet(replica, there, []) })
  return disk
}

/** Two browsers with the same disk, on links whose buffers never fill. */
async function twoOf(disk: MemoryVariables, options: Options = {}): Promise<[Room, Tab, Tab]> {
  const room = new Room('aged', { latency: 20, fullness: 0, ...options })
  const browsers = [new Browser(room, await copyOf(disk)), new Browser(room, disk)] as const
  return [room, await open(browsers[0], options.released !== undefined), await open(browsers[1])]
}

it.runIf(isThorough)('[V1] a write to the disk of an old room handles only the authors that take part', async () => {
  const disk = await agedDisk(4_096, () => 'x')
  const [, tab] = await twoOf(disk)
  const exchange = vi.spyOn(tab.browser.disk, 'exchange')
  await set(tab, 'x', 'new')
  const [first] = await Promise.all(exchange.mock.results.map(({ value }) => value))
  expect(first.next.clock.size).toBe(2)
  expect(printOf(tab.browser.stored)).toBe(printOf(tab.replica))
})

describe('[V2] an author', () => {
  it('is continued by each reload, also by those that close before the worker has saved or that set nothing', async () => {
    const browser = new Browser(new Room('reloads'))
    browser.takeBaton = () => browser.batons.pop() ?? null
    for (let load = 0; load < 30; load++) {
      const tab = await open(browser)
      if (load % 3 > 0) await set(tab, 'x', `${load}`, load % 3 === 1 ? 200 : 0)
      tab.end(true)
    }
    const { replica } = await open(browser)
    expect([...replica.clock.values()].map(({ number }) => number)).toEqual([20])
    expect(valuesOf(replica, 'x')).toEqual(['29'])
  })

  it('is continued by one of two tabs that have the same baton, and not again after that one has crashed', async () => {
    const browser = new Browser(new Room('duplicates'))
    const first = await open(browser)
    const author = (await set(first, 'x', 'first')).split(':')[0]
    first.end(true)
    browser.takeBaton = () => browser.batons[0] ?? null
    const tabs = [new Tab(browser), new Tab(browser)]
    await browser.room.world.run(200)
    // Neither update reaches the disk.
    const dots = await Promise.all(tabs.map(({ page }) => page.variables.set('x', Uint8Array.of(1)).dot))
    for (const tab of tabs) tab.end(false)
    dots.push(await set(await open(browser), 'x', 'after the crash'))
    expect(dots.map((dot) => dot.startsWith(`${author}:`)).sort()).toEqual([false, false, true])
    expect(dots[2]).not.toContain(`${author}:`)
  })

  it.each(['cleared', 'restored'])('is not continued on a disk that was %s', async (how) => {
    const browser = new Browser(new Room('disks'))
    const tab = await open(browser)
    await set(tab, 'x', 'backed up')
    const backup = await copyOf(browser.disk)
    const author = (await set(tab, 'x', 'later')).split(':')[0]
    tab.end(true)
    browser.clear()
    if (how === 'restored') browser.disk = backup
    expect(await set(await open(browser), 'y', 'new')).not.toContain(`${author}:`)
  })

  it('is not continued by a page that has set something before the grant', async () => {
    const browser = new Browser(new Room('early'))
    const first = await open(browser)
    await set(first, 'x', 'first')
    first.end(true)
    const second = new Tab(browser, new Page(browser.room, 0))
    const early = await set(second, 'x', 'early')
    expect(await set(second, 'y', 'late')).toBe(early.replace(/1$/, '2'))
    expect([valuesOf(second.replica, 'x'), valuesOf(second.replica, 'y')]).toEqual([['early'], ['late']])
  })
})

describe('[V3] after 4,096 page loads', () => {
  it.runIf(isThorough).each([
    ['each with an author, of one variable', () => 'x', false],
    ['each with an author and a variable', (load: number) => (load === 7 ? 'x' : `item ${load}`), false],
    ['of one author, each with a variable', (load: number) => (load === 7 ? 'x' : `item ${load}`), true],
  ])('%s, two replicas that differ in one value exchange at most 4 KB', async (_what, nameOf, isOneAuthor) => {
    const [room, a, b] = await twoOf(await agedDisk(4_096, nameOf, isOneAuthor))
    await set(a, 'x', 'new')
    room.connect(a, b)
    await room.world.run(5_000)
    expect(valuesOf(b.replica, 'x')).toEqual(['new'])
    expect(printOf(b.replica)).toBe(printOf(a.replica))
    expect(room.sentBytes).toBeLessThanOrEqual(4_000)
  })

  it('a replica catches up while both keep writing, without the whole clock', async () => {
    const [room, a, b] = await twoOf(await agedDisk(4_096, () => 'x'))
    for (const tab of [a, b]) await set(tab, 'x', tab.id)
    room.connect(a, b)
    for (let i = 0; i < 15; i++) for (const tab of [a, b]) await set(tab, tab === a ? 'y' : 'z', `${i}`, 15)
    expect([a, b].map(({ replica }) => valuesOf(replica, 'x').length)).toEqual([2, 2])
    expect(room.sentBytes).toBeLessThan(20_000)
  })
})

describe.runIf(isInHistory('0.3.0')).each(['0.2.0', '0.3.0'] as const)('[V1] workers of %s', (release) => {
  it('a disk that they have written opens whole, and they open it again after an author was continued', async () => {
    const released = await loadReleasedVariables(release)
    const browser = new Browser(new Room('stored', { released }), await agedDisk(4_200, (load) => `item ${load % 50}`))
    const old = await open(browser, true)
    await set(old, 'x', 'old')
    old.end(true)
    const present = await open(browser)
    expect(printOf(present.replica)).toBe(printOf(old.replica))
    await set(present, 'y', 'new')
    present.end(true)
    expect((await open(browser, true)).replica.versions).toEqual(present.replica.versions)
  })
})
