/** The CPU time of a page's main thread for a letter in a record's row, today and in the latest release. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Browser, chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { buildSite, serveSite } from '../scripts/site.js'
import { buildRelease, previousRelease } from '../test/released/builds.js'
import type { Table } from './result.js'
import { median } from './samples.js'

const kinds = { plain: 'a plain form', hook: 'React Hook Form', vue: 'Vue' }
const letters = 30
/** The time between two letters, ms: 120 words a minute. */
const letterEvery = 100

/** The two builds take turns, `rounds` times. */
export async function measureLetter(rounds: number, sizes: readonly number[] = [10, 200]): Promise<Table> {
  const folder = mkdtempSync(join(tmpdir(), 'comity-letter-'))
  const sites = []
  for (const [at, dist] of [undefined, await buildRelease(previousRelease)].entries()) {
    await buildSite(join(folder, `${at}`), ['bench/page/record-rows.ts'], dist)
    sites.push(await serveSite(join(folder, `${at}`), { title: 'rows', script: 'record-rows.js' }))
  }
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  try {
    const rows: string[][] = []
    for (const [kind, title] of Object.entries(kinds))
      for (const size of sizes) {
        const times = sites.map((): number[] => [])
        for (let round = 0; round < rounds; round++)
          for (const [at, { url }] of sites.entries())
            times[at]?.push(await typeIn(browser, `${url}#kind=${kind}&rows=${size}`))
        const [today = 0, released = 0] = times.map(median)
        rows.push([`${title}, ${size} rows`, today.toFixed(1), released.toFixed(1), (today / released).toFixed(2)])
      }
    return { head: ['CPU time of a letter, ms', 'today', previousRelease, 'ratio'], rows }
  } finally {
    await Promise.all([browser, ...sites].map((one) => one.close()))
    rmSync(folder, { recursive: true })
  }
}

async function typeIn(browser: Browser, url: string): Promise<number> {
  const page = await browser.newPage()
  const session = await page.context().newCDPSession(page)
  async function cpu(): Promise<number> {
    const { metrics } = await session.send('Performance.getMetrics')
    return 1_000 * (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0)
  }
  try {
    await page.goto(url)
    await session.send('Performance.enable', { timeDomain: 'threadTicks' })
    await page.waitForFunction(() => document.querySelector('input')?.value)
    await page.locator('[name="contacts.5.name"]').pressSequentially('first words', { delay: 10 })
    const before = await cpu()
    await page.keyboard.type('x'.repeat(letters), { delay: letterEvery })
    const time = ((await cpu()) - before) / letters
    await page.waitForFunction((text) => localStorage['ann/firm/1']?.includes(text), 'x'.repeat(letters))
    return time
  } finally {
    await page.close()
  }
}
