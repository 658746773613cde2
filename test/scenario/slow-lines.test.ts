import { describe, expect, it } from 'vitest'
import type { Progress } from '../../src/contract/messages.js'
import { defaultLimits, defaultSettings } from '../../src/machine/settings.js'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { Story } from './story.js'

const kinds = ['log', 'snapshot', 'variables'] as const
type Kind = (typeof kinds)[number]

const [values, valueBytes] = [20, 60_000]
const bytes = values * valueBytes
/** The newcomer's line, kbit/s. */
const slow = 1_000
const lineMs = (8 * bytes) / slow

function fill(story: Story, { page: { room } }: SimTab, kind: Kind, prefix = 'v'): Promise<unknown> {
  const writes = Array.from({ length: values }, (_, i) => {
    const value = new Uint8Array(valueBytes).fill(i)
    return kind === 'variables' ? room.variable(`${prefix}/${i}`).set(value) : room.store.set(`${prefix}/${i}`, value)
  })
  // More entries than a compacted log keeps.
  if (kind === 'snapshot') for (let i = 0; i < 300; i++) writes.push(room.store.set('count', i))
  return story.settle(Promise.all(writes), 10 * lineMs)
}

function alarmsOf(tabs: readonly SimTab[]): string[] {
  const alarms: string[] = []
  for (const { page } of tabs) {
    page.room.addEventListener('statuschange', () => page.room.status === 'no-quorum' && alarms.push('no-quorum'))
    page.room.addEventListener('error', (event) => alarms.push(String((event as CustomEvent).detail)))
  }
  return alarms
}

/** Fills a room, and lets a newcomer with a slow line begin to load it. */
async function arrive(kind: Kind, { browsers = [1, 1], delay = 20 } = {}) {
  const story = new Story(`slow line, ${kind}`, {
    registrar: true,
    weather: { ...fairWeather, remoteDelay: delay },
    settings: { ...defaultSettings, limits: { ...defaultLimits, snapshotEvery: 300 } },
  })
  const tabs = await story.open(...browsers)
  const leader = story.leaderOf(tabs)
  await fill(story, leader, kind)
  await story.pass(8_000)
  const browser = story.sim.createBrowser()
  story.sim.ether.narrow(browser.id, slow)
  const whileWaiting: Progress[] = []
  browser.joinOptions = { onWaiting: ({ progress }) => progress && whileWaiting.push(progress) }
  const began = story.now
  const newcomer = story.sim.openTab(browser)
  const { room } = newcomer.page
  const events: Progress[] = []
  room.addEventListener('progress', (event) => events.push((event as CustomEvent<Progress>).detail))
  const last = room.variable(`v/${values - 1}`)
  /** Returns how long the load took, ms. */
  const finish = async () => {
    await story.settle(Promise.all([room.ready, last.synced]), 10 * lineMs)
    const ms = story.now - began
    const value = last.current ?? (await story.settle(room.store.get(last.name), 10 * lineMs))?.value
    expect((value as Uint8Array)[valueBytes - 1]).toBe(values - 1)
    return ms
  }
  return { story, tabs, leader, newcomer, finish, events, whileWaiting, alarms: alarmsOf([...tabs, newcomer]) }
}

describe('a newcomer on a slow line', () => {
  it.each(kinds)("loads %s in about the line's time, with progress and no false event", async (kind) => {
    const { story, finish, alarms, events, whileWaiting } = await arrive(kind)
    expect((await finish()) / lineMs).toBeLessThan(1.25)
    await story.pass(2_000)
    expect(alarms).toEqual([])
    const loaded = events.map((event) => event.loaded)
    expect(loaded.length).toBeGreaterThan(2)
    expect(loaded).toEqual([...loaded].sort((a, b) => a - b))
    expect(loaded.at(-1)).toBe(events.at(-1)?.total)
    expect(Math.abs((loaded.at(-1) ?? 0) / bytes - 1)).toBeLessThan(0.1)
    if (kind !== 'variables') expect(whileWaiting.length).toBeGreaterThan(2)
  })

  it.each(kinds)('gets %s though its links break halfway', async (kind) => {
    const { story, tabs, newcomer, finish } = await arrive(kind)
    await story.pass(lineMs / 2)
    for (const tab of tabs) story.sim.ether.breakLinks(tab.page.peerId, newcomer.page.peerId)
    expect((await finish()) / lineMs).toBeLessThan(2.2)
  })

  it('[M4] gets no vote while it lacks a few large entries, so the leader commits on', async () => {
    const { story, leader } = await arrive('log', { browsers: [1] })
    await story.pass(lineMs / 2)
    await story.settle(leader.page.room.store.set('key', 1), 500)
    expect(story.sim.leader?.host.status.configuration.voters).toHaveLength(1)
  })

  it('takes a lock while its variables arrive', async () => {
    const { story, newcomer } = await arrive('variables')
    await story.pass(lineMs / 2)
    const began = story.now
    await story.acquire(newcomer, 'door')
    expect(story.now - began).toBeLessThan(500)
  })

  it('uploads large writes once, with no false event', async () => {
    const { story, newcomer, finish, alarms } = await arrive('log')
    await finish()
    const began = story.now
    await fill(story, newcomer, 'log', 'own')
    // Each write goes up as a command and comes down as an entry.
    expect((story.now - began) / (2 * lineMs)).toBeLessThan(1.25)
    expect(alarms).toEqual([])
  })
})

it.each(everyNth([150, 300], 2))(
  '[M5] a newcomer %i ms from the room keeps its leader while a snapshot fills its line',
  async (delay) => {
    const { newcomer, finish } = await arrive('snapshot', { delay })
    const leaders: unknown[] = []
    const { room } = newcomer.page
    room.addEventListener('leaderchange', () => leaders.push(room.leader))
    await finish()
    expect(leaders).toHaveLength(1)
  },
)
