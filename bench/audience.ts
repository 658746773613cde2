/** Measures one page that serves 20 and 200 guests, beside a page with as many bare data channels. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { join as joinPath } from 'node:path'
import { type Browser, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { resolveFlag, root } from '../scripts/tree.js'
import { createSecret, join } from '../src/node/index.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { openApp } from './apps.js'
import type { Orders } from './audience-clients.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { clock, reasonOf, sleep, until, within } from './waiting.js'

/** The changes of one page before the other has its turn. */
const changesInTurn = 5
/** The pause before a change, ms: more than the 50 ms that a member leaves between two views. */
const changePause = 100
/** The pause before all guests answer, ms: the checkpoint of their last answers is written by then. */
const answerPause = 1_000
/** The longest wait for a step, ms. Guests take turns at the server's 64 seats for one router. */
const patience = 180_000

export class Clients {
  readonly child: ChildProcess = fork(joinPath(root, 'bench/audience-clients.ts'), { execArgv: [resolveFlag] })
  readonly started: Promise<unknown> = once(this.child, 'message')

  /** One order at a time. */
  async ask<K extends keyof Orders>(order: K, ...args: Parameters<Orders[K]>): Promise<Awaited<ReturnType<Orders[K]>>> {
    await this.started
    this.child.send({ order, args })
    const [{ answer, error }] = await within(patience, `${order} of Node clients`, once(this.child, 'message'))
    if (error) throw new Error(error)
    return answer
  }
}

/** A page in a browser of its own, so that the browser's CPU time is that page's, and the process of its clients. */
interface Hub {
  readonly browser: Browser
  readonly page: Page
  readonly clients: Clients
  readonly samples: number[]
  /** The cells of its row in the table of costs. */
  readonly costs: string[]
  /** Of the browser during its changes, ms. */
  changeCpu: number
}

interface Measured {
  readonly rows: Row[]
  readonly costs: string[][]
  readonly notes: string[]
  readonly problems: string[]
}

/** `rounds`: the turns of each page. `seconds`: how long the idle pages are watched. */
export async function benchAudience(
  folder: string,
  rounds: number,
  seconds: number,
  sizes: readonly number[] = [20, 200],
): Promise<Part> {
  const measured: Measured = { rows: [], costs: [], notes: [], problems: [] }
  const app = await openApp(folder, 'audience')
  for (const size of sizes) {
    const stops: (() => unknown)[] = []
    await measure({ url: app.url, size, rounds, seconds, stops }, measured).catch((error) => {
      measured.problems.push(`${size} guests: ${reasonOf(error)}`)
    })
    for (const stop of stops.reverse()) await stop()
  }
  app.close()
  const { costs, ...rest } = measured
  const head = ['page', 'all linked, s', 'CPU ms for a link', 'for a change', 'idle, % of a core', 'heap MB', 'before']
  return {
    id: 'audience',
    title: 'One page sends a change to Node clients on direct links, until the last has it',
    tables: [{ head, rows: costs }],
    ...rest,
  }
}

interface Run {
  readonly url: string
  readonly size: number
  readonly rounds: number
  readonly seconds: number
  /** Called afterwards, the last first. */
  readonly stops: (() => unknown)[]
}

async function measure(run: Run, { rows, costs, notes, problems }: Measured): Promise<void> {
  const { size, rounds, seconds, stops } = run
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  stops.push(() => server.close())
  const [signaling, secret] = [server.url, await createSecret('audience')]
  // This peer leads, so the page has to renew its lease over a link, and would lose its lock to it.
  const rival = await join('audience', { create: true, signaling, secret, webrtc: true, onWaiting: () => {} })
  stops.push(() => rival.leave())
  const hubs = [await openHub(run), await openHub(run)] as const
  const [member, bare] = hubs
  const ticket = await member.page.evaluate((args) => audience.serve(...args), ['audience', signaling, secret] as const)
  let isPassedOn = false
  rival.locks.request('stage', () => (isPassedOn = true)).catch(() => {})
  const heapsBefore = [await heapOf(member), await heapOf(bare)]

  await link(member, size, () => member.clients.ask('enter', size, ticket, signaling))
  await link(bare, size, async () => {
    for (let i = 0; i < size; i++) {
      const answer = await bare.page.evaluate((offer) => audience.answer(offer), await bare.clients.ask('offer'))
      await bare.clients.ask('accept', answer)
    }
  })
  for (const hub of hubs) await takeTurn(hub, size, 'warm-up')
  for (const hub of hubs) Object.assign(hub, { samples: [], changeCpu: 0 })
  for (let round = 0; round < rounds; round++) for (const hub of hubs) await takeTurn(hub, size, `round ${round}`)
  const idle = await Promise.all(hubs.map((hub) => cpuDuring(hub, () => sleep(seconds * 1_000))))

  const limit = { formula: 'bare channels', ms: median(bare.samples) }
  rows.push(
    { id: `guests-${size}`, label: `${size} guests`, samples: member.samples, limit, aim: { timesLimit: 1.5 } },
    { id: `bare-${size}`, label: `${size} bare channels`, samples: bare.samples },
  )
  for (const [i, hub] of hubs.entries()) {
    const cpu = [hub.changeCpu / hub.samples.length, (idle[i] ?? Number.NaN) / seconds / 10].map((ms) => ms.toFixed(1))
    costs.push([rows.at(i - 2)?.label ?? '', ...hub.costs, ...cpu, await heapOf(hub), heapsBefore[i] ?? ''])
  }
  rows.push(
    await answerAtOnce(
      member,
      run,
      rows.find(({ id }) => id.startsWith('answers-')),
    ),
  )
  const troubles = [
    ...(await member.page.evaluate(() => audience.troubles())),
    ...(await member.clients.ask('troubles')),
  ]
  if (isPassedOn) troubles.push('another peer got the lock')
  for (const trouble of new Set(troubles))
    problems.push(`${size} guests: ${trouble}, ${troubles.filter((one) => one === trouble).length} times`)
  if (troubles.length === 0) notes.push(`${size} guests: the page held its lock throughout, and no guest lost its link`)
}

/** `fewer`: the same row for the smallest number of guests. */
async function answerAtOnce({ clients }: Hub, { size, rounds }: Run, fewer: Row | undefined): Promise<Row> {
  const samples: number[] = []
  await clients.ask('answer', 0)
  for (let round = 1; round <= rounds; round++) {
    await sleep(answerPause)
    samples.push(await clients.ask('answer', round))
  }
  const beside = fewer && { limit: { formula: fewer.label, ms: median(fewer.samples) }, aim: { timesLimit: 12 } }
  return { id: `answers-${size}`, label: `${size} guests answer at once`, samples, ...beside }
}

async function openHub({ url, stops }: Run): Promise<Hub> {
  const clients = new Clients()
  stops.push(() => clients.child.kill())
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  stops.push(() => browser.close())
  const page = await browser.newPage()
  await page.goto(url)
  await within(patience, 'the start of a process', clients.started)
  return { browser, page, clients, samples: [], costs: [], changeCpu: 0 }
}

async function link(hub: Hub, size: number, connect: () => Promise<void>): Promise<void> {
  const began = clock()
  const cpu = await cpuDuring(hub, async () => {
    await connect()
    const isLinked = async () => (await hub.page.evaluate(() => audience.linked())) === size || null
    await until('a direct link for each client', isLinked, patience)
  })
  hub.costs.push(((clock() - began) / 1_000).toFixed(1), (cpu / size).toFixed(1))
}

async function takeTurn(hub: Hub, size: number, name: string): Promise<void> {
  const { page, clients } = hub
  const offset = await offsetOf(page)
  hub.changeCpu += await cpuDuring(hub, async () => {
    for (let i = 0; i < changesInTurn; i++) {
      const value = `${name}, change ${i}`.padEnd(100, '.')
      await clients.ask('expect', value, size)
      await sleep(changePause)
      const changedAt = await page.evaluate((value) => audience.change(value), value)
      hub.samples.push((await clients.ask('lastArrival')) - changedAt - offset)
    }
  })
}

/** What to add to the page's clock to get `clock()`, by the fastest of 15 readings. */
async function offsetOf(page: Page): Promise<number> {
  let best = { trip: Number.POSITIVE_INFINITY, offset: 0 }
  for (let i = 0; i < 15; i++) {
    const before = clock()
    const there = await page.evaluate(() => performance.timeOrigin + performance.now())
    const trip = clock() - before
    if (trip < best.trip) best = { trip, offset: before + trip / 2 - there }
  }
  return best.offset
}

/** Of all processes of the browser, ms. */
async function cpuDuring({ browser }: Hub, work: () => Promise<unknown>): Promise<number> {
  const session = await browser.newBrowserCDPSession()
  const read = async (): Promise<number> =>
    (await session.send('SystemInfo.getProcessInfo')).processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0)
  const before = await read()
  await work()
  const seconds = (await read()) - before
  await session.detach()
  return seconds * 1_000
}

/** The page's JavaScript heap after a garbage collection, MB. */
async function heapOf({ page }: Hub): Promise<string> {
  const session = await page.context().newCDPSession(page)
  await session.send('HeapProfiler.collectGarbage')
  const { usedSize } = await session.send('Runtime.getHeapUsage')
  await session.detach()
  return (usedSize / 1e6).toFixed(1)
}
