/** What it costs a member's page that one of 1,000 notes changes for 200 guests, by the kind of `view`. */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { type Browser, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import type { Visit } from '../src/guests/index.js'
import { createSecret } from '../src/node/index.js'
import { createSignalingServer } from '../src/signaling/index.js'
import type { Note, Sharing } from './apps/notes.js'
import { openApp } from './apps.js'
import { enterAsGuest, whenShown } from './node-guest.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { reasonOf, sleep, until, within } from './waiting.js'

const guestCount = 200
/** The guests that enter, or ask for their first view, together. They share one process, which has to answer pings. */
const groupSize = 10
/** The changes before the timed ones, and the traced ones after them. */
const extraChanges = 3
/** The pause after a change, ms: more than the 50 ms that a member leaves between two views. */
const changePause = 60
/** The longest wait for a step, ms. */
const patience = 120_000
/** The note that changes: a public one in the middle. */
const changedId = 500

const cases: readonly (Sharing & { label: string; timesLimit?: number })[] = [
  { source: 'store', view: 'none', label: 'no view' },
  { source: 'store', view: 'equal', label: 'equal views', timesLimit: 3 },
  { source: 'store', view: 'own', label: 'a view for each user', timesLimit: 5 },
  { source: 'store', view: 'rebuilt', label: 'the same, of new objects', timesLimit: 5 },
  { source: 'game', view: 'equal', label: 'a game, equal views', timesLimit: 3 },
  { source: 'game', view: 'own', label: 'a game, a view for each user', timesLimit: 5 },
]

type Shown = readonly Note[] | Map<string, { value: Note }> | undefined

/** `folder`: where the app is built. `rounds`: the timed changes of each row. */
export async function benchGuestViews(folder: string, rounds: number): Promise<Part> {
  const app = await openApp(folder, 'notes')
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const tables: Visit[] = []
  const rows: Row[] = []
  const costs: string[][] = []
  const problems: string[] = []
  const stalls = monitorEventLoopDelay()
  let drops = 0
  const noteDrops = (when: string): void => {
    const stall = `the guests' own process stalled for up to ${(stalls.max / 1e6).toFixed(0)} ms`
    if (drops > 0) problems.push(`${when}: a guest was not ready ${drops} times, and ${stall}`)
    drops = 0
    stalls.reset()
  }
  try {
    const page = await browser.newPage()
    await page.goto(app.url)
    await seatGuests(page, server.url, tables)
    for (const table of tables) table.observeStatus().subscribe(({ status }) => status !== 'ready' && drops++)
    stalls.enable()
    for (const { label, timesLimit, ...sharing } of cases) {
      const id = `views-${sharing.source}-${sharing.view}`
      const change = await share(page, tables, id, sharing)
      noteDrops(`${label}, first views`)
      const { samples, cells } = await measure(page, change, rounds)
      noteDrops(label)
      const limit = { formula: 'no view', ms: median(rows[0]?.samples ?? samples) }
      rows.push({ id, label, samples, ...(timesLimit ? { limit, aim: { timesLimit } } : {}) })
      costs.push([label, ...cells.map((cell) => cell.toFixed(1))])
    }
  } catch (error) {
    problems.push(reasonOf(error))
  }
  stalls.disable()
  const notes = problems.length === 0 ? ['no guest lost its link'] : []
  for (const table of tables) table.leave()
  for (const open of [browser, app, server]) await open.close()
  const title = `CPU time of a page's thread when one of 1,000 notes changes for ${guestCount} guests`
  const head = ['', 'longest task, ms', 'by CPU time', 'heap, MB']
  return { id: 'guest-views', title, rows, tables: [{ head, rows: costs }], notes, problems }
}

/** Fills `tables`, and gives each guest its notes. */
async function seatGuests(page: Page, signaling: string, tables: Visit[]): Promise<void> {
  const joining = ['notes', signaling, await createSecret('notes')] as const
  const ticket = await page.evaluate((args) => board.serve(...args), joining)
  const areLinked = async () => (await page.evaluate(() => board.linked())) === tables.length || null
  while (tables.length < guestCount) {
    const group = Array.from({ length: groupSize }, () => enterAsGuest(ticket, signaling))
    tables.push(...(await within(patience, 'the entry of guests', Promise.all(group))))
    await until('a direct link for each guest', areLinked, patience)
  }
  const users = tables.map(({ user }) => user)
  await page.evaluate((users) => board.fill(users), users)
}

/** Resolves with a function that changes a note, and waits until each guest shows that. */
async function share(page: Page, tables: Visit[], name: string, sharing: Sharing): Promise<() => Promise<void>> {
  const viewOf = (table: Visit) =>
    sharing.source === 'game' ? table.game<Shown, never>(name) : table.observe<Shown>(name)
  await page.evaluate((args) => board.share(...args), [name, sharing] as const)
  for (let i = 0; i < tables.length; i += groupSize) {
    const loads = tables.slice(i, i + groupSize).map((table) => viewOf(table).loaded)
    await within(patience, 'the first views', Promise.all(loads))
  }
  let count = 0
  return async () => {
    const text = `${name} ${count++}`.padEnd(40, '.')
    const shown = tables.map((table) => whenShown<Shown>(viewOf(table), (view) => changedIn(view)?.text === text))
    await page.evaluate((args) => board.change(...args), [sharing, changedId, text] as const)
    await within(patience, 'a change', Promise.all(shown))
    await sleep(changePause)
  }
}

function changedIn(view: Shown): Note | undefined {
  return view instanceof Map ? view.get(`note/${changedId}`)?.value : view?.find(({ id }) => id === changedId)
}

async function measure(
  page: Page,
  change: () => Promise<void>,
  rounds: number,
): Promise<{ samples: number[]; cells: number[] }> {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable')
  const metric = async (wanted: string): Promise<number> =>
    (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === wanted)?.value ?? Number.NaN
  const samples: number[] = []
  for (let i = -extraChanges; i < rounds; i++) {
    const before = await metric('ThreadTime')
    await change()
    if (i >= 0) samples.push(((await metric('ThreadTime')) - before) * 1_000)
  }
  const longest = await longestTask(page, change)
  await session.send('HeapProfiler.collectGarbage')
  const heap = (await metric('JSHeapUsedSize')) / 1e6
  await session.detach()
  return { samples, cells: [...longest, heap] }
}

/** An event of Chromium's trace. Durations are in µs, and `tdur` is CPU time. */
interface TraceEvent {
  readonly tid: number
  readonly dur?: number
  readonly tdur?: number
  readonly args?: { readonly name?: string }
}

/** The longest task of the page's thread during some changes, ms: by the clock, and by CPU time. */
async function longestTask(page: Page, change: () => Promise<void>): Promise<number[]> {
  const browser = page.context().browser() as Browser
  await browser.startTracing(page, { categories: ['toplevel'] })
  for (let i = 0; i < extraChanges; i++) await change()
  const events: TraceEvent[] = JSON.parse(String(await browser.stopTracing())).traceEvents
  const threads = events.filter(({ args }) => args?.name === 'CrRendererMain').map(({ tid }) => tid)
  const tasks = events.filter(({ tid }) => threads.includes(tid))
  if (tasks.length === 0) throw new Error('the trace has no task of the page')
  return (['dur', 'tdur'] as const).map((by) => tasks.reduce((most, task) => Math.max(most, task[by] ?? 0), 0) / 1_000)
}
