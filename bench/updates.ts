/** Three pages add to one number at once: by `store.update`, which repeats after a conflict, and by `counter.add`. */
import type { Place } from './place.js'
import type { Part } from './result.js'
import { BenchRoom } from './room.js'
import { median } from './samples.js'

/** The calls of each page, one after the other. Three pages make 90. */
const calls = 30
/** The aim for `store.update`, as a multiple of `counter.add`: the pages take turns, where a counter serves them together. */
const ratioMax = 5

/** `rounds`: the runs of each way, which take turns. */
export async function benchUpdates(place: Place, rounds: number): Promise<Partial<Part>> {
  const ways = (['store.update', 'counter.add'] as const).map((id) => ({ id, samples: [] as number[] }))
  const problems: string[] = []
  const total = 3 * calls
  const room = await BenchRoom.open(place)
  try {
    // The first round compiles code.
    for (let round = 0; round <= rounds; round++) {
      for (const { id, samples } of ways) {
        await room.whole()
        const began = performance.now()
        const sums = await Promise.all(room.tabs.map((tab) => tab.call('addUp', id, `${id} ${round}`, calls)))
        if (round > 0) samples.push(performance.now() - began)
        if (Math.max(...sums) !== total) problems.push(`${total} calls of ${id} gave ${Math.max(...sums)}`)
      }
    }
  } finally {
    await room.close()
  }
  const [update = 0, add = 0] = ways.map(({ samples }) => median(samples))
  const ratio = update / add
  return {
    rows: ways.map(({ id, samples }) => ({ id, label: `${total} contended calls of ${id}`, samples })),
    tables: [
      {
        head: ['contended calls', 'ratio of p50', 'aim', ''],
        rows: [['store.update / counter.add', ratio.toFixed(1), `<= ${ratioMax}`, ratio <= ratioMax ? 'ok' : 'MISS']],
      },
    ],
    problems,
  }
}
