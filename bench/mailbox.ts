/** A lone return to a room with a mailbox beside Hocuspocus with SQLite, and what sending copies costs a page. */
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { type BrowserContext, chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { root } from '../scripts/tree.js'
import { createSecret } from '../src/node/index.js'
import type { Arrival } from './apps/diary.js'
import { openApp } from './apps.js'
import { startKeeperProcess } from './keeper-process.js'
import type { Limit, Part, Row } from './result.js'
import { median } from './samples.js'
import { hocuspocusFolder, hocuspocusSide } from './serving-sides.js'
import { SlowLine } from './slow-line.js'
import { within } from './waiting.js'

export const sizes = [
  ['10 KB', 10_000],
  ['100 KB', 100_000],
  ['1 MB', 1_000_000],
] as const
/** A good line to a distant server, as in `serving.ts`. */
const farLine = { bitsPerSecond: 50_000_000, roundTrip: 150 }
/** The longest wait for a step of a page, ms: twice the pause between two copies of 1 MB. */
const stepWithin = 40_000
/** How long one room takes locks before the other has its turn, ms. A copy of 1 MB is sealed within that time. */
const turnMs = 1_500

type Browsers = readonly [BrowserContext, BrowserContext]

/** The visits to one room through one URL. */
interface Series {
  readonly url: string
  readonly arrivals: Arrival[]
}

/** Each row has a third of `rounds`. `folder` takes the apps, the profiles and the servers' data. */
export async function benchMailbox(folder: string, rounds: number): Promise<Part> {
  const data = (): string => mkdtempSync(join(folder, 'mailbox-'))
  const hocuspocus = await hocuspocusSide(folder, data())
  const ourApp = await openApp(folder, 'diary-comity')
  const theirApp = await openApp(folder, 'diary-hocuspocus', {
    '@hocuspocus/provider': join(hocuspocusFolder(folder), 'node_modules/@hocuspocus/provider'),
    yjs: join(root, 'node_modules/yjs'),
  })
  const [ours, theirs] = await Promise.all([startKeeperProcess(data(), 'mailbox-server.ts'), hocuspocus.start()])
  const launch = (): Promise<BrowserContext> =>
    chromium.launchPersistentContext(data(), { executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const browsers: Browsers = [await launch(), await launch()]
  const line = new SlowLine(farLine)
  const samples = Math.ceil(rounds / 3)
  try {
    const [oursFar, theirsFar] = [await line.to(ours.url), await line.to(theirs.url)]
    const without: number[] = []
    while (without.length < samples) {
      const [{ url }] = await seriesOf(ourApp.url, `plain ${without.length}`, ours.url)
      without.push(readyAt(await returnAfterCompany(browsers, url)))
    }
    const rows: Row[] = [{ id: 'plain', label: 'a lock without a mailbox, loopback', samples: without }]
    for (const [size, letters] of sizes) {
      const [near, far] = await seriesOf(ourApp.url, size, ours.url, oursFar)
      const [theirNear, theirFar] = await seriesOf(theirApp.url, size, theirs.url, theirsFar)
      await takeTurns(
        browsers,
        [
          [near, far],
          [theirNear, theirFar],
        ],
        letters,
        samples,
      )
      const limit = limitOf('without a mailbox', without)
      const label = `${size} and a lock, loopback`
      rows.push({ id: `lock-${letters}`, label, samples: near.arrivals.map(readyAt), limit, aim: { timesLimit: 0.33 } })
      rows.push(shownRow(`near-${letters}`, `${size} shown, loopback`, near, theirNear))
      const distant = shownRow(`far-${letters}`, `${size} shown, ${farLine.roundTrip} ms away`, far, theirFar)
      rows.push(size === '100 KB' ? { ...distant, aim: { timesLimit: 1.5 } } : distant)
    }
    rows.push(...(await measureSending(browsers, ourApp.url, ours.url, samples)))
    const notes = ['scripts come from the cache, and the line adds no handshake for TCP or TLS']
    return {
      id: 'mailbox',
      title: `a lone return with a mailbox, beside ${hocuspocus.name}`,
      rows,
      notes,
      problems: [],
    }
  } finally {
    await Promise.all([...browsers.map((browser) => browser.close()), ours.stop(), theirs.stop()])
    for (const closable of [line, ourApp, theirApp]) closable.close()
  }
}

function readyAt({ shown, locked = 0 }: Arrival): number {
  return Math.max(shown, locked)
}

function limitOf(formula: string, samples: readonly number[]): Limit {
  return { formula, ms: median(samples) }
}

function shownRow(id: string, label: string, ours: Series, theirs: Series): Row {
  const shown = ({ arrivals }: Series): number[] => arrivals.map((arrival) => arrival.shown)
  return { id, label, samples: shown(ours), limit: limitOf('Hocuspocus', shown(theirs)) }
}

/** One room, reached by two ways. */
async function seriesOf(app: string, room: string, near: string, far = near): Promise<[Series, Series]> {
  const secret = await createSecret(room)
  const by = (server: string): Series => ({
    url: `${app}?${new URLSearchParams({ room, server, secret })}`,
    arrivals: [],
  })
  return [by(near), by(far)]
}

/** One browser is near and one far. Each visit needs the other's last entry. The first visit of each is not counted. */
async function takeTurns(
  browsers: Browsers,
  rooms: [Series, Series][],
  letters: number,
  samples: number,
): Promise<void> {
  for (let visit = 0; visit < 2 * (1 + samples); visit++) {
    const person = visit % 2 === 0 ? 0 : 1
    for (const { url, arrivals } of rooms.map((ways) => ways[person])) {
      const arrival = await visitAlone(browsers[person], url, visit, visit === 0 ? letters : 0)
      if (visit >= 2) arrivals.push(arrival)
    }
  }
}

/** The other person has left last, as in `takeTurns`. A page that had the room's only vote would not wait for members. */
async function returnAfterCompany(browsers: Browsers, url: string): Promise<Arrival> {
  const [other, own] = [await arrive(browsers[1], url, 0), await arrive(browsers[0], url, 0)]
  for (const page of [own, other]) await leave(page)
  return visitAlone(browsers[0], url, 0, 0)
}

async function visitAlone(browser: BrowserContext, url: string, entries: number, letters: number): Promise<Arrival> {
  const page = await arrive(browser, url, entries)
  const arrival = await page.evaluate(() => diary.arrival)
  await write(page, letters)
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
async function measureSending(browsers: Browsers, app: string, server: string, turns: number): Promise<Row[]> {
  const open = async (name: string): Promise<{ leader: Page; follower: Page; locks: number[]; tasks: number[] }> => {
    const [{ url }] = await seriesOf(app, name, server)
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
