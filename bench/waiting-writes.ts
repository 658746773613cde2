/** The CPU time of a page's main thread for a loop of writes, and for a tenth of them. */
import { type Browser, chromium } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import type { Burst } from './apps/burst.js'
import { openApp } from './apps.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'

/** The writes of each loop. */
const bursts: readonly (readonly [Burst, number])[] = [
  ['updates under useStore', 6_000],
  ['sets under useEntries', 4_000],
  ['sets under a plain view', 4_000],
]
/** The aim for the cost of all writes, in costs of a tenth: linear growth, and a fifth more for noise. */
const ratioMax = 12

/** `folder`: where the app is built. */
export async function benchWaitingWrites(folder: string, rounds: number): Promise<Part> {
  const app = await openApp(folder, 'burst')
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const rows: Row[] = []
  const verdicts: string[][] = []
  try {
    for (const [burst, writes] of bursts) {
      const [few, all] = await costsOf(browser, app.url, burst, writes, rounds)
      rows.push(
        { id: `${burst}-tenth`, label: `${writes / 10} ${burst}`, samples: few },
        { id: burst, label: `${writes} ${burst}`, samples: all },
      )
      const ratio = median(all) / median(few)
      verdicts.push([burst, ratio.toFixed(1), `<= ${ratioMax}`, ratio <= ratioMax ? 'ok' : 'MISS'])
    }
  } finally {
    await browser.close()
    app.close()
  }
  const tables = [{ head: ['', 'cost of ten times the writes', 'aim', ''], rows: verdicts }]
  return {
    id: 'waiting-writes',
    title: "A page's CPU time for a loop of writes",
    rows,
    tables,
    notes: [],
    problems: [],
  }
}

/** The samples for a tenth of the writes and for all, ms. A first loop is left out, since it compiles the code. */
async function costsOf(
  browser: Browser,
  url: string,
  burst: Burst,
  writes: number,
  rounds: number,
): Promise<[number[], number[]]> {
  const page = await browser.newPage()
  await page.goto(url)
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable')
  const cpu = async (): Promise<number> => {
    const { metrics } = await session.send('Performance.getMetrics')
    return (metrics.find(({ name }) => name === 'ThreadTime')?.value ?? Number.NaN) * 1_000
  }
  const costOf = async (count: number): Promise<number> => {
    const run = await page.evaluateHandle((name) => prepareBurst(name), burst)
    const before = await cpu()
    await run.evaluate((write, times) => write(times), count)
    return (await cpu()) - before
  }
  await costOf(writes)
  const [few, all]: [number[], number[]] = [[], []]
  for (let round = 0; round < rounds; round++) {
    few.push(await costOf(writes / 10))
    all.push(await costOf(writes))
  }
  await page.close()
  return [few, all]
}
