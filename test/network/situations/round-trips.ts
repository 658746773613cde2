/** Prints the tables of docs/reference/performance.md: what a follower's calls take between homes, in round trips. */
import { availableParallelism, loadavg } from 'node:os'
import type { JSHandle } from '@playwright/test'
import { distance, type Home, type HomePage, type Lab, situation, stun, until } from '../lab/index.js'

const options = { iceServers: [stun] }
const [calls, joins] = [21, 3]
/** The round trip of the table of calls, ms: long enough that disks and workers add little. */
const farRoundTrip = 250
/** Most round trips for the median of a call that needs one. The rest is for disks and workers. */
const aim = 1.2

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

/** The time of a plain write, ms. */
function set(follower: HomePage): Promise<number> {
  return follower.evaluate(async () => {
    const began = performance.now()
    await lab.room.store.set('count', 0)
    return performance.now() - began
  })
}

/** The time of a linearizable read, ms. */
function read(follower: HomePage): Promise<number> {
  return follower.evaluate(async () => {
    const began = performance.now()
    await lab.room.store.get('count')
    return performance.now() - began
  })
}

/** The time of an update without contention, ms. */
function update(follower: HomePage): Promise<number> {
  return follower.evaluate(async () => {
    const began = performance.now()
    await lab.room.store.update<number>('count', (count = 0) => count + 1)
    return performance.now() - began
  })
}

/** The time from the follower's move, which is the last one, to the values of both players, ms. */
async function turn(leader: HomePage, follower: HomePage): Promise<number> {
  const options = { parties: 2, count: 'users', timeout: Infinity } as const
  const first = await leader.evaluateHandle(async (options) => {
    const passed = lab.room.barrier('turn', options).wait({ value: 'rock' })
    // Commands keep their order, so the arrival is committed before this write.
    await lab.room.store.set('arrived', 'turn')
    return { passed }
  }, options)
  const took = await follower.evaluate(async (options) => {
    const began = performance.now()
    const { values } = await lab.room.barrier('turn', options).wait({ value: 'paper' })
    if (values.size !== 2) throw new Error(`the turn has ${values.size} values`)
    return performance.now() - began
  }, options)
  // A call while this one still waits would be the same arrival.
  await first.evaluate(async ({ passed }) => void (await passed))
  return took
}

/** Opens the reducer in a page. A dispatch gives its time, ms. */
function openReducer(page: HomePage): Promise<JSHandle<Dispatcher>> {
  return page.evaluateHandle(async () => {
    const sum = lab.replicate(lab.room, 'sum', { initial: 0, reduce: (state: number, n: number) => state + n })
    await sum.loaded
    const dispatch = async (): Promise<number> => {
      const began = performance.now()
      await sum.dispatch(1)
      return performance.now() - began
    }
    return { dispatch, isBusy: false }
  })
}

interface Dispatcher {
  dispatch(): Promise<number>
  /** The page dispatches again as soon as its last action is confirmed. */
  isBusy: boolean
}

/** The cells of a follower's calls in a room with that many voters, by the names of their rows. */
async function callsAmong(
  voters: number,
  homes: readonly [Home, Home, Home],
  { expect }: Lab,
): Promise<Map<string, string>> {
  const [room, cells] = [`voters-${voters}`, new Map<string, string>()]
  const pages: HomePage[] = []
  /** The first two pages have a home each, and the others share the third. Pages beyond `voters` do not vote. */
  const fillTo = async (count: number): Promise<void> => {
    distance(homes, 0)
    while (pages.length < count) {
      const page = await (homes[pages.length] ?? homes[2]).page()
      await page.enter(room, { ...options, role: pages.length < voters ? 'voter' : 'learner' }, 60_000)
      pages.push(page)
    }
    const countVoters = (page: HomePage): Promise<number> =>
      page.evaluate(() => lab.room.members.current.filter(({ role }) => role === 'voter').length)
    const isComplete = async (): Promise<boolean> =>
      (await Promise.all(pages.map(countVoters))).every((n) => n === voters)
    expect(await until(isComplete, 60_000), `${count} pages with ${voters} voters`)
    distance(homes, farRoundTrip)
  }
  await fillTo(voters)
  const [leader, follower] = pages as [HomePage, HomePage]
  const row = async (name: string, measure: (i: number) => Promise<number>): Promise<void> => {
    const text = await cell(calls, farRoundTrip, measure)
    const isLeading = await leader.evaluate(() => lab.room.leader === lab.room.peerId)
    expect(isLeading && Number.parseFloat(text) <= aim, `${name} at a follower of ${voters} voters: ${text}`)
    cells.set(name, text)
  }
  await row('a `set`', () => set(follower))
  await row('a read', () => read(follower))
  await row('an `update`', () => update(follower))
  await row('a turn with values', () => turn(leader, follower))
  const own = await openReducer(follower)
  const dispatch = (): Promise<number> => own.evaluate((reducer) => reducer.dispatch())
  await row('a dispatch', dispatch)

  await fillTo(5)
  const others = await Promise.all(pages.filter((page) => page !== follower).map(openReducer))
  const loops = others.map((other) =>
    other.evaluate(async (reducer) => {
      for (reducer.isBusy = true; reducer.isBusy;) await reducer.dispatch()
    }),
  )
  await row('a dispatch while four other pages dispatch', dispatch)
  await row('a read while they do', () => read(follower))
  for (const other of others) await other.evaluate((reducer) => Object.assign(reducer, { isBusy: false }).isBusy)
  await Promise.all(loops)
  await Promise.all(pages.map((page) => page.close()))
  return cells
}

async function printCalls(homes: readonly [Home, Home, Home], network: Lab): Promise<void> {
  const [two, three] = [await callsAmong(2, homes, network), await callsAmong(3, homes, network)]
  const rows = [...two].map(([name, text]) => `| ${name} | ${text} | ${three.get(name)} |`)
  console.log([`| at ${farRoundTrip} ms | two voters | three voters |`, '|---|---|---|', ...rows].join('\n'))
  console.log(`load average: ${loadavg()[0]?.toFixed(1)}`)
}

await situation(
  async (network) => {
    const { home, expect } = network
    const homes = await Promise.all([home('ann'), home('bob')])
    await printCalls([...homes, await home('cid')], network)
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
  { limitMs: 900_000 },
)
