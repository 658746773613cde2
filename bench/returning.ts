/** The only member reloads: the time until all its guests see the new page's value. */
import { chromium, type Page } from '@playwright/test'
import { chromiumArgs, ensureChromium } from '../scripts/chromium.js'
import { createSecret } from '../src/node/index.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { openApp } from './apps.js'
import { Clients } from './audience.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { SlowLine } from './slow-line.js'
import { clock, reasonOf, sleep, until } from './waiting.js'

const line = { bitsPerSecond: 50e6, roundTrip: 50 }
/** The numbers of guests, each with its aim as a multiple of the first one's time. */
const sizes = [
  { size: 24, timesLimit: 1 },
  { size: 30, timesLimit: 1.5 },
  { size: 100, timesLimit: 3 },
] as const
/** The pause before a reload, ms. A guest takes a link that ends within a second for a failure, and backs off. */
const reloadPause = 1_200
/** The longest wait for direct links, ms: ample on a busy machine. */
const patience = 60_000

/** Each size has a third of `rounds` reloads. */
export async function benchReturning(folder: string, rounds: number): Promise<Part> {
  const rows: Row[] = []
  const problems: string[] = []
  const app = await openApp(folder, 'returning')
  const browser = await chromium.launch({ executablePath: ensureChromium().path, args: [...chromiumArgs] })
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const [slow, clients] = [new SlowLine(line), new Clients()]
  try {
    const [signaling, secret] = [await slow.to(server.url), await createSecret('returning')]
    const page = await browser.newPage()
    await page.goto(`${await slow.to(app.url)}?${new URLSearchParams({ signaling, secret })}`)
    const ticket = await page.evaluate(async () => (await servedGuests).invite())
    for (const [n, { size, timesLimit }] of sizes.entries()) {
      await clients.ask('enter', size - (sizes[n - 1]?.size ?? 0), ticket, signaling)
      const samples: number[] = []
      while (samples.length < rounds / 3) {
        // Only the member's two seats stay.
        await until('a direct link for each guest', async () => server.metrics().peers === 2 || null, patience)
        await sleep(reloadPause)
        samples.push(await reload(page, clients, size, `${size}-${samples.length}`))
      }
      const [few] = rows
      const beside = few && { limit: { formula: few.label, ms: median(few.samples) }, aim: { timesLimit } }
      rows.push({ id: `returning-${size}`, label: `${size} guests`, samples, ...beside })
    }
  } catch (error) {
    problems.push(reasonOf(error))
  }
  clients.child.kill()
  await browser.close()
  slow.close()
  app.close()
  await server.close()
  return { id: 'returning', title: 'The only member reloads, until its last guest is back', rows, notes: [], problems }
}

/** Resolves with the time until `size` guests have the new title, ms. */
async function reload(page: Page, clients: Clients, size: number, title: string): Promise<number> {
  await page.evaluate((title) => history.replaceState(null, '', `#${title}`), title)
  await clients.ask('expect', title, size)
  const began = clock()
  await page.reload()
  return (await clients.ask('lastArrival')) - began
}
