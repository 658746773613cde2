/** Export, import and carry of a small and a large store: the time has to grow in proportion to the keys. */
import type { Place } from './place.js'
import type { Part } from './result.js'
import { BenchRoom } from './room.js'
import { median } from './samples.js'
import { reasonOf, sleep } from './waiting.js'

/** Keys of the two stores. The large one also fits a room of an earlier release. */
const small = 400
const large = 4_000
/** The aim for the large store's time, as a multiple of the small one's: linear, plus a fifth for noise. */
const ratioMax = 12

const operations = ['export', 'import', 'carry'] as const
type Operation = (typeof operations)[number]
/** The durations of one store's operations, ms. */
type Sample = Readonly<Record<Operation | 'keys', number>>

/** Needs a place of several browsers: the tabs of one cannot be apart. */
export async function benchTransfer(place: Place, rounds: number): Promise<Partial<Part>> {
  const samples: Sample[] = []
  const problems: string[] = []
  for (let round = 1; round <= rounds; round += 1) {
    for (const keys of [small, large]) {
      try {
        samples.push(await measure(place, keys))
      } catch (error) {
        problems.push(`transfer of ${keys} keys, round ${round}: ${reasonOf(error)}`)
      }
    }
  }
  const timesOf = (operation: Operation, keys: number): number[] =>
    samples.filter((sample) => sample.keys === keys).map((sample) => sample[operation])
  const rows = operations.flatMap((operation) =>
    [small, large].map((keys) => ({
      id: `${operation}-${keys}`,
      label: `${operation} of ${keys} keys`,
      samples: timesOf(operation, keys),
    })),
  )
  const ratios = operations.map((operation) => {
    const ratio = median(timesOf(operation, large)) / median(timesOf(operation, small))
    return [operation, ratio.toFixed(1), `<= ${ratioMax}`, ratio <= ratioMax ? 'ok' : 'MISS']
  })
  return {
    rows,
    tables: [{ head: [`${large} keys / ${small} keys`, 'ratio of p50', 'aim', ''], rows: ratios }],
    problems,
  }
}

async function measure(place: Place, keys: number): Promise<Sample> {
  const { data, carry } = await carryAndExport(place, keys)
  const room = await BenchRoom.open(place)
  try {
    const { leader } = await room.whole()
    const { ms, written } = await leader.call('import', data)
    if (written !== keys) throw new Error(`${written} keys were imported`)
    await room.whole()
    return { keys, carry, import: ms, export: (await leader.call('export')).ms }
  } finally {
    await room.close()
  }
}

async function carryAndExport(place: Place, keys: number): Promise<{ carry: number; data: Uint8Array }> {
  const room = new BenchRoom(place)
  try {
    // The older of two foundings goes on (N2). Their ages are whole seconds.
    const { tab: older } = await room.join()
    await sleep(1_001 - (Date.now() % 1_000))
    const younger = await room.openPage()
    await younger.call('join', room.name, { linger: 0 })
    await younger.call('fill', keys)
    const [filledAt, resetAt] = await Promise.all([older.call('filled', keys), younger.call('meet', place.joinOptions)])
    const { data } = await older.call('export')
    return { carry: older.here(filledAt) - younger.here(resetAt), data }
  } finally {
    await room.close()
  }
}
