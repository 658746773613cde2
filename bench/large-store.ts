/** The CPU time of a browser whose page shows 4,000 or 40,000 tickets: by `observeAll`, and by Yjs with `y-indexeddb`. */
import { ensureChromium } from '../scripts/chromium.js'
import type { Library } from './apps/gate.js'
import { openApp } from './apps.js'
import { cpuSeconds } from './cpu.js'
import { openPlace, type Place } from './place.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { reasonOf, sleep } from './waiting.js'

/** Keys of the two stores: about the limit of machine version 6, and ten times that. */
const sizes = [4_000, 40_000] as const
/** The changes of one sample. The system counts CPU time in steps of 10 ms. */
const changes = 25
/** The pause after a change, ms: more than a frame, so that each one is drawn. */
const changePause = 20
/** The pause in which the browser ends the work of a fill or a reload, ms. */
const settlePause = 500
/** The aim for a change of the large store, as a multiple of the small one's. */
const ratioMax = 2

/** `folder`: where the app is built. `rounds`: the samples of changes in each row. A third as many are reloads. */
export async function benchLargeStore(folder: string, rounds: number): Promise<Part> {
  const app = await openApp(folder, 'gate')
  const browser = { executablePath: ensureChromium().path, folder: `${folder}/gate`, plain: true }
  const place = await openPlace({ id: 'one-browser', url: app.url, ...browser })
  const rows: Row[] = []
  const problems: string[] = []
  try {
    for (const library of ['Yjs', 'Comity'] as const)
      for (const keys of sizes) rows.push(...(await measure(place, library, keys, rounds)))
  } catch (error) {
    problems.push(reasonOf(error))
  }
  await place.close()
  app.close()
  const [small = 0, large = 0] = rows
    .filter(({ id }) => id.startsWith('change-Comity'))
    .map((row) => median(row.samples))
  const ratio = large / small
  const verdict = ['a change under observeAll', ratio.toFixed(1), `<= ${ratioMax}`, ratio <= ratioMax ? 'ok' : 'MISS']
  const tables = [{ head: [`${sizes[1]} keys / ${sizes[0]} keys`, 'ratio of p50', 'aim', ''], rows: [verdict] }]
  return { id: 'large-store', title: 'CPU time of a browser with a large store', rows, tables, notes: [], problems }
}

async function measure(place: Place, library: Library, keys: number, rounds: number): Promise<Row[]> {
  const page = await place.contexts[0]?.newPage()
  if (!page) throw new Error('the place has no browser')
  const name = `${library}-${keys}`
  const open = async (expected: number): Promise<void> => {
    await page.goto(place.url)
    const shown = await page.evaluate((args) => gate.open(...args), [library, name] as const)
    if (shown !== expected) throw new Error(`${library} shows ${shown} of ${expected} tickets`)
  }
  const admit = (...args: Parameters<typeof gate.admit>) => page.evaluate((args) => gate.admit(...args), args)
  /** The CPU time of each run, ms. One more run comes first, and compiles code. */
  const sample = async (count: number, run: () => Promise<unknown>): Promise<number[]> => {
    const samples: number[] = []
    await sleep(settlePause)
    for (let i = 0; i <= count; i++) {
      const before = await cpuSeconds(place)
      await run()
      samples.push(((await cpuSeconds(place)) - before) * 1_000)
    }
    return samples.slice(1)
  }
  await open(0)
  await admit(keys / 100, 100, 0)
  const batches = await sample(rounds, () => admit(changes, 1, changePause))
  const reloads = await sample(Math.ceil(rounds / 3), () =>
    open(keys + (rounds + 1) * changes).then(() => sleep(settlePause)),
  )
  await page.close()
  return [
    { id: `change-${name}`, label: `${library}, ${keys} keys: a change`, samples: batches.map((ms) => ms / changes) },
    { id: `reload-${name}`, label: `${library}, ${keys} keys: a reload`, samples: reloads },
  ]
}
