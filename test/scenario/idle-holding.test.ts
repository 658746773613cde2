import { describe, expect, it } from 'vitest'
import type { Lock } from '../../src/client/locks/lock.js'
import { defaultTiming } from '../../src/machine/settings.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { metricsOf, Story } from './story.js'

const { lease } = defaultTiming
/** Runs of each scenario, each with other delays and at another moment between two heartbeats. */
const runs = isThorough ? 8 : 1
/** A room is idle this long after its last request, ms. */
const settling = 7_000

async function roomOf(name: string, shape: readonly number[] = [1, 1, 1], options: Partial<SimulationOptions> = {}) {
  const story = new Story(name, { registrar: true, ...options })
  const tabs = await story.open(...shape)
  await story.pass(5_000)
  const leader = story.leaderOf(tabs)
  const others = tabs.filter((tab) => tab !== leader)
  const [holder, other] = others
  if (!holder || !other) throw new Error('three tabs')
  /** The frames that the whole room sends in a second. */
  const frames = async (seconds = 20) => {
    const sent = () => tabs.reduce((sum, tab) => sum + metricsOf(tab).framesSent, 0)
    const before = sent()
    await story.pass(seconds * 1_000)
    return (sent() - before) / seconds
  }
  return { story, tabs, leader, others, holder, other, frames }
}

type Room = Awaited<ReturnType<typeof roomOf>>

function statesOf(lock: Lock): string[] {
  const states: string[] = []
  lock.addEventListener('statechange', () => states.push(lock.state))
  return states
}

describe('[M6] a room in which something is only held', () => {
  it.each<[string, (room: Room) => unknown]>([
    ['a follower holds a lock', ({ story, holder }) => story.acquire(holder, 'doc')],
    ['the leader holds a lock', ({ story, leader }) => story.acquire(leader, 'doc')],
    ['each page holds a lock', ({ story, tabs }) => tabs.map((tab) => story.ask(tab, tab.name))],
    ['two pages wait for a lock', ({ story, tabs }) => tabs.map((tab) => story.ask(tab, 'doc'))],
    ['a lock has a maxHold of an hour', ({ story, holder }) => story.acquire(holder, 'doc', { maxHold: 3_600_000 })],
    ['a page leads an election', ({ story, holder }) => story.settle(holder.page.room.election('host').stand())],
    [
      'a page waits at a barrier',
      ({ story, holder }) => story.watch(holder.page.room.barrier('start', { parties: 2, timeout: 600_000 }).wait()),
    ],
    ['a page waits in take()', ({ story, holder }) => story.watch(holder.page.room.queue('jobs/').take())],
  ])('sends at most 12 frames a second, and keeps its leader: %s', async (title, begin) => {
    const room = await roomOf(title)
    await begin(room)
    await room.story.pass(settling)
    const { term } = room.story.hostOf(room.leader).host.status
    expect(await room.frames(isThorough ? 120 : 30)).toBeLessThanOrEqual(12)
    expect(room.story.hostOf(room.leader).host.status.term).toBe(term)
  })

  it.each([
    [[1, 1, 1], 1],
    [[1, 1, 1], 2],
    [[1, 1, 1], 3],
    [[3], 1],
    [[1, 1, 1, 1, 1, 1, 1, 1], 1],
  ])(
    '[S4] of %j tabs keeps each holder certain of more than three quarters of its lease, seed %i',
    async (shape, seed) => {
      const { story, leader, holder } = await roomOf(`certain ${shape} ${seed}`, shape)
      for (const tab of [leader, holder]) {
        const lock = await story.acquire(tab, tab.name)
        const states = statesOf(lock)
        for (let i = 0; i < 200; i++) {
          await story.pass(73)
          expect(lock.deadline - tab.page.thread.clock.now().monotonic).toBeGreaterThan(0.75 * lease)
        }
        expect(states).toEqual([])
      }
    },
  )

  it.each(
    everyNth(
      [
        ['is cut off', [1, 1, 1], lease],
        ['freezes', [1, 1, 1], 5_000],
        ['crashes', [1, 1, 1, 1, 1], lease],
      ],
      2,
    ),
  )('lets a holder keep its lock when the leader %s in %j, with a lease of %i ms', async (how, shape, lease) => {
    for (let run = 0; run < runs; run++) {
      const { story, leader, others, holder, other, frames } = await roomOf(`${how} ${run}`, shape)
      const lock = await story.acquire(holder, 'doc', { lease })
      const states = statesOf(lock)
      const waiting = story.ask(other, 'doc')
      await story.pass(settling + (run * 1_000) / runs)
      expect(await frames(3), 'the room is idle').toBeLessThan(20)
      if (how === 'is cut off') story.cutOff(leader, others)
      else if (how === 'freezes') leader.freeze(120_000)
      else leader.crash()
      // One heartbeat and a half, an awake time-out, and an election of up to two rounds.
      const isLed = () => others.some((tab) => tab.page.peerId === story.sim.leader?.self.peerId)
      await story.until(isLed, 0.15 * lease + 900, `another leader, run ${run}`)
      await story.pass(3 * lease)
      expect([lock.state, states, waiting.at]).toEqual(['held', [], null])
      await story.settle(lock.release())
      await story.until(() => waiting.value?.state === 'held', 500, 'the grant')
    }
  })

  it.each<[string, 'leader' | 'holder', (room: Room, tab: SimTab) => void]>([
    ['a follower is cut off', 'holder', ({ story, leader, other }, tab) => story.cutOff(tab, [leader, other])],
    ['a follower is blocked', 'holder', (_, tab) => tab.block(60_000)],
    ['the leader is cut off', 'leader', ({ story, others }, tab) => story.cutOff(tab, others)],
    ['the leader is blocked', 'leader', (_, tab) => tab.block(60_000)],
  ])('[S4, S5] passes the lock on after its lease, and not while it is certain: %s', async (title, role, silence) => {
    for (let run = 0; run < runs; run++) {
      const room = await roomOf(`${title} ${run}`)
      const { story, other } = room
      const lock = await story.acquire(room[role], 'doc')
      const waiting = story.ask(other, 'doc')
      await story.pass(settling + (run * 1_000) / runs)
      expect(await room.frames(3), 'the room is idle').toBeLessThanOrEqual(12)
      const silentAt = story.now
      silence(room, room[role])
      await story.until(() => waiting.at !== null, 2 * lease, 'the grant')
      expect(lock.state).not.toBe('held')
      // The page last spoke up to a heartbeat earlier. A new leader counts from its election.
      expect(story.now - silentAt).toBeGreaterThan(lease - 1_100)
      expect(story.now - silentAt).toBeLessThan(lease + (title === 'the leader is cut off' ? 2_500 : 200))
    }
  })

  it.each([
    ['frozen for a moment', (tab: SimTab) => tab.freezeAnnounced(300, 0), 300],
    ['blocked for most of its lease', (tab: SimTab) => tab.block(8_700), 8_700],
  ])('[S4] confirms at once the lock of a page that was %s', async (title, stop, ms) => {
    for (let run = 0; run < runs; run++) {
      const { story, holder } = await roomOf(`${title} ${run}`)
      const lock = await story.acquire(holder, 'doc')
      await story.pass(settling + (run * 1_000) / runs)
      stop(holder)
      await story.pass(ms + 200)
      expect(lock.deadline - holder.page.thread.clock.now().monotonic, `run ${run}`).toBeGreaterThan(0.9 * lease)
    }
  })

  it('[S7] ends a maxHold on time, for the holder and for the next one', async () => {
    const { story, holder, other, frames } = await roomOf('maxHold')
    const lock = await story.acquire(holder, 'doc', { maxHold: 20_000 })
    const grantedAt = story.now
    const waiting = story.ask(other, 'doc')
    await story.pass(settling)
    expect(await frames(5), 'the room is idle').toBeLessThanOrEqual(12)
    await story.until(() => lock.state !== 'held', 20_000, 'the end')
    expect(story.now - grantedAt).toBeGreaterThan(19_700)
    await story.until(() => waiting.at !== null)
    expect(story.now - grantedAt).toBeLessThan(20_100)
  })

  it('gives a task to a page that has waited in take() for a minute, as a certain hold', async () => {
    const { story, holder, other } = await roomOf('take')
    const taking = story.watch(holder.page.room.queue('jobs/').take())
    await story.pass(60_000)
    await story.settle(other.page.room.queue('jobs/').push(1))
    await story.until(() => taking.value?.state === 'held', 200, 'the task')
  })

  it('stays awake for a lease of less than 5 s, and is idle again after its release', async () => {
    const { story, holder, frames } = await roomOf('short lease')
    const lock = await story.acquire(holder, 'doc', { lease: 2_000 })
    const states = statesOf(lock)
    await story.pass(settling)
    expect(await frames()).toBeGreaterThan(60)
    expect(states).toEqual([])
    await story.settle(lock.release())
    await story.pass(settling)
    expect(await frames()).toBeLessThan(5)
  })
})
