/** Elections, ballots, queues and calendars in a whole room with the default timing. */
import { describe, expect, it } from 'vitest'
import { defaultTiming } from '../../src/machine/settings.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story } from './story.js'

/** Three browsers. The first tab leads the log. */
async function three(name: string): Promise<[Story, SimTab, SimTab, SimTab]> {
  const story = new Story(name, { registrar: true })
  const tabs = await story.open(1, 1, 1)
  const leader = story.leaderOf(tabs)
  return [story, leader, ...(tabs.filter((tab) => tab !== leader) as [SimTab, SimTab])]
}

const stand = (tab: SimTab, score: number) => tab.page.room.election('host').stand({ score })
const jobs = (tab: SimTab) => tab.page.room.queue<number>('jobs/')
const long = 60_000

describe('an election has a new leader within timing.reelection', () => {
  const faults: Record<string, (leader: SimTab, next: SimTab) => void> = {
    'its leader crashes': (leader) => leader.crash(),
    'the pages of its leader and of the best candidate are blocked': (leader, next) => {
      leader.block(long)
      next.block(long)
    },
    'its leader freezes, and the page of the best candidate is blocked': (leader, next) => {
      leader.freeze(long)
      next.block(long)
    },
  }
  it.each(everyNth(Object.entries(faults), 3, 2))('when %s', async (name, fault) => {
    const [story, a, b, c] = await three(name)
    const first = await story.settle(stand(a, 3))
    const next = Promise.race([stand(b, 2), stand(c, 1)])
    // Long enough for a room without requests to become idle.
    await story.pass(15_000)
    fault(a, b)
    const { token } = await story.settle(next, defaultTiming.reelection)
    expect(token).toBeGreaterThan(first.token)
    expect(first.state).not.toBe('held')
  })
})

it.runIf(isThorough)('a blocked candidate does not unseat a leader, and stands again when it runs', async () => {
  const [story, a, b] = await three('blocked candidate')
  const leadership = await story.settle(stand(a, 3))
  const standing = stand(b, 2)
  await story.pass(1_000)
  b.block(long)
  // The session of the blocked page ends, and its worker opens a new one.
  await story.pass(1.5 * defaultTiming.lease)
  await story.settle(a.page.room.election('host').rescore(1))
  await story.pass(1_000)
  expect(leadership.state).toBe('held')
  b.wake()
  await story.settle(standing)
  expect(leadership.state).toBe('lost')
})

it('a ballot whose voters never answer is undecided after its time-out', async () => {
  const [story, a, b, c] = await three('silent voters')
  for (const tab of [a, b, c])
    await story.settle(
      tab.page.room.ballots.respond('', () => (tab === a ? { vote: 'accept' } : new Promise(() => {}))),
    )
  const verdict = story.watch(a.page.room.ballots.propose('plan', 1, { timeout: 30_000 }))
  await story.pass(29_000)
  expect(verdict.at).toBeNull()
  await story.pass(2_000)
  expect(verdict.value).toMatchObject({ outcome: 'undecided', silent: { length: 2 } })
})

it.runIf(isThorough)(
  'a page that is blocked for its lease is no voter of new ballots until it runs again',
  async () => {
    const [story, a, b] = await three('blocked voter')
    for (const tab of [a, b]) await story.settle(tab.page.room.ballots.respond('', () => ({ vote: 'accept' })))
    const propose = () => story.settle(a.page.room.ballots.propose('plan', 1, { accept: 1, timeout: 2_000 }))
    b.block(long)
    await story.pass(1.5 * defaultTiming.lease)
    expect(await propose()).toMatchObject({ outcome: 'accepted', votes: { length: 1 } })
    b.wake()
    await story.pass(1_000)
    expect(await propose()).toMatchObject({ outcome: 'accepted', votes: { length: 2 } })
  },
)

describe('[M6] in an idle room, the ephemeral key of a blocked page', () => {
  it.each(
    everyNth(
      [
        ['ends', 1.3, 'leader'],
        ['ends', 1.3, 'follower'],
        ['stays', 0.85, 'leader'],
        ['stays', 0.85, 'follower'],
      ] as const,
      3,
    ),
  )('%s after %f leases: %s', async (result, leases, role) => {
    const [story, a, b, c] = await three(`idle ${role}`)
    const tab = role === 'leader' ? a : b
    await story.settle(tab.page.room.store.set('here', 1, { ephemeral: true }))
    await story.pass(15_000)
    tab.block(leases * defaultTiming.lease)
    await story.pass(2 * defaultTiming.lease)
    expect((await story.settle(c.page.room.store.get('here'))) ? 'stays' : 'ends').toBe(result)
  })
})

it('leave() aborts the signal of every kind of hold, and a release does not', async () => {
  const [story, a] = await three('leaving holder')
  const { room } = a.page
  await story.settle(jobs(a).push(1))
  const released = await story.settle(room.locks.acquire('done'))
  await story.settle(released.release())
  const holds = await story.settle(
    Promise.all([
      room.locks.acquire('lock'),
      room.semaphore('permits', { permits: 1 }).acquire(),
      room.barrier('turn', { parties: 1 }).join(),
      stand(a, 1),
      jobs(a).take(),
    ]),
  )
  for (const hold of holds) hold.signal.addEventListener('abort', () => void hold.release())
  const left = room.leave()
  expect(holds.map(({ state, signal }) => [state, signal.reason?.name, signal.reason?.reason])).toEqual(
    ['Lock', 'Permit', 'Party', 'Leadership', 'Task'].map((kind) => ['released', `${kind}LostError`, 'left']),
  )
  expect(released.signal.aborted).toBe(false)
  await story.settle(left)
})

describe('a queue', () => {
  it('gives the task of a sleeping page to another, and refuses its late done()', async () => {
    const [story, a, b, c] = await three('sleeper')
    const key = await story.settle(jobs(a).push(1))
    const first = await story.settle(jobs(b).take())
    b.freeze(long)
    const second = await story.settle(jobs(c).take(), 2 * defaultTiming.lease)
    b.wake()
    await story.until(() => first.signal.aborted)
    await expect(story.settle(first.done())).rejects.toMatchObject({
      name: 'StaleFenceError',
      message: `the fence "${key}" is not held under token ${first.token}: nothing was written`,
    })
    expect(second).toMatchObject({ key, tries: 2, state: 'held' })
  })

  it.runIf(isThorough)('uses no tries on a blocked page, and serves it when it runs again', async () => {
    const [story, a, b] = await three('blocked taker')
    const taking = jobs(b).take()
    await story.pass(1_000)
    b.block(long)
    await story.pass(1.5 * defaultTiming.lease)
    await story.settle(jobs(a).push(1))
    await story.pass(1.5 * defaultTiming.lease)
    b.wake()
    expect(await story.settle(taking)).toMatchObject({ value: 1, tries: 1 })
  })
})
