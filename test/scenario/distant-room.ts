/** A room of browsers at given distances from their leader, for tests that count round trips. */
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimulationOptions } from '../../src/simulation/simulation.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { Story } from './story.js'

export interface DistantRoom {
  readonly story: Story
  readonly leader: SimTab
  readonly followers: readonly SimTab[]
  /** Makes the call, and gives its time in round trips of that many ms. */
  tripsOf(call: () => Promise<unknown>, roundTrip: number): Promise<number>
}

/** `roundTrips`: for each follower, its round trip to the leader, ms. Disks take almost no time. */
export async function distantRoom(
  seed: string,
  roundTrips: readonly number[],
  options: Partial<SimulationOptions> = {},
): Promise<DistantRoom> {
  const weather = { ...fairWeather, tabDelay: 0.01, remoteDelay: 0.01 }
  const story = new Story(seed, { registrar: true, weather, ...options })
  const tabs = await story.open(1, ...roundTrips.map(() => 1))
  const voters = Math.min(3, tabs.length)
  await story.until(() => (story.sim.leader?.host.status.configuration.voters.length ?? 0) >= voters)
  const leader = story.leaderOf(tabs)
  const followers = tabs.filter((tab) => tab !== leader)
  for (const [i, tab] of followers.entries())
    story.sim.ether.slowDown(story.peerOf(leader), story.peerOf(tab), (roundTrips[i] ?? 0) / 2)
  for (const tab of tabs) for (const disk of tab.browser.disks.values()) disk.condition.writeMs = 0.05
  // The time-outs follow the new distances (M5).
  await story.pass(3_000)
  const tripsOf = async (call: () => Promise<unknown>, roundTrip: number): Promise<number> => {
    const begun = story.now
    const ended = await story.settle(call().then(() => story.now))
    return (ended - begun) / roundTrip
  }
  return { story, leader, followers, tripsOf }
}
