/**
 * `node --import ./scripts/resolve.ts bench/typist.ts [KEYS]` prints what versions cost a typist in a room of so many keys, default
 * 5,000. Two browsers type side by side, so that the machine's load is the same for both.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { type Browser, chromium, type Page } from '@playwright/test'
import { chromiumArgs } from '../scripts/chromium.js'
import { buildSite, serveSite } from '../scripts/site.js'
import { createSignalingServer } from '../src/signaling/index.js'
import type { Versions } from '../src/versions/index.js'
import { testChromium } from '../test/chromium.js'

declare const versions: Versions

/** The time before the measurement, ms, in which the pages upload the room and its first version. */
const warmUpFor = 10_000
/** The time of the measurement, ms: the default of `every`. */
const typeFor = 120_000
/** The time between two letters, ms: 60 words a minute. */
const letterEvery = 200

const keys = process.argv[2] ?? '5000'
const folder = mkdtempSync(join(tmpdir(), 'comity-typist-'))
await buildSite(folder, ['bench/page/typist.ts'])
const site = await serveSite(folder, { title: 'typist', script: 'typist.js' })
const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  mailbox: { directory: join(folder, 'boxes') },
})
const browsers: Browser[] = []

async function open(more: string): Promise<Page> {
  const browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
  browsers.push(browser)
  const page = await browser.newPage()
  page.on('pageerror', console.error)
  await page.goto(`${site.url}#server=${server.url}&keys=${keys}${more}`)
  await page.getByLabel('Note').waitFor()
  return page
}

/** The CPU time of all processes of the page's browser so far, s. */
async function cpuOf(page: Page): Promise<number> {
  const session = await (page.context().browser() as Browser).newBrowserCDPSession()
  const { processInfo } = await session.send('SystemInfo.getProcessInfo')
  return processInfo.reduce((sum, { cpuTime }) => sum + cpuTime, 0)
}

async function type(pages: readonly Page[], ms: number): Promise<void> {
  for (let i = 0, end = performance.now() + ms; performance.now() < end; i++) {
    const letter = 'some words '.charAt(i % 11)
    await Promise.all([setTimeout(letterEvery), ...pages.map((page) => page.keyboard.type(letter))])
  }
}

/** The most CPU time of one task of the page's thread, ms, while the page captures a loss, files it, and restores it. */
async function longestTask(page: Page): Promise<number> {
  const browser = page.context().browser() as Browser
  await browser.startTracing(page, { categories: ['toplevel'] })
  await page.keyboard.press('ControlOrMeta+a')
  await page.keyboard.press('Delete')
  await page.evaluate(async () => versions.restore((await versions.list())[0]?.id ?? ''))
  type Event = { name: string; pid: number; tid: number; tdur?: number; args?: { name?: string } }
  const events: Event[] = JSON.parse(String(await browser.stopTracing())).traceEvents
  const threads = events.filter(({ args }) => args?.name === 'CrRendererMain')
  const tasks = events.filter((one) => threads.some(({ pid, tid }) => pid === one.pid && tid === one.tid))
  return tasks.reduce((most, { tdur = 0 }) => Math.max(most, tdur / 1_000), 0)
}

try {
  const pages = await Promise.all([open(''), open('&versions')])
  await type(pages, warmUpFor)
  const before = await Promise.all(pages.map(cpuOf))
  await type(pages, typeFor)
  const [without = 0, kept = 0] = (await Promise.all(pages.map(cpuOf))).map((cpu, i) => cpu - (before[i] ?? 0))
  const rise = (100 * (kept / without - 1)).toFixed(0)
  console.log(
    `${keys} keys: ${without.toFixed(2)} s of CPU without versions, ${kept.toFixed(2)} s with them (${rise} %)`,
  )
  console.log(`the longest task: ${(await longestTask(pages[1])).toFixed(0)} ms`)
} finally {
  await Promise.all(browsers.map((browser) => browser.close()))
  await Promise.all([site.close(), server.close()])
  rmSync(folder, { recursive: true, force: true })
}
