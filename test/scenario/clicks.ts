/** People who use one key as fast as they click, in virtual time. The bench and the tests share these stories. */

import { setImmediate } from 'node:timers/promises'
import type { Room } from '../../src/index.js'
import { distantRoom } from './distant-room.js'

/** Between any two people, ms. */
export const roundTrip = 80
/** The time between two clicks of a person, ms. */
const clickEvery = 250

export type Click = (room: Room, person: number, click: number) => Promise<unknown>

export interface Audience {
  readonly rooms: readonly Room[]
  /** Skips time until the calls have ended. Resolves with the virtual ms that they took. */
  time(calls: () => Promise<unknown>): Promise<number>
  /** Each person clicks ten times. Resolves with the mean wait of the first, the second and each later click, ms. */
  clicks(click: Click): Promise<number[]>
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value) / values.length
}

export async function audienceOf(people: number, seed = 'applause'): Promise<Audience> {
  const { story, leader, followers } = await distantRoom(seed, Array<number>(people - 1).fill(roundTrip))
  for (const one of followers)
    for (const other of followers) story.sim.ether.slowDown(story.peerOf(one), story.peerOf(other), roundTrip / 2)
  const rooms = [leader, ...followers].map(({ page }) => page.room)
  // The voters are chosen, and the time-outs follow the distance.
  await story.pass(5_000)
  const run = <T>(promise: Promise<T>): Promise<T> => story.settle(promise, 120_000)
  const timed = async (calls: () => Promise<unknown>): Promise<number> => {
    const start = story.now
    await calls()
    return story.now - start
  }
  const clicks = async (click: Click): Promise<number[]> => {
    const rounds: Promise<number>[] = []
    for (let round = 0; round < 10; round++) {
      rounds.push(Promise.all(rooms.map((room, person) => timed(() => click(room, person, round)))).then(mean))
      await setImmediate()
      await story.pass(clickEvery)
    }
    return run(Promise.all(rounds))
  }
  return { rooms, time: (calls) => run(timed(calls)), clicks }
}
