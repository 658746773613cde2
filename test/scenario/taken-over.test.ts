/** A page that stands still believes in its locks for their lease, also while another tab runs its log. */
import { describe, expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 30_000
/** The longest takeover, ms. docs/reference/failures.md promises about 8 s. */
const takeoverWithin = 10_000

/** The only voter of two tabs holds a lock and stops. */
async function standingStill(seed: string) {
  const story = new Story(seed, withLease(lease))
  const tabs = await story.open(2)
  await story.pass(6_000)
  const holder = story.leaderOf(tabs)
  const other = tabs.find((tab) => tab !== holder)
  if (!other) throw new Error('two tabs')
  const lock = await story.acquire(holder, 'doc')
  const { peerId } = holder.page.room
  holder.freeze(10 * lease)
  return { story, holder, other, lock, peerId }
}

/** Resolves when the other tab runs the log of the voter that stands still. */
async function takenOver(seed: string) {
  const { story, holder, other, lock } = await standingStill(seed)
  await story.until(() => story.sim.leader?.thread === other.page.worker?.thread, takeoverWithin, 'the takeover')
  return { story, holder, other, lock }
}

async function openBeside(story: Story, tab: SimTab): Promise<SimTab> {
  const next = story.sim.openTab(tab.browser)
  await story.until(() => next.page.room.status === 'ready', lease, 'ready')
  return next
}

describe('[L2][L4][S4] the lock of a page that stands still is free only after its lease', () => {
  const events: [string, (story: Story, other: SimTab) => unknown][] = [
    ['the room has removed the resident', (story) => story.pass(3_000)],
    ['a tab opens while the resident runs', () => {}],
    ['the tab with the resident closes', (_story, other) => other.close()],
    ['the tab with the resident crashes', (_story, other) => other.crash()],
    ['the tab with the resident reloads', (_story, other) => other.reload()],
  ]

  it.each(everyNth(events, 5, 3))('%s', async (title, happen) => {
    const { story, other, lock } = await takenOver(title)
    await happen(story, other)
    const next = await openBeside(story, other)
    await story.settle(next.page.room.locks.acquire('doc'), 2 * lease)
    expect(lock.state).toBe('unsure')
  })

  it('or as soon as the page runs again and has given it up', async () => {
    const { story, holder, other, lock } = await takenOver('wakes')
    await story.pass(3_000)
    holder.wake()
    await story.settle(other.page.room.locks.acquire('doc'), lease / 5)
    expect(lock.state).toBe('lost')
  })
})

it('[F2][L4] no tab votes for a tab that stands still and has lost its database', async () => {
  const { story, holder, peerId } = await standingStill('deleted')
  holder.browser.blank(peerId)
  await story.pass(2 * takeoverWithin)
  expect(story.sim.hosts.filter(({ self }) => self.resident)).toEqual([])
})
