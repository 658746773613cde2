/** The time of three moves of a guest in a row, while its member's tab is visible and while it is hidden. */
import { join } from 'node:path'
import { ensureChromium } from '../scripts/chromium.js'
import type { Visit } from '../src/guests/index.js'
import { createSecret } from '../src/node/index.js'
import { createSignalingServer } from '../src/signaling/index.js'
import { Chromium } from '../test/browser-chaos/chromium.js'
import { openApp } from './apps.js'
import { enterAsGuest, whenShown } from './node-guest.js'
import type { Part, Row } from './result.js'
import { median } from './samples.js'
import { clock, reasonOf, sleep, until, within } from './waiting.js'

/** The pause before three moves, ms: as between two turns. */
const pause = 700
/** A timer that is later than this counts as throttled, ms. Chromium runs those of a hidden page once a second. */
const lateBy = 500
/** The longest wait for a step, ms. */
const patience = 40_000

type Answers = { own: number; count: number } | undefined

/** `folder`: for the app and the browser's profile. `rounds`: the samples of each row. */
export async function benchHiddenMember(folder: string, rounds: number): Promise<Part> {
  const app = await openApp(folder, 'dealer')
  const server = await createSignalingServer({ host: '127.0.0.1', port: 0, settleMs: 0 })
  const browser = await Chromium.start(ensureChromium().path, join(folder, 'hidden-member'))
  const tables: Visit[] = []
  const rows: Row[] = []
  const problems: string[] = []
  try {
    const page = await browser.context.newPage()
    await page.goto(app.url)
    await page.evaluate((args) => dealer.join(...args), ['table', server.url, await createSecret('table')] as const)
    const ticket = await page.evaluate(() => dealer.serve())
    while (tables.length < 2) tables.push(await within(patience, 'a visit', enterAsGuest(ticket, server.url)))
    const addRows = async (id: string, state: string): Promise<void> => {
      const times = await within(patience, `the moves (${state})`, play(tables as [Visit, Visit], rounds))
      for (const [i, [seenBy, samples]] of Object.entries(times).entries()) {
        const visible = rows[i]
        const aim = visible && { limit: { formula: 'visible', ms: median(visible.samples) }, aim: { timesLimit: 1.5 } }
        rows.push({ id: `moves-${id}-${seenBy}`, label: `${state}, at the ${seenBy}`, samples, ...aim })
      }
    }
    await addRows('visible', 'visible')
    await (await browser.context.newPage()).bringToFront()
    await until('late timers in a hidden tab', async () => (await page.evaluate(timerDelay)) > lateBy || null, patience)
    await addRows('hidden', 'hidden')
    await page.evaluate(delayTimers)
    await addRows('minute', 'timers once a minute')
  } catch (error) {
    problems.push(reasonOf(error))
  }
  for (const table of tables) table.leave()
  await browser.kill()
  for (const open of [app, server]) await open.close()
  return {
    id: 'hidden-member',
    title: "Three moves of a guest in a row, by its member's tab",
    rows,
    notes: [],
    problems,
  }
}

/** The times until each of both guests has the third move in its view, ms. The first round is a warm-up. */
async function play([one, other]: [Visit, Visit], rounds: number): Promise<Record<'player' | 'opponent', number[]>> {
  const [own, theirs] = [one.game<Answers, number>('answers'), other.game<Answers, number>('answers')]
  const [player, opponent]: [number[], number[]] = [[], []]
  await Promise.all([own.loaded, theirs.loaded])
  for (let round = 0; round <= rounds; round++) {
    await sleep(pause)
    const [began, count] = [clock(), (own.current?.count ?? 0) + 3]
    const seenAt = whenShown<Answers>(theirs, (view) => view?.count === count).then(clock)
    for (const answer of [1, 2, 3]) await own.dispatch(answer)
    player.push(clock() - began)
    opponent.push((await seenAt) - began)
  }
  return { player: player.slice(1), opponent: opponent.slice(1) }
}

/** Runs in the page. How long a short timer takes, ms, or 0 while the page is visible. */
async function timerDelay(): Promise<number> {
  const began = performance.now()
  await new Promise((resolve) => setTimeout(resolve, 50))
  return document.hidden ? performance.now() - began : 0
}

/** Runs in the page. From now on its timers fire only at whole minutes. */
function delayTimers(): void {
  const [original, began] = [setTimeout, performance.now()]
  const delayed = (run: () => void, ms = 0) => original(run, ms + 60_000 - ((performance.now() - began + ms) % 60_000))
  Object.assign(globalThis, { setTimeout: delayed })
}
