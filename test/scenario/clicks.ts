/** People who use one key as fast as they click, in virtual time. The bench and the tests share these stories. */

import { peerOf } from '../../src/client/entry-peer.js'
import type { Room } from '../../src/index.js'
import { createNetwork } from '../../src/testing/index.js'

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
  close(): Promise<void>
}

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value) / values.length
}

export async function audienceOf(people: number, seed = 'applause'): Promise<Audience> {
  const network = createNetwork({ seed, latency: roundTrip / 2 })
  const run = async <T>(promise: Promise<T>): Promise<T> => {
    let isOver = false
    void Promise.allSettled([promise]).then(() => {
      isOver = true
    })
    while (!isOver) await network.advance(clickEvery)
    return promise
  }
  const rooms: Room[] = []
  while (rooms.length < people) rooms.push(await run(network.page().join('room')))
  await network.settle()
  const clock = peerOf(rooms[0]).connection.clock
  const timed = async (calls: () => Promise<unknown>): Promise<number> => {
    const start = clock.now().monotonic
    await calls()
    return clock.now().monotonic - start
  }
  const clicks = async (click: Click): Promise<number[]> => {
    const rounds: Promise<number>[] = []
    for (let round = 0; round < 10; round++) {
      rounds.push(Promise.all(rooms.map((room, person) => timed(() => click(room, person, round)))).then(mean))
      await network.advance(clickEvery)
    }
    return run(Promise.all(rounds))
  }
  return { rooms, time: (calls) => run(timed(calls)), clicks, close: network.close }
}
