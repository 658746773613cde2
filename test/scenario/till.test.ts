/** A till sells offline in two tabs. They close, and a new one opens, while its network returns. */
import { expect, it } from 'vitest'
import type { SimTab } from '../../src/simulation/tab.js'
import { everyNth, isThorough } from '../thorough.js'
import { Story } from './story.js'

const options = { partition: 'continue', continueAfter: 2_000, merge: 'keys' } as const
const instants = [-200, 0, 30, 80, 200, 600].flatMap((after) =>
  [0, 20, 150].flatMap((gap) => [0, 1].map((first) => ({ after, gap, first }))),
)

/** In these, the new tab meets the office before a log of its own browser has merged. */
const closest = [
  { after: 0, gap: 0, first: 0 },
  { after: 30, gap: 150, first: 1 },
  { after: 80, gap: 0, first: 1 },
]

it.each(isThorough ? instants : everyNth(closest, 3))(
  '[N4] a browser does not conflict with itself: %o',
  async (instant) => {
    const { after, gap, first } = instant
    const story = new Story(`till ${after} ${gap} ${first}`, { registrar: true })
    const { sim } = story
    const createBrowser = sim.createBrowser.bind(sim)
    sim.createBrowser = (clock) => Object.assign(createBrowser(clock), { joinOptions: options })
    const [office, door, ...tabs] = (await story.open(1, 1, 2)) as [SimTab, SimTab, SimTab, SimTab]
    const till = tabs[0].browser
    const sell = async ({ page }: SimTab) =>
      (
        await story.settle(
          page.room.store.update<number>('sales/till', (sold = 0) => sold + 1),
          30_000,
        )
      ).value
    await sell(tabs[0])
    for (const { browser } of [office, door]) sim.ether.estrange(till.id, browser.id)
    await story.pass(8_000)
    await story.settle(office.page.room.store.set('price', 3), 30_000)
    for (const tab of [...tabs, ...tabs]) await sell(tab)

    sim.world.after(200, 'the network returns', () => {
      for (const { browser } of [office, door]) sim.ether.reconcile(till.id, browser.id)
    })
    await story.pass(200 + after)
    tabs[first]?.close()
    await story.pass(gap)
    const next = sim.openTab(till)
    await story.pass(gap)
    tabs[1 - first]?.close()
    const receipts: number[] = []
    for (let i = 0; i < 8; i++) {
      await sell(next).then(
        (receipt) => receipts.push(receipt),
        (error) => expect(error).toMatchObject({ code: 'outcome-unknown' }),
      )
      await story.pass(500)
    }
    await story.pass(8_000)
    expect(receipts.filter((receipt, i) => receipt <= (receipts[i - 1] ?? 5))).toEqual([])
    expect(next.page.room.unmerged.current).toEqual([])
    expect((await story.settle(office.page.room.store.get('sales/till')))?.value).toBe(receipts.at(-1))
  },
)
