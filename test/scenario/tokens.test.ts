import { describe, expect, it, vi } from 'vitest'
import type { Room } from '../../src/client/room.js'
import type { Permit } from '../../src/client/semaphore/permit.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { abroad, allInOne, lineagesOf, night, ready, set, visit } from './apart.js'
import { Story } from './story.js'

const year = 365 * 24 * 3_600_000

interface Hold {
  readonly token: number
  release(): Promise<unknown>
}

/** Each kind of hold: takes it, gives it back, and resolves with its token. */
const holds = {
  lock: (room: Room) => room.locks.request('doc', (lock) => lock?.token ?? 0),
  // The type of a permit hides its token.
  permit: async (room: Room) => released((await room.semaphore('pool', { permits: 2 }).acquire()) as Permit & Hold),
  leadership: (room: Room) => room.election('host').stand().then(released),
  task: async (room: Room) => {
    await room.queue('jobs/').push(1)
    return released(await room.queue('jobs/').take())
  },
  party: (room: Room) => room.barrier('turn', { parties: 1 }).join().then(released),
}

async function released(hold: Hold): Promise<number> {
  await hold.release()
  return hold.token
}

function tokenOf(story: Story, tab: SimTab, kind: keyof typeof holds = 'lock'): Promise<number> {
  return story.settle(holds[kind](tab.page.room))
}

function expectRising(tokens: readonly number[]): void {
  expect(tokens.filter(Number.isSafeInteger)).toEqual([...new Set(tokens)].sort((a, b) => a - b))
}

/** A new browser founds the room again, since it reaches none of these. */
async function stranger(story: Story, ...others: readonly SimTab[]): Promise<SimTab> {
  const browser = story.sim.createBrowser()
  for (const other of others) story.sim.ether.estrange(browser.id, other.browser.id)
  story.sim.registrar?.forget()
  const tab = await ready(story, story.sim.openTab(browser))
  expect(lineagesOf([tab, ...others]).size).toBe(lineagesOf(others).size + 1)
  return tab
}

describe('[T1] with right clocks a later grant has the larger token', () => {
  it.each(Object.keys(holds) as (keyof typeof holds)[])('for a %s of browsers that never meet', async (kind) => {
    const story = new Story(`never together ${kind}`, abroad)
    const browsers = [story.sim.createBrowser(), story.sim.createBrowser()]
    const tokens: number[] = []
    for (const browser of [...browsers, ...browsers]) {
      const tab = await ready(story, story.sim.openTab(browser))
      tokens.push(await tokenOf(story, tab, kind))
      await night(story, tab)
    }
    expectRising(tokens)
  })

  it.each(['cut off', 'asleep'])('for a page that stays open and is %s', async (how) => {
    const story = new Story(how, abroad)
    const ann = await ready(story, visit(story))
    const tokens = [await tokenOf(story, ann)]
    if (how === 'asleep') ann.freeze(60_000)
    await story.pass(5_000)
    const bob = await stranger(story, ann)
    tokens.push(await tokenOf(story, bob))
    await night(story, bob)
    expectRising([...tokens, await tokenOf(story, ann)])
  })

  it('for two foundings that take turns', async () => {
    const story = new Story('turns', abroad)
    const [ann] = (await story.open(1)) as [SimTab]
    const bob = await stranger(story, ann)
    const tokens: number[] = []
    for (const tab of [ann, bob, ann, bob, ann, bob]) {
      tokens.push(await tokenOf(story, tab))
      await story.pass(60)
    }
    expectRising(tokens)
  })

  it.each(['a release', 'maxHold'])('for a request that has waited for %s', async (end) => {
    const story = new Story(`waited for ${end}`, abroad)
    const [ann, cat] = (await story.open(1, 1)) as [SimTab, SimTab]
    const held = await story.acquire(ann, 'doc', { maxHold: 60_000 })
    const next = story.ask(cat, 'doc')
    await story.pass(5_000)
    const between = await tokenOf(story, await stranger(story, ann, cat))
    await story.pass(1_000)
    if (end === 'a release') await story.settle(held.release())
    await story.until(() => next.at !== null, 60_000, 'the grant')
    expectRising([held.token, between, next.value?.token ?? 0])
  })

  it('for a founder that comes just after a merge', async () => {
    const story = new Story('after a merge', abroad)
    const ann = await ready(story, visit(story))
    const tokens = [await tokenOf(story, ann)]
    await story.pass(5_000)
    const bob = await stranger(story, ann)
    tokens.push(await tokenOf(story, bob))
    story.sim.ether.reconcile(ann.browser.id, bob.browser.id)
    await allInOne(story, [ann, bob])
    tokens.push(await tokenOf(story, bob))
    await story.pass(1_000)
    expectRising([...tokens, await tokenOf(story, await stranger(story, ann, bob))])
  })
})

describe('[T1] a wrong clock', () => {
  it.each([-100, -1, 1, 100, 10_000])('that is off by %i years makes no token fall', async (years) => {
    const story = new Story(`off by ${years}`, abroad)
    const ann = await ready(story, visit(story))
    const tokens = [await tokenOf(story, ann)]
    for (const step of [years * year, -years * year]) {
      ann.browser.clock.stepWall(step)
      await story.pass(1_000)
      for (const kind of ['task', 'lock', 'party', 'permit'] as const) tokens.push(await tokenOf(story, ann, kind))
    }
    expectRising(tokens)
  })

  it.each([-100, 100, 10_000])('that is off by %i years founds a room, and merges with another', async (years) => {
    const story = new Story(`founder off by ${years}`, abroad)
    const ann = await ready(story, story.sim.openTab(story.sim.createBrowser({ wallOffset: years * year })))
    await story.pass(1_000)
    const bob = await stranger(story, ann)
    const before = [await tokenOf(story, ann), await tokenOf(story, bob)]
    story.sim.ether.reconcile(ann.browser.id, bob.browser.id)
    await allInOne(story, [ann, bob])
    expectRising([Math.max(...before), await tokenOf(story, ann), await tokenOf(story, bob)])
  })

  it('of the history that ends in a merge raises the tokens of the other one', async () => {
    const story = new Story('ahead', abroad)
    const [ann] = (await story.open(1)) as [SimTab]
    await set(story, ann, 'of', 'the elder')
    const bob = await stranger(story, ann)
    bob.browser.clock.stepWall(year)
    const ahead = await tokenOf(story, bob)
    bob.browser.clock.stepWall(-year)
    story.sim.ether.reconcile(ann.browser.id, bob.browser.id)
    await allInOne(story, [ann, bob])
    expectRising([ahead, await tokenOf(story, ann)])
  })

  it('of a follower leaves the tokens alone', async () => {
    const story = new Story('follower', abroad)
    const ann = await ready(story, visit(story))
    const bob = await ready(story, story.sim.openTab(story.sim.createBrowser({ wallOffset: year })))
    const first = await tokenOf(story, bob)
    await story.pass(1_000)
    expectRising([first, await tokenOf(story, await stranger(story, ann, bob))])
  })
})

describe.runIf(isThorough)('[T1] tokens follow the clock', () => {
  it('without an entry in an idle room, or before a write that can grant nothing', async () => {
    const story = new Story('idle', abroad)
    const [ann] = (await story.open(1, 1)) as [SimTab, SimTab]
    const lock = await story.acquire(ann, 'doc')
    const { appliedIndex } = story.hostOf(ann).host.machine
    await story.pass(120_000)
    expect(story.hostOf(ann).host.machine.appliedIndex).toBe(appliedIndex)
    await story.settle(lock.release())
    await story.pass(1_000)
    const before = story.hostOf(ann).host.machine.appliedIndex
    await set(story, ann, 'key', 'value')
    expect(story.hostOf(ann).host.machine.appliedIndex).toBe(before + 1)
  })

  it('in the same disk write as the request, and with few entries in a busy room', async () => {
    const story = new Story('costs', abroad)
    const [ann] = (await story.open(1)) as [SimTab]
    const { host } = story.hostOf(ann)
    const { tokenBase, appliedIndex } = host.machine
    const write = vi.spyOn(ann.browser.disks.get(story.peerOf(ann)) ?? expect.unreachable(), 'write')
    await story.settle((await story.acquire(ann, 'doc')).release())
    expect(host.machine.tokenBase).toBeGreaterThan(tokenBase)
    expect(write).toHaveBeenCalledTimes(2)
    const start = story.now
    for (let i = 0; i < 200; i++) await tokenOf(story, ann)
    expect(host.machine.appliedIndex - appliedIndex - 2 * 201).toBeLessThanOrEqual(2 + (story.now - start) / 100)
  })
})
