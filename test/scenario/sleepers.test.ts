import { describe, expect, it } from 'vitest'
import type { Clock } from '../../src/shared/instant.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story, withLease } from './story.js'

const lease = 4_000
const minute = 60_000

function termOf(story: Story): number {
  return Math.max(0, ...story.sim.hosts.map(({ host }) => host.status.term))
}

async function room(name: string) {
  const story = new Story(name, { registrar: true, ...withLease(lease) })
  const tabs = await story.open(1, 1, 1)
  const leader = story.leaderOf(tabs)
  const [one, two] = tabs.filter((tab) => tab !== leader)
  if (!one || !two) throw new Error('three tabs')
  return { story, tabs, leader, one, two }
}

/** What a page would see that uses `performance.now` alone (C2). */
function monotonicOnly(clock: Clock): Clock {
  return {
    now: () => {
      const { monotonic } = clock.now()
      return { monotonic, wall: monotonic }
    },
    after: (ms, run) => clock.after(ms, run),
  }
}

/** The whole device sleeps: its threads stop, and its clocks jump when it wakes. */
function sleep(story: Story, tabs: readonly SimTab[], ms: number): void {
  for (const tab of tabs) {
    tab.browser.clock.fallAsleep()
    tab.freeze(ms)
    story.sim.world.after(ms, 'the device wakes', () => tab.browser.clock.wakeUp())
  }
}

describe('[C2][C3] a device that sleeps', () => {
  it.runIf(isThorough)(
    'and is a follower wakes after minutes to a queue of messages, calls no election, and does not count on its old lock',
    async () => {
      const { story, leader, one, two } = await room('follower sleeps')
      const lock = await story.acquire(one, 'doc')
      const term = termOf(story)
      sleep(story, [one], 3 * minute)
      const next = await story.acquire(two, 'doc')
      await story.pass(3 * minute - (story.now % 1) - 5_000)
      expect(lock.state).not.toBe('held')
      // Looks after every event while it wakes. The checkers look for two holders, and this one at
      // the page's first own lines.
      const seen = new Set<string>()
      await story.until(
        () => {
          seen.add(lock.state)
          return one.page.room.status === 'ready' && lock.state === 'lost'
        },
        minute,
        'its return',
      )
      await story.pass(5_000)
      expect([...seen].sort()).toEqual(['lost', 'unsure'])
      expect(next.state).toBe('held')
      expect(termOf(story)).toBe(term)
      expect(story.sim.leader?.self.peerId).toBe(leader.page.peerId)
    },
  )

  it.each(
    everyNth(
      [
        ['performance.now counts it', true, {}, ['unsure', 'unsure', 'unsure']],
        ['performance.now stands still', false, {}, ['unsure', 'unsure', 'unsure']],
        // A single clock is the planted bug.
        ['it would be deceived by one clock alone', false, { pageClock: monotonicOnly }, ['held', 'held', 'held']],
      ] as const,
      3,
      1,
    ),
  )('and holds a lock is not certain of it in its first line: %s', async (title, countsSleep, surgery, states) => {
    const story = new Story(title, { registrar: true, surgery, ...withLease(lease) })
    const firsts: (string | null)[] = []
    const tabs: SimTab[] = []
    for (let i = 0; i < 3; i++) {
      const tab = story.sim.openTab(story.sim.createBrowser({ countsSleep }))
      tabs.push(tab)
      await story.until(() => tab.page.room.status === 'ready')
    }
    await story.pass(3_000)
    for (const tab of tabs) {
      // The simulator's own checker does not see this lock, since it fails a run in which a page is
      // deceived.
      const lock = await story.settle(tab.page.room.locks.acquire('doc'))
      sleep(story, [tab], 2 * lease)
      let first: string | null = null
      tab.page.thread.post(2 * lease - 100, 'its first line', () => {
        first ??= lock.state
      })
      await story.until(() => first !== null, 3 * lease)
      firsts.push(first)
      await story.pass(lease)
      if (lock.state === 'held') await story.settle(lock.release())
    }
    expect(firsts).toEqual(states)
  })

  it('[S5] and leads answers nothing before a quorum has answered: it wakes deposed, and its confirmations are void', async () => {
    const { story, tabs, leader, one } = await room('leader sleeps')
    const lock = await story.acquire(leader, 'doc')
    await story.settle(leader.page.room.store.set('key', 'old'))
    sleep(story, [leader], minute)
    await story.until(() => story.sim.leader?.self.peerId !== leader.page.peerId, 5_000, 'another leader')
    await story.settle(one.page.room.store.set('key', 'new'))
    const read: unknown[] = []
    // Asked while it sleeps: the first thing that it handles afterwards.
    leader.page.thread.post(30_000, 'reads', () => {
      void leader.page.room.store.get('key').then((found) => read.push(found?.value))
    })
    await story.until(() => read.length > 0, 2 * minute, 'the answer')
    expect(read).toEqual(['new'])
    expect(lock.state).not.toBe('held')
    await story.pass(5_000)
    expect(tabs.every((tab) => tab.page.room.status === 'ready')).toBe(true)
  })

  it('for an hour with the whole room: no page counts on its old lock, and all go on', async () => {
    const { story, tabs, one, two } = await room('all sleep')
    const lock = await story.acquire(one, 'doc')
    const next = story.ask(two, 'doc')
    sleep(story, tabs, 60 * minute)
    await story.pass(60 * minute - 10)
    expect(lock.state).not.toBe('held')
    const seen = new Set<string>()
    await story.until(
      () => {
        seen.add(lock.state)
        return next.at !== null || lock.state === 'held'
      },
      3 * lease,
      'somebody holds it',
    )
    // Sessions that no leader could end have full leases. So the lock is certain again, or it was
    // passed on.
    expect(lock.state === 'held').not.toBe(next.value?.state === 'held')
    await story.until(() => tabs.every((tab) => tab.page.room.status === 'ready'), minute)
  })

  it.each(everyNth([1, 2, 3], 3))('with the whole room, where the leader wakes first (%i)', async (seed) => {
    const { story, tabs, leader, one, two } = await room(`leader wakes first ${seed}`)
    const lock = await story.acquire(one, 'doc')
    sleep(story, [leader], minute)
    sleep(story, [one, two], minute + 1_000 * seed)
    // Alone the leader confirms no lease.
    const written = story.watch(leader.page.room.store.set('key', 1))
    await story.pass(minute + 500)
    expect(written.at).toBeNull()
    expect(lock.state).not.toBe('held')
    await story.until(() => written.at !== null && tabs.every((tab) => tab.page.room.status === 'ready'), minute)
  })
})

describe('[C2][C3] timers that fire late', () => {
  it.each(
    everyNth(
      [
        ['one follower', 1_000],
        ['one follower', 60_000],
        ['the leader', 1_000],
        ['the leader', 60_000],
        ['all', 1_000],
        ['all', 60_000],
      ] as const,
      6,
      5,
    ),
  )('of %s, every %i ms: no page holds a lock that it is not certain of, and all calls work', async (who, grain) => {
    const { story, tabs, leader, one, two } = await room(`clamped ${who} ${grain}`)
    const clamped = who === 'all' ? tabs : [who === 'the leader' ? leader : one]
    const term = termOf(story)
    for (const tab of clamped) tab.throttle(grain)
    // The checkers look at every moment for two pages that read `held`.
    for (let i = 0; i < 4; i++) {
      for (const tab of [one, two, leader]) {
        const asked = story.ask(tab, 'doc')
        await story.until(() => asked.at !== null, 4 * minute, `the lock for ${tab.name}`)
        await story.settle(asked.value?.release() ?? Promise.reject(asked.error), 4 * minute)
      }
      await story.pass(5_000)
    }
    if (who === 'one follower') expect(termOf(story), 'no leader was replaced').toBe(term)
    for (const tab of clamped) tab.throttle(0)
    await story.pass(grain)
    await story.until(() => tabs.every((tab) => tab.page.room.status === 'ready'), minute)
  })
})
