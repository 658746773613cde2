/**
 * A week with a mailbox in which people only come in turn, and leave once their work is saved. The room then acts as
 * if it had a server: nothing is listed, counters add up, and tokens and phases rise (X3).
 */
import type { SimBrowser } from '../../../src/simulation/doubles/browser.js'
import type { Prng } from '../../../src/simulation/doubles/prng.js'
import type { SimPage } from '../../../src/simulation/page.js'
import type { Simulation } from '../../../src/simulation/simulation.js'
import type { NightMail } from './night-mail.js'

/** The calls of a visit are done within this long, ms: its start with the logs of closed tabs, and a few held locks. */
const doneWithin = 60_000

/** `write` makes the week's ordinary writes. */
export async function comeInTurn(
  sim: Simulation,
  prng: Prng,
  mail: NightMail,
  people: readonly SimBrowser[],
  write: (page: SimPage) => Promise<void>,
): Promise<void> {
  const { world } = sim
  const last = { count: 0, token: 0, phase: 0 }
  const rise = (name: keyof typeof last, value: number): void => {
    if (name === 'token' ? value <= last.token : value !== last[name] + 1)
      world.convict('out-of-turn', `the ${name} ${value} follows ${last[name]}`)
    last[name] = value
  }
  const work = async (page: SimPage): Promise<void> => {
    const { room } = page
    if (prng.chance(0.5)) await room.ready
    if (prng.chance(0.5)) rise('count', await room.counter('visits').add(1))
    if (prng.chance(0.5)) rise('token', await room.locks.request('turn', ({ token }) => token))
    if (prng.chance(0.3))
      rise('phase', (await room.barrier('vote', { parties: 1, count: 'users' }).wait({ value: 1 })).phase)
    if (prng.chance(0.6)) await Promise.all([write(page), mail.work(page)])
    await room.ready
  }
  mail.calm()
  for (let visits = prng.integer(8, 16); visits > 0; visits--) {
    const browser = prng.pick(people)
    const tabs = Array.from({ length: prng.pick([1, 1, 1, 2]) }, () => sim.openTab(browser))
    for (const { page, name } of tabs) {
      let isDone = false
      page.thread.post(0, 'visits', async () => {
        await work(page).catch((error) => world.convict('uncaught', `${name}: ${error}`))
        isDone = true
      })
      if (!(await world.run(doneWithin, () => isDone))) world.convict('liveness', `the calls of ${name} do not end`)
    }
    // `room.unsaved` counts no grant, so the sender has to hear of the last one.
    await world.run(200)
    await mail.untilSaved(tabs.map(({ page }) => page))
    for (const tab of tabs) {
      for (const { key, reason } of tab.page.room.unmerged.current)
        world.convict('out-of-turn', `${tab.name} lists ${key} as ${reason}`)
      tab[prng.pick(['crash', 'close'] as const)]()
    }
    await world.run(prng.pick([500, 5_000, 60_000]))
    if (prng.chance(0.5)) sim.registrar?.forget()
  }
}
