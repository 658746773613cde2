/** The time from a write until its own page shows it: under `observeAll`, and in Yjs with `y-indexeddb`. */
import { ensureChromium } from '../scripts/chromium.js'
import type { Way } from './apps/boxes.js'
import { openApp } from './apps.js'
import { openPlace } from './place.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { reasonOf } from './waiting.js'

const ways: readonly Way[] = ['an optimistic view', 'Yjs', 'a plain view']
/** Keys under the view: the least, and a few thousand. */
const sizes = [1, 4_000]
/** The moves of one round. A move takes a frame or two, so samples are cheap. */
const movesInRound = 10
/** The aim, ms: one frame at 60 Hz. */
const frame = 1_000 / 60

/** `folder`: where the app is built. */
export async function benchOwnWrites(folder: string, rounds: number): Promise<Part> {
  const app = await openApp(folder, 'boxes')
  const browser = { executablePath: ensureChromium().path, folder: `${folder}/boxes`, plain: true }
  const place = await openPlace({ id: 'one-browser', url: app.url, ...browser })
  const rows: Row[] = []
  const problems: string[] = []
  try {
    const page = await place.contexts[0]?.newPage()
    if (!page) throw new Error('the place has no browser')
    for (const way of ways)
      for (const keys of sizes) {
        await page.goto(place.url)
        const samples = await page.evaluate((args) => timeMoves(...args), [way, keys, rounds * movesInRound] as const)
        rows.push({ id: `${way}-${keys}`, label: `${way}, keys: ${keys}`, samples })
      }
  } catch (error) {
    problems.push(reasonOf(error))
  }
  await place.close()
  app.close()
  const verdicts = rows.slice(0, sizes.length).map(({ label, samples }) => {
    const frames = median(samples) / frame
    return [label, frames.toFixed(2), '<= 1', frames <= 1 ? 'ok' : 'MISS']
  })
  const tables = [{ head: ['', 'p50 in frames', 'aim', ''], rows: verdicts }]
  return { id: 'own-writes', title: 'From a write until its own page shows it', rows, tables, notes: [], problems }
}
