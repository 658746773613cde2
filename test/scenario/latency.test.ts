/** Counts the messages in a row, and the writes, that a lock and a barrier take among three browsers. */

import { expect, it } from 'vitest'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from './story.js'

interface ThreeVoters {
  readonly story: Story
  readonly leader: SimTab
  /** Its acknowledgements reach the leader before those of `far`. */
  readonly near: SimTab
  readonly far: SimTab
}

/** `oneWay`: how long a message between `far` and the leader takes, ms. Disks take almost no time. */
async function threeVoters(seed: string, oneWay: number): Promise<ThreeVoters> {
  const story = new Story(seed, { registrar: true, weather: { ...fairWeather, tabDelay: 0.01, remoteDelay: 0.01 } })
  const tabs = await story.open(1, 1, 1)
  await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 3, 10_000, 'three voters')
  const leader = story.leaderOf(tabs)
  const [near, far] = tabs.filter((tab) => tab !== leader)
  if (!near || !far) throw new Error('three tabs')
  story.sim.ether.slowDown(story.peerOf(leader), story.peerOf(near), oneWay * 0.75)
  story.sim.ether.slowDown(story.peerOf(leader), story.peerOf(far), oneWay)
  for (const tab of tabs) for (const disk of tab.browser.disks.values()) disk.condition.writeMs = 0.05
  return { story, leader, near, far }
}

function median(samples: readonly number[]): number {
  return [...samples].sort((a, b) => a - b)[samples.length >> 1] ?? Number.NaN
}

/** Returns how long each acquire took, ms. */
function lockInALoop(story: Story, tab: SimTab, times: number): Promise<number[]> {
  const loop = async (): Promise<number[]> => {
    const took: number[] = []
    while (took.length < times) {
      const begun = story.now
      const lock = await tab.page.room.locks.acquire('doc')
      took.push(story.now - begun)
      await lock.release()
    }
    return took
  }
  return story.settle(loop())
}

it('the slower follower gets its locks in one round trip, also in a busy room', async () => {
  const oneWay = 4
  const { story, leader, far } = await threeVoters('the only client', oneWay)
  await lockInALoop(story, leader, 20)

  const took = await lockInALoop(story, far, 5)

  expect(Math.round(median(took) / oneWay)).toBe(2)
})

it.each([
  ['leader', { leader: 2, near: 1, far: 1 }],
  ['far', { leader: 3, near: 2, far: 2 }],
] as const)(
  'after the last arrival, at %s, followers pass a barrier without waiting for a commit notice',
  async (last, messages) => {
    const oneWay = 4
    const room = await threeVoters(`last at ${last}`, oneWay)
    const { story } = room
    const names = ['leader', 'near', 'far'] as const
    const parties = await story.settle(
      Promise.all(names.map((name) => room[name].page.room.barrier('round', { parties: 3 }).join())),
    )
    const arrive = async (name: (typeof names)[number]): Promise<number> => {
      await parties[names.indexOf(name)]?.arrive()
      return story.now
    }
    const took = { leader: [] as number[], near: [] as number[], far: [] as number[] }
    for (let phase = 0; phase < 5; phase += 1) {
      const early = new Map(names.flatMap((name) => (name === last ? [] : [[name, arrive(name)] as const])))
      await story.pass(5 * oneWay)
      await lockInALoop(story, room.leader, 6)
      const begun = story.now
      const passed = await story.settle(Promise.all(names.map((name) => early.get(name) ?? arrive(name))))
      for (const [i, name] of names.entries()) took[name].push((passed[i] ?? Number.NaN) - begun)
    }
    const counted = Object.fromEntries(names.map((name) => [name, Math.round(median(took[name]) / oneWay)]))
    expect(counted).toEqual(messages)
  },
)

it.each([
  ['alone', [1], 2],
  ['one of two voters', [1, 1], 4],
])('[S1] a newcomer is ready after few messages in a row, if the leader is %s', async (name, members, messages) => {
  const oneWay = 100
  const weather = { ...fairWeather, tabDelay: 0.01, remoteDelay: 0.01, connect: 20 }
  const story = new Story(`a join, ${name}`, { registrar: true, weather })
  const tabs = await story.open(...members)
  const newcomer = story.sim.openTab(story.sim.createBrowser())
  await story.until(() => newcomer.page.room.peerId !== '')
  const ids = [...tabs, newcomer].map((tab) => tab.page.room.peerId)
  for (const a of ids) for (const b of ids) if (a < b) story.sim.ether.slowDown(a, b, oneWay)
  await story.until(() => Boolean(newcomer.page.worker?.record?.host.lineage))
  const begun = story.now

  await story.until(() => newcomer.page.room.status === 'ready')

  // After the first hello come the request and the log. Another voter has to confirm the session first.
  expect(Math.round((story.now - begun) / oneWay)).toBe(messages)
  expect((await story.acquire(newcomer, 'door')).state).toBe('held')
})
