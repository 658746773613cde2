/**
 * `node --import ./scripts/resolve.ts bench/forms.ts [CONTROLS...]` prints the CPU time of a page's main thread for binding a form, and for a letter.
 * Two browser contexts show the form, and one types. The thread's own time hardly depends on the machine's load.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import process from 'node:process'
import { setTimeout } from 'node:timers/promises'
import { type CDPSession, chromium, type Page } from '@playwright/test'
import { chromiumArgs } from '../scripts/chromium.js'
import { buildSite, serveSite } from '../scripts/site.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { testChromium } from '../test/chromium.js'
import type { FormsPage } from './page/forms.js'

declare const formsPage: FormsPage

const sizes = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [50, 500, 2_000]
const letters = 40
/** The time between two letters, ms: 120 words a minute. */
const letterEvery = 100
/** So many letters outlast the views of a binding that has ended, which stay for 5 s. */
const settleLetters = 60

const folder = mkdtempSync(join(tmpdir(), 'comity-forms-'))
await buildSite(folder, ['bench/page/forms.ts'])
const site = await serveSite(folder, {
  title: 'forms',
  script: 'forms.js',
  elsewhere: '<script type="module" src="/forms.js"></script>',
})
const server = await createSignalingServer({
  port: 0,
  host: '127.0.0.1',
  mailbox: { directory: join(folder, 'boxes') },
})
const browser = await chromium.launch({ executablePath: testChromium(), args: [...chromiumArgs] })
const sessions = new Map<Page, CDPSession>()

async function open(name: string, hash = ''): Promise<Page> {
  const page = await browser.newPage()
  page.on('pageerror', console.error)
  await page.goto(`${site.url}?name=${name}&server=${server.url}${hash}`)
  await page.waitForFunction(() => 'formsPage' in globalThis)
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  sessions.set(page, session)
  return page
}

/** The CPU time of all tasks of the page's main thread so far, ms. */
async function cpuOf(page: Page): Promise<number> {
  const { metrics } = await (sessions.get(page) as CDPSession).send('Performance.getMetrics')
  return 1_000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0)
}

/** For each page: its CPU time during `work`, divided by `count`. */
async function measure(pages: readonly Page[], work: () => Promise<unknown>, count = 1): Promise<string[]> {
  const before = await Promise.all(pages.map(cpuOf))
  await work()
  return (await Promise.all(pages.map(cpuOf))).map((ms, at) => ((ms - (before[at] ?? 0)) / count).toFixed(1))
}

async function type(page: Page, count = letters): Promise<void> {
  for (let at = 0; at < count; at++)
    await Promise.all([setTimeout(letterEvery), page.keyboard.type('some words '.charAt(at % 11))])
}

try {
  const ann = await open('Ann')
  const ben = await open('Ben', new URL(ann.url()).hash)
  const rows = []
  for (const size of sizes) {
    await ann.evaluate((size) => formsPage.fill(size), size)
    for (const page of [ann, ben]) await page.evaluate((size) => formsPage.show(size), size)
    const [binding] = await measure([ann], () => ann.evaluate(() => formsPage.bind()))
    await ben.evaluate(() => formsPage.bind())
    await ann.locator('[name="1"]').press('End')
    await type(ann, 10)
    const [typist, colleague] = await measure([ann, ben], () => type(ann), letters)
    await ben.waitForFunction(
      (length) => document.forms[0]?.querySelectorAll('input')[1]?.value.length === length,
      22 + letters,
    )
    for (const page of [ann, ben]) await page.evaluate(() => formsPage.unbind())
    await type(ann, settleLetters)
    const [unbound] = await measure([ann], () => type(ann), letters)
    rows.push({
      controls: size,
      binding,
      'a letter, not bound': unbound,
      'a letter': typist,
      "at a colleague's": colleague,
    })
  }
  console.table(rows)
} finally {
  await browser.close()
  await Promise.all([site.close(), server.close()])
  rmSync(folder, { recursive: true, force: true })
}
