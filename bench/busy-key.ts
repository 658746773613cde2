/** One key that several people change as fast as they click, in virtual time. */
import type { Room } from '../src/index.js'
import { audienceOf, mean, roundTrip } from '../test/scenario/clicks.js'
import type { Part } from './result.js'
import { median } from './samples.js'

const crowds = [3, 5, 8]
const stories = [
  'ten clicks each, 250 ms apart: mean wait',
  'one page starts 30 at once',
  '90 awaited updates among all',
]

/** The virtual ms of each of `stories`. */
async function measure(people: number, batch: boolean, seed: string): Promise<number[]> {
  const { rooms, time, clicks } = await audienceOf(people, seed)
  const add = ({ store }: Room, key: string): Promise<unknown> => store.update<number>(key, (n = 0) => n + 1, { batch })
  let left = 90
  const addInTurn = async (room: Room): Promise<void> => {
    while (left-- > 0) await add(room, 'awaited')
  }
  return [
    mean(await clicks((room) => add(room, 'clicks'))),
    await time(() => Promise.all(Array.from({ length: 30 }, () => add(rooms.at(-1) as Room, 'at once')))),
    await time(() => Promise.all(rooms.map(addInTurn))),
  ]
}

/** `rounds`: the seeds of each figure, which is their median. */
export async function benchBusyKey(rounds: number): Promise<Part> {
  const rows: string[][] = []
  for (const batch of [false, true]) {
    const ofWay = stories.map((story) => [story, batch ? 'default' : 'batch: false'])
    for (const people of crowds) {
      const runs: number[][] = []
      for (let round = 0; round < rounds; round++) runs.push(await measure(people, batch, `round ${round}`))
      for (const [i, row] of ofWay.entries()) row.push(median(runs.map((run) => run[i] as number)).toFixed(0))
    }
    rows.push(...ofWay)
  }
  const head = ['virtual ms', 'options', ...crowds.map((people) => `${people} people`)]
  const title = `store.update of one key, at a round trip of ${roundTrip} ms`
  return { id: 'busy-key', title, rows: [], tables: [{ head, rows }], notes: [], problems: [] }
}
