/** The nodes of closed tabs (L4) reach other browsers by relayed links (F4), also where a greeting takes long. */
import { expect, it } from 'vitest'
import { fairWeather } from '../../src/simulation/doubles/network.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { isThorough } from '../thorough.js'
import { Story } from './story.js'

/** Three browsers with two tabs each lose their first tabs. Resolves with the time until each other tab has had a lock, ms. */
async function timeToLocks(latency: number, seed: number): Promise<number> {
  const weather = { ...fairWeather, remoteDelay: latency, connect: latency }
  const story = new Story(`distant residents ${seed}`, { registrar: true, weather })
  const browsers = [0, 1, 2].map(() => story.sim.createBrowser())
  const tabs: SimTab[] = []
  for (const browser of [...browsers, ...browsers]) {
    const tab = story.sim.openTab(browser)
    tabs.push(tab)
    await story.until(() => tab.page.room.status === 'ready', 60_000)
  }
  await story.pass(1_000 + 20 * latency)
  const start = story.now
  for (const tab of tabs.splice(0, 3)) tab.close()
  const requests = tabs.map((tab) => story.ask(tab, tab.name))
  await story.sim.world.run(10_000 + 50 * latency, () => requests.every(({ at }) => at !== null))
  return requests.every(({ value }) => value) ? story.now - start : Number.POSITIVE_INFINITY
}

const seeds = isThorough ? [1, 2, 3, 4] : [1, 2]

it.each([
  { latency: 80, within: 5_000 },
  { latency: 150, within: 7_500 },
])(
  '[F4, L4] $latency ms apart, locks work within $within ms after the first tabs of three browsers have closed',
  { timeout: 300_000 },
  async ({ latency, within }) => {
    for (const seed of seeds) expect(await timeToLocks(latency, seed), `seed ${seed}`).toBeLessThan(within)
  },
)
