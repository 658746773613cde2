/** Lone visits to a room with a mailbox beside Hocuspocus with SQLite, and what sending copies costs a page. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { type BrowserContext, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { root } from '../scripts/tree.js'
import { keptCertificate } from '../src/command/serve/certificate.js'
import { createSecret } from '../src/node/index.js'
import type { Arrival } from './apps/diary.js'
import { type App, openApp } from './apps.js'
import type { BenchArguments } from './arguments.js'
import { hocuspocusVersion } from './hocuspocus.js'
import { type KeeperProcess, startKeeperProcess } from './keeper-process.js'
import type { Limit, Part, Row } from './result.js'
import { median } from './samples.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { SlowLine } from './slow-line.js'
import { within } from './waiting.js'
import { openWebHost, trustFlag } from './web-host.js'

export const sizes = [
  ['10 KB', 10_000, '10kb'],
  ['100 KB', 100_000, '100kb'],
  ['1 MB', 1_000_000, '1mb'],
] as const
/** A good line to a distant server, as in `serving.ts`. */
const farLine = { bitsPerSecond: 50_000_000, roundTrip: 150, hasHandshake: true }
/** On this line a page does most of its computing while it waits, so the time that it adds counts round trips. */
const countingLine = { ...farLine, roundTrip: 600 }
/** The longest wait for a step of a page, ms: twice the pause between two copies of 1 MB. */
const stepWithin = 40_000
/** How long one room takes locks before the other has its turn, ms. A copy of 1 MB is sealed within that time. */
const turnMs = 1_500

type Browsers = readonly [BrowserContext, BrowserContext, BrowserContext]

/** The kinds of visit. A reader returns after an invitation at which she has only read. */
const kinds = ['return', 'invitation', "reader's return"] as const
type Kind = (typeof kinds)[number]

/** An app's address on loopback, and the same over the two lines. */
type Ways = readonly [near: string, far: string, counting: string]
type Arrivals = Record<Kind, [near: Arrival[], far: Arrival[], counting: Arrival[]]>

interface Stage {
  /** One for each way. */
  readonly browsers: Browsers
  /** Ends the connections on both lines. */
  hangUp(): void
  /** Starts a browser with a new profile on disk. */
  launch(): Promise<BrowserContext>
}

/** Each row has a third of `rounds`. `folder` takes the apps, the profiles and the servers' data. */
export async function benchMailbox(folder: string, { rounds, cases, changes }: BenchArguments): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'mailbox-'))
  const certificate = await keptCertificate(join(data(), 'certificate.pem'), [], console.warn)
  const lines = [new SlowLine(farLine), new SlowLine(countingLine)] as const
  const closers: (() => unknown)[] = lines.map((line) => () => line.close())
  const publish = async (app: App, server: KeeperProcess): Promise<Ways> => {
    const host = await openWebHost(certificate, app.url, server.url)
    closers.push(host.close, app.close, server.stop)
    return [host.url, await lines[0].to(host.url), await lines[1].to(host.url)]
  }
  const args = [...chromiumArgs, trustFlag(certificate)]
  const launch = (): Promise<BrowserContext> =>
    chromium.launchPersistentContext(data(), { executablePath: ensureChromium().path, args })
  const samples = Math.ceil(rounds / 3)
  const [rows, trips]: [Row[], string[][]] = [[], []]
  const browsers: Browsers = [await launch(), await launch(), await launch()]
  try {
    const stage = { browsers, launch, hangUp: () => lines.map((line) => line.hangUp()) }
    const ourApp = await openApp(folder, 'diary-comity')
    const ours = await publish(ourApp, await startKeeperProcess(data(), 'mailbox-server.ts'))
    const ourRoom = (name: string): Promise<Ways> => roomAt(ours, name, changes)
    const without: number[] = []
    while (cases.includes('plain') && without.length < samples)
      without.push(readyAt(await returnAfterCompany(browsers, (await ourRoom(`plain ${without.length}`))[0])))
    const plain = without.length > 0 && { limit: limitOf('without a mailbox', without), aim: { timesLimit: 0.33 } }
    if (plain) rows.push({ id: 'plain', label: 'a lock without a mailbox, loopback', samples: without })
    let theirs: Ways | undefined
    for (const [size, letters, name] of sizes) {
      if (!cases.includes(name)) continue
      theirs ??= await publish(...(await startHocuspocus(folder, data())))
      const rooms = [await ourRoom(size), await roomAt(theirs, size, false)]
      const [our, their] = await takeTurns(stage, rooms, letters, samples)
      if (!our || !their) continue
      rows.push({
        id: `lock-${letters}`,
        label: `${size} and a lock, loopback`,
        samples: our.return[0].map(readyAt),
        ...plain,
      })
      for (const kind of kinds) {
        rows.push({
          id: `${kind}-${letters}`,
          label: `${size} shown, ${kind}, ${farLine.roundTrip} ms away`,
          samples: shownOf(our[kind][1]),
          limit: limitOf('Hocuspocus', shownOf(their[kind][1])),
          ...(kind === 'return' && { aim: { timesLimit: 1 } }),
        })
        trips.push([`${size}, ${kind}`, ...tripsOf(our[kind]), ...tripsOf(their[kind])])
      }
    }
    if (cases.includes('sending')) rows.push(...(await measureSending(browsers, ourRoom, samples)))
  } finally {
    await Promise.all(browsers.map((browser) => browser.close()))
    for (const close of closers) await close()
  }
  const head = ['text shown', 'loopback, ms', 'round trips', 'Hocuspocus, ms', 'round trips']
  return {
    id: 'mailbox',
    title: `lone visits with a mailbox${changes ? ' and changes' : ''}, beside Hocuspocus ${hocuspocusVersion}`,
    rows,
    tables: trips.length > 0 ? [{ head, rows: trips }] : [],
    notes: [`round trips include TCP and TLS, and come from the same visits at ${countingLine.roundTrip} ms`],
    problems: [],
  }
}

async function startHocuspocus(folder: string, data: string): Promise<[App, KeeperProcess]> {
  const side = await hocuspocusSide(folder, data)
  const app = await openApp(folder, 'diary-hocuspocus', {
    '@hocuspocus/provider': join(hocuspocusFolder(folder), 'node_modules/@hocuspocus/provider'),
    yjs: join(root, 'node_modules/yjs'),
  })
  return [app, await side.start()]
}

function readyAt({ shown, locked = 0 }: Arrival): number {
  return Math.max(shown, locked)
}

function shownOf(arrivals: readonly Arrival[]): number[] {
  return arrivals.map(({ shown }) => shown)
}

function limitOf(formula: string, samples: readonly number[]): Limit {
  return { formula, ms: median(samples) }
}

/** The time on loopback, and the round trips: by how much the time grows with that of one. */
function tripsOf([near, far, counting]: Arrivals[Kind]): string[] {
  const added = median(shownOf(counting)) - median(shownOf(far))
  return [median(shownOf(near)).toFixed(0), (added / (countingLine.roundTrip - farLine.roundTrip)).toFixed(1)]
}

async function roomAt([near, far, counting]: Ways, room: string, changes: boolean): Promise<Ways> {
  const secret = await createSecret(room)
  const at = (app: string): string => {
    const server = `${app.replace('https', 'wss')}signal`
    return `${app}?${new URLSearchParams({ room, server, secret, ...(changes && { changes: '' }) })}`
  }
  return [at(near), at(far), at(counting)]
}

/**
 * The rooms take turns, and so do the three ways. Each visit needs the entry that another browser has made last.
 * The first visits of the three writers are not counted.
 */
async function takeTurns(stage: Stage, rooms: readonly Ways[], letters: number, samples: number): Promise<Arrivals[]> {
  const series = rooms.map((ways) => {
    const arrivals: Arrivals = { return: [[], [], []], invitation: [[], [], []], "reader's return": [[], [], []] }
    return { ways, arrivals }
  })
  for (let entries = 0; entries < 3 * (1 + samples); entries++) {
    const way = (entries % 3) as 0 | 1 | 2
    const reader = entries >= 3 ? await stage.launch() : null
    try {
      // A browser's first tab starts its processes.
      await (await reader?.newPage())?.close()
      for (const { ways, arrivals } of series) {
        const read = async (kind: Kind, count: number): Promise<void> => {
          stage.hangUp()
          if (reader) arrivals[kind][way].push(await visitAlone(reader, `${ways[way]}&invited`, count, null))
        }
        await read('invitation', entries)
        stage.hangUp()
        const arrival = await visitAlone(stage.browsers[way], ways[way], entries, entries === 0 ? letters : 0)
        if (reader) arrivals.return[way].push(arrival)
        await read("reader's return", entries + 1)
      }
    } finally {
      await reader?.close()
    }
  }
  return series.map(({ arrivals }) => arrivals)
}

/** The other person has left last, as in `takeTurns`. A page that had the room's only vote would not wait for members. */
async function returnAfterCompany(browsers: Browsers, url: string): Promise<Arrival> {
  const [other, own] = [await arrive(browsers[1], url, 0), await arrive(browsers[0], url, 0)]
  for (const page of [own, other]) await leave(page)
  return visitAlone(browsers[0], url, 0, 0)
}

/** With null for `letters`, the page only reads. */
async function visitAlone(
  browser: BrowserContext,
  url: string,
  entries: number,
  letters: number | null,
): Promise<Arrival> {
  const page = await arrive(browser, url, entries)
  const arrival = await page.evaluate(() => diary.arrival)
  if (letters !== null) await write(page, letters)
  await leave(page)
  return arrival
}

/** Resolves when the page has that many entries, and has had a lock. */
async function arrive(browser: BrowserContext, url: string, entries: number): Promise<Page> {
  const page = await browser.newPage()
  const arrived = new Promise<void>((resolve, reject) => {
    page.on('console', (message) => message.text().startsWith('{"result"') && resolve())
    page.on('pageerror', reject)
  })
  const target = `${url}#${entries}`
  await within(stepWithin, target, Promise.all([arrived, page.goto(target, { waitUntil: 'commit' })]))
  return page
}

function write(page: Page, letters: number): Promise<void> {
  return within(
    stepWithin,
    `a write in ${page.url()}`,
    page.evaluate((count) => diary.write(count), letters),
  )
}

async function leave(page: Page): Promise<void> {
  await page.evaluate(() => diary.leave())
  await page.close()
}

/** Two rooms of 1 MB take turns. In each turn the follower edits and takes locks, while the leader may send a copy. */
async function measureSending(
  browsers: Browsers,
  roomOf: (name: string) => Promise<Ways>,
  turns: number,
): Promise<Row[]> {
  const open = async (name: string): Promise<{ leader: Page; follower: Page; locks: number[]; tasks: number[] }> => {
    const [url] = await roomOf(name)
    const [leader, follower] = [await arrive(browsers[0], url, 0), await arrive(browsers[1], url, 0)]
    // Compiles the code of a lock.
    await follower.evaluate((ms) => diary.lock?.(ms), turnMs)
    await write(leader, 1_000_000)
    return { leader, follower, locks: [], tasks: [] }
  }
  const [plain, sending] = [await open('plain pair'), await open('pair')]
  for (let turn = 0; turn < turns; turn++)
    for (const { leader, follower, locks, tasks } of [plain, sending]) {
      const longest = (): Promise<number[]> =>
        Promise.all([leader, follower].map((page) => page.evaluate(() => diary.longestTask?.() ?? 0)))
      await longest()
      locks.push(...(await follower.evaluate((ms) => diary.lock?.(ms) ?? [], turnMs)))
      // So each turn has a copy, and none falls into the other room's turn.
      await write(leader, 0)
      tasks.push(Math.max(...(await longest())))
    }
  const row = (id: 'locks' | 'tasks', label: string): Row => ({
    id,
    label,
    samples: sending[id],
    limit: limitOf('without a mailbox', plain[id]),
  })
  return [
    { ...row('locks', "a follower's lock in a room of 1 MB"), aim: { timesLimit: 1.1 } },
    { ...row('tasks', 'the longest task while 1 MB is sent'), aim: { belowMs: 50 } },
  ]
}
