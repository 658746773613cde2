/** A person opens an app again, and a colleague has changed its text meanwhile. She waits for that text, and for a lock. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { type BrowserContext, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { keptCertificate } from '../src/command/serve/certificate.js'
import type { Kind } from './apps/return-page.js'
import { phoneLine } from './apps.js'
import type { BenchArguments } from './arguments.js'
import { type Closers, publish } from './first-visit.js'
import { buildSmallApp } from './first-visit-apps.js'
import { hocuspocusVersion } from './hocuspocus.js'
import type { Part, Row } from './result.js'
import { rerouteWebRtc } from './rtc-line.js'
import { median } from './samples.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { SlowLine } from './slow-line.js'
import { reasonOf } from './waiting.js'
import { trustFlag } from './web-host.js'

const sizes = [
  { name: '2kb', label: '2 KB', bytes: 2_000 },
  { name: '2mb', label: '2 MB', bytes: 2_000_000 },
] as const
const kinds: readonly Kind[] = ['store', 'bind', 'document', 'variables', 'game']
/** Round trips are counted on a line with this one, ms. All work of a small room's page fits into it. */
const longTrip = 500
const isCounted = (bytes: number): boolean => bytes === sizes[0].bytes
const loopback = { bitsPerSecond: 1e9, roundTrip: 0 }

interface Setup {
  readonly label: string
  readonly kind: Kind
  readonly bytes: number
  /** The app's address for the colleague, and over the line. */
  readonly urls: readonly [near: string, far: string]
  /** The colleague stays. `same`: he has left after her. `forked`: before her, so she goes over to his fork (X14). */
  readonly friend?: 'same' | 'forked'
  /** The label of the setup that this one is compared with. */
  readonly beside?: string
}

/** The times are ms since the navigation. Only the store's app asks for a lock. */
interface Arrival {
  readonly text: number
  readonly decided: number | undefined
}

interface Stage {
  readonly returner: BrowserContext
  readonly colleague: BrowserContext
  readonly line: SlowLine
  /** The line's present options. Her storage belongs to its port, so all her visits use one line. */
  readonly speed: { bitsPerSecond: number; roundTrip: number }
}

/** Each setup has a third of `rounds` timed returns, in a small room after one that counts round trips. The setups take turns. */
export async function benchReturn(folder: string, { rounds, cases }: BenchArguments): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'return-'))
  const [closers, problems]: [Closers, string[]] = [[], []]
  const series: (Setup & { link: string; arrivals: Arrival[]; counted?: Arrival })[] = []
  try {
    const { stage, ours, theirs } = await setStage(folder, data, closers)
    for (const { label: size, bytes } of sizes.filter(({ name }) => cases.includes(name))) {
      const beside = `Hocuspocus, ${size}`
      const setups: Setup[] = [
        { label: beside, kind: 'store', bytes, urls: theirs },
        { label: `store beside a friend, ${size}`, kind: 'store', bytes, urls: ours, beside, friend: 'same' },
        {
          label: `store beside a friend who has forked, ${size}`,
          kind: 'store',
          bytes,
          urls: ours,
          beside,
          friend: 'forked',
        },
        ...kinds.map((kind) => ({ label: `${kind}, ${size}`, kind, bytes, urls: ours, beside })),
      ]
      for (const setup of setups) series.push({ ...setup, link: await found(stage, setup), arrivals: [] })
    }
    for (let round = 0; round <= rounds / 3; round++)
      for (const one of series.filter(({ bytes }) => round > 0 || isCounted(bytes)))
        await comeBack(stage, one, one.link, `text ${round}`, round === 0 ? longTrip : phoneLine.roundTrip).then(
          (arrival) => (round === 0 ? Object.assign(one, { counted: arrival }) : one.arrivals.push(arrival)),
          (error) => problems.push(`${one.label}: ${reasonOf(error)}`),
        )
  } finally {
    for (const close of closers.reverse()) await close()
  }
  const samplesOf = (label: string, goal: keyof Arrival): number[] =>
    series.find((one) => one.label === label)?.arrivals.flatMap((arrival) => arrival[goal] ?? []) ?? []
  const goals = series.flatMap((one) => [
    { ...one, goal: 'text' as const, id: one.label },
    ...(one.kind === 'store' ? [{ ...one, goal: 'decided' as const, id: `${one.label}: lock or write` }] : []),
  ])
  const rows = goals.map(
    ({ id, label, goal, beside }): Row => ({
      id,
      label: id,
      samples: samplesOf(label, goal),
      ...(beside && { limit: { formula: beside, ms: median(samplesOf(beside, goal)) } }),
      ...(beside && goal === 'text' && { aim: { timesLimit: 0.75 } }),
    }),
  )
  const trips = goals
    .filter(({ bytes }) => isCounted(bytes))
    .map(({ id, goal, counted }) => [id, String(Math.floor((counted?.[goal] ?? Number.NaN) / longTrip))])
  return {
    id: 'return',
    title: 'A return until the newest text: 1.6 Mbit/s, 150 ms',
    rows,
    tables: [{ head: ['', "round trips, with the page's own three"], rows: trips }],
    notes: [`Hocuspocus is ${hocuspocusVersion}`],
    problems,
  }
}

async function setStage(folder: string, data: () => string, closers: Closers) {
  const certificate = await keptCertificate(join(data(), 'certificate.pem'), [], console.warn)
  const hocuspocus = await (await hocuspocusSide(folder, data())).start()
  closers.push(hocuspocus.stop)
  const speed = { ...loopback, hasHandshake: true }
  const line = new SlowLine(speed)
  closers.push(() => line.close())
  const serve = async (name: string, packages?: string, server?: string): Promise<Setup['urls']> => {
    const dist = await buildSmallApp(data(), name, packages, ['return-page'])
    // Her browser has the scripts, so the host need not make its brotli.
    const url = await publish({ dist, isGzip: true, ...(server && { server }) }, certificate, data(), closers)
    return [url, await line.to(url)]
  }
  const launch = async (behind?: SlowLine): Promise<BrowserContext> => {
    const args = [...chromiumArgs, trustFlag(certificate)]
    const context = await chromium.launchPersistentContext(data(), { executablePath: ensureChromium().path, args })
    closers.push(() => context.close())
    await rerouteWebRtc(context, behind)
    return context
  }
  const ours = await serve('return-comity')
  const theirs = await serve('return-hocuspocus', hocuspocusFolder(folder), hocuspocus.url)
  return { stage: { returner: await launch(line), colleague: await launch(), line, speed }, ours, theirs }
}

/** She makes the room, and leaves it. Resolves with the part of its link behind the app's address. */
async function found(stage: Stage, setup: Setup): Promise<string> {
  const [{ returner }, { kind, bytes, urls, friend }] = [stage, setup]
  const [, url] = urls
  const page = await open(returner, kind, `${url}#new`)
  await whenSaved(page)
  await page.evaluate(async (bytes) => void (await returnPage?.fill(bytes)), bytes)
  await write(page, 'first text')
  const link = page.url().slice(url.length)
  await leave(page)
  // His first visit forks her history. From this return on, she is in his.
  if (friend === 'same') await comeBack(stage, setup, link, 'second text')
  return link
}

/** The colleague writes the text, and she returns over a line with that round trip, or over loopback. */
async function comeBack(stage: Stage, setup: Setup, link: string, text: string, roundTrip?: number): Promise<Arrival> {
  const [{ returner, colleague, line, speed }, { kind, urls, friend }] = [stage, setup]
  const pages = [await open(colleague, kind, urls[0] + link)]
  try {
    await write(pages[0] as Page, text)
    if (!friend) await leave(pages.pop() as Page)
    line.hangUp()
    if (roundTrip) Object.assign(speed, phoneLine, { roundTrip })
    const page = await open(returner, kind, urls[1] + link)
    pages[friend === 'forked' ? 'push' : 'unshift'](page)
    const goals = kind === 'store' ? [text, 'decided'] : [text]
    const hasReached = (goals: string[]) => goals.every((goal) => globalThis.reached?.[goal]) && globalThis.reached
    const reached = (await (await page.waitForFunction(hasReached, goals, { polling: 100 })).jsonValue()) || {}
    Object.assign(speed, loopback)
    await leaveInTurn(pages)
    if (roundTrip && friend && 'forked' in reached !== (friend === 'forked'))
      throw new Error(`she has ${friend === 'forked' ? 'not ' : ''}gone over to a fork`)
    return { text: reached[text] as number, decided: reached['decided'] }
  } finally {
    Object.assign(speed, loopback)
    for (const page of pages) await leave(page)
  }
}

async function open(context: BrowserContext, kind: Kind, url: string): Promise<Page> {
  const page = await context.newPage()
  await page.addInitScript((returnKind) => void Object.assign(globalThis, { returnKind }), kind)
  await page.goto(url, { waitUntil: 'commit' })
  return page
}

async function write(page: Page, text: string): Promise<void> {
  await whenSaved(page)
  await page.evaluate(async (text) => void (await returnPage?.write(text)), text)
  await whenSaved(page)
}

function whenSaved(page: Page): Promise<unknown> {
  return page.waitForFunction(() => globalThis.returnPage?.isSaved(), null, { polling: 20 })
}

/** Empties the list. Each page waits until the earlier ones have left its room, so the last one is its only voter. */
async function leaveInTurn(pages: Page[]): Promise<void> {
  for (let [page] = pages; page; [page] = pages) {
    await page.waitForFunction((count) => (globalThis.returnPage?.members?.() ?? 1) === count, pages.length)
    for (const one of pages) await whenSaved(one)
    pages.shift()
    await leave(page)
  }
}

/** With `pagehide`, as when a person closes the tab. */
async function leave(page: Page): Promise<void> {
  const closed = page.waitForEvent('close')
  await page.close({ runBeforeUnload: true })
  await closed
}
