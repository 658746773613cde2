/**
 * Measures what the idle rooms of one page cost: workers, sockets, heap and CPU time, with 2 and with
 * 20 rooms, alone and with a second browser in the same rooms. Uses plain browsers.
 */
import { readdirSync, readFileSync } from 'node:fs'
import process from 'node:process'
import type { BrowserContext, Page } from '@playwright/test'
import type { Place } from './place.js'
import type { Growth, Part } from './result.js'
import { clock, sleep, within } from './waiting.js'

const counts = [2, 20] as const
/** The aim for the heap and the CPU time of the larger count, as a multiple of the smaller one's. */
const timesMax = 3
/** The wait until new rooms are idle, ms: 5 s after the last request (M6), and the time to agree on it. */
const idleAfter = 7_000
/** Longest wait for a page to join its rooms, ms. */
const joinWithin = 60_000

interface Cost {
  readonly workers: number
  readonly sockets: number
  /** Of the page and its workers after a collection, MB. */
  readonly heap: number
  /** Of all processes of the page's browser, ms/s. */
  readonly cpu: number
}

/** Watches each of its five states for half of `seconds`. */
export async function benchRooms(place: Place, seconds: number): Promise<Pick<Part, 'tables' | 'growth' | 'notes'>> {
  const [first, second] = place.contexts
  if (!first || !second) throw new Error('the section rooms needs two browsers')
  const rows: string[][] = []
  const notes = [`each for ${seconds / 2} s; CPU is of all processes of the measured page's browser`]
  const growth: Growth[] = []
  let floor: Cost | null = null
  for (const contexts of [[first], [first, second]]) {
    const label = contexts.length === 1 ? 'alone' : 'with a second browser'
    const pages = await Promise.all(contexts.map((context) => open(context, place.url)))
    try {
      const measure = meterOf(pages[0] as Page, seconds / 2)
      if (!floor) {
        floor = await measure()
        rows.push(lineOf('a page that has not joined', floor, floor))
      }
      const names: string[] = []
      const costs: Cost[] = []
      for (const count of counts) {
        const added = Array.from({ length: count - names.length }, () => `bench ${crypto.randomUUID()}`)
        names.push(...added)
        for (const page of pages) await joinAll(page, added, place)
        const cost = await measure()
        costs.push(cost)
        rows.push(lineOf(`${count} rooms, ${label}`, cost, floor))
      }
      growth.push(...growthOf(contexts.length === 1 ? 'alone' : 'shared', costs))
      notes.push(verdictOf(label, costs as [Cost, Cost], floor))
    } finally {
      await Promise.all(pages.map((page) => page.close()))
    }
  }
  const head = ['idle rooms of one page', 'workers', 'sockets', 'heap MB', 'CPU ms/s', 'above the floor']
  return { tables: [{ head, rows }], growth, notes }
}

async function open(context: BrowserContext, url: string): Promise<Page> {
  const page = await context.newPage()
  await page.goto(url)
  await page.waitForFunction(() => 'bench' in window)
  return page
}

function joinAll(page: Page, names: readonly string[], { joinOptions }: Place): Promise<void> {
  const joined = page.evaluate(({ names, options }) => window.bench.joinRooms(names, options), {
    names,
    options: joinOptions,
  })
  return within(joinWithin, 'joining rooms', joined)
}

/** Counts the page's sockets from now on. The returned function waits for idle rooms, and measures. */
function meterOf(page: Page, seconds: number): () => Promise<Cost> {
  let sockets = 0
  page.on('websocket', (socket) => {
    sockets += 1
    socket.on('close', () => {
      sockets -= 1
    })
  })
  return async () => {
    await sleep(idleAfter / 2)
    // First, so that the collection of the joins' garbage does not count as idle time.
    await heapOf(page)
    await sleep(idleAfter / 2)
    const cpu = await cpuRate(page.context(), seconds)
    const workers = page.workers().filter((worker) => isOfLibrary(worker.url())).length
    return { workers, sockets, heap: (await heapOf(page)) / 1e6, cpu }
  }
}

/** The page has a worker of its own, for the limits of other sections. */
function isOfLibrary(url: string): boolean {
  return !url.endsWith('/probe-worker.js')
}

/** The used heap of the page and its workers after a collection, bytes. */
async function heapOf(page: Page): Promise<number> {
  const session = await page.context().newCDPSession(page)
  const workers: string[] = []
  session.on('Target.attachedToTarget', ({ sessionId, targetInfo }) => {
    if (targetInfo.type === 'worker' && isOfLibrary(targetInfo.url)) workers.push(sessionId)
  })
  // Playwright has no session for a worker, so its commands pass through the page's.
  const ask = (sessionId: string, method: string): Promise<{ usedSize: number }> =>
    new Promise((resolve, reject) => {
      session.once('Target.receivedMessageFromTarget', ({ message }) => resolve(JSON.parse(message).result))
      session
        .send('Target.sendMessageToTarget', { sessionId, message: JSON.stringify({ id: 1, method }) })
        .catch(reject)
    })
  await session.send('Target.setAutoAttach', { autoAttach: true, waitForDebuggerOnStart: false, flatten: false })
  await session.send('HeapProfiler.collectGarbage')
  let bytes = (await session.send('Runtime.getHeapUsage')).usedSize
  for (const worker of workers) {
    await ask(worker, 'HeapProfiler.collectGarbage')
    bytes += (await ask(worker, 'Runtime.getHeapUsage')).usedSize
  }
  await session.detach()
  return bytes
}

/** The CPU time of the browser's processes, ms/s. */
async function cpuRate(context: BrowserContext, seconds: number): Promise<number> {
  const session = await context.browser()?.newBrowserCDPSession()
  if (!session) throw new Error('a browser that is not plain')
  const list = async () => (await session.send('SystemInfo.getProcessInfo')).processInfo
  const read = async (): Promise<Map<string, number>> =>
    new Map((await list()).flatMap(({ id, cpuTime }) => threadTimesOf(id) ?? [[`${id}`, cpuTime * 1_000]]))
  const [before, begun] = [await read(), clock()]
  await sleep(seconds * 1_000)
  const [after, ended] = [await read(), clock()]
  await session.detach()
  let ms = 0
  for (const [thread, time] of after) ms += time - (before.get(thread) ?? 0)
  return (ms * 1_000) / (ended - begun)
}

/**
 * The CPU time of each thread of a process, ms, or null outside Linux. The browser itself counts in
 * steps of 10 ms, which is as much as two idle rooms use in several seconds.
 */
function threadTimesOf(pid: number): [string, number][] | null {
  if (process.platform !== 'linux') return null
  const orNothing = <T>(read: () => T[]): T[] => {
    try {
      return read()
    } catch {
      // The process or the thread has ended.
      return []
    }
  }
  return orNothing(() => readdirSync(`/proc/${pid}/task`)).flatMap((thread) =>
    orNothing((): [string, number][] => {
      const nanoseconds = Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10)
      return [[thread, nanoseconds / 1e6]]
    }),
  )
}

function lineOf(label: string, { workers, sockets, heap, cpu }: Cost, floor: Cost): string[] {
  return [label, `${workers}`, `${sockets}`, heap.toFixed(1), cpu.toFixed(1), (cpu - floor.cpu).toFixed(1)]
}

/** `costs`: one for each of `counts`. */
function growthOf(kind: 'alone' | 'shared', costs: readonly Cost[]): Growth[] {
  const size = kind === 'alone' ? 'rooms of a lone page' : 'rooms of two browsers'
  const of = (key: 'heap' | 'cpu', title: string, unit: string): Growth => {
    const points = counts.map((count, i) => [count, costs[i]?.[key] ?? Number.NaN] as const)
    return { id: `rooms-${kind}-${key}`, title, size, unit, points }
  }
  return [of('heap', 'Heap of a page and its workers', 'MB'), of('cpu', 'CPU time of an idle browser', 'ms a second')]
}

function verdictOf(label: string, [few, many]: readonly [Cost, Cost], floor: Cost): string {
  const judged = (times: number): string => `${times.toFixed(1)} times (${times <= timesMax ? 'ok' : 'MISS'})`
  const above = few.cpu > floor.cpu ? judged((many.cpu - floor.cpu) / (few.cpu - floor.cpu)) : 'lost in the noise'
  return `${label}, ${counts[1]} rooms against ${counts[0]}, at most ${timesMax} times are meant: heap ${judged(many.heap / few.heap)}, CPU ${judged(many.cpu / few.cpu)}, CPU above the floor ${above}`
}
