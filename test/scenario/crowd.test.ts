import { beforeAll, describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { metricsOf, Story } from './story.js'

const size = 20

/** Frames that each tab sends in a second, the busiest first. */
async function framesPerSecond(story: Story, tabs: readonly SimTab[], seconds: number): Promise<number[]> {
  const before = tabs.map((tab) => metricsOf(tab).framesSent)
  await story.pass(seconds * 1_000)
  return tabs.map((tab, i) => (metricsOf(tab).framesSent - (before[i] ?? 0)) / seconds).sort((a, b) => b - a)
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}

describe(`${size} tabs of one browser`, () => {
  const story = new Story('crowd')
  const browser = story.sim.createBrowser()
  const tabs: SimTab[] = []
  beforeAll(async () => {
    while (tabs.length < size - 1) tabs.push(story.sim.openTab(browser))
    await story.until(() => tabs.every((tab) => tab.page.room.status === 'ready'), 20_000, 'all but one')
    await story.pass(2_000)
  }, 120_000)

  it('the last one joins, and each of the others sends a few dozen frames for it', async () => {
    const newcomer = story.sim.openTab(browser)
    // What the others send while it looks for a free identity is not for it.
    await story.until(() => Boolean(newcomer.page.worker?.record), 1_000, 'its host')
    const before = sum(tabs.map((tab) => metricsOf(tab).framesSent))
    await story.until(() => newcomer.page.room.status === 'ready', 2_000, 'the last tab')
    tabs.push(newcomer)
    const frames = sum(tabs.map((tab) => metricsOf(tab).framesSent)) - before
    expect(frames / size).toBeLessThan(40)
  })

  it('while a lock is held, a tab that does not vote sends half of what it would to ping each of the others every second', async () => {
    const [, holder] = tabs
    if (!holder) throw new Error('no tab')
    const lock = await story.acquire(holder, 'doc')
    await story.pass(1_000)
    const frames = await framesPerSecond(story, tabs, 2)
    await story.settle(lock.release())
    expect(frames[size >> 1]).toBeLessThan(35)
  })

  it('[M6] when nothing is asked for, the leader sends each a heartbeat, and each its answer', async () => {
    await story.pass(12_000)
    const [leader = 0, busiest = 0] = await framesPerSecond(story, tabs, 10)
    expect(leader).toBeLessThan(size / 2)
    expect(busiest).toBeLessThanOrEqual(1)
    expect(tabs.map((tab) => tab.page.room.status)).toEqual(tabs.map(() => 'ready'))
  })
})
