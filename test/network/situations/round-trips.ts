/** Prints the table of docs/performance.md: what a follower's calls take between two homes, in round trips. */
import { availableParallelism, loadavg } from 'node:os'
import { distance, type HomePage, situation, stun } from '../lab/index.js'

const options = { iceServers: [stun] }
const [calls, joins] = [21, 3]

/** The time from the request to the grant, ms. */
function lock(follower: HomePage): Promise<number> {
  return follower.evaluate(() => {
    const began = performance.now()
    return lab.room.locks.request('door', () => performance.now() - began)
  })
}

/** The time from the follower's arrival, which is the last one, to its release, ms. */
async function barrier(leader: HomePage, follower: HomePage, name: string): Promise<number> {
  await leader.evaluate(async (name) => {
    void lab.room.barrier(name, { parties: 2 }).wait()
    // Commands keep their order, so the arrival is committed before this write.
    await lab.room.store.set('arrived', name)
  }, name)
  return follower.evaluate(async (name) => {
    const began = performance.now()
    await lab.room.barrier(name, { parties: 2 }).wait()
    return performance.now() - began
  }, name)
}

/** The time from `set` to the other page's subscriber, ms. */
async function variable(reader: HomePage, writer: HomePage, name: string): Promise<number> {
  const watch = await reader.evaluateHandle(async (name) => {
    const time = lab.room.variable<number>(name)
    await time.loaded
    return { took: new Promise<number>((resolve) => time.subscribe((at) => at && resolve(Date.now() - at))) }
  }, name)
  await writer.evaluate((name) => lab.room.variable<number>(name).set(Date.now()), name)
  return watch.evaluate(({ took }) => took)
}

/** The median and, in brackets, the longest of that many measurements. */
async function cell(count: number, roundTrip: number, measure: (i: number) => Promise<number>): Promise<string> {
  const trips: number[] = []
  for (let i = 0; i < count; i++) trips.push((await measure(i)) / roundTrip)
  trips.sort((a, b) => a - b)
  return `${trips[count >> 1]?.toFixed(1)} (${trips.at(-1)?.toFixed(1)})`
}

await situation(
  async ({ home, expect }) => {
    const homes = await Promise.all([home('ann'), home('bob')])
    const rows = ['| round trip | loss | lock | barrier | variable | join |', '|---|---|---|---|---|---|']
    const loads: string[] = []
    for (const roundTrip of [80, 250]) {
      for (const loss of [0, 0.05]) {
        let pages: HomePage[] = []
        const join = await cell(joins, roundTrip, async (i) => {
          await Promise.all(pages.map((page) => page.close()))
          distance(homes, 0)
          const [ann, bob] = await Promise.all([homes[0].page(), homes[1].page()])
          pages = [ann, bob]
          const room = `room-${rows.length}-${i}`
          await ann.enter(room, options)
          // This puts the library's chunks into the browser's cache.
          await bob.enter(`${room}-alone`, options)
          await bob.evaluate(() => lab.room.leave())
          distance(homes, roundTrip, loss)
          const { ms, pending, error } = await bob.enter(room, options, 60_000)
          expect(!pending && !error, `joined in ${ms} ms at ${roundTrip} ms and a loss of ${loss}`)
          return ms
        })
        const [ann, bob] = pages as [HomePage, HomePage]
        const cells = [
          await cell(calls, roundTrip, () => lock(bob)),
          await cell(calls, roundTrip, (i) => barrier(ann, bob, `start-${i}`)),
          await cell(calls, roundTrip, (i) => variable(ann, bob, `time-${i}`)),
        ]
        rows.push(`| ${roundTrip} ms | ${100 * loss} % | ${cells.join(' | ')} | ${join} |`)
        loads.push(loadavg()[0]?.toFixed(1) ?? '')
        await Promise.all(pages.map((page) => page.close()))
      }
    }
    console.log(
      `${rows.join('\n')}\nload average after each row: ${loads.join(', ')}, on ${availableParallelism()} cores`,
    )
  },
  { limitMs: 600_000 },
)
