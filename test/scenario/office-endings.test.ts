/** Sweeps the ways in which a meeting ends. Afterwards a new page has to get the locks. */
import { describe, expect, it } from 'vitest'
import { pagesReturnWithin } from '../../src/host/leader/only-keepers.js'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth } from '../thorough.js'
import { lease, night, Office } from './office.js'

const ends = {
  lid: (tab: SimTab) => tab.freeze(night),
  kill: (tab: SimTab) => tab.crash(),
  quit: (tab: SimTab) => {
    tab.page.hide(false)
    tab.crash()
  },
  'closed tab': (tab: SimTab) => tab.close(),
  pocket: (tab: SimTab) => {
    tab.browser.isPhone = true
    tab.freezeAnnounced(night, 20)
  },
}
const ways = [...(Object.keys(ends) as (keyof typeof ends)[]), 'mixed'] as const
const occasions = ['a quiet day', "the server's founding", "a page's founding", 'deploy', 'crash', 'merge'] as const
const all = occasions.flatMap((occasion) =>
  ways.flatMap((way) =>
    [1, 2, 3, 4, 5].flatMap((people) =>
      (people === 1 ? [0] : [0, 300, 2_000, 8_000, 30_000]).map((apart) => ({ occasion, way, people, apart })),
    ),
  ),
)
/** The sample takes every 53rd ending. That step reaches each occasion, way, number of people and distance. */
const endings = everyNth(all, 53)

describe('[M9] a running server grants the lock', () => {
  it.each(endings)('around $occasion: $people people, $way, $apart ms apart', async (ending) => {
    const { occasion, way, people, apart } = ending
    const office = new Office(JSON.stringify(ending), { create: occasion !== "a page's founding" })
    const prng = office.sim.world.prng.fork('ending')
    const tabs = await office.gather(people)
    const holder = prng.pick(tabs)
    await office.acquire(holder, 'summary')
    await office.write(holder, 'before')
    if (!occasion.endsWith('founding')) await office.pass(7_000)
    if (occasion === 'merge') {
      await office.stopServer('crash')
      await office.recover(holder)
      await office.write(holder, 'apart')
      office.startServer()
    }
    let startedAt = occasion === 'merge' ? office.now : Number.NEGATIVE_INFINITY

    const restarts = occasion === 'deploy' || occasion === 'crash'
    const first = office.now + (restarts || occasion === 'merge' ? prng.between(0, 3_000) : 0)
    const last = first + (people - 1) * apart
    for (const [i, tab] of tabs.entries()) {
      const end = way === 'mixed' ? prng.pick(Object.values(ends)) : ends[way]
      office.sim.world.after(first + i * apart - office.now, `${tab.name} goes`, () => end(tab))
    }
    if (restarts) {
      await office.pass(prng.between(0, last - office.now + 1_000))
      await office.stopServer(occasion)
      await office.pass(prng.between(100, 4_000))
      office.startServer()
      startedAt = office.now
    }
    await office.pass(Math.max(0, last - office.now) + 50)

    const next = office.visit()
    const [free, held] = [office.ask(next, 'free'), office.ask(next, 'summary')]
    await office.until(() => office.keeper.page.worker?.record?.host.isHeard(next.page.peerId, 1_000) === true)
    const silentSince = Math.max(first + tabs.indexOf(holder) * apart, startedAt + pagesReturnWithin)
    const due = Math.max(office.now, silentSince + lease) + 2_000
    await office.until(() => free.value?.state === 'held', 2_000, 'the free lock')
    await office.until(() => held.value?.state === 'held', due - office.now, "the holder's lock")
    expect(await office.settle(next.page.room.store.get('before'))).toMatchObject({ value: holder.name })
    expect(office.voters).toEqual([office.peerOf(office.keeper)])
    if (occasion !== 'merge') return
    if (holder.isOpen) holder.wake()
    else holder.reload()
    await office.untilKept('apart')
    expect(held.value?.state).toBe('held')
  })
})

it("[M9] a keeper that takes over a page's room does not wait for its housekeeping to take the votes", async () => {
  for (let seed = 0; seed < 20; seed++) {
    const office = new Office(`changeover ${seed}`, { create: false })
    const tabs = await office.gather(2)
    await office.acquire(tabs[0], 'summary')
    await office.write(tabs[0], 'before')
    for (const tab of tabs) ends.lid(tab)
    expect((await office.acquire(office.visit(), 'free')).state).toBe('held')
  }
})
