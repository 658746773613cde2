/** Of three voters, the follower with the slower disk is needed only when the other one fails. */

import { expect, it } from 'vitest'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story, type Watched } from './story.js'

function diskOf(tab: SimTab) {
  const disk = tab.browser.disks.get(tab.page.peerId)
  if (!disk) throw new Error('no disk')
  return disk
}

/** A busy room of a leader, a follower with a fast disk, and a follower with a slow disk. */
async function busyRoom(seed: string) {
  const story = new Story(seed, { registrar: true, weather: { ...fairWeather, remoteDelay: 0.5 } })
  const tabs = await story.open(1, 1, 1)
  await story.until(() => story.sim.leader?.host.status.configuration.voters.length === 3, 10_000, 'three voters')
  const leader = story.leaderOf(tabs)
  const [quick, slow] = tabs.filter((tab) => tab !== leader)
  if (!quick || !slow) throw new Error('three tabs')
  // Equal links, so that the disks alone decide which follower is late.
  for (const tab of [quick, slow]) story.sim.ether.slowDown(story.peerOf(leader), story.peerOf(tab), 4)
  for (const tab of [leader, quick]) diskOf(tab).condition.writeMs = 0.1
  diskOf(slow).condition.stallMs = 12
  for (let i = 0; i < 30; i += 1) await story.settle((await story.acquire(leader, 'doc')).release())
  const lock = async () => {
    const begun = story.now
    const held = await story.acquire(leader, 'doc')
    const took = story.now - begun
    await story.settle(held.release())
    return took
  }
  return { story, leader, quick, slow, lock }
}

it('when the fast disk stalls, commits take only as long as the slow disk needs', async () => {
  const { quick, lock } = await busyRoom('the quick disk is busy')
  diskOf(quick).condition.stallMs = 2_000
  expect(await lock()).toBeLessThan(100)
  const next: number[] = []
  while (next.length < 9) next.push(await lock())
  expect(next.sort((a, b) => a - b)[4]).toBeLessThan(40)
})

it('when the fast follower dies without a goodbye, no agreed write is lost', async () => {
  const { story, leader, quick, slow } = await busyRoom('the quick one dies')
  const written: Watched<unknown>[] = []
  for (let i = 0; i < 10; i += 1) written.push(story.watch(leader.page.room.store.set(`key ${i}`, i)))
  await story.until(() => written.every(({ at }) => at !== null), 2_000, 'ten answers')
  quick.crash()
  leader.crash()
  await story.pass(100)
  leader.reload()
  await story.until(() => leader.page.room.status === 'ready' && slow.page.room.status === 'ready', 30_000, 'the room')
  const values = []
  for (let i = 0; i < 10; i += 1) values.push((await story.settle(slow.page.room.store.get(`key ${i}`), 20_000))?.value)
  expect(values).toEqual(Array.from({ length: 10 }, (_, i) => i))
})
