import { expect, it, onTestFinished, vi } from 'vitest'
import { SilenceRecords } from '../../src/host/leader/silence-records.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { inTurns, isThorough, range } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 10_000

/** A follower holds the lock. Four browsers keep a majority while it is silent and their leader reloads. */
async function begin(seed: string) {
  const story = new Story(seed, { ...withLease(lease), registrar: true })
  const tabs = await story.open(1, 1, 1, 1, 1)
  const holder = tabs.find((tab) => tab !== story.leaderOf(tabs)) as SimTab
  const others = tabs.filter((tab) => tab !== holder)
  const lock = await story.acquire(holder, 'doc')
  const isTaken = async (): Promise<boolean> => {
    const { locks } = story.leaderOf(others).page.room
    return story.settle(locks.request('doc', { ifAvailable: true }, (granted) => granted === null))
  }
  const reloadLeader = async (ms: number): Promise<void> => {
    story.leaderOf(others).reload()
    await story.pass(ms)
  }
  return { story, holder, others, lock, isTaken, reloadLeader }
}

it.runIf(isThorough).each([4_000, 6_000, 9_000])(
  "[S14] a silent holder's lock passes on while leaders reload every %i ms",
  async (ms) => {
    const { story, holder, others, lock, isTaken, reloadLeader } = await begin(`reloads ${ms}`)
    story.cutOff(holder, others)
    const since = story.now
    while (story.now - since < 3 * lease && (await isTaken())) await reloadLeader(ms)
    expect(await isTaken()).toBe(false)
    expect(lock.state).not.toBe('held')
  },
)

const returns = inTurns([6_000], range(41, 2_000, 100), 5)

it.each(returns)('[S14] a holder that is heard %i ms into a term has a whole lease again', async (ms) => {
  const { story, holder, others, lock, isTaken, reloadLeader } = await begin(`heard ${ms}`)
  story.cutOff(holder, others)
  await reloadLeader(ms)
  story.heal()
  await story.pass(8_000)
  expect(lock.state).toBe('held')
  story.cutOff(holder, others)
  await reloadLeader(lease - 1_000)
  expect(await isTaken()).toBe(true)
})

it.runIf(isThorough)('[S14] a record does not count once a later leader has heard the holder', async () => {
  const { story, holder, others, lock, isTaken, reloadLeader } = await begin('heard later')
  story.cutOff(holder, others)
  await reloadLeader(6_000)
  // A leader of an older release neither writes records nor takes them back.
  const silent = vi.spyOn(SilenceRecords.prototype, 'silent').mockReturnValue()
  onTestFinished(() => silent.mockRestore())
  await reloadLeader(500)
  story.heal()
  await story.pass(8_000)
  expect(lock.state).toBe('held')
  story.cutOff(holder, others)
  await reloadLeader(lease - 1_000)
  expect(await isTaken()).toBe(true)
})
