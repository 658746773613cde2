/** What `comity/records` adds to a download, whether a form waits for its room, and how soon colleagues see a lock. */
import { chromium } from '@playwright/test'
import { buildPackage } from '../scripts/built-library.js'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { ObservableValue } from '../src/client/observable.js'
import type { Room } from '../src/client/room.js'
import { recordsOf } from '../src/records/index.js'
import { fairWeather } from '../src/simulation/doubles/network.js'
import { Office } from '../test/browser/customers.js'
import { builtModule, chunksOf, loaded, weigh } from '../test/package/app-chunks.js'
import { ManyBrowsers } from '../test/scenario/many-browsers.js'
import { measureLetter } from './record-letter.js'
import type { Part, Row, Table } from './result.js'
import { median } from './samples.js'

const crowd = 50
/** Between any two simulated browsers, ms. */
const roundTrip = 100
/** The room gets used to that round trip for this long, virtual ms. */
const warmUp = 5_000

/** `rounds`: the visits of each kind. */
export async function benchRecords(rounds: number): Promise<Part> {
  return {
    id: 'records',
    title: `comity/records: its size, a letter, the form of examples/customers, and a lock among ${crowd} simulated pages`,
    tables: [await measureSize(), await measureCrowd(), await measureLetter(rounds)],
    rows: await measureForm(rounds),
    notes: [],
    problems: [],
  }
}

async function measureSize(): Promise<Table> {
  await buildPackage()
  const room = `import { openRoom } from ${builtModule('app/index.js')}
    const room = openRoom('crm', { login: true })`
  const without = await chunksOf(room)
  const withRecords = await chunksOf(`${room}
    import { recordsOf, showBanner } from ${builtModule('records/index.js')}
    const customers = recordsOf(room, 'customer', window.backend)
    showBanner(document.body, customers.open(1, document.forms[0]))
    customers.observe().subscribe(console.log)`)
  const atStart = (chunks: typeof without) =>
    loaded(chunks.map((chunk) => ({ ...chunk, dynamicImports: [] })) as never, [])
  const added = (pick: typeof atStart) => (weigh(pick(withRecords)) - weigh(pick(without))).toLocaleString('en')
  return {
    head: ['added to an app on openRoom, gzipped', 'bytes'],
    rows: [
      ['at the start', added(atStart)],
      ['with all chunks that load later', added((chunks) => chunks)],
    ],
  }
}

/** All pages show one record. Each in turn changes it, and discards the change. */
async function measureCrowd(): Promise<Table> {
  // The simulator's own delays are random, so they stay near zero, and each link gets a fixed one.
  const browsers = new ManyBrowsers('records', { weather: { ...fairWeather, remoteDelay: 0.1, tabDelay: 0.1 } })
  const { story } = browsers
  const until = (holds: () => boolean) => story.until(holds, 60_000, `${holds}`)
  await browsers.fill(crowd)
  const pages = browsers.tabs.map(({ page }) => showRecord(page.room))
  await until(() => pages.every(({ record }) => record.current.viewers.length === crowd - 1))
  for (const one of pages) for (const other of pages) story.sim.ether.slowDown(one.peerId, other.peerId, roundTrip / 2)
  await story.pass(warmUp)

  const [all, last]: [number[], number[]] = [[], []]
  for (const editor of pages) {
    const [since, end, seen] = [story.now, new AbortController(), new Map<CrowdPage, number>()]
    for (const page of pages)
      page.record.subscribe(
        (state) => state.editor && !seen.has(page) && seen.set(page, (story.now - since) / roundTrip),
        { signal: end.signal },
      )
    editor.form.set({ name: 'Changed' })
    await until(() => seen.size === crowd - 1)
    end.abort()
    all.push(...seen.values())
    last.push(Math.max(...seen.values()))
    editor.record.discard()
    await until(() => pages.every(({ record }) => record.current.mayEdit))
  }
  for (const { records } of pages) records.close()
  const cells = (trips: number[]) => [median(trips), Math.max(...trips)].map((value) => value.toFixed(1))
  return {
    head: ['round trips from a first letter', 'median', 'longest'],
    rows: [
      ['until a colleague sees the lock', ...cells(all)],
      ['until the last colleague does', ...cells(last)],
    ],
  }
}

type CrowdPage = ReturnType<typeof showRecord>

function showRecord(room: Room) {
  const row = { values: { name: 'Alder Bakery' }, version: 1 }
  const records = recordsOf(room, 'customer', { load: () => row, save: () => row })
  const form = new ObservableValue(row.values)
  const record = records.open(1, {
    get: () => form.current,
    set: (values) => form.set(values),
    subscribe: (listener) => form.subscribe(listener),
  })
  return { peerId: room.peerId, records, record, form }
}

/** First visits in turns: to a server whose `/signal` answers, and to one where it never does. */
async function measureForm(rounds: number): Promise<Row[]> {
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const samples = { answers: [] as number[], 'never answers': [] as number[] }
  try {
    const office = await Office.open(browser)
    try {
      for (let round = 0; round < rounds; round++)
        for (const [room, times] of Object.entries(samples)) {
          const person = await office.enter('ann')
          await person.page.route(/\/signal/, (route) => (room === 'answers' ? route.continue() : undefined))
          await person.page.addInitScript(markEditable)
          await person.open(1)
          times.push(await person.page.evaluate(sinceAnswer))
          await person.quit()
        }
    } finally {
      await office.close()
    }
  } finally {
    await browser.close()
  }
  return Object.entries(samples).map(([room, samples]) => ({
    id: `room-${room.replace(' ', '-')}`,
    label: `from the backend's answer to an editable form, if the room ${room}`,
    samples,
  }))
}

/** Runs in the page. */
function markEditable(): void {
  new MutationObserver((_, observer) => {
    if (!document.querySelector('[name=name]:enabled')) return
    performance.mark('editable')
    observer.disconnect()
  }).observe(document, { subtree: true, childList: true, attributes: true })
}

/** Runs in the page. */
function sinceAnswer(): number {
  const [answer] = performance.getEntriesByName(`${location.origin}/api/customers/1`) as PerformanceResourceTiming[]
  return Number(performance.getEntriesByName('editable')[0]?.startTime) - Number(answer?.responseEnd)
}
